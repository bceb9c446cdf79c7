/** Forks and restores meet the limits of the virtual cluster that gets the data. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { resources } from '../../src/client/resources.ts'
import { getKeyspaceId } from '../../src/manager/state/keyspaces.ts'
import { podOf } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { buildSecret, findCondition, MIB } from '../support/filling.ts'
import { at, ManagedHost, running } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

const inDefault = { namespace: 'default' }
const from = { name: 'source' }

async function setUp(stack, options = {}) {
  const host = stack.use(await ManagedHost.start())
  const { manager, runtime } = stack.use(await host.manager('data', options))
  const cli = stack.use(new Tenantry())
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  const run = (words) => cli.run(`${words} --kubeconfig ${host.path('kubeconfig')}`)
  const connect = async (name) => manager.controlPlane((await host.phase(name, 'Running')).metadata.uid)!.admin
  const setSpec = (name, spec) =>
    host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec } }, at)
  const assertRejected = async (name, pattern) => {
    const object = await host.phase(name, 'Failed')
    assert.match(findCondition(object, 'Ready')!.message, pattern)
    const id = getKeyspaceId(object.metadata.uid)
    await eventually('the fork has no data', async () => !(await runtime.store.ids()).includes(id))
  }
  await host.create('source')
  const source = await connect('source')
  const saveBackup = async () => {
    const object = await host.get('source')
    const about = {
      id: object.metadata.uid,
      taken: '2026-01-01T00:00:00Z',
      virtualCluster: { ...at, ...from, spec: object.spec },
    }
    await writeFile(host.path('backup'), manager.controlPlane(about.id)!.backup(about))
    return host.path('backup')
  }
  return { host, source, run, connect, setSpec, assertRejected, saveBackup }
}

test('a fork and a restore are rejected if they exceed the quota of the class', async () => {
  await using stack = new AsyncDisposableStack()
  const { host, source, run, connect, setSpec, assertRejected, saveBackup } = await setUp(stack)
  const defaults = { isolation: { quota: { pods: 1, configmaps: 0, services: 0, 'count/serviceaccounts': 0 } } }
  await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'small' }, spec: { defaults } })
  for (const name of ['a', 'b']) await source.create(resources.pods, podOf(name), inDefault)
  const exceeded = /exceed spec.isolation.quota \(pods: 2 of 1\)/
  for (const [name, spec] of Object.entries({ packed: {}, own: { engine: 'dedicated' }, paused: { paused: true } })) {
    await host.create(name, { spec: { from, className: 'small', ...spec } })
    await assertRejected(name, exceeded)
  }
  await setSpec('packed', { isolation: { quota: { pods: 2 } } })
  assert.equal((await (await connect('packed')).list(resources.pods)).items.length, 2)

  const file = await saveBackup()
  const protectedDefaults = { ...defaults, deletionProtection: true }
  await host.client.create(resources.virtualclusterclasses, {
    metadata: { name: 'kept' },
    spec: { defaults: protectedDefaults },
  })
  assert.match((await run('fork source forked --class kept')).stderr, /pods: 2 of 1[^]*The fork was deleted/)
  assert.match((await run(`restore ${file} --as restored --set className=kept`)).stderr, exceeded)
  await eventually('the rejected copies are gone despite their deletionProtection', async () =>
    (await host.client.list(resources.virtualclusters)).items.every(({ spec }) => spec.className !== 'kept'),
  )
  await source.deleteCollection(resources.pods, inDefault)
  await setSpec('source', { className: 'small' })
  const { stderr } = await run(`restore ${file}`)
  assert.match(stderr, exceeded)
  assert.match(stderr, /current spec of virtual cluster "source".*tenantry create .*source.* --upgrade/)
  assert.deepEqual((await source.list(resources.pods)).items, [])
})

test('a pod that predates a quota is reported as held back, and runs in every copy once the limits have defaults', async () => {
  await using stack = new AsyncDisposableStack()
  const clock = new JumpingClock(Date.now())
  const { host, source, run, connect, setSpec, saveBackup } = await setUp(stack, { clock })
  const waitForSynced = (reason) =>
    eventually(`Synced has the reason ${reason}`, async () => {
      clock.jump(2000)
      const object = await host.get('source')
      return findCondition(object, 'Synced')!.reason === reason && object
    })
  await source.create(resources.pods, podOf('old'), inDefault)
  await running(source, 1)
  const quota = { 'requests.cpu': '1' }
  await setSpec('source', { isolation: { quota }, paused: true })
  await host.phase('source', 'Paused')
  await setSpec('source', { paused: false })
  await host.phase('source', 'Running')
  const held = await waitForSynced('HeldBack')
  assert.equal(held.status.heldBackObjects, 1)

  clock.jump(2000)
  const isolation = { quota, limits: [{ type: 'Container', max: { cpu: '500m' } }] }
  await setSpec('source', { isolation, paused: true })
  const [heldAt, pausedAt] = [held, await host.phase('source', 'Paused')].map(
    (one) => findCondition(one, 'Synced')!.lastTransitionTime,
  )
  assert.ok(pausedAt > heldAt, 'the pause does not count from the time at which the pod was held back')
  await setSpec('source', { paused: false })
  await running(await connect('source'), 1)
  assert.equal((await waitForSynced('Syncing')).status.heldBackObjects, undefined)

  await host.create('fork', { spec: { from, isolation } })
  const { code, stderr } = await run(`restore ${await saveBackup()} --as copy`)
  assert.equal(code, 0, stderr)
  for (const name of ['fork', 'copy']) await running(await connect(name), 1)
  const { items } = await host.client.list(resources.pods)
  assert.deepEqual(
    items.map(({ spec }) => spec.containers[0].resources.requests.cpu),
    ['500m', '500m', '500m'],
  )
  const warnings = await host.client.list(resources.events, {
    ...at,
    fieldSelector: 'type=Warning,involvedObject.name=copy',
  })
  assert.deepEqual(warnings.items, [])
})

test('forks and restores leave the reserve of the memory budget to small clusters', async () => {
  await using stack = new AsyncDisposableStack()
  // All clusters together may write 6.4Mi, and load 10.4Mi.
  const { host, source, run, setSpec, assertRejected, saveBackup } = await setUp(stack, {
    memoryLimitBytes: 64 * MIB,
    // The test's own heap is larger than this limit.
    beforeStart: (runtime) => runtime.monitorMemory(() => Infinity),
  })
  for (const name of 'abcde') await source.create(resources.secrets, buildSecret(name, MIB / 2), inDefault)
  await host.create('paused', { spec: { from, paused: true } })
  await host.phase('paused', 'Paused')
  await host.create('first', { spec: { from } })
  await host.phase('first', 'Running')
  await host.create('second', { spec: { from } })
  await assertRejected('second', /memory budget has 1\.\dMi left/)
  assert.match((await run(`restore ${await saveBackup()} --as third`)).stderr, /the backup needs 2\.\dMi/)
  await setSpec('paused', { paused: false })
  assert.equal(findCondition(await host.phase('paused', 'Waiting'), 'Ready')!.reason, 'InsufficientMemory')
})

test('a restore accepts the largest and the deepest objects that the API accepts', async () => {
  await using stack = new AsyncDisposableStack()
  const { source, run, connect, saveBackup } = await setUp(stack)
  const notes = { group: 'example.com', version: 'v1', resource: 'notes', kind: 'Note', namespaced: false }
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const definition = { group: notes.group, scope: 'Cluster', names: { plural: 'notes', kind: 'Note' }, versions }
  await source.create(resources.customresourcedefinitions, {
    metadata: { name: 'notes.example.com' },
    spec: definition,
  })
  await eventually('notes are served', () => source.list(notes))
  const create = (name, spec) =>
    source.create(notes, { apiVersion: 'example.com/v1', kind: 'Note', metadata: { name }, spec })
  const nest = (depth) => JSON.parse(`${'{"a":'.repeat(depth)}0${'}'.repeat(depth)}`)
  await create(
    'dense',
    Array.from({ length: 262_000 }, () => ({})),
  )
  await create('deep', nest(990))
  const body = [{ op: 'replace', path: `/spec${'/a'.repeat(990)}`, value: nest(500) }]
  await assert.rejects(source.patch(notes, 'deep', { type: 'json', body }), /depth|nest/)
  const { code, stderr } = await run(`restore ${await saveBackup()} --as copy`)
  assert.equal(code, 0, stderr)
  const copy = await connect('copy')
  assert.equal((await eventually('notes are served', () => copy.list(notes))).items.length, 2)
})

test('restore names an object that a CRD has stored under a built-in resource', async () => {
  await using stack = new AsyncDisposableStack()
  const { source, run, connect, saveBackup } = await setUp(stack)
  await source.create(resources.networkpolicies, { metadata: { name: 'stray' }, spec: {} }, inDefault)
  const file = await saveBackup()
  const text = gunzipSync(readFileSync(file)).toString()
  writeFileSync(file, gzipSync(text.replace(/(default\/stray".*?"networking.k8s.io\/)v1/, '$1v9')))
  const { stderr } = await run(`restore ${file} --as copy`)
  assert.match(stderr, /warning: networking.k8s.io\/networkpolicies\/default\/stray was not restored/)
  assert.deepEqual((await (await connect('copy')).list(resources.networkpolicies)).items, [])
})

test('backup warns of data beyond its own quota, and restore takes it with --set and --skip-oversized', async () => {
  await using stack = new AsyncDisposableStack()
  const { host, source, run, connect, setSpec } = await setUp(stack)
  for (const name of 'abc') await source.create(resources.secrets, buildSecret(name, 8), inDefault)
  await setSpec('source', { isolation: { quota: { secrets: 1 } } })
  await eventually('the quota is in force', async () => (await host.get('source')).status.isolation.quota)
  const file = host.path('backup')
  assert.match((await run(`backup source -o ${file}`)).stderr, /warning: .*secrets: 3 of 1.*restore --set/)
  const text = gunzipSync(readFileSync(file)).toString()
  writeFileSync(file, gzipSync(text.replace('default/c",{', `$&"deep":${'['.repeat(1100)}${']'.repeat(1100)},`)))
  assert.match((await run(`restore ${file} --set weight=2`)).stderr, /--set does not change .*"source"/)
  const { code, stderr } = await run(`restore ${file} --as copy --set isolation.quota.secrets=2 --skip-oversized`)
  assert.equal(code, 0, stderr)
  assert.match(stderr, /core\/secrets\/default\/c was not restored/)
  assert.equal((await (await connect('copy')).list(resources.secrets)).items.length, 2)
})
