import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from '../apiserver/metrics/registry.ts'
import type { Tenant } from '../syncer/types.ts'
import { syncerMetrics } from './metrics.ts'

test('syncerMetrics records queue waits by tenant and direction, and deletes them with the tenant', () => {
  const registry = new Registry()
  const metrics = syncerMetrics(registry)
  const tenant = { namespace: 'tenantry', name: 'a' } as Tenant
  metrics.observeWait('down', tenant, 20)
  metrics.observeWait('up', tenant, 2)
  const text = registry.render()
  assert.match(text, /tenantry_syncer_queue_wait_seconds_count\{virtual_cluster="tenantry\/a",direction="down"\} 1/)
  assert.match(text, /_bucket\{virtual_cluster="tenantry\/a",direction="down",le="0.01"\} 0/)
  assert.match(text, /_bucket\{virtual_cluster="tenantry\/a",direction="up",le="0.005"\} 1/)
  metrics.forget(tenant)
  assert.doesNotMatch(registry.render(), /tenantry\/a/)
})
