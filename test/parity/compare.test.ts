import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compare } from './compare.ts'

/** The response to an invalid patch of an object with the given field managers. */
function createRejection(...managers: string[]) {
  const managedFields = managers.map((manager) => ({ manager, operation: 'Update', fieldsV1: { 'f:spec': {} } }))
  const object = JSON.stringify({ metadata: { name: 'a', managedFields }, spec: { names: [{ a: 1 }] } })
  const cause = `Invalid value: ${JSON.stringify(object)}: kind is invalid`
  const details = { causes: [{ field: 'patch', reason: 'FieldValueInvalid', message: cause }] }
  const body = {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    message: `"" is invalid: patch: ${cause}`,
    details,
  }
  return { code: 422, headers: {}, body }
}

test('compare ignores the order of the field managers that a message quotes', () => {
  assert.deepEqual(compare(createRejection('parity', 'server'), createRejection('server', 'parity')), [])
})

test('compare reports a quoted field manager that only one server has', () => {
  const differences = compare(createRejection('parity', 'server'), createRejection('parity', 'other'))
  assert.deepEqual(
    differences.map(({ path }) => path),
    ['details.causes', 'message'],
  )
})
