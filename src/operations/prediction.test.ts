import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { createCluster, resources } from '../index.ts'
import { readCapabilities } from '../manager/api/capabilities.ts'
import { IMPORT_ANNOTATION } from '../manager/api/import.ts'
import { rehearseStart } from './import/steps.ts'
import { validateOnHost } from './new-cluster.ts'
import { checkSpec } from './prediction.ts'
import { upgradeOnHost } from './upgrade.ts'
import { waitFor } from './virtual-clusters.ts'

let cluster
let host
before(async () => {
  cluster = await createCluster({ nodes: 0 })
  await cluster.manager()
  host = { client: cluster.client, notify() {}, again: String }
  for (const [name, spec] of Object.entries({
    elsewhere: { namespaceSelector: { matchLabels: { team: 'other' } } },
    invalid: { defaults: { sleep: { schedule: '0 0 31 2 *' } } },
    exposed: { defaults: { expose: { nodePort: {} } } },
    forking: { defaults: { from: { name: 'template' } } },
    own: { defaults: { nodes: 'own' } },
  }))
    await cluster.client.create(resources.virtualclusterclasses, { metadata: { name }, spec })
})
after(() => cluster[Symbol.asyncDispose]())

const build = (spec, metadata = {}) => ({
  apiVersion: 'tenantry.dev/v1alpha1',
  kind: 'VirtualCluster',
  metadata: { name: 'a', namespace: 'default', annotations: { [IMPORT_ANNOTATION]: 'source' }, ...metadata },
  spec,
})
const withSecret = (fields) => ({ kubeconfigSecrets: [{ name: 'tool', ...fields }] })

test('the dry runs of create and import fail for a spec that the manager rejects', async () => {
  for (const [spec, problem] of [
    [{ className: 'nope' }, /spec\.className: there is no VirtualClusterClass "nope"/],
    [{ className: 'elsewhere' }, /is not allowed in namespace "default"/],
    [{ className: 'invalid' }, /the class "invalid" is invalid/],
    [{ className: 'own', expose: { proxy: { host: 'a.example' } } }, /proxy: the kubelets/],
    [{ expose: { proxy: {} } }, /spec\.expose\.proxy\.host: it is required/],
    [{ expose: { proxy: { host: 'a.example', caBundle: 'text' } } }, /spec\.expose\.proxy\.caBundle/],
    [withSecret({ clusterRole: 'a/b' }), /\[0\]\.clusterRole: write/],
    [withSecret({ clusterRole: '100%' }), /\[0\]\.clusterRole: write/],
    ...['a/b/c', 'shop/', '/ci', 'Shop/ci', 'a:b'].map((serviceAccount) => [
      withSecret({ serviceAccount }),
      /\[0\]\.serviceAccount: write/,
    ]),
    [{ dns: { hosts: [{ ip: 'none', hostnames: ['a.example'] }] } }, /spec\.dns\.hosts/],
    [{ kubernetes: { version: 'v1.36', featureGates: { AllAlpha: true } } }, /gate AllAlpha is not supported/],
    [{ kubernetes: { featureGates: { A: true } } }, /needs spec\.kubernetes\.version.*featureGates=\{\}/],
    [{ className: 'own', kubernetes: { version: 'v1.36' } }, /cannot be used with spec\.nodes: own/],
    [{ from: { name: 'nope' } }, /spec\.from: there is no virtual cluster "nope"/],
    [{ className: 'forking' }, /spec\.from: there is no virtual cluster "template"/],
    [{ isolation: { profile: 'sandboxed' } }, /started with --sandbox-class/],
    [{ authenticationFrom: { secretKeyRef: { name: 'nope', key: 'a' } } }, /Secret "nope" not found/],
    [{ init: { manifests: [{ configMapKeyRef: { name: 'nope', key: 'a' } }] } }, /ConfigMap "nope" not found/],
    [{ init: { charts: [{ name: 'a', archive: 'H4sI' }] } }, /charts\[0\]\.archive: /],
  ])
    for (const dryRun of [validateOnHost, rehearseStart]) await assert.rejects(dryRun(host, build(spec)), problem)
})

