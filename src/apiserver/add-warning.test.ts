import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addWarning } from './add-warning.ts'

test('addWarning bounds the length and the number of warnings, and drops duplicates', () => {
  const warnings = []
  for (const end of 'ab') addWarning(warnings, 'x'.repeat(5000) + end)
  assert.deepEqual(warnings, ['x'.repeat(4097)])
  for (let i = 0; i < 600; i++) addWarning(warnings, String(i))
  assert.equal(warnings.length, 512)
})
