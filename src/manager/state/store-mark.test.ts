import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster } from '../../index.ts'
import { memoryStore } from '../../store/memory.ts'
import { KeyspaceEntries } from './registry-entries.ts'
import { advanceStoreMark } from './store-mark.ts'

test('advanceStoreMark notices an earlier copy of the store, but neither a clock change nor another store', async () => {
  await using host = await createCluster({ nodes: 0, controllers: 'none' })
  const entries = new KeyspaceEntries(await memoryStore().open('manager'))
  const restoreCopy = () =>
    entries.write([['tenantry.internal/store-mark//', '{"writtenAt":1000,"restoreNoticedAt":0}']])
  const warnings = []
  const options = {
    host: host.client,
    namespace: 'default',
    entries,
    log: { warn: (_, fields) => warnings.push(fields) },
  }
  const advance = (now: number, installation = 'a') => advanceStoreMark({ ...options, installation }, now)
  assert.deepEqual([await advance(1000), await advance(5000), await advance(500)], [0, 0, 0])
  await restoreCopy()
  assert.deepEqual([await advance(7000), await advance(8000)], [7000, 7000])
  await restoreCopy()
  assert.equal(await advance(9000, 'b'), 0)
  assert.deepEqual(warnings, [{ copiedAfter: '1970-01-01T00:00:01Z', usedUntil: '1970-01-01T00:00:05Z' }])
})
