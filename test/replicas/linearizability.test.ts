import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkHistory, type Operation } from './linearizability.ts'

const operation =
  (type: Operation['type']) =>
  (token: string, count: number, start: number, end: number, outcome: Operation['outcome'] = 'ok'): Operation => ({
    type,
    token,
    count,
    start,
    end,
    outcome,
    via: 'a',
  })
const [read, write] = [operation('read'), operation('write')]
const classify = (...history: Operation[]) => checkHistory(history).map((text) => text.split(':')[0])

test('checkHistory accepts either value during a write, and a write of unknown outcome at any later time', () => {
  assert.deepEqual(classify(write('a', 1, 0, 10), read('', 0, 1, 9), read('a', 1, 2, 8)), [])
  assert.deepEqual(classify(write('a', 1, 0, 1, 'unknown'), read('', 0, 2, 3), read('a', 1, 4, 5)), [])
})

test('checkHistory finds stale reads, lost writes and writes that should not exist', () => {
  assert.deepEqual(classify(write('a', 1, 0, 1), read('', 0, 2, 3)), ['stale'])
  assert.deepEqual(classify(write('a', 1, 0, 9), read('a', 1, 1, 2), read('', 0, 3, 4)), ['stale'])
  assert.deepEqual(classify(write('a', 1, 0, 2), write('b', 1, 1, 3)), ['lost write'])
  assert.deepEqual(classify(write('a', 1, 0, 1, 'rejected'), read('a', 1, 2, 3)), ['phantom'])
  assert.deepEqual(classify(read('a', 1, 0, 1), write('a', 1, 2, 3, 'unknown')), ['phantom'])
})
