import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClientMemory, CONNECTION_BYTES, GUARANTEED_BYTES, MIN_GUARANTEED_BYTES } from './client-memory.ts'

const POOL_BYTES = 100 << 20

/** Returns the bytes that a cluster gets when it takes all it can. */
function fill(memory: ClientMemory, cluster: string): number {
  let bytes = 0
  while (memory.take(cluster, CONNECTION_BYTES)) bytes += CONNECTION_BYTES
  return bytes
}

test('ClientMemory leaves part of the pool to the next cluster, and takes released memory back', () => {
  const memory = new ClientMemory(() => POOL_BYTES)
  const first = fill(memory, 'first')
  assert.equal(first, GUARANTEED_BYTES + 0.8 * POOL_BYTES)
  const second = fill(memory, 'second')
  assert.equal(second, GUARANTEED_BYTES + 0.16 * POOL_BYTES)
  memory.release('first', first)
  memory.release('second', second)
  assert.equal(fill(memory, 'third'), first)
})

test('ClientMemory bounds the total of many clusters, and gives each its minimum', () => {
  const memory = new ClientMemory(() => POOL_BYTES)
  const held = Array.from({ length: 200 }, (_, i) => fill(memory, `cluster-${i}`))
  assert.equal(Math.min(...held), MIN_GUARANTEED_BYTES)
  assert.ok(held.reduce((sum, bytes) => sum + bytes) <= 2 * POOL_BYTES + held.length * MIN_GUARANTEED_BYTES)
})
