import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'

const settled = () => new Promise((resolve) => setImmediate(resolve))

function limiter(options: { initial?: number; min?: number; max?: number } = {}) {
  const clock = { now: 0 }
  return { clock, limiter: new ConcurrencyLimiter({ steady: () => clock.now, ...options }) }
}

/**
 * Simulates a saturated host for the given number of responses, and returns the limit after each one. `takes` gives a
 * write's duration in milliseconds from the number of concurrent writes.
 */
async function load(
  l: ConcurrencyLimiter,
  clock: { now: number },
  responses: number,
  getLatency: (inFlight: number) => number,
) {
  const running: { readonly ends: number; readonly took: number }[] = []
  const limits: number[] = []
  let waiting = 0
  const acquire = () => {
    waiting++
    void l.acquire().then(() => {
      waiting--
      const took = getLatency(l.inFlight)
      running.push({ ends: clock.now + took, took })
    })
  }
  while (limits.length < responses) {
    while (waiting < 4) acquire()
    await settled()
    if (l.inFlight < l.limit) continue
    running.sort((a, b) => a.ends - b.ends)
    const { ends, took } = running.shift()!
    clock.now = Math.max(clock.now, ends)
    l.release(took, false, 'create pods')
    limits.push(l.limit)
  }
  for (const { took } of running) l.release(took, false, 'create pods')
  return limits
}

test('ConcurrencyLimiter admits at most the limit, in order of arrival', async () => {
  const { limiter: l } = limiter({ initial: 2 })
  const order: number[] = []
  for (let i = 0; i < 5; i++) void l.acquire().then(() => order.push(i))
  await settled()
  assert.deepEqual(order, [0, 1])
  assert.equal(l.inFlight, 2)
  l.release(1, true, 'x')
  // A new caller does not overtake a waiting one.
  void l.acquire().then(() => order.push(9))
  await settled()
  assert.ok(l.inFlight <= 2)
  for (let i = 0; i < 6; i++) {
    if (l.inFlight > 0) l.release(1, false, 'x')
    await settled()
  }
  assert.deepEqual(order, [0, 1, 2, 3, 4, 9])
})

test('ConcurrencyLimiter halves the limit once per round trip, down to the minimum', () => {
  const { clock, limiter: l } = limiter({ initial: 32, min: 2 })
  for (let i = 0; i < 10; i++) l.release(5, true, 'x')
  assert.equal(l.limit, 16)
  for (let i = 0; i < 10; i++) {
    clock.now += 1000
    l.release(5, true, 'x')
  }
  assert.equal(l.limit, 2)
})

test('ConcurrencyLimiter restores the limit when latency does not depend on concurrency', async () => {
  const { clock, limiter: l } = limiter()
  assert.ok((await load(l, clock, 500, () => 5)).every((limit) => limit >= 32))
  const before = l.limit
  const limits = await load(l, clock, 1000, () => 600)
  // Looked at once, with half as many.
  const lowest = Math.min(...limits)
  assert.equal(lowest, Math.floor(before / 2))
  assert.ok(limits.indexOf(lowest) < before + 10)
  assert.ok(limits.lastIndexOf(lowest) < 3 * before, String(limits.lastIndexOf(lowest)))
  assert.ok(l.limit > before)
  // From the first write on they are the usual.
  const other = limiter()
  assert.ok((await load(other.limiter, other.clock, 500, () => 600)).every((limit) => limit >= 32))
})

test('ConcurrencyLimiter lowers the limit when latency grows with concurrency', async () => {
  const { clock, limiter: l } = limiter()
  await load(l, clock, 200, () => 5)
  // The host serves 40 requests a second at any concurrency.
  const limits = (await load(l, clock, 5000, (inFlight) => inFlight * 25)).slice(500)
  assert.ok(Math.max(...limits) < 60, String(Math.max(...limits)))
  assert.ok(Math.min(...limits) >= 8, String(Math.min(...limits)))
})

test('ConcurrencyLimiter ignores a single slow response, and slow responses of another kind', () => {
  const { clock, limiter: l } = limiter({ initial: 32 })
  for (let i = 0; i < 100; i++) {
    clock.now += 100
    l.release(5, false, 'create configmaps')
    l.release(i % 5 === 0 ? 5000 : 5, false, 'patch pods')
    l.release(900, false, 'create pods')
    assert.ok(l.limit >= 32)
  }
})

test('ConcurrencyLimiter raises the limit by one per round of successes, and wakes waiters', async () => {
  const { limiter: l } = limiter({ initial: 2, max: 3 })
  let running = 0
  for (let i = 0; i < 20; i++) void l.acquire().then(() => running++)
  await settled()
  for (let i = 0; i < 10; i++) {
    l.release(1, false, 'x')
    await settled()
  }
  assert.equal(l.limit, 3)
  assert.equal(l.inFlight, 3)
  assert.equal(running, 13)
})

test('ConcurrencyLimiter parks surplus workers until the limit grows or it is closed', async () => {
  const { limiter: l } = limiter({ initial: 2, max: 64 })
  const admitted: number[] = []
  for (let i = 0; i < 40; i++) void l.admitWorker(i).then(() => admitted.push(i))
  await settled()
  const first = admitted.length
  assert.ok(first > 2 && first < 40, String(first))
  for (let i = 0; i < 2; i++) l.release(1, false, 'x')
  await settled()
  assert.equal(admitted.length, first + 1)
  l.close()
  await settled()
  assert.equal(admitted.length, 40)
})
