import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { JobReservations } from './reservations.ts'

function setUp(roomBytes) {
  const reservations = new JobReservations(() => roomBytes)
  const running = new Map()
  const add = (name, kind, signal) =>
    reservations.take(kind, 10, () => new Promise((end) => running.set(name, end)), signal)
  const end = (name) => (running.get(name)(), running.delete(name))
  return { add, end, list: () => settle().then(() => [...running.keys()].join('')) }
}

test('JobReservations starts the jobs that fit, and the others in order as jobs end', async () => {
  const { add, end, list } = setUp(25)
  for (const name of 'abcd') void add(name, 'parser')
  assert.equal(await list(), 'ab')
  end('a')
  assert.equal(await list(), 'bc')
})

test('JobReservations runs one job of each kind without any room', async () => {
  const { add, end, list } = setUp(0)
  for (const name of 'ab') void add(name, 'helm')
  for (const name of 'cd') void add(name, 'parser')
  assert.equal(await list(), 'ac')
  end('c')
  assert.equal(await list(), 'ad')
})

test('JobReservations takes an aborted job out of the queue', async () => {
  const { add, end, list } = setUp(0)
  const abort = new AbortController()
  void add('a', 'parser')
  const aborted = add('b', 'parser', abort.signal)
  void add('c', 'parser')
  abort.abort(new Error('stopped'))
  await assert.rejects(aborted, /stopped/)
  end('a')
  assert.equal(await list(), 'c')
})
