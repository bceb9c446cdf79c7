import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Holds } from './write-locks.ts'

test('WriteLocks holds a key during its requests and until the caches have caught up', () => {
  let now = 0
  let behind = true
  const holds = new Holds(() => now)
  assert.equal(holds.pause('a'), 0)
  holds.open('a')
  holds.open('a')
  assert.deepEqual([holds.requests('a'), holds.pause('a')], [2, Infinity])
  holds.close('a')
  assert.equal(holds.pause('a'), Infinity)
  holds.close('a', () => behind)
  assert.ok(holds.pause('a') > 0 && holds.pause('a') < 1000)
  behind = false
  assert.equal(holds.pause('a'), 0)
  behind = true
  assert.equal(holds.pause('a'), 0, 'it is forgotten')
})

test('WriteLocks gives up on a change that the caches never show', () => {
  let now = 0
  const holds = new Holds(() => now)
  holds.open('a')
  holds.close('a', () => true)
  for (let i = 0; i < 100; i++) assert.ok(holds.pause('a') > 0)
  now = 60_000
  assert.equal(holds.pause('a'), 0)
})

test('WriteLocks checks the caches a few more times after the process was suspended', () => {
  let now = 0
  let behind: boolean
  const holds = new Holds(() => now)
  for (const comes of [true, false]) {
    behind = true
    holds.open('a')
    holds.close('a', () => behind)
    now += 60_000
    for (let i = 0; i < 10; i++) assert.ok(holds.pause('a') > 0)
    behind = !comes
    for (let i = 0; i < 10; i++) holds.pause('a')
    assert.equal(holds.pause('a'), 0)
  }
})
