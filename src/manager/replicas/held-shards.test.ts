import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from '../../apiserver/metrics/registry.ts'
import { systemClock } from '../../client/clock.ts'
import { silentLog } from '../../cluster/log.ts'
import { HeldShards } from './held-shards.ts'
import { registerReplicaMetrics } from './metrics.ts'

test('tenantry_replica_shards omits the shards whose takeover has not ended', async () => {
  const shards = new HeldShards({ clock: systemClock, log: silentLog, signal: new AbortController().signal })
  const loaded = Promise.withResolvers<void>()
  shards.workload = { load: () => loaded.promise, start: async () => {} } as never
  const registry = new Registry()
  const replica = { shards, membership: { view: { members: new Map() } }, router: {} }
  registerReplicaMetrics(registry, () => replica as never)
  shards.add([1, 2])
  assert.match(registry.render(), /^tenantry_replica_shards 0$/m)
  loaded.resolve()
  await shards.started()
  assert.match(registry.render(), /^tenantry_replica_shards 2$/m)
})
