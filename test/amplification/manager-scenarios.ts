/** Data that reaches the manager without passing a tenant's API server: specs, the objects that they name, and backups. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { resources } from '../../src/client/resources.ts'
import { packageChart } from '../support/charts.ts'
import { at } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'
import { build, buildNote, CONTAINERS, define } from './api-scenarios.ts'
import { buildExpression, times, writeWithAliases } from './growth.ts'
import type { Scenario } from './inputs.ts'
import type { Trial } from './trial.ts'

/** Creates a VirtualCluster, and a ConfigMap of the same name whose key `text` the spec may name. */
function submit(trial: Trial, spec: object, text = ''): Promise<void> {
  const {
    subject: { host },
    name,
  } = trial
  return trial.step('create the VirtualCluster', JSON.stringify(spec).length + text.length, async () => {
    try {
      await host.client.create(resources.configmaps, build('v1', 'ConfigMap', { data: { text } }, { name }), at)
      await host.create(name, { spec })
    } catch (error) {
      return `the host rejects it: ${error.message.slice(0, 160)}`
    }
    return trial.waitFor('the manager has processed the spec', async () => {
      const { conditions } = (await host.get(name)).status
      const last = conditions.find(
        ({ type, status, reason }) => (type === 'Ready' && status === 'True') || /Fail|Invalid/.test(reason),
      )
      assert.ok(last, JSON.stringify(conditions).slice(0, 2000))
      return `${last.reason} ${last.message.slice(0, 160)}`
    })
  })
}

const refer = ({ name }: Trial) => ({ configMapKeyRef: { name, key: 'text' } })
const writeManifest = (data, count) =>
  times(count, (n) => writeWithAliases(build('v1', 'ConfigMap', { data }, { name: `a${n}` }))).join('\n---\n')

const SPEC = {
  isolation: {
    nodeSelector: { a: 'a' },
    tolerations: [{ key: 'a', operator: 'Exists' }],
    quota: { 'requests.example.com/r': '1' },
    limits: [{ type: 'Container', default: { 'example.com/r': '1' } }],
  },
  rules: { patches: [{ path: 'metadata.labels.a', kind: 'Pod', expression: 'cluster.name' }] },
  dns: { hosts: [{ ip: '10.244.0.9', hostnames: ['a.example'] }] },
  kubeconfigSecrets: [{ name: 'a-{name}', labels: { a: 'a' }, annotations: { a: '{name}' } }],
  audit: { policy: { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ users: ['a'], level: 'None' }] } },
}

const EXPOSED = { host: 'a.example', annotations: { a: 'a' } }
const EXPOSURES = {
  loadBalancer: { annotations: EXPOSED.annotations, sourceRanges: ['10.0.0.0/8'], host: EXPOSED.host },
  ingress: EXPOSED,
  gateway: { host: EXPOSED.host, name: 'a', section: 'a' },
  names: [EXPOSED.host],
}

function submitChart(trial: Trial, fields: object, files = {}, text = ''): Promise<void> {
  trial.subject.provideHelm()
  const chart = { name: 'a', archive: packageChart(files).toString('base64'), ...fields }
  return submit(trial, { init: { charts: [chart] } }, text)
}

/** Compression lets a small file hold many times its size. */
const BACKUP_SCALE = 20
/** The largest archive is then about as long as a spec can be. */
const CHART_SCALE = 4
/** Helm expands the aliases of a template until it reaches its 512 MiB. */
const HELM_CPU_MS = 4000

/** @param edit puts the grown part into the text of a backup */
const restoring = (name, part, edit): Scenario => ({
  name,
  scale: BACKUP_SCALE,
  buildParts: () => ({ spec: part }),
  async run(trial, { spec }) {
    const { host } = trial.subject
    using cli = new Tenantry()
    const file = host.path(`${trial.name}.backup`)
    const flags = `--kubeconfig ${host.path('kubeconfig')} -n ${at.namespace}`
    await define(trial)
    await trial.create(buildNote({ placeholder: 1 }), '/apis/example.com/v1/notes')
    const saved = await cli.run(`backup ${trial.name} -o ${file} ${flags}`)
    assert.equal(saved.code, 0, saved.stderr)
    const bytes = gzipSync(edit(gunzipSync(readFileSync(file)).toString(), spec))
    writeFileSync(file, bytes)
    await trial.step('restore', bytes.length, async () => {
      const { code, stderr } = await cli.run(`restore ${file} ${flags}`)
      return code === 0 ? 'restored' : stderr.replaceAll(/^(host:|waiting for) .*\n/gm, '').slice(0, 160)
    })
  },
})

