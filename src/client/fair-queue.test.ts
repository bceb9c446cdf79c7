import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import type { Clock } from './clock.ts'
import { createFairQueue } from './fair-queue.ts'
import type { FairQueue, Taken } from './queue.ts'

/** A clock that advances only on request, and counts its timers. */
class ManualClock implements Clock {
  time = 0
  timers = new Set<{ due: number; run: () => void }>()

  now(): number {
    return this.time
  }

  steady(): number {
    return this.time
  }

  after(delay: number, run: () => void): () => void {
    const timer = { due: this.time + delay, run }
    this.timers.add(timer)
    return () => this.timers.delete(timer)
  }

  advance(by: number): void {
    const end = this.time + by
    for (;;) {
      const next = [...this.timers].filter((t) => t.due <= end).toSorted((a, b) => a.due - b.due)[0]
      if (next === undefined) break
      this.timers.delete(next)
      this.time = Math.max(this.time, next.due)
      next.run()
    }
    this.time = end
  }
}

/** Returns the result of `take`, or undefined if `take` would wait. */
async function taken<K>(queue: FairQueue<K>): Promise<Taken<K> | undefined> {
  const stop = new AbortController()
  const promise = queue.take(stop.signal)
  stop.abort()
  return promise
}

async function drain(queue: FairQueue<number>): Promise<string[]> {
  const out: string[] = []
  for (let next = await taken(queue); next !== undefined; next = await taken(queue)) {
    out.push(`${next.flow}:${next.key}`)
    next.done()
  }
  return out
}

test('FairQueue serves flows by weight, and the keys of a flow in FIFO order', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  queue.setWeight('b', 2)
  for (let i = 0; i < 4; i++) queue.add('a', `${i}`, i)
  for (let i = 0; i < 4; i++) queue.add('b', `${i}`, i)
  queue.add('c', '0', 0)
  assert.deepEqual(await drain(queue), ['a:0', 'b:0', 'b:1', 'c:0', 'a:1', 'b:2', 'b:3', 'a:2', 'a:3'])
})

test('FairQueue.addFirst overtakes only the keys of its own flow, even if a worker has the key', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  queue.add('b', 'first', 0)
  const working = await taken(queue)
  for (const flow of ['a', 'b']) for (let i = 0; i < 2; i++) queue.add(flow, `${i}`, i)
  queue.addFirst('b', 'first', 0)
  working!.done()
  assert.deepEqual(await drain(queue), ['a:0', 'b:first', 'a:1', 'b:0', 'b:1'])
})

test('FairQueue does not let a busy flow delay a quiet one by more than one round', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  for (let i = 0; i < 10_000; i++) queue.add('greedy', `${i}`, i)
  for (let i = 0; i < 9; i++) queue.add(`modest-${i}`, 'one', 0)
  const order = await drain(queue)
  assert.equal(order.length, 10_009)
  assert.ok(Math.max(...order.flatMap((key, at) => (key.startsWith('modest') ? [at] : []))) <= 10)
})

test('FairQueue gives small weights their share', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  queue.setWeight('slow', 0.25)
  for (let i = 0; i < 100; i++) {
    queue.add('slow', `${i}`, i)
    queue.add('fast', `${i}`, i)
  }
  const first = (await drain(queue)).slice(0, 50)
  assert.equal(first.filter((key) => key.startsWith('slow')).length, 10)
})

test('FairQueue serves new keys before old ones, which get every eighth slot', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  for (const flow of ['a', 'b']) for (let i = 0; i < 3; i++) queue.addOld(flow, `old${i}`, i)
  for (let i = 0; i < 9; i++) queue.add('c', `new${i}`, i)
  const order = await drain(queue)
  assert.equal(order.indexOf('a:old0'), 7)
  assert.deepEqual(order.slice(10), ['b:old0', 'a:old1', 'b:old1', 'a:old2', 'b:old2'])
})

test('FairQueue promotes an old key that is added again, and hands it out once', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  for (let i = 0; i < 3; i++) queue.addOld('a', `${i}`, i)
  queue.add('a', '2', 2)
  queue.addOld('a', '2', 2)
  const first = (await taken(queue))!
  assert.deepEqual([first.key, first.old], ['2', false])
  queue.addOld('a', '2', 2)
  queue.add('a', '2', 2)
  assert.deepEqual(await drain(queue), ['a:0', 'a:1'])
  first.done()
  assert.deepEqual(await drain(queue), ['a:2'])
  assert.equal(queue.length(), 0)
})

