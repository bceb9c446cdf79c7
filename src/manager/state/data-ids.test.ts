import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseRestoredDataId } from './data-ids.ts'
import { StateRegistry } from './registry.ts'

test('chooseRestoredDataId accepts only an identity of the same state', () => {
  const choose = (id: string, dataId?: unknown) => chooseRestoredDataId('own', { state: { id }, dataId })
  assert.deepEqual([choose('own'), choose('own', 'own-0123abcd')], ['own', 'own-0123abcd'])
  for (const chosen of [choose('other'), choose('own', 'own/../x'), choose('own', 7)])
    assert.match(chosen, /^own-[0-9a-f]{8}$/)
})

/** A stored format: add entries, and change none. */
const STORED_ENTRIES = {
  'tenantry.internal/states/team/a': '{"id":"new","engine":"packed","placement":"single","host":"host"}',
  'tenantry.internal/states/team/moved': '{"id":"moved","engine":"packed","placement":"single","host":"lost"}',
  'tenantry.internal/states/unwatched/b': '{"id":"b","engine":"packed","placement":"single"}',
  'tenantry.internal/displaced//old': '{"id":"old","engine":"packed","placement":"single","of":"team/a"}',
  'tenantry.internal/data-ids//new': 'new-0123abcd',
}

test('StateRegistry reads the stored hosts, data ids and displaced records', async () => {
  const states = await StateRegistry.open({
    entries: { follow: (listener) => Object.entries(STORED_ENTRIES).forEach(([key, value]) => listener(key, value)) },
    listStoredIds: async () => ['old', 'new', 'moved', 'b'],
    virtualClusters: { addIndex: () => undefined, byIndex: () => [], list: () => [] },
    onHost: new Map(),
    hostId: 'host',
    namespaces: ['team'],
    hasService: () => false,
    arrived: () => false,
  })
  const identify = (name: string, annotations = {}) =>
    states.identify({ metadata: { namespace: 'team', name, uid: 'uid', annotations }, spec: {} })
  assert.equal(states.getDataId('new'), 'new-0123abcd')
  assert.deepEqual(states.listOrphans(), ['old', 'new', 'moved'])
  assert.deepEqual(identify('a'), { id: 'uid', state: 'new', instead: 'new' })
  assert.deepEqual(identify('moved'), { id: 'moved', state: 'kept' })
  assert.deepEqual(identify('other', { 'tenantry.dev/state': 'old' }), { id: 'uid', state: 'new' })
})
