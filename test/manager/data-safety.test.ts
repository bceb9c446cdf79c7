/** Backups, restores, forks and new clusters after the manager's store was lost or replaced with an older copy. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { afterEach, beforeEach, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { loadCommand } from '../../src/cli/commands.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { createTicket } from '../../src/operations/backup/client.ts'
import { listOrphans } from '../../src/operations/orphans.ts'
import { waitForBackup } from '../support/backups.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'

const { configmaps, virtualclusters } = resources
const inDefault = { namespace: 'default' }
const backup = { schedule: '@yearly', retention: { count: 1 }, storage: { type: 'volume' } }

let host: ManagedHost
let current: RunningManager | undefined

beforeEach(async () => {
  host = await ManagedHost.start()
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  await restart('data')
})
afterEach(async () => {
  await stop()
  await host[Symbol.asyncDispose]()
})

async function stop(): Promise<void> {
  await current?.[Symbol.asyncDispose]()
  current = undefined
}

async function restart(directory: string): Promise<void> {
  await stop()
  current = await host.manager(directory, { backupDir: host.path('backups') })
}

async function copyStore(): Promise<void> {
  await stop()
  cpSync(host.path('data'), host.path('copy'), { recursive: true })
  await restart('data')
}

/** Runs a command in this process. */
async function run(line: string, options: object = {}): Promise<void> {
  const [name, ...words] = line.split(' ')
  const command = await loadCommand(name)
  await command.run({ words, rest: [], options: { kubeconfig: host.path('kubeconfig'), ...options } })
}

const patch = (name: string, body: object, more = {}) =>
  host.client.patch(virtualclusters, name, { type: 'merge', body }, { ...at, ...more })
const annotate = (name: string, key: string, value: string) =>
  patch(name, { metadata: { annotations: { [`tenantry.dev/${key}`]: value } } })
const readBackup = (file: string): string => gunzipSync(readFileSync(host.path(file))).toString()
const findOrphans = () => listOrphans({ client: host.client, ...inDefault, timeoutSeconds: 120 })

function waitForReason(name: string, reason: string): Promise<string> {
  return eventually(`${name} is ${reason}`, async () => {
    const ready = (await host.get(name)).status.conditions.find(({ type }) => type === 'Ready')
    assert.equal(ready.reason, reason, ready.message)
    return ready.message
  })
}

async function connect(name: string): Promise<Client> {
  const { uid } = (await host.phase(name, 'Running')).metadata
  return eventually(`${name} is served`, () => current.manager.controlPlane(uid)?.admin)
}

/** Creates a cluster with the ConfigMap `precious`, and returns its state id. */
async function create(name: string, spec: object = {}): Promise<string> {
  const { uid } = (await host.create(name, { spec })).metadata
  await (await connect(name)).create(configmaps, { metadata: { name: 'precious' } }, inDefault)
  return uid
}

async function remove(name: string): Promise<void> {
  await host.client.delete(virtualclusters, name, at)
  await waitUntilGone(name)
}

const waitUntilGone = (name: string) =>
  eventually(`${name} is gone`, () =>
    host.get(name).then(
      () => false,
      () => true,
    ),
  )

/** Returns the file of a new scheduled backup. */
async function takeScheduledBackup(name: string, directory: string): Promise<string> {
  await stop()
  const { status } = await patch(name, { spec: { backup } })
  if (status.backup !== undefined)
    await patch(name, { status: { backup: { lastSuccessTime: '2001-01-01T00:00:00Z' } } }, { subresource: 'status' })
  await restart(directory)
  return (await waitForBackup(host.client, name, { after: status.backup?.location })).backup.location
}

test('retention keeps the backups of discarded data, and restore asks which data is meant', async () => {
  await create('a')
  await copyStore()
  await deploy(await connect('a'))
  const files = [await takeScheduledBackup('a', 'data')]
  for (const [directory, reason] of [
    ['copy', 'StateOutdated'],
    ['empty', 'StateLost'],
  ]) {
    await restart(directory)
    assert.match(await waitForReason('a', reason), /data directory, .*or run "tenantry restore"/)
    await annotate('a', 'lost-state', 'discard')
    await connect('a')
    await current.manager.settled(at.namespace, 'a')
    files.push(await takeScheduledBackup('a', directory))
  }
  assert.deepEqual(files.map(existsSync), [true, true, true])
  await assert.rejects(run(`restore ${dirname(files[0])}`), ({ hint }) => files.every((file) => hint.includes(file)))
  // The backup brings its identity back, even into a store that has never seen it.
  await run(`restore ${files[1]}`)
  await takeScheduledBackup('a', 'empty')
  assert.deepEqual(files.map(existsSync), [true, false, true])
})

