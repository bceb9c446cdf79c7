import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '../../store/memory.ts'
import { KeyspaceEntries } from './registry-entries.ts'
import { StateRegistry } from './registry.ts'

const ID = 'cff52244-8c3c-41e6-8ec8-ad7b4610d31b'
/** Entries as releases have stored them. Never adapt these to a change. */
const STORED = {
  deletedWithoutOwner: [`tenantry.internal/deleted//${ID}`, '{}'],
  deleted: [`tenantry.internal/deleted//${ID}`, '{"of":"team/a"}'],
  reserved: [`tenantry.internal/reserved//${ID}`, '{"of":"team/a","uid":"uid-a","deleted":"{\\"of\\":\\"team/a\\"}"}'],
  recorded: ['tenantry.internal/states/team/a', `{"id":"${ID}","engine":"packed","placement":"namespaces"}`],
  tombstone: [`tenantry.internal/tombstones//${ID}`, `{"id":"${ID}","of":"team/a","engine":"packed"}`],
}

const build = (name, annotations = { 'tenantry.dev/saved-state': ID }) => ({
  metadata: { namespace: 'team', name, uid: `uid-${name}`, annotations },
  spec: {},
})

async function open(stored = [], storedIds = []) {
  const entries = new KeyspaceEntries(await memoryStore().open('manager'))
  if (stored.length > 0) await entries.write(stored)
  return StateRegistry.open({
    entries,
    listStoredIds: async () => storedIds,
    virtualClusters: { addIndex() {}, byIndex: () => [], list: () => [] },
    onHost: new Map(),
    hasHostObjects: () => false,
    hostId: 'host',
    hasService: () => false,
    arrived: () => false,
  })
}

test('StateRegistry.reserve grants a saved id that is unknown, or that a deleted cluster of this name had', async () => {
  for (const stored of [[], [STORED.deleted], [STORED.deletedWithoutOwner]]) {
    const states = await open(stored)
    assert.equal(await states.reserve(build('a'), ID, ['team/a']), undefined)
    assert.deepEqual(states.identify(build('a')), { id: ID, state: 'new' })
    assert.notEqual(states.getDataId(ID), ID)
  }
})

test('StateRegistry.reserve keeps an id from a cluster that does not own it, and from every orphan', async () => {
  for (const [name, stored, storedIds, onHost, cause] of [
    ['b', [STORED.deleted], [], [], /belongs to the virtual cluster team\/a/],
    ['b', [STORED.reserved], [], [], /team\/a/],
    ['b', [STORED.recorded], [], [], /team\/a/],
    ['b', [STORED.tombstone], [], [], /team\/a/],
    ['b', [], [], ['team/b', 'team/a'], /team\/a/],
    ['b', [], [ID], [], /has data/],
    ['a', [STORED.recorded], [ID], [], /has data/],
  ]) {
    const states = await open(stored, storedIds)
    assert.match(await states.reserve(build(name), ID, onHost), cause)
    assert.equal(states.getReservedId(build(name)), undefined)
  }
})

test('StateRegistry.reserve grants an id to one of two concurrent clusters', async () => {
  const states = await open()
  const causes = await Promise.all(['a', 'b'].map((name) => states.reserve(build(name), ID, [])))
  assert.deepEqual(causes, [undefined, 'the id belongs to the virtual cluster team/a'])
})

test('StateRegistry.reserve waits for the unfinished deletion of the earlier cluster', async () => {
  const states = await open([STORED.tombstone])
  await assert.rejects(states.reserve(build('a'), ID, []), /deletion .* is not finished/)
  await states.removeTombstone(ID)
  assert.match(await states.reserve(build('b'), ID, []), /team\/a/)
  assert.equal(await states.reserve(build('a'), ID, []), undefined)
})

test('a stored reservation outlasts a restart, and its cancellation makes the id a deleted one again', async () => {
  const states = await open([STORED.reserved])
  const waiting = build('a', { 'tenantry.dev/state': ID, 'tenantry.dev/saved-state': 'reserved' })
  assert.deepEqual(states.identify(waiting), { id: ID, state: 'new' })
  assert.equal(states.identify(build('b', { 'tenantry.dev/state': ID })).id, 'uid-b')
  await states.cancelReservation(waiting)
  assert.deepEqual([states.isDeleted(ID), states.isRecreated(ID)], [true, false])
})
