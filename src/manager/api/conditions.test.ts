import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_CONDITION_MESSAGE_LENGTH, withConditions } from './conditions.ts'

const write = (message) =>
  withConditions([], [['Ready', 'False', 'Invalid', message]], { now: 0, generation: 1 })[0].message

test('withConditions keeps a message at the limit', () => {
  const message = 'a'.repeat(MAX_CONDITION_MESSAGE_LENGTH)
  assert.equal(write(message), message)
})

test('withConditions omits the middle of a longer message, and counts what it omits', () => {
  for (const length of [MAX_CONDITION_MESSAGE_LENGTH + 1, 5_000_000]) {
    const message = write(`<${'#'.repeat(length - 2)}>`)
    const [, start, omitted, end] = /^(<#+) … \((\d+) characters omitted\) … (#+>)$/.exec(message)
    assert.equal(start.length + Number(omitted) + end.length, length)
    assert.ok(message.length <= MAX_CONDITION_MESSAGE_LENGTH)
  }
})

test('withConditions leaves no half of a surrogate pair, which the host would store differently', () => {
  for (const edge of ['', 'a'])
    assert.ok(write(`${edge}${'😀'.repeat(MAX_CONDITION_MESSAGE_LENGTH)}${edge}`).isWellFormed())
})
