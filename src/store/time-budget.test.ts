import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import { MAX_TICK_MS, TickLimit } from './tick-limit.ts'
import { eventLoop, setTickLimit, TimeBudget } from './time-budget.ts'

/** An event loop with a simulated clock. `run` returns the log of the steps, with a bar for each I/O poll. */
function createLoop() {
  const [log, immediates, timers] = [[], [], []]
  let [nowMs, polls] = [0, 0]
  const steady = () => nowMs
  return {
    timers,
    createLimit: () => new TickLimit({ steady, after: (_, run) => timers.push(run) }, () => polls),
    createBudget: (ms) => new TimeBudget(ms, steady, { ...eventLoop, later: (run) => immediates.push(run) }),
    async step(budget, name, ms) {
      await budget.waitForTurn()
      log.push(name)
      nowMs += ms
    },
    async run() {
      await yieldToOthers()
      while (immediates.length > 0) {
        log.push('|')
        for (const run of timers.splice(0)) run()
        polls++
        for (const run of immediates.splice(0)) {
          run()
          await yieldToOthers()
        }
      }
      return log.join(' ')
    },
  }
}

test('TimeBudget spreads callers that arrive together over several ticks, in their order', async () => {
  const loop = createLoop()
  const budget = loop.createBudget(10)
  for (const name of 'abcdefgh') void loop.step(budget, name, 4)
  assert.equal(await loop.run(), 'a b c | d e f | g h |')
  assert.equal(budget.waitForTurn(), undefined)
})

test('TimeBudget goes on after a caller has failed or waits for I/O', async () => {
  const loop = createLoop()
  const budget = loop.createBudget(10)
  const failed = assert.rejects(loop.step(budget, 'a', 1).then(() => Promise.reject(new Error('refused'))))
  void loop.step(budget, 'b', 1).then(() => new Promise(() => undefined))
  void loop.step(budget, 'c', 1)
  assert.equal(await loop.run(), 'a b c |')
  await failed
})

test('TickLimit defers the budgets of a long tick, except the one that has waited longest', async (t) => {
  const loop = createLoop()
  setTickLimit(loop.createLimit())
  t.after(() => setTickLimit(undefined))
  for (const name of 'abcd') {
    const budget = loop.createBudget(1)
    for (let i = 0; i < (name === 'a' ? 5 : 1); i++) void loop.step(budget, name, MAX_TICK_MS)
    await yieldToOthers()
  }
  assert.equal(await loop.run(), 'a | a b | a c | a d | a |')
})

test('TickLimit admits every budget of a short tick, and starts no timer', () => {
  const { createLimit, timers } = createLoop()
  const limit = createLimit()
  assert.deepEqual([limit.admit({}), limit.admit({}), timers.length], [true, true, 0])
})

test('TickLimit counts the unbudgeted work of a tick that follows a rejection', () => {
  let [nowMs, polls, timer] = [0, 0, undefined]
  const limit = new TickLimit({ steady: () => nowMs, after: (_, run) => (timer = run) }, () => polls)
  const [first, second] = [{}, {}]
  limit.admit({})
  nowMs += MAX_TICK_MS
  assert.deepEqual([limit.admit(first), limit.admit(second)], [false, false])
  timer()
  polls++
  nowMs += MAX_TICK_MS
  assert.deepEqual([limit.admit(second), limit.admit(first)], [false, true])
})

test("TickLimit ends a tick at the event loop's I/O poll", async () => {
  let nowMs = 0
  const limit = new TickLimit({ steady: () => nowMs, after: () => undefined })
  await yieldToOthers()
  limit.admit({})
  nowMs += MAX_TICK_MS
  assert.equal(limit.admit({}), false)
  await yieldToOthers()
  assert.equal(limit.admit({}), true)
})
