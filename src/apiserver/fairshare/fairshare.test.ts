import assert from 'node:assert/strict'
import { describe, mock, test } from 'node:test'
import { StatusError } from '../../machinery/status.ts'
import { FairShare } from './fairshare.ts'

const tooMany = (error: unknown): boolean =>
  error instanceof StatusError && error.code === 429 && error.status.details?.retryAfterSeconds === 1

describe('fair share', () => {
  test('admits immediately while seats are free, then round robin', async () => {
    const waits: string[] = []
    const share = new FairShare({ seats: 2, reserve: 0, slice: 60_000, onWait: (cluster) => waits.push(cluster) })
    const first = share.admit('a')
    const second = share.admit('a')
    assert.ok(!(first instanceof Promise) && !(second instanceof Promise))
    const third = share.admit('b')
    assert.ok(third instanceof Promise)
    assert.deepEqual(share.load, { seats: 2, waiting: 1 })
    first.release()
    first.release()
    const held = await third
    assert.deepEqual(share.load, { seats: 2, waiting: 0 })
    held.release()
    second.release()
    assert.deepEqual(share.load, { seats: 0, waiting: 0 })
    assert.deepEqual(waits, ['b'])
  })

  test('rejects excess requests with 429', async () => {
    const rejected: string[] = []
    const share = new FairShare({
      seats: 1,
      reserve: 0,
      queue: 1,
      onReject: (cluster, why) => rejected.push(`${cluster} ${why}`),
    })
    const held = await share.admit('a')
    const waiting = share.admit('a')
    await assert.rejects(async () => share.admit('a'), tooMany)
    const other = share.admit('b')
    held.release()
    ;(await waiting).release()
    ;(await other).release()
    assert.deepEqual(rejected, ['a queue-full'])
  })

  test('a cancelled request leaves the queue', async () => {
    const share = new FairShare({ seats: 1, reserve: 0 })
    const held = await share.admit('a')
    const controller = new AbortController()
    const gone = share.admit('a', { signal: controller.signal })
    const next = share.admit('a')
    controller.abort(new Error('gone'))
    await assert.rejects(async () => gone, /gone/)
    held.release()
    ;(await next).release()
    assert.deepEqual(share.load, { seats: 0, waiting: 0 })
  })

  test('queued requests time out', async () => {
    mock.timers.enable({ apis: ['setTimeout'] })
    try {
      let now = 0
      const share = new FairShare({ seats: 1, reserve: 0, maxWait: 1000, clock: () => now })
      const held = await share.admit('a')
      const waiting = share.admit('b')
      now = 999
      mock.timers.tick(250)
      assert.equal(share.load.waiting, 1)
      now = 1000
      mock.timers.tick(250)
      await assert.rejects(async () => waiting, tooMany)
      held.release()
      assert.deepEqual(share.load, { seats: 0, waiting: 0 })
    } finally {
      mock.timers.reset()
    }
  })

  test('a request releases its seat while it waits for an external service', async () => {
    const share = new FairShare({ seats: 1, reserve: 0 })
    const held = await share.admit('a')
    const outside = Promise.withResolvers<string>()
    const result = held.without(() => outside.promise)
    const other = await share.admit('b')
    outside.resolve('answer')
    let done = false
    void result.then(() => (done = true))
    await new Promise(setImmediate)
    assert.equal(done, false)
    other.release()
    assert.equal(await result, 'answer')
    assert.deepEqual(share.load, { seats: 1, waiting: 0 })
    const failing = held.without(() => Promise.reject(new Error('outside')))
    held.release()
    await assert.rejects(failing, /outside/)
    assert.deepEqual(share.load, { seats: 0, waiting: 0 })
  })

  test('runs a small urgent request before the large urgent writes that wait', async (t) => {
    let now = 0
    t.mock.method(performance, 'now', () => now)
    const share = new FairShare()
    const order: string[] = []
    const send = async (name: string, bodyBytes: number) => {
      const admitted = share.admit('a', { urgent: true, bodyBytes })
      const seat = admitted instanceof Promise ? await admitted : admitted
      now += 5
      order.push(name)
      seat.release()
    }
    await Promise.all([...['a', 'b', 'c', 'd'].map((name) => send(name, 20_000)), send('lease', 500)])
    assert.deepEqual(order, ['a', 'lease', 'b', 'c', 'd'])
  })

  test('admits urgent requests during a flood from the same tenant', async () => {
    const share = new FairShare({ seats: 4, reserve: 2, slice: 60_000 })
    const held = []
    for (let i = 0; i < 4; i++) held.push(await share.admit('a'))
    const waiting = share.admit('a', { cost: 4 })
    const urgent = share.admit('a', { urgent: true })
    assert.ok(waiting instanceof Promise && !(urgent instanceof Promise))
    for (const seat of [...held, urgent]) seat.release()
    ;(await waiting).release()
  })

  test('long-running requests are counted by cluster', () => {
    const share = new FairShare({ longRunning: 2 })
    const first = share.admitLongRunning('a')
    share.admitLongRunning('a')
    assert.throws(() => share.admitLongRunning('a'), tooMany)
    share.admitLongRunning('b')
    first()
    first()
    assert.equal(share.longRunning('a'), 1)
    share.admitLongRunning('a')
  })
})
