import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WriteLocks } from './write-locks.ts'

test('WriteLocks holds a key during its requests and until the caches have caught up', () => {
  let now = 0
  let behind = true
  const holds = new WriteLocks(() => now)
  assert.equal(holds.getDelay('a'), 0)
  holds.acquire('a')
  holds.acquire('a')
  assert.deepEqual([holds.requests('a'), holds.getDelay('a')], [2, Infinity])
  holds.release('a')
  assert.equal(holds.getDelay('a'), Infinity)
  holds.release('a', () => behind)
  assert.ok(holds.getDelay('a') > 0 && holds.getDelay('a') < 1000)
  behind = false
  assert.equal(holds.getDelay('a'), 0)
  behind = true
  assert.equal(holds.getDelay('a'), 0, 'it is forgotten')
})

test('WriteLocks gives up on a change that the caches never show', () => {
  let now = 0
  const holds = new WriteLocks(() => now)
  holds.acquire('a')
  holds.release('a', () => true)
  for (let i = 0; i < 100; i++) assert.ok(holds.getDelay('a') > 0)
  now = 60_000
  assert.equal(holds.getDelay('a'), 0)
})

test('WriteLocks checks the caches a few more times after the process was suspended', () => {
  let now = 0
  let behind: boolean
  const holds = new WriteLocks(() => now)
  for (const comes of [true, false]) {
    behind = true
    holds.acquire('a')
    holds.release('a', () => behind)
    now += 60_000
    for (let i = 0; i < 10; i++) assert.ok(holds.getDelay('a') > 0)
    behind = !comes
    for (let i = 0; i < 10; i++) holds.getDelay('a')
    assert.equal(holds.getDelay('a'), 0)
  }
})
