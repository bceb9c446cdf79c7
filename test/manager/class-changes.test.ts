/** A change of a class does what it says, and no more. test/e2e/kubernetes-version.test.ts has real kube-apiservers. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { KUBERNETES_VERSION } from '../../src/cluster/version.ts'
import { formatFileName } from '../../src/manager/backup/storage/file-names.ts'
import { checkPrediction } from '../../src/operations/prediction.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'

const { virtualclusterclasses: classes, virtualclusters: clusters } = resources
const MISSING = { secretKeyRef: { name: 'missing', key: 'a' } }
let host: ManagedHost
let manager
const startManager = async () =>
  (manager = await host.manager('data', {
    backupDir: host.path('backups'),
    programs: { directory: host.path('none') },
  }))

before(async () => {
  host = await ManagedHost.start()
  mkdirSync(host.path('none'))
  await startManager()
})
after(async () => {
  await manager[Symbol.asyncDispose]()
  await host[Symbol.asyncDispose]()
})

const patch = (name, body, more = {}) => host.client.patch(clusters, name, { type: 'merge', body }, { ...at, ...more })
const edit = (name, spec) => patch(name, { spec })
const setDefaults = (name, value) =>
  host.client.patch(classes, name, { type: 'json', body: [{ op: 'add', path: '/spec/defaults', value }] })
const find = ({ status }, type) => status.conditions?.find((one) => one.type === type)

/** Retries assertions on the VirtualCluster, once the manager has seen its spec. */
const expect = (name, check) =>
  eventually(`the status of ${name}`, async () => {
    const object = await host.get(name)
    assert.equal(object.status.observedGeneration, object.metadata.generation)
    check(object.status, (type) => find(object, type))
    return object
  })
const expectGeneration = (name, generation) =>
  expect(name, (status) => assert.equal(status.class.generation, generation))
const expectBehind = (name, count) =>
  eventually(`${count} behind`, async () => {
    const object = await host.client.get(classes, name)
    return object.status?.virtualClustersBehind === count && object
  })
const expectBehindMetric = (name, count) =>
  eventually(`the metric counts ${count}`, () =>
    manager.runtime.registry.render().includes(`\ntenantry_class_virtual_clusters_behind{class="${name}"} ${count}\n`),
  )
const expectClassGone = (name) =>
  eventually('the class is gone', async () =>
    (await host.client.list(classes)).items.every(({ metadata }) => metadata.name !== name),
  )

/** Creates a class and a running cluster of the same name. */
async function start(name, defaults, spec = {}) {
  await host.client.create(classes, { metadata: { name }, spec: { defaults } })
  await host.create(name, { spec: { className: name, ...spec } })
  return host.phase(name, 'Running')
}

async function pause(name) {
  await edit(name, { paused: true })
  await host.phase(name, 'Paused')
}

/** Leaves a paused cluster whose status says that this kube-apiserver has last served it, as its class wants. */
async function pauseOn(name, version) {
  await start(name, {})
  await pause(name)
  await patch(name, { status: { version, kubernetes: { version } } }, { subresource: 'status' })
  await setDefaults(name, { kubernetes: { version } })
  await expectGeneration(name, 2)
}

test('a cluster holds back only the fields that it cannot take, and its class counts it until it takes them', async () => {
  await start('teams', {})
  const { data } = await host.client.get(resources.secrets, 'teams-kubeconfig', at)
  const taken = { credentialsVersion: 'after-the-leak', isolation: { podSecurity: 'restricted' } }
  await setDefaults('teams', { ...taken, kubernetes: { version: 'v1.34' }, authenticationFrom: MISSING })
  const held = await expect('teams', (status, get) => {
    assert.deepEqual([status.phase, status.isolation.podSecurity], ['Running', 'restricted'])
    assert.deepEqual([status.class.defaults, status.class.heldBack], [taken, ['kubernetes', 'authenticationFrom']])
    assert.match(get('ClassApplied').message, /is a downgrade.*Secret "missing" not found/)
  })
  const leaked = new HttpsClient(parseKubeconfig(atob(data.kubeconfig)))
  await assert.rejects(leaked.get(resources.namespaces, 'default'), /Unauthorized/)
  await leaked.close()
  assert.match(find(await expectBehind('teams', 1), 'Ready').message, /behind: tenantry\/teams$/)
  await expectBehindMetric('teams', 1)

  // Neither a dry run nor the manager rejects an edit of another field, and a typo leaves the API server running.
  await checkPrediction({ client: host.client, notify() {} }, held, {})
  await edit('teams', { storeLimit: '100Mi' })
  await expect('teams', (status) => assert.deepEqual([status.phase, status.store.limit], ['Running', '100Mi']))
  await edit('teams', { sleep: { timeZone: 'Europe/Atlantis' } })
  await expect('teams', (_, get) => assert.equal(get('SpecValid').reason, 'PreviousInForce'))
  await edit('teams', { sleep: null })

  await setDefaults('teams', taken)
  await expectBehind('teams', 0)
  await expectBehindMetric('teams', 0)
  assert.equal((await expectGeneration('teams', 3)).status.class.heldBack, undefined)
})

