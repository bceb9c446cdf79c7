import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BlockCounter } from './blocks.ts'

const MINUTE_MS = 60_000

test('BlockCounter blames several blocks of one cluster that take five seconds within an hour', () => {
  const counter = new BlockCounter()
  const add = (uid, cpuMs, minute) => counter.add(uid, cpuMs, minute * MINUTE_MS)
  assert.equal(add('a', 9000, 0), undefined)
  assert.equal(add('b', 2000, 1), undefined)
  assert.equal(add('a', 2000, 61), undefined)
  assert.equal(add('a', 2000, 62), undefined)
  assert.equal(add('a', 2000, 120), 3)
  assert.equal(add('a', 2000, 120), undefined)
})