test('a dry run accepts a spec that needs its class', async () => {
  for (const spec of [
    { className: 'exposed', expose: { proxy: {} } },
    withSecret({ clusterRole: 'system:aggregate-to-view', serviceAccount: '{name}/ci.bot' }),
  ])
    await validateOnHost(host, build(spec))
})

test('a dry run fails for a manifest that an API server rejects', async () => {
  const inline = '{apiVersion: v1, kind: ConfigMap, metadata: {name: Bad_Name}}'
  await assert.rejects(validateOnHost(host, build({ init: { manifests: [{ inline }] } })), /Bad_Name.*Invalid value/)
})

test("checkSpec follows the capabilities on the manager's Lease, and assumes all without them", () => {
  // What managers have stored. Never adapt it to a change.
  const stored = '{"sandbox":true,"nodeServices":true,"namespaces":["default"]}'
  const read = (text) => readCapabilities({ metadata: { annotations: { 'tenantry.dev/capabilities': text } } })
  const spec = { isolation: { profile: 'sandboxed', services: 'node' }, serviceCIDR: '10.200.0.0/16' }
  for (const text of [stored, undefined, '{'])
    checkSpec(build({}), { ...spec, placement: 'single' }, { capabilities: read(text) })
  assert.throws(() => checkSpec(build({}), spec, { capabilities: read(stored) }), /with placement single/)
  const own = { placement: 'single', worker: 'dedicated' }
  checkSpec(build({}), own, { capabilities: read('{"sandbox":true,"nodeServices":true,"workers":true}') })
  assert.throws(() => checkSpec(build({}), own, { capabilities: read(stored) }), /--processes 2/)
  const ranges = { services: ['10.200.0.0/12'], nodes: [] }
  assert.throws(() => checkSpec(build({}), spec, { ranges }), /overlaps 10\.200\.0\.0\/12/)
})

test('the dry run of an import applies the schema, also before the namespace exists', async () => {
  for (const namespace of ['default', 'absent'])
    await assert.rejects(rehearseStart(host, build({ weight: 0 }, { namespace })), /spec\.weight/)
  assert.equal(await rehearseStart(host, build({}, { namespace: 'absent' })), undefined)
})

test('the dry runs of an upgrade and of an import consider the existing virtual cluster', async () => {
  const metadata = { name: 'existing' }
  await cluster.client.create(resources.virtualclusters, build({ paused: true }, metadata), { namespace: 'default' })
  // Each write of the manager during the start would cost the upgrade one of its attempts.
  const done = (now) => now?.status?.phase === 'Paused' || undefined
  await waitFor(host, { namespace: 'default', name: 'existing', seconds: 600, subject: 'the pause', done })
  const upgrade = (spec) => upgradeOnHost(host, build(spec, metadata), { prunes: false, dryRun: true, seconds: 1 })
  await upgrade(withSecret({ clusterRole: 'view' }))
  await assert.rejects(upgrade(withSecret({ clusterRole: 'a/b' })), /clusterRole: write/)
  await assert.rejects(rehearseStart(host, build({}, metadata)), /cannot continue the import .* because it is paused/)
  const resume = { type: 'merge', body: { spec: { paused: false } } }
  await cluster.client.patch(resources.virtualclusters, 'existing', resume, { namespace: 'default' })
  assert.equal((await rehearseStart(host, build({}, metadata))).metadata.name, 'existing')
  const other = build({}, { ...metadata, annotations: { [IMPORT_ANNOTATION]: 'other' } })
  await assert.rejects(rehearseStart(host, other), /already exists/)
})

test('the dry run of an upgrade fails for a downgrade without a decision', () => {
  const check = (annotations) => () =>
    checkSpec({ ...build({}, { annotations }), status: { version: 'v1.36.1' } }, { kubernetes: { version: 'v1.35' } })
  assert.throws(check({}), /would fail: .* is a downgrade/)
  check({ 'tenantry.dev/accept-version': 'v1.35' })()
})
