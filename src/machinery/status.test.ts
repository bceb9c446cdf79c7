import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tooLong } from './field.ts'
import { errors } from './status.ts'

test('an error that two checks find is reported once, with both causes', () => {
  const found = tooLong('metadata.annotations', 5)
  const { status } = errors.invalid({ group: 'a.example', kind: 'Thing' }, 'x', [found, found])
  const message = 'metadata.annotations: Too long: may not be more than 5 bytes'
  assert.equal(status.message, `Thing.a.example "x" is invalid: ${message}`)
  assert.equal(status.details?.causes?.length, 2)
})
