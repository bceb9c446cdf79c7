import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setCondition } from './conditions.ts'

const condition = (type: string, status: string, lastTransitionTime: string | null) => ({
  type,
  status,
  lastTransitionTime,
})
const ready = condition('Ready', 'True', 'old')
const synced = condition('Synced', 'True', 'old')

test('setCondition changes lastTransitionTime only when the status changes', () => {
  assert.deepEqual(setCondition([ready, synced], condition('Ready', 'True', 'new')), [ready, synced])
  const failed = condition('Ready', 'False', 'new')
  assert.deepEqual(setCondition([ready, synced], failed), [failed, synced])
})

test('setCondition appends a new type, and moves an existing type only with moveToEnd', () => {
  assert.deepEqual(setCondition([ready], synced), [ready, synced])
  assert.deepEqual(setCondition([ready, synced], ready, { moveToEnd: true }), [synced, ready])
})

test('setCondition replaces a null time unless keepNullTime is set', () => {
  const untimed = condition('Ready', 'True', null)
  assert.deepEqual(setCondition([untimed], ready), [ready])
  assert.deepEqual(setCondition([untimed], ready, { keepNullTime: true }), [untimed])
})
