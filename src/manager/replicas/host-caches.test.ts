import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findStrayShards } from './host-caches.ts'
import { getShard } from './shards.ts'

test('findStrayShards returns the shards of live objects whose state is deleted, unknown or renamed', () => {
  const own = String(getShard('team/web'))
  const objectOf = (id: string, shard?: string, metadata = {}) => ({
    metadata: {
      ...metadata,
      labels: { 'tenantry.dev/cluster-uid': id, ...(shard && { 'tenantry.dev/shard': shard }) },
    },
  })
  const states = {
    getOwner: (id: string) => (id === 'unknown' ? undefined : 'team/web'),
    isDeleted: (id: string) => id === 'deleted',
  }
  const find = (...objects: ReturnType<typeof objectOf>[]) => [...findStrayShards(objects, states)]
  assert.deepEqual(find(objectOf('served', own), objectOf('unknown')), [])
  assert.deepEqual(find(objectOf('deleted', own, { deletionTimestamp: '2026-01-01T00:00:00Z' })), [])
  assert.deepEqual(find(objectOf('deleted', own)), [own])
  assert.deepEqual(find(objectOf('unknown', own)), [own])
  assert.deepEqual(find(objectOf('served', own), objectOf('served', '1')), ['1'])
})
