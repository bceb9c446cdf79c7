/** Helm 3 and Helm 4 render the same objects from the chart as `tenantry install` does from the same options. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { loadAll } from 'js-yaml'
import { readOwnVersion } from '../../src/operations/version.ts'
import { formatObjectRef } from '../../src/install/kinds.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { setInto, type Values } from '../../src/install/set.ts'
import { resolveOptions, mergeSources } from '../../src/install/values.ts'
import { decodeYaml } from '../../src/machinery/codec/yaml/read.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { SKIP_VARIANT, skipWithout } from '../support/kubernetes.ts'
import { goProgram } from '../support/programs.ts'

const chart = join(import.meta.dirname, '../../charts/tenantry')

/** Valid options: --set arguments and a values file. */
const TAKEN: readonly {
  readonly set?: readonly string[]
  readonly file?: string
  readonly api?: string
  readonly minor?: number
}[] = [
  {},
  { set: ['image.repository=registry.example:5000/a/tenantry,image.tag=v1'] },
  { set: [`image.digest=sha256:${'0a'.repeat(32)}`, 'image.pullSecrets={one,two}'] },
  { set: ['persistence.enabled=false'] },
  { set: ['persistence.existingClaim=mine'] },
  { set: ['database.existingSecret=db'] },
  { set: ['replicas=3,database.existingSecret=db,audit.existingClaim=logs'] },
  { set: ['prometheusRule.enabled=true,grafanaDashboard.enabled=true'] },
  { set: ['database.existingSecret=db,database.migrateTo=sqlite'] },
  { set: ['persistence.size=100Gi,persistence.storageClass=fast,persistence.accessMode=ReadWriteOncePod'] },
  { set: ['namespaces={team-a,team-b}'] },
  { set: ['namespaces={team-a}', 'rights.install=false'] },
  { set: ['nodeServices.enabled=true', 'rbac.create=false'] },
  { set: ['serviceMonitor.enabled=true', 'networkPolicy.enabled=true'] },
  { set: ['serviceMonitor.enabled=true', 'metrics.tokenSecret=prometheus'] },
  { set: ['escalationPolicy.enabled=false'] },
  { set: ['dns.replicas=0'] },
  { set: ['processes=3,resources.limits.memory=704Mi'] },
  { set: ['processes=32,resources.limits=null'] },
  {
    set: ['dns.replicas=3,dns.resources.limits.memory=1Gi'],
    file: 'podAnnotations: {karpenter.sh/do-not-disrupt: "false"}',
  },
  { set: ['nodeServices.enabled=true'] },
  { set: ['nodeServices.enabled=true'], minor: 29 },
  { set: ['storeLimit=1Gi', 'extraArgs={--isolation=sandboxed,--sandbox-class,gvisor}'] },
  { set: ['extraArgs={--isolation,/data/defaults.yaml,--store-limit=1Gi,--store-limit=2Gi}'] },
  {
    file: `
extraArgs:
  - '--isolation={podSecurity: restricted, limits: null, quota: {requests.cpu: 2.5, pods: 50}, networkPolicy: {egress: [{ports: [{port: 443}]}], ingress: []}}'
`,
  },
  { set: ['fsGroup=0', 'terminationGracePeriodSeconds=3600'] },
  { api: 'security.openshift.io/v1' },
  { api: 'cluster.x-k8s.io/v1beta2' },
  { api: 'cluster.x-k8s.io/v1beta2', set: ['namespaces={a,b}', 'crd.install=false'] },
  { set: ['resources.limits.memory=null,resources.limits.cpu=2'] },
  { set: ['podCIDRs={198.19.0.0/16,2001:db8::/56}'] },
  { set: ['resources=null', 'nodeSelector=null', 'extraArgs=null'] },
  { set: ['nodeSelector.kubernetes\\.io/arch=amd64', 'tolerations[0].operator=Exists', 'priorityClassName=high'] },
  {
    set: [
      'extraArgs={--deny-calls,10.0.0.0/8\\,192.168.0.0/16}',
      'podDisruptionBudget.enabled=false,crd.install=false',
    ],
  },
  {
    file: `
labels: {team: "12", on: "yes", q: "a \\"b\\" <c> & 'd' {{ x }}"}
annotations: {note: "two\\nlines # and more: ", empty: ""}
podLabels: {a: b}
podAnnotations: {c: "true"}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]
extraEnv: [{name: A, value: "1"}, {name: B, valueFrom: {secretKeyRef: {name: s, key: k}}}]
podDisruptionBudget: {maxUnavailable: 0}
`,
  },
]