test('backup and fork reject outdated data, and a failed backup leaves the earlier file', async (t) => {
  await Promise.all([create('a'), create('healthy')])
  await copyStore()
  await deploy(await connect('a'))
  const options = { all: true, output: host.path('all') }
  await run('backup', options)
  const good = readBackup('all')
  await restart('copy')
  await assert.rejects(run('fork a b'), /tenantry\/a is outdated/)
  await waitUntilGone('b')
  await assert.rejects(run('backup', options), /cannot save virtual cluster "a".* is outdated/)
  assert.equal(readBackup('all'), good)
  assert.match(readBackup(readdirSync(host.path('')).find((name) => name.endsWith('.partial'))), /"name":"healthy"/)
  const stderr = t.mock.method(process.stderr, 'write', () => true)
  await assert.rejects(run('backup', { all: true, output: host.path('new') }), /cannot save virtual cluster "a"/)
  assert.match(stderr.mock.calls.map((call) => call.arguments[0]).join(''), /^warning: .*new is incomplete/m)
  assert.match(readBackup('new'), /"name":"healthy"/)
})

test('the restore of a paused cluster is in the store when the command returns', async () => {
  const id = await create('a')
  await deploy(await connect('a'))
  await run('backup a', { output: host.path('good') })
  await (await connect('a')).create(configmaps, { metadata: { name: 'damage' } }, inDefault)
  await run('backup a', { output: host.path('damaged') })
  await run('pause a')
  const save = async () => (await run('backup a', { output: host.path('now') }), readBackup('now'))
  for (const directory of ['data', 'empty']) {
    await restart(directory)
    await run(`restore ${host.path('good')}`)
    assert.deepEqual((await save()).match(/default\/(precious|damage)/g), ['default/precious'])
    assert.deepEqual(readdirSync(host.path(`${directory}/incoming`)), [])
  }
  // An earlier release, or a manager that was killed, leaves the upload as a file.
  await stop()
  cpSync(host.path('damaged'), host.path(`empty/incoming/${id}.same`))
  cpSync(await takeScheduledBackup('a', 'empty'), host.path('now'))
  assert.match(readBackup('now'), /default\/damage/)
  await run(`restore ${host.path('now')}`, { as: 'copy' })
  for (const name of ['a', 'copy']) {
    await run(`resume ${name}`)
    await running(await connect(name), 2)
  }
})

test('a cluster that waits for its backup does not start empty when its request is replaced or removed', async () => {
  await create('a')
  await run('backup a', { output: host.path('a.backup') })
  await host.create('b', { metadata: { annotations: createTicket('restore').annotations } })
  await waitForReason('b', 'Restoring')
  await assert.rejects(run('backup b', { output: host.path('b.backup') }))
  await restart('data')
  await current.manager.settled(at.namespace, 'b')
  assert.equal((await host.get('b')).status.phase, 'Waiting')
  await run(`restore ${host.path('a.backup')}`, { as: 'b' })
  await (await connect('b')).get(configmaps, 'precious', inDefault)
})

test('a paused fork that a restored store lacks is lost, and is not copied again', async () => {
  await create('a')
  await copyStore()
  await host.create('b', { spec: { from: { name: 'a' }, paused: true } })
  await waitForReason('b', 'Paused')
  await restart('copy')
  await waitForReason('b', 'StateLost')
})

test('a new cluster waits while the store has a deleted namesake, until that data is deleted or adopted', async () => {
  const [source, deleted, adopted, replaced] = await Promise.all(['source', 'a', 'b', 'c'].map((name) => create(name)))
  await run('backup source', { output: host.path('source') })
  await copyStore()
  await Promise.all(['a', 'b', 'c'].map(remove))
  await restart('copy')
  await assert.rejects(run('fork source a'), /data of an earlier virtual cluster/)
  await waitUntilGone('a')
  for (const name of ['a', 'b']) {
    await host.create(name)
    await waitForReason(name, 'StateOrphaned')
  }
  await run(`restore ${host.path('source')}`, { as: 'c' })
  await restart('copy')
  const listed = Object.fromEntries((await findOrphans()).map(({ id, virtualCluster }) => [virtualCluster, id]))
  assert.deepEqual(listed, { 'tenantry/a': deleted, 'tenantry/b': adopted, 'tenantry/c': replaced })
  assert.match(current.runtime.registry.render(), /^tenantry_orphaned_states 3$/m)

  await annotate('b', 'state', adopted)
  await (await connect('b')).get(configmaps, 'precious', inDefault)
  for (const [id, cause] of [
    [source, /belongs to the VirtualCluster /],
    [adopted, /belongs to the VirtualCluster \S+\/b$/],
    ['unknown', /is not a stored orphan/],
  ])
    await assert.rejects(run(`orphans ${id}`, { delete: true }), cause)
  await run(`orphans ${deleted} ${replaced}`, { delete: true })
  assert.deepEqual(await findOrphans(), [])
  assert.equal(await current.runtime.store.describe(`virtual/${deleted}`), undefined)
  await assert.rejects((await connect('a')).get(configmaps, 'precious', inDefault), /not found/)
  await (await connect('c')).get(configmaps, 'precious', inDefault)
})