test('FairQueue gives a key to one worker at a time, and requeues it if it is added meanwhile', async () => {
  const queue = createFairQueue<string>({ clock: new ManualClock() })
  queue.add('a', 'k', 'first')
  const one = (await taken(queue))!
  queue.add('a', 'k', 'second')
  queue.add('a', 'k', 'third')
  assert.equal(await taken(queue), undefined)
  one.done()
  one.done()
  const two = (await taken(queue))!
  assert.equal(two.item, 'third')
  two.done()
  assert.equal(await taken(queue), undefined)
  assert.equal(queue.length(), 0)
})

test('FairQueue uses one timer for all delays, and none when nothing is delayed', async () => {
  const clock = new ManualClock()
  const queue = createFairQueue<number>({ clock })
  queue.addAfter('a', 'late', 1, 1000)
  queue.addAfter('a', 'early', 2, 10)
  queue.addAfter('b', 'moved', 3, 500)
  queue.addAfter('b', 'moved', 3, 5)
  queue.addAfter('b', 'moved', 3, 700)
  assert.equal(clock.timers.size, 1)
  clock.advance(4)
  assert.deepEqual(await drain(queue), [])
  clock.advance(6)
  assert.deepEqual(await drain(queue), ['b:moved', 'a:early'])
  queue.add('a', 'late', 1)
  assert.equal(clock.timers.size, 1)
  assert.deepEqual(await drain(queue), ['a:late'])
  clock.advance(2000)
  assert.equal(clock.timers.size, 0)
  assert.deepEqual(await drain(queue), [])
})

test('FairQueue doubles the retry delay up to the maximum, and forget resets it', async () => {
  const clock = new ManualClock()
  const queue = createFairQueue<number>({ clock, retryRate: 1e9 })
  const waits: number[] = []
  queue.add('a', 'k', 0)
  for (let i = 0; i < 15; i++) {
    const start = clock.time
    let next = await taken(queue)
    while (next === undefined) {
      clock.advance(1)
      next = await taken(queue)
    }
    if (i > 0) waits.push(clock.time - start)
    if (i === 13) queue.forget('a', 'k')
    queue.retry('a', 'k', 0)
    next.done()
  }
  assert.deepEqual(waits, [5, 10, 20, 40, 80, 160, 320, 640, 1280, 2560, 5120, 10_240, 20_480, 5])
})

test('FairQueue is unaffected when the wall clock is set by an hour', async () => {
  const clock = new ManualClock()
  let ahead = 3_600_000
  const after = (delay: number, run: () => void) => clock.after(delay, run)
  const queue = createFairQueue<number>({
    clock: { now: () => clock.now() + ahead, steady: () => clock.steady(), after },
  })
  queue.retry('a', 'before', 0)
  ahead = 0
  queue.retry('a', 'after', 0)
  clock.advance(20)
  assert.deepEqual(await drain(queue), ['a:before', 'a:after'])
})

test('FairQueue limits retries per flow without affecting other flows', async () => {
  const clock = new ManualClock()
  const queue = createFairQueue<number>({ clock, retryRate: 10, retryBurst: 5 })
  for (let i = 0; i < 25; i++) queue.retry('bad', `${i}`, i)
  queue.retry('good', 'k', 0)
  clock.advance(5)
  assert.deepEqual(await drain(queue), ['bad:0', 'good:k', 'bad:1', 'bad:2', 'bad:3', 'bad:4'])
  clock.advance(995)
  assert.equal((await drain(queue)).length, 10)
  clock.advance(1000)
  assert.equal((await drain(queue)).length, 10)
})

test('FairQueue enforces the concurrency limit of a flow', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock(), flowConcurrency: 2 })
  for (let i = 0; i < 4; i++) queue.add('a', `${i}`, i)
  const one = await taken(queue)
  await taken(queue)
  assert.equal(await taken(queue), undefined)
  queue.add('b', 'k', 0)
  assert.equal((await taken(queue))?.flow, 'b')
  one!.done()
  assert.equal((await taken(queue))?.key, '2')
})

test('FairQueue discards a removed flow, but its active key still excludes the same key', async () => {
  const clock = new ManualClock()
  const queue = createFairQueue<number>({ clock })
  queue.add('a', 'w', 0)
  const working = (await taken(queue))!
  queue.add('a', 'x', 0)
  queue.addAfter('a', 'y', 0, 5)
  queue.removeFlow('a')
  assert.equal(queue.length(), 0)
  assert.equal(clock.timers.size, 0)
  queue.add('a', 'w', 1)
  assert.equal(await taken(queue), undefined)
  working.done()
  assert.equal((await taken(queue))?.item, 1)
})

test('FairQueue.close releases waiting takers', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  const pending = queue.take()
  queue.close()
  assert.equal(await pending, undefined)
  queue.add('a', 'k', 0)
  assert.equal(await queue.take(), undefined)
})

