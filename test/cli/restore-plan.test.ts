import assert from 'node:assert/strict'
import { createWriteStream, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { formatPlan } from '../../src/cli/restore-plan.ts'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { identifyBackup } from '../../src/cluster/backup/format.ts'
import { BackupServer } from '../../src/manager/backup/server.ts'
import { formatFileName } from '../../src/manager/backup/storage/file-names.ts'
import { planAll, restoreAll } from '../../src/operations/backup/restore-all.ts'
import { saveBackup } from '../../src/operations/backup/save.ts'
import { openSource } from '../../src/operations/backup/source.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { claimOf, storageClassOf, toSavedCopy, VolumeUser } from '../support/volumes.ts'

const { configmaps, virtualclusters, persistentvolumeclaims: claims } = resources
const inDefault = { namespace: 'default' }

const cleanup = new AsyncDisposableStack()
let host, running, user
let messages = []

before(async () => {
  host = cleanup.use(await ManagedHost.start())
  running = await host.manager('one')
  cleanup.defer(() => running[Symbol.asyncDispose]())
  const connection = parseKubeconfig(host.kubeconfig)
  const client = cleanup.adopt(new HttpsClient(connection), (one) => one.close())
  user = { client, connection, again: (words) => words, notify: (line) => messages.push(line) }
  await host.client.create(resources.storageclasses, storageClassOf('fast'))
})
after(() => cleanup.disposeAsync())

async function connect(name) {
  const { metadata } = await host.phase(name, 'Running')
  return (await eventually(`${name} is served`, () => running.manager.controlPlane(metadata.uid))).admin
}
const create = (name, spec = {}) => host.create(name, { spec }).then(() => connect(name))
const patch = (name, body) => host.client.patch(virtualclusters, name, { type: 'merge', body }, at)
const write = async (name) => (await connect(name)).create(configmaps, { metadata: { name: 'later' } }, inDefault)
const hasWrite = async (name) =>
  (await ignoreNotFound((await connect(name)).get(configmaps, 'later', inDefault))) !== undefined
const readCa = async (name) => {
  const { data } = await host.client.get(resources.secrets, `${name}-kubeconfig`, at)
  return String(parseKubeconfig(atob(data.kubeconfig)).ca)
}

async function remove(...names) {
  for (const name of names) await host.client.delete(virtualclusters, name, at)
  for (const name of names) await eventually(`${name} is gone`, async () => !(await ignoreNotFound(host.get(name))))
}

async function save(name, file = host.path(`${name}.backup`)) {
  await using out = createWriteStream(file)
  await saveBackup(user, await host.get(name), out, 60)
  return file
}

/** Stores a backup as a schedule does. */
function saveBelow(root, name, { of = name, dataId = 'first' } = {}) {
  mkdirSync(host.path(`${root}/tenantry/${name}`), { recursive: true })
  return save(of, host.path(`${root}/tenantry/${name}/${formatFileName(Date.now(), dataId, false)}`))
}

async function run(operation, location, { names = [], ...more } = {}) {
  messages = []
  const settings = { timeoutSeconds: 60, ...more }
  using source = await openSource({ env: {}, notify: user.notify }, location, names, settings)
  return await operation(user, source, settings)
}
const dryRun = async (location, settings = {}) => formatPlan(await run(planAll, location, settings), settings)
const restore = (location, settings) => run(restoreAll, location, settings).then(() => messages.join('\n'))

test('the plan and the result name the changed objects, the retained volumes and the Lost claims', async () => {
  const tenant = await create('db')
  const volumes = new VolumeUser(tenant, host.client)
  await eventually('the class', () => tenant.get(resources.storageclasses, 'fast'))
  for (const name of ['kept', 'gone']) await volumes.bind(claimOf(name))
  for (const name of ['edited', 'removed', 'same']) await tenant.create(configmaps, { metadata: { name } }, inDefault)
  const file = await save('db')
  await tenant.delete(claims, 'gone', inDefault)
  await eventually('one host claim', async () => (await host.client.list(claims)).items.length === 1)
  const { volume } = await volumes.bind(claimOf('newer'))
  await tenant.patch(configmaps, 'edited', { type: 'merge', body: { data: { a: 'b' } } }, inDefault)
  await tenant.delete(configmaps, 'removed', inDefault)
  await write('db')

  const retained = new RegExp(
    `PersistentVolume ${volume} of the claim default/newer[^]*kubectl patch pv[^]*has 1 Lost claim`,
  )
  for (const paused of [false, true]) {
    await patch('db', { spec: { paused } })
    await host.phase('db', paused ? 'Paused' : 'Running')
    const plan = await dryRun(file)
    assert.match(plan, /^tenantry\/db +20\d\d-\S+Z +replace$/m)
    assert.match(plan, /deletes 2 newer objects: configmaps\/default\/later, persistentvolumeclaims\/default\/newer$/m)
    assert.match(plan, /reverts 1 changed object: configmaps\/default\/edited$/m)
    assert.match(plan, /recreates 2 deleted objects: configmaps\/default\/removed, /)
    assert.match(plan, retained)
    assert.doesNotMatch(plan, /keys/)
  }
  assert.match(await dryRun(file, { deleteNewerVolumes: true }), new RegExp(`deletes the data of .* ${volume}`))
  assert.doesNotMatch(await dryRun(file, { newVolumes: true }), /Lost/)
  await patch('db', { spec: { paused: false } })
  assert.equal(await hasWrite('db'), true)

  assert.match(await restore(file), retained)
  const restored = await connect('db')
  await eventually('only the predicted claim is Lost', async () => {
    const { items } = await restored.list(claims, inDefault)
    assert.deepEqual(
      items.map(({ metadata, status }) => `${metadata.name} ${status.phase}`),
      ['gone Lost', 'kept Bound'],
    )
    return true
  })
  await remove('db')
})

test('the plan and the result of a missing cluster name the host claims that are newer than its backup', async () => {
  const tenant = await create('back')
  const volumes = new VolumeUser(tenant, host.client)
  await eventually('the class', () => tenant.get(resources.storageclasses, 'fast'))
  await volumes.bind(claimOf('kept'))
  const file = await save('back')
  const { volume } = await volumes.bind(claimOf('newer'))
  const copies = [await volumes.hostClaim('kept'), await volumes.hostClaim('newer')].map(toSavedCopy)
  const { name, labels, annotations } = (await host.client.get(resources.namespaces, copies[0].metadata.namespace))
    .metadata
  await remove('back')
  await host.client.create(resources.namespaces, { metadata: { name, labels, annotations } })
  for (const copy of copies) await host.client.create(claims, copy, { namespace: name })

  for (const text of [await dryRun(file), await restore(file)]) {
    assert.match(text, new RegExp(`PersistentVolume ${volume} of the claim default/newer[^]*kubectl patch pv`))
    assert.doesNotMatch(text, /default\/kept|earlier virtual cluster|Lost/)
  }
  await new VolumeUser(await connect('back'), host.client).reachesPhase(volume, 'Released')
  await remove('back')
})

test('a dry run reads a sleeping cluster without waking it', async () => {
  await create('idle')
  const file = await save('idle')
  await write('idle')
  await patch('idle', { spec: { sleep: { afterIdle: '1s' } } })
  const { status } = await host.phase('idle', 'Sleeping')
  assert.match(await dryRun(file), /deletes 1 newer object/)
  assert.deepEqual((await host.get('idle')).status.conditions, status.conditions)
  await remove('idle')
})

test('--as with the saved name replaces no cluster, and gives a missing one new keys', async () => {
  await create('own')
  const [file, savedCa] = [await save('own'), await readCa('own')]
  await write('own')
  await assert.rejects(restore(file, { as: 'own' }), /already exists/)
  assert.equal(await hasWrite('own'), true)
  await remove('own')
  assert.match(await restore(file, { as: 'own' }), /is a copy of "own"/)
  assert.notEqual(await readCa('own'), savedCa)

  const warning = /warning: the backup has earlier keys/
  assert.match(await dryRun(file), warning)
  assert.match(await restore(file), warning)
  await eventually('the earlier keys are back', async () => (await readCa('own')) === savedCa)
  assert.doesNotMatch(await restore(file), /warning/)
  await remove('own')
})

test('a repeated restore of a file skips the restored clusters, unless they are named', async (t) => {
  for (const name of ['a', 'b', 'c']) await create(name)
  const file = host.path('all.backup')
  const parts = [await save('a'), await save('b'), await save('c')]
  writeFileSync(file, Buffer.concat(parts.map((part) => readFileSync(part))))
  await remove('b', 'c')
  await write('a')
  const post = user.client.raw.bind(user.client)
  const denial = t.mock.method(user.client, 'raw', (method, path, body, ...rest) =>
    method === 'POST' && !path.includes('dryRun') && body.includes('"name":"b"')
      ? Promise.reject(new Error('denied'))
      : post(method, path, body, ...rest),
  )
  await assert.rejects(restore(file), { code: 1, message: /^restored 2, skipped 0, failed 1 of 3 .*: tenantry\/b$/ })
  assert.equal(await hasWrite('a'), false)
  denial.mock.restore()

  for (const name of ['a', 'c']) await write(name)
  assert.match(await restore(file), /restored 1, skipped 2, failed 0/)
  assert.deepEqual([await hasWrite('a'), await hasWrite('c')], [true, true])
  await restore(file, { names: ['a'] })
  assert.deepEqual([await hasWrite('a'), await hasWrite('c')], [false, true])
  await remove('a', 'b', 'c')
})

test('identifyBackup returns the value that hosts have stored', () => {
  const head = { taken: '2026-03-10T03:00:00.250Z', state: { id: 'a', revision: 7 } }
  assert.equal(identifyBackup(head), 'e62cd9d42e0a7ab4eebc9e14505b3e1fb4af422f340b621fd82dd570d9f0ca2a')
})

test('a restore of a prefix checks first, continues after errors, and replaces no data of an unnamed cluster', async () => {
  for (const name of ['missing', 'corrupt', 'intact']) await create(name)
  for (const name of ['missing', 'intact']) await saveBelow('root', name)
  writeFileSync(await saveBelow('root', 'corrupt'), 'text')
  await saveBelow('root', 'forged', { of: 'intact' })
  await remove('missing', 'corrupt')
  await write('intact')

  const actions = (await dryRun(host.path('root'))).matchAll(/^tenantry\/(\w+) +\S+ +(\w+)$/gm)
  assert.deepEqual(
    [...actions].map(([, name, action]) => `${name} ${action}`),
    ['corrupt fail', 'forged fail', 'intact skip', 'missing create'],
  )
  const invalid = { names: ['missing'], changeSpec: () => ({ engine: 'unknown' }) }
  assert.match(await dryRun(host.path('root'), invalid), /fail\n[^]*spec\.engine/)
  await assert.rejects(host.get('missing'), /not found/)
  await assert.rejects(restore(host.path('root')), /restored 1, skipped 1, failed 2 of 4/)
  assert.match(
    messages.join('\n'),
    /error: tenantry\/corrupt: .*not a Tenantry backup[^]*does not match its path[^]*"missing".*was restored/,
  )

  for (const name of ['corrupt', 'forged']) rmSync(host.path(`root/tenantry/${name}`), { recursive: true })
  await saveBelow('root', 'missing', { dataId: 'second' })
  await write('missing')
  assert.match(await restore(host.path('root/tenantry')), /restored 0, skipped 2, failed 0/)
  assert.deepEqual([await hasWrite('missing'), await hasWrite('intact')], [true, true])
  await restore(host.path('root'), { names: ['intact'] })
  assert.equal(await hasWrite('intact'), false)
  await remove('missing', 'intact')
})

test('a restore of a prefix keeps the newer data of a VirtualCluster that alone was lost', async () => {
  await create('orphan')
  await saveBelow('orphans', 'orphan')
  await write('orphan')
  await running[Symbol.asyncDispose]()
  await patch('orphan', { metadata: { finalizers: null } })
  await remove('orphan')
  running = await host.manager('one')
  assert.match(await restore(host.path('orphans')), /continues with the data[^]*restored 0, skipped 1/)
  assert.equal(await hasWrite('orphan'), true)
  await remove('orphan')
})

test('a manager that deletes newer volumes gets a backup only for a new cluster, or with the flag', async (t) => {
  await create('old')
  const file = await save('old')
  await write('old')
  const { expect } = BackupServer.prototype
  t.mock.method(BackupServer.prototype, 'expect', async function (...args) {
    return { ...(await expect.apply(this, args)), retainsVolumes: undefined }
  })
  assert.match(await dryRun(file), /fail\n[^]*--delete-newer-volumes/)
  await assert.rejects(restore(file), /the manager is of an earlier release/)
  assert.equal(await hasWrite('old'), true)
  await restore(file, { deleteNewerVolumes: true })
  await remove('old')
  assert.match(await restore(file), /was restored/)
  await remove('old')
})

test('a restore asks only about the unnamed clusters that it replaces, and a no changes nothing', async () => {
  await create('asked')
  const file = await save('asked')
  await write('asked')
  const confirm = async () => false
  await assert.rejects(restore(file, { confirm }), /nothing was restored/)
  assert.equal(await hasWrite('asked'), true)
  await restore(file, { confirm, names: ['asked'] })
  await remove('asked')
  assert.match(await restore(file, { confirm }), /was restored/)
  assert.doesNotMatch(messages.join('\n'), /retains/)
  await remove('asked')
})

test('the plan for lost data warns about a revoked admin certificate, and a prefix restores that cluster', async () => {
  await create('lost')
  const file = await saveBelow('lost', 'lost')
  await patch('lost', { spec: { credentialsVersion: 'two' } })
  await eventually('the rotation', async () => (await host.get('lost')).status.credentialsVersion === 'two')
  await running[Symbol.asyncDispose]()
  running = await host.manager('empty')
  await host.phase('lost', 'Waiting')
  const plan = await dryRun(file)
  assert.match(plan, /replace\n[^]*retains the volumes .* reports StateLost/)
  assert.doesNotMatch(plan, /warning/)
  await patch('lost', { spec: { credentialsVersion: null } })
  assert.match(await restore(host.path('lost')), /warning: the revoked admin kubeconfig[^]*restored 1, skipped 0/)
  await host.phase('lost', 'Running')
})