// prettier-ignore
const REJECTED = [
  'processes=11', 'processes=3,resources.limits.memory=0.7G', 'processes=2,resources.limits.memory=500000000',
  'replicas=2', 'replicas=0', 'replicas=2,database.existingSecret=db,database.migrateTo=postgres',
  'persistance.size=1Gi', 'storageClass=x', 'persistence=1', 'persistence=null', 'persistence.size=much', 'persistence.size=null', 'persistence.enabled=maybe', 'image.tag=20240101',
  'image.pullPolicy=Sometimes', 'terminationGracePeriodSeconds=0', 'nodeSelector.disk=1', 'labels.tenantry\\.dev/component=x', 'tolerations=x', 'extraArgs={1}', 'podCIDRs={10.0.0.0}',
]

/** Values in various spellings. */
// prettier-ignore
const WORDS = [
  'a=b', 'a.b.c=1', 'a=1,b=2', 'a=007,b=0,c=-5,d=+5,e=1.5,f=1e3', 'a=TRUE,b=False,c=NULL,d=null', 'a=,b=x', 'a={},b={a}', 'a={1,two,true}', 'a[0]=x,a[2]=y', 'a[0].b=1,a[0].c=2,a[1].b=3',
  'a[0][1]=x', 'a\\.b=c', 'a=b\\,c', 'a={x\\,y,z}', 'a=b=c', 'a=x\\\\y', 'a= b ', ' a=b', 'a="b"', 'a.b={1,2},a.c=3', 'a={a},b=c', 'a=ü,b=😀', 'a=9007199254740993',
  'a', 'a,b=1', 'a={b', 'a[x]=1', 'a[-1]=1', 'a[0]b=1', 'a=1,a.b=2', 'a=1,a[0]=2',
]

for (const name of ['helm3', 'helm4'] as const) {
  const program = goProgram(name)
  describe(name, { skip: (name === 'helm3' && SKIP_VARIANT) || skipWithout(program, name) }, () => {
    const dir = mkdtempSync(join(tmpdir(), 'tenantry-chart-'))
    after(() => rmSync(dir, { recursive: true, force: true }))
    const template = (path: string, ...words: readonly string[]) =>
      spawnSync(program!, ['template', 'web', path, '--namespace', 'here', '--kube-version', '1.37.0', ...words], {
        encoding: 'utf8',
        env: { PATH: process.env['PATH'], HOME: dir },
      })

    test('renders the objects of install', () => {
      for (const [index, { set = [], file, api, minor = 37 }] of TAKEN.entries()) {
        const values = join(dir, `${index}.yaml`)
        if (file !== undefined) writeFileSync(values, file)
        const words = [...set.flatMap((one) => ['--set', one]), ...(file === undefined ? [] : ['--values', values])]
        const ran = template(
          chart,
          ...words,
          `--kube-version=1.${minor}.0`,
          ...(api === undefined ? [] : ['--api-versions', api]),
        )
        assert.equal(ran.status, 0, ran.stderr)
        const files = file === undefined ? [] : [decodeYaml(file).value as Values]
        const options = resolveOptions(mergeSources({ files, set }))
        const place = {
          namespace: 'here',
          version: readOwnVersion(),
          minor,
          serves: (requested: string) => requested === api,
        }
        const rendered = renderObjects(options, place, 'Helm')
        assert.deepEqual(byTitle(documents(ran.stdout)), byTitle(rendered), JSON.stringify(TAKEN[index]))
      }
    })

    test('rejects what install rejects', () => {
      for (const set of REJECTED) {
        assert.throws(() => resolveOptions(mergeSources({ set: [set] })), set)
        assert.notEqual(template(chart, '--set', set).status, 0, set)
      }
    })

    test('reads --set alike', () => {
      const small = join(dir, 'small')
      mkdirSync(join(small, 'templates'), { recursive: true })
      writeFileSync(join(small, 'Chart.yaml'), 'apiVersion: v2\nname: small\nversion: 1.0.0\n')
      writeFileSync(join(small, 'templates/all.yaml'), 'kind: All\nvalues: {{ toJson .Values }}\n')
      for (const words of WORDS) {
        const ran = template(small, '--set', words)
        const values: Values = {}
        let rejected = false
        try {
          setInto(values, words)
        } catch {
          rejected = true
        }
        assert.equal(ran.status !== 0, rejected, `${words}: ${ran.stderr}`)
        if (rejected) continue
        const [printed] = documents(ran.stdout)
        assert.deepEqual(withoutNull(printed!['values']), withoutNull(JSON.parse(JSON.stringify(values))), words)
      }
    })
  })
}

function documents(text: string): KubeObject[] {
  return (loadAll(text) as (KubeObject | null)[]).filter((one) => one !== null)
}

function byTitle(objects: readonly KubeObject[]): Record<string, unknown> {
  return Object.fromEntries(objects.map((one) => [formatObjectRef(one), JSON.parse(JSON.stringify(one))] as const))
}

/** Some versions of helm drop what is null before templates see it. */
function withoutNull(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, one]) => one !== null && one !== undefined)
      .map(([key, one]) => [key, withoutNull(one)]),
  )
}
