import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_WORK_STEPS, WorkBudget } from '../work-budget.ts'
import { compilePath } from './path.ts'

test('compilePath charges recursion to the budget of its caller, also inside a filter', () => {
  const items = [Array.from({ length: 1000 }, () => 0)]
  for (const text of ['..absent', '.items[?(@..absent)]', '.items[?(@[0]==@..absent)]']) {
    const budget = new WorkBudget('the path')
    budget.charge(MAX_WORK_STEPS - 1000)
    assert.deepEqual(compilePath(text)({ items }), [])
    assert.throws(() => compilePath(text)({ items }, budget), { code: 413 }, text)
  }
})

test('compilePath rejects a long filter', () => {
  assert.throws(() => compilePath(`.a[?(@.b=="${'x'.repeat(1024)}")]`), /more than 1024 characters/)
})
