/** A rejected creation or upgrade changes nothing on the host, and an uncertain check rejects nothing. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { StatusError } from '../../src/machinery/status.ts'
import { checkMayWait } from '../../src/operations/dry-run/waiting.ts'
import { createOnHost } from '../../src/operations/new-cluster.ts'
import { waitUntilRunning } from '../../src/operations/readiness.ts'
import { createOrUpgrade } from '../../src/operations/upgrade.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'tenantry' }
const cleanup = new AsyncDisposableStack()
after(() => cleanup.disposeAsync())
const cluster = cleanup.use(await createCluster({ nodes: 0 }))
const { client } = cluster
const running = await createVirtualCluster({ host: cluster, name: 'running' })

function connect(kubeconfig = cluster.kubeconfig) {
  const own = cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
  const lines = []
  return { client: own, lines, notify: (line) => lines.push(line), again: String }
}

async function connectAs(name, verbs) {
  const rules = [{ apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs }]
  const binding = { roleRef: { kind: 'Role', name }, subjects: [{ kind: 'ServiceAccount', name, ...at }] }
  await client.create(resources.serviceaccounts, { metadata: { name } }, at)
  await client.create(resources.roles, { metadata: { name }, rules }, at)
  await client.create(resources.rolebindings, { metadata: { name }, ...binding }, at)
  return connect(await asAccount(client, cluster.kubeconfig, at.namespace, name))
}

const build = (name, spec, metadata = {}) => ({
  apiVersion: 'tenantry.dev/v1alpha1',
  kind: 'VirtualCluster',
  metadata: { name, ...at, ...metadata },
  spec,
})
const upgrade = (user, object) => createOrUpgrade(user, object, { prunes: false, dryRun: false, seconds: 60 })
const TYPO = { isolation: { quota: { pod: '3' } } }
const withSecret = (name) => ({
  init: { manifests: [{ inline: `{apiVersion: v1, kind: Secret, metadata: {name: ${name}}, stringData: {a: b}}` }] },
})

/** Lists what a command could have written. */
async function listStored() {
  const lists = await Promise.all([
    client.list(resources.virtualclusters),
    client.list(resources.secrets, at),
    client.list(resources.namespaces, { labelSelector: '!tenantry.dev/managed-by' }),
  ])
  return lists.map(({ items }) => items.map(({ metadata, spec }) => [metadata.name, metadata.labels, spec]))
}

async function assertChangesNothing(run, problem) {
  const before = await listStored()
  await assert.rejects(run(), problem)
  assert.deepEqual(await listStored(), before)
}

test('a rejected creation leaves no VirtualCluster, Secret or namespace', async () => {
  const user = connect()
  for (const namespace of [at.namespace, 'absent'])
    for (const [spec, problem, labels] of [
      [{ className: 'previw' }, /no VirtualClusterClass "previw"/],
      [{ ...TYPO, ...withSecret('a') }, /spec\.isolation\.quota/],
      [withSecret('Bad_Name'), /spec\.init.*Bad_Name/],
      [{ from: { name: 'nope' } }, /no virtual cluster "nope"/],
      [{ weight: 0 }, /spec\.weight/],
      [{ wieght: 1 }, /wieght/],
      [{}, /metadata\.labels/, { a: 'not valid' }],
    ])
      await assertChangesNothing(() => createOnHost(user, build('a', spec, { namespace, labels }), 60), problem)
})

test('a rejected upgrade changes neither the spec nor a label nor a Secret, so the corrected one succeeds', async () => {
  const user = connect()
  const labelled = (spec) => build('running', { ...withSecret('a'), ...spec }, { labels: { x: 'y' } })
  for (const [spec, problem] of [
    [TYPO, { message: /spec\.isolation\.quota/, hint: 'Nothing was changed.' }],
    [{ kubernetes: { version: 'v1.34' } }, /is a downgrade/],
    [{ className: 'previw' }, /no VirtualClusterClass "previw"/],
  ])
    await assertChangesNothing(() => upgrade(user, labelled(spec)), problem)
  const { object } = await upgrade(user, labelled({ isolation: { quota: { pods: '3' } } }))
  await waitUntilRunning(user, { ...object.metadata, seconds: 120 })
  await running.client.get(resources.secrets, 'a', { namespace: 'default' })
})

test('the library rejects a spec before it stores it', async () => {
  for (const options of [
    { name: 'a', namespace: 'absent' },
    { name: 'running', upgrade: true },
  ])
    await assertChangesNothing(() => createVirtualCluster({ host: cluster, ...TYPO, ...options }), /isolation\.quota/)
})

test('an upgrade repairs a stored spec that is invalid, and says how', async () => {
  const user = connect()
  await client.create(resources.virtualclusters, build('broken', TYPO), at)
  await eventually(
    'it has failed',
    async () => (await client.get(resources.virtualclusters, 'broken', at)).status.phase,
  )
  await assert.rejects(upgrade(user, build('broken', { weight: 2 })), { hint: /the value null removes a field/ })
  const { object } = await upgrade(user, build('broken', { isolation: { quota: { pod: null } } }))
  await waitUntilRunning(user, { ...object.metadata, seconds: 120 })
})

test('a check that the user may not run, or that fails, rejects nothing and prints nothing', async (t) => {
  const defaults = { expose: { nodePort: {} } }
  const metadata = { name: 'exposed', annotations: { 'tenantry.dev/is-default-class': 'true' } }
  await client.create(resources.virtualclusterclasses, { metadata, spec: { defaults } })
  t.after(() => client.delete(resources.virtualclusterclasses, 'exposed'))
  const limited = await connectAs('limited', ['get', 'list', 'watch', 'create', 'patch', 'escalate'])
  const unlucky = connect()
  for (const verb of ['get', 'list'])
    t.mock.method(unlucky.client, verb, () => Promise.reject(new StatusError({ code: 500, message: 'overloaded' })))
  for (const [name, user] of Object.entries({ limited, unlucky })) {
    // This proxy is valid only with the default class.
    await createOnHost(user, build(name, { paused: true, expose: { proxy: {} } }), 60)
    assert.deepEqual(user.lines, [])
    await assert.rejects(createOnHost(user, build('a', TYPO), 60), /spec\.isolation\.quota/)
  }
})

test('checkMayWait rejects only a user who could store the VirtualCluster and not list it', async () => {
  await assert.rejects(checkMayWait(await connectAs('blind', ['create']), build('a', {})), /you may not list/)
  await checkMayWait(await connectAs('polling', ['create', 'list']), build('a', {}))
  await checkMayWait(await connectAs('stranger', ['get']), build('a', {}))
})
