import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WriteLocks } from './write-locks.ts'

test('WriteLocks holds a key during its requests and until the caches have caught up', () => {
  let now = 0
  let isCacheStale = true
  const locks = new WriteLocks(() => now)
  assert.equal(locks.getDelay('a'), 0)
  locks.acquire('a', 'one')
  locks.acquire('a', 'one')
  assert.deepEqual(
    [locks.isWriting('a', 'one'), locks.isWriting('a', 'two'), locks.getDelay('a')],
    [true, false, Infinity],
  )
  locks.release('a', 'one')
  assert.equal(locks.getDelay('a'), Infinity)
  locks.release('a', 'one', () => isCacheStale)
  assert.ok(locks.getDelay('a') > 0 && locks.getDelay('a') < 1000)
  isCacheStale = false
  assert.equal(locks.getDelay('a'), 0)
  isCacheStale = true
  assert.equal(locks.getDelay('a'), 0, 'it is forgotten')
})

test('WriteLocks gives up on a change that the caches never show', () => {
  let now = 0
  const locks = new WriteLocks(() => now)
  locks.acquire('a', 'one')
  locks.release('a', 'one', () => true)
  for (let i = 0; i < 100; i++) assert.ok(locks.getDelay('a') > 0)
  now = 60_000
  assert.equal(locks.getDelay('a'), 0)
})

test('WriteLocks checks the caches a few more times after the process was suspended', () => {
  let now = 0
  let isCacheStale: boolean
  const locks = new WriteLocks(() => now)
  for (const comes of [true, false]) {
    isCacheStale = true
    locks.acquire('a', 'one')
    locks.release('a', 'one', () => isCacheStale)
    now += 60_000
    for (let i = 0; i < 10; i++) assert.ok(locks.getDelay('a') > 0)
    isCacheStale = !comes
    for (let i = 0; i < 10; i++) locks.getDelay('a')
    assert.equal(locks.getDelay('a'), 0)
  }
})

test('WriteLocks keeps waiting for the caches when a later request fails', () => {
  const locks = new WriteLocks(() => 0)
  locks.acquire('a', 'winner')
  locks.acquire('a', 'loser')
  locks.release('a', 'winner', () => true)
  locks.release('a', 'loser')
  assert.ok(locks.getDelay('a') > 0)
})
