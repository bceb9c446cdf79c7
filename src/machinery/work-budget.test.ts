import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import {
  chargeOutput,
  chargeWork,
  limitBatch,
  MAX_WORK_STEPS,
  runOutsideBudget,
  runWithBudget,
  setBudgetsEnforced,
  WorkBudget,
} from './work-budget.ts'

const COST = { cause: 'counting', fix: 'count less' }
const run = <T>(work: () => T): T => runWithBudget(new WorkBudget('the test'), work)
const exceed = (): void => chargeWork(MAX_WORK_STEPS + 1, COST)

test('runWithBudget adds up charges across awaits, apart from those of concurrent work', async () => {
  const spend = (parts: number) =>
    run(async () => {
      for (let i = 0; i < parts; i++) {
        await nextTick()
        chargeWork(MAX_WORK_STEPS / 2, COST)
      }
    })
  const message = 'the test exceeds the limit of 20000000 steps while counting; count less'
  await Promise.all([spend(2), assert.rejects(spend(3), { code: 413, message }), spend(2)])
})

test('runWithBudget fails work that has caught the error, and allows it no output', () => {
  const work = (): void => {
    assert.throws(exceed)
    assert.throws(() => chargeOutput({}, COST), /steps/)
  }
  assert.throws(() => run(work), { code: 413 })
})

test('chargeWork ignores work outside the budget, and callbacks that outlive it', async () => {
  run(() => runOutsideBudget(exceed))
  const { later } = run(() => ({ later: nextTick().then(exceed) }))
  await later
})

test('chargeOutput counts shared parts each time, for one object and in total', () => {
  const part = 'x'.repeat(1 << 20)
  assert.throws(() => run(() => chargeOutput(Array(1e6).fill(part), COST)), /8 MiB for one object/)
  const writeMany = (): void => {
    for (let i = 0; i < 64; i++) chargeOutput(part, COST)
  }
  assert.throws(() => run(writeMany), /64 MiB of output/)
})

test('setBudgetsEnforced switches off current budgets and batches, but not the budgets of requests', (t) => {
  setBudgetsEnforced(false)
  t.after(() => setBudgetsEnforced(true))
  run(exceed)
  assert.equal(limitBatch(5), Infinity)
  assert.throws(() => new WorkBudget('the request').charge(MAX_WORK_STEPS + 1), { code: 413 })
})