test('a lost VirtualCluster is adopted with a warning, and orphans deletes its host objects', async () => {
  const [id] = await Promise.all([create('a'), create('source')])
  await deploy(await connect('a'))
  const lose = async (): Promise<void> => {
    await stop()
    await patch('a', { metadata: { finalizers: null } })
    await remove('a')
    await restart('data')
  }
  await lose()
  await assert.rejects(run('fork source a'), /is not a fork/)
  await running(await connect('a'), 2)
  await eventually('the event', async () =>
    (await host.client.list(resources.events, at)).items.some(({ reason }) => reason === 'StateAdopted'),
  )
  await lose()
  await run('backup source', { output: host.path('source') })
  await assert.rejects(run(`restore ${host.path('source')}`, { as: 'a' }), /data of an earlier one/)
  assert.equal((await host.get('a')).metadata.deletionTimestamp, undefined)
  await running(await connect('a'), 2)
  await lose()
  await run(`orphans ${id}`, { delete: true })
  assert.deepEqual((await host.client.list(resources.pods)).items, [])
})

test('a Terminating cluster names the pod that it waits for, and drops BackedUp', async () => {
  await create('a', { backup })
  await deploy(await connect('a'))
  await waitForBackup(host.client, 'a')
  const { name, namespace } = (await host.client.list(resources.pods)).items[0].metadata
  const hold = (finalizers: string[]) =>
    host.client.patch(resources.pods, name, { type: 'merge', body: { metadata: { finalizers } } }, { namespace })
  await hold(['example.com/hold'])
  await host.client.delete(virtualclusters, 'a', at)
  await eventually('Ready names the pod', async () =>
    (await waitForReason('a', 'Terminating')).endsWith(`finalizers: ${namespace}/${name}`),
  )
  assert.ok((await host.get('a')).status.conditions.every(({ type }) => type !== 'BackedUp'))
  await hold([])
  await waitUntilGone('a')
})

test('a recreated VirtualCluster adopts the Secret of its initial content, and no other', async () => {
  const names = ['a-init-0123456789', 'b-init-0123456789']
  for (const name of names)
    await host.client.create(resources.secrets, { metadata: { name }, immutable: true, stringData: { a: '' } }, at)
  const spec = { init: { manifests: names.map((name) => ({ secretKeyRef: { name, key: 'a' } })) } }
  const listOwners = async () =>
    (await Promise.all(names.map((name) => host.client.get(resources.secrets, name, at)))).map(({ metadata }) =>
      metadata.ownerReferences?.map(({ uid }) => uid),
    )
  const id = await create('a', spec)
  assert.deepEqual(await listOwners(), [undefined, undefined])
  await stop()
  await patch('a', { metadata: { finalizers: null } })
  await remove('a')
  await restart('data')
  const { metadata } = await host.create('a', { metadata: { annotations: { 'tenantry.dev/state': id } }, spec })
  await connect('a')
  assert.deepEqual(await listOwners(), [[metadata.uid], undefined])
})

test('orphans lists and deletes the host objects of a deleted cluster that a restore of the host brings back', async () => {
  const id = await create('a')
  await deploy(await connect('a'))
  const selection = { labelSelector: `tenantry.dev/cluster-uid=${id}` }
  const [{ metadata }] = (await host.client.list(resources.namespaces, selection)).items
  await remove('a')
  await create('a')
  await stop()
  const { name, labels, annotations } = metadata
  await host.client.create(resources.namespaces, { metadata: { name, labels, annotations } })
  const warnings: string[] = []
  current = await host.manager('data', { log: { ...silentLog, warn: (line) => warnings.push(line) } })
  assert.match(warnings.join('\n'), new RegExp(`tenantry orphans --delete ${id}`))
  assert.deepEqual(await findOrphans(), [{ id, virtualCluster: 'tenantry/a', sizeBytes: 0 }])
  await run(`orphans ${id}`, { delete: true })
  assert.deepEqual((await host.client.list(resources.namespaces, selection)).items, [])
  assert.deepEqual(await findOrphans(), [])
  await (await connect('a')).get(configmaps, 'precious', inDefault)
})