export const MANAGER_SCENARIOS: readonly Scenario[] = [
  ...Object.entries(SPEC).map(([field, value]): Scenario => ({
    name: `spec.${field}`,
    buildParts: () => ({ value }),
    run: (trial, parts) => submit(trial, { [field]: parts.value }),
  })),
  {
    name: 'spec.init inline',
    hasAliases: true,
    buildParts: () => ({ data: { a: 'a' } }),
    run: (trial, { data }) => submit(trial, { init: { manifests: [{ inline: writeManifest(data, 2) }] } }),
  },
  {
    name: 'spec.init references',
    hasAliases: true,
    buildParts: () => ({ data: { a: 'a' } }),
    run: (trial, { data }) =>
      submit(trial, { init: { manifests: times(2, () => refer(trial)) } }, writeManifest(data, 1)),
  },
  {
    name: 'spec.init chart values',
    hasAliases: true,
    buildParts: () => ({ values: { a: 'a', list: ['a'] } }),
    run(trial, { values }) {
      const text = writeWithAliases(values)
      return submitChart(trial, { values: text, valuesFrom: refer(trial) }, {}, text)
    },
  },
  {
    name: 'spec.init chart archive',
    jobCpuMs: HELM_CPU_MS,
    hasAliases: true,
    scale: CHART_SCALE,
    buildParts: () => ({ data: { a: 'a' } }),
    run: (trial, { data }) => submitChart(trial, {}, { 'templates/a.yaml': writeManifest(data, 1) }),
  },
  ...Object.entries(EXPOSURES).map(([field, value]): Scenario => ({
    name: `spec.expose.${field}`,
    buildParts: () => ({ value }),
    run: (trial, parts) => submit(trial, { expose: { [field]: parts.value } }),
  })),
  {
    name: 'spec.authenticationFrom',
    hasAliases: true,
    buildParts: () => ({ conditions: [{ path: '/a' }] }),
    run(trial, { conditions }) {
      const config = {
        apiVersion: 'apiserver.config.k8s.io/v1',
        kind: 'AuthenticationConfiguration',
        anonymous: { enabled: true, conditions },
      }
      return submit(trial, { authenticationFrom: refer(trial) }, writeWithAliases(config))
    },
  },
  {
    name: 'patch of a synced pod',
    buildParts: () => ({ args: ['a'] }),
    async run(trial, { args }) {
      const expression = buildExpression(trial.input.createRandom(), 'value')
      await submit(trial, { rules: { patches: [{ kind: 'Pod', path: 'spec.containers[*].args[*]', expression }] } })
      // The manager rejects an expression whose estimated cost is too high.
      if (!trial.steps.at(-1).outcome.startsWith('Serving')) return
      await trial.open()
      await trial.create(build('v1', 'Pod', { spec: { containers: [{ ...CONTAINERS[0], args }] } }))
    },
  },
  restoring('backup file', { data: [{ a: 'a' }] }, (text, spec) =>
    text.replace('{"placeholder":1}', JSON.stringify(spec)),
  ),
]

const MORE_SPEC = {
  backup: {
    schedule: '0 3 * * *',
    timeZone: 'UTC',
    storage: { type: 's3', bucket: 'bucket', endpoint: 'https://127.0.0.1:1', credentialsSecret: { name: 'a' } },
    retention: { maxAge: '1d' },
  },
  sleep: { afterIdle: '1h', schedule: '0 3 * * *', timeZone: 'UTC' },
  controlPlaneResources: { limits: { memory: '1Gi' } },
  dns: { stubZones: [{ zone: 'a.example', servers: ['127.0.0.1'] }], forwarders: ['127.0.0.1'] },
}

const AUTHENTICATION = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration' }
const buildIssuer = (audiences, expressions, n = 0) => ({
  issuer: { url: `https://127.0.0.1:1/${n}`, audiences: Object.values(audiences), audienceMatchPolicy: 'MatchAny' },
  claimMappings: { username: { claim: 'sub', prefix: '' } },
  claimValidationRules: Object.values(expressions).map((text) => ({ expression: `claims.a != "${String(text)}"` })),
})

/** They stay out of the sample of the short form. */
export const SLOW_MANAGER_SCENARIOS: readonly Scenario[] = [
  ...Object.entries(MORE_SPEC).map(([field, value]): Scenario => ({
    name: `spec.${field}, more fields`,
    buildParts: () => ({ value }),
    run: (trial, parts) => submit(trial, { [field]: parts.value }),
  })),
  {
    name: 'spec.authentication with rules',
    buildParts: () => ({ expressions: ['a'], audiences: ['a'] }),
    run: (trial, { audiences, expressions }) =>
      submit(trial, { authentication: { jwt: [buildIssuer(audiences, expressions)] } }),
  },
  {
    name: 'spec.authenticationFrom with shared rules',
    buildParts: () => ({ terms: [1], audience: 'a' }),
    run(trial, { terms, audience }) {
      const rules = times(7, (n) => ({ expression: `claims.a${n} in ${JSON.stringify(terms.slice(0, 3000))}` }))
      const jwt = times(64, (n) => ({ ...buildIssuer([audience.slice(0, 64)], [], n), claimValidationRules: rules }))
      return submit(trial, { authenticationFrom: refer(trial) }, writeWithAliases({ ...AUTHENTICATION, jwt }))
    },
  },
  {
    name: 'spec.authenticationFrom with a shared CA',
    buildParts: () => ({ lines: ['-----BEGIN CERTIFICATE-----'], padding: 'a' }),
    run(trial, { lines, padding }) {
      const certificateAuthority = Object.values(lines).join('\n') + padding
      const jwt = times(32, (n) => buildIssuer(['a'], [], n)).map((one) => ({
        ...one,
        issuer: { ...one.issuer, certificateAuthority },
      }))
      return submit(trial, { authenticationFrom: refer(trial) }, writeWithAliases({ ...AUTHENTICATION, jwt }))
    },
  },
  restoring(
    'backup header',
    { labels: { a: 'a' }, annotations: { a: 'a' }, spec: { dns: { forwarders: ['127.0.0.1'] } } },
    (text, fields) =>
      text.replace(/^.*/, (line) => {
        const head = JSON.parse(line)
        return JSON.stringify({ ...head, virtualCluster: { ...head.virtualCluster, ...fields } })
      }),
  ),
  restoring('backup identity', { dataId: 'a', taken: 'a' }, (text, fields) =>
    text.replace(/^.*/, (line) => {
      const head = JSON.parse(line)
      return JSON.stringify({ ...head, dataId: fields.dataId, ...(fields.taken !== 'a' && { taken: fields.taken }) })
    }),
  ),
]
