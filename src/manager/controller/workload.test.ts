import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ShardWorkload } from './workload.ts'

test('ShardWorkload pins a cluster with a transfer to its worker, unless the cluster is blamed', () => {
  const statuses = { honest: {}, blamed: { quarantine: { suspicion: {} } } }
  const workload = new ShardWorkload({
    virtualClusters: { addIndex() {}, get: (_, name) => ({ status: statuses[name] }) },
    transfers: { isTransferring: () => true },
  } as never)
  assert.deepEqual([workload.isPinned('team/honest'), workload.isPinned('team/blamed')], [true, false])
})