test('FairQueue serves waiting takers in order', async () => {
  const queue = createFairQueue<number>({ clock: new ManualClock() })
  const [one, two] = [queue.take(), queue.take()]
  queue.add('a', '1', 1)
  queue.add('a', '2', 2)
  assert.equal((await one)?.item, 1)
  assert.equal((await two)?.item, 2)
})

/** A slow and simple implementation of the same contract, without heap or ring. */
class NaiveQueue {
  time = 0
  order = 0
  states = new Map<string, { flow: string; due: number | undefined; working: boolean; entered: number | undefined }>()
  turn: string[] = []

  settle(): void {
    const due = [...this.states].filter(([, s]) => s.due !== undefined && s.due <= this.time)
    for (const [, state] of due.toSorted(([, a], [, b]) => a.due! - b.due!)) this.enter(state)
  }

  private enter(state: { flow: string; due: number | undefined; working: boolean; entered: number | undefined }): void {
    state.due = undefined
    state.entered ??= this.order++
  }

  add(flow: string, key: string, delay: number): void {
    const id = `${flow}:${key}`
    const state = this.states.get(id) ?? { flow, due: undefined, working: false, entered: undefined }
    this.states.set(id, state)
    if (state.entered !== undefined) return
    if (delay <= 0) this.enter(state)
    else state.due = Math.min(state.due ?? Infinity, this.time + delay)
  }

  /** Keys that may be handed out now, by flow, oldest first. */
  candidates(): Map<string, string[]> {
    const out = new Map<string, string[]>()
    const free = [...this.states].filter(([, s]) => s.entered !== undefined && !s.working)
    for (const [id, state] of free) out.set(state.flow, [...(out.get(state.flow) ?? []), id])
    return out
  }

  length(): number {
    return [...this.states.values()].filter((s) => s.entered !== undefined || s.due !== undefined).length
  }
}

const flowName = fc.constantFrom('a', 'b', 'c')
const keyName = fc.constantFrom('1', '2', '3', '4')
const step = fc.oneof(
  fc.record({ op: fc.constant('add' as const), flow: flowName, key: keyName, delay: fc.constantFrom(0, 0, 1, 7, 20) }),
  fc.record({ op: fc.constant('old' as const), flow: flowName, key: keyName }),
  fc.record({ op: fc.constant('take' as const) }),
  fc.record({ op: fc.constant('done' as const), index: fc.nat(5) }),
  fc.record({ op: fc.constant('pass' as const), time: fc.constantFrom(1, 5, 30) }),
)

test('FairQueue matches a naive reference model for any order of calls', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 80 }), async (steps) => {
      const clock = new ManualClock()
      const queue = createFairQueue<string>({ clock })
      const model = new NaiveQueue()
      const out: Taken<string>[] = []
      for (const s of steps) {
        if (s.op === 'add') {
          queue.addAfter(s.flow, s.key, s.key, s.delay)
          model.add(s.flow, s.key, s.delay)
        } else if (s.op === 'old') {
          queue.addOld(s.flow, s.key, s.key)
          model.add(s.flow, s.key, 0)
        } else if (s.op === 'pass') {
          clock.advance(s.time)
          model.time += s.time
          model.settle()
        } else if (s.op === 'done') {
          const [one] = out.splice(s.index % Math.max(1, out.length), 1)
          if (one === undefined) continue
          one.done()
          model.states.get(`${one.flow}:${one.key}`)!.working = false
        } else {
          const next = await taken(queue)
          const candidates = model.candidates()
          assert.equal(next === undefined, candidates.size === 0)
          if (next === undefined) continue
          const id = `${next.flow}:${next.key}`
          assert.ok(candidates.get(next.flow)?.includes(id), `${id} may not be handed out`)
          const state = model.states.get(id)!
          state.entered = undefined
          state.working = true
          out.push(next)
        }
        assert.equal(queue.length(), model.length())
        assert.ok(clock.timers.size <= 1)
      }
    }),
    { numRuns: 300 },
  )
})

test('FairQueue serves busy flows in proportion to any weights', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.integer({ min: 1, max: 5 }), { minLength: 2, maxLength: 5 }), async (weights) => {
      const queue = createFairQueue<number>({ clock: new ManualClock() })
      weights.forEach((weight, i) => {
        queue.setWeight(`${i}`, weight)
        for (let k = 0; k < weight * 10; k++) queue.add(`${i}`, `${k}`, k)
      })
      const rounds = (await drain(queue)).slice(0, weights.reduce((a, b) => a + b) * 4)
      weights.forEach((weight, i) => assert.equal(rounds.filter((key) => key.startsWith(`${i}:`)).length, weight * 4))
    }),
    { numRuns: 50 },
  )
})