test('an edit that was admitted for the current class is not merged with a value that is held back', async () => {
  const namespace = { namespace: 'n'.repeat(63) }
  await host.client.create(resources.namespaces, { metadata: { name: namespace.namespace } })
  await host.client.create(classes, { metadata: { name: 'split' }, spec: { defaults: {} } })
  await host.client.create(clusters, { metadata: { name: 'a' }, spec: { className: 'split' } }, namespace)
  const waitFor = (type, reason) =>
    eventually(reason, async () => {
      const object = await host.client.get(clusters, 'a', namespace)
      return find(object, type)?.reason === reason && object
    })
  await waitFor('Ready', 'Serving')
  await setDefaults('split', { isolation: { profile: 'dedicated' } })
  await waitFor('ClassApplied', 'Conflict')
  await patch('a', { spec: { isolation: { podSecurity: 'privileged' } } }, namespace)
  const rejected = await waitFor('SpecValid', 'PreviousInForce')
  assert.match(find(rejected, 'SpecValid').message, /cannot run with the earlier isolation\.profile/)
  assert.equal(rejected.status.isolation.podSecurity, 'baseline')
})

test('no omission takes a cluster across several versions without the confirmation', async () => {
  await pauseOn('old', 'v1.31.4')
  await setDefaults('old', {})
  await expect('old', (status, get) => {
    assert.deepEqual(status.class.defaults, { kubernetes: { version: 'v1.31.4' } })
    assert.match(get('ClassApplied').message, /skips a minor version after v1\.31\.4/)
  })
  await edit('old', { className: '' })
  await expect('old', (_, get) => assert.match(get('SpecValid').message, /skips a minor version/))

  await patch('old', {
    metadata: { annotations: { 'tenantry.dev/accept-version': KUBERNETES_VERSION } },
    spec: { className: 'old', paused: false },
  })
  await expect('old', (status) => assert.deepEqual([status.phase, status.version], ['Running', KUBERNETES_VERSION]))
  await eventually(
    'the confirmation is used up',
    async () => (await host.get('old')).metadata.annotations['tenantry.dev/accept-version'] === undefined,
  )
})

test('a paused cluster keeps its API server if the class has withdrawn a move', async () => {
  await pauseOn('resting', 'v1.36.8')
  const corrections = [
    ['Conflict', { kubernetes: { version: 'v1.34' } }],
    ['ClassInvalid', { kubernetes: { version: 'v1.36' }, sleep: { timeZone: 'Europe/Atlantis' } }],
  ]
  for (const [reason, correction] of corrections) {
    await expectGeneration('resting', (await setDefaults('resting', {})).metadata.generation)
    await setDefaults('resting', correction)
    await expect('resting', (status, get) =>
      assert.deepEqual(
        [get('ClassApplied').reason, status.class.defaults.kubernetes],
        [reason, { version: 'v1.36.8' }],
      ),
    )
  }
})

test('a stopped cluster does not start with a value that it has never run with and that its class has withdrawn', async () => {
  await start('dormant', {}, { sleep: { afterIdle: '1s' } })
  await host.phase('dormant', 'Sleeping')
  await setDefaults('dormant', { isolation: { podSecurity: 'privileged' } })
  await expectGeneration('dormant', 2)
  await setDefaults('dormant', { isolation: { quota: { pots: 1 } } })
  await edit('dormant', { sleep: null })
  await expect('dormant', (status, get) => {
    assert.match(get('Ready').message, /is invalid.*The API server is stopped/)
    assert.equal(status.isolation.podSecurity, 'baseline')
  })
  await setDefaults('dormant', { isolation: { podSecurity: 'restricted' } })
  await expect('dormant', (status) =>
    assert.deepEqual(
      [status.phase, status.isolation.podSecurity, status.class.unserved],
      ['Running', 'restricted', undefined],
    ),
  )
})

test('a paused cluster releases a deleted class when it leaves it, and does not start with it again', async () => {
  for (const name of ['left', 'lost']) {
    await start(name, { isolation: { podSecurity: 'privileged' } })
    await pause(name)
    await expectBehind(name, 0)
    await host.client.delete(classes, name)
    await edit(name, { className: name === 'left' ? '' : 'missing' })
    await expectClassGone(name)
  }
  await expect('left', (status, get) => assert.deepEqual([status.class, get('ClassApplied')], [undefined, undefined]))
  await edit('lost', { paused: false })
  await expect('lost', (_, get) => assert.match(get('Ready').message, /The API server is stopped/))
})

test('a class that drops the retention deletes no backup, also after a restart, and an event says what will go', async () => {
  const backup = { schedule: '@yearly', storage: { type: 'volume' } }
  const { metadata } = await start('saved', { backup: { ...backup, retention: { count: 40 } } })
  const { status } = await expect('saved', (now) => assert.equal(now.backup.retention.count, 40))
  const directory = dirname(status.backup.location)
  const earlier = Array.from({ length: 20 }, (_, index) => formatFileName(index, metadata.uid, false))
  for (const name of earlier) writeFileSync(join(directory, name), '')

  await setDefaults('saved', { backup })
  const lowered = await expect('saved', (_, get) => assert.match(get('BackedUp').message, /no backup is deleted until/))
  const { message } = await eventually('the event', async () =>
    (await host.client.list(resources.events, at)).items.find(({ reason }) => reason === 'RetentionLowered'),
  )
  assert.match(
    message,
    new RegExp(`from count 40; .* count 7 .* deletes 1\\d of the present backups \\(from ${earlier[0]}`),
  )

  await manager[Symbol.asyncDispose]()
  const lastSuccessTime = '2001-01-01T00:00:00Z'
  await patch('saved', { status: { backup: { lastSuccessTime } } }, { subresource: 'status' })
  await startManager()
  const next = await expect('saved', (now) => assert.notEqual(now.backup.lastSuccessTime, lastSuccessTime))
  assert.deepEqual(next.status.backup.pendingRetention, lowered.status.backup.pendingRetention)
  assert.deepEqual(readdirSync(directory).sort().slice(0, 20), earlier)
})
