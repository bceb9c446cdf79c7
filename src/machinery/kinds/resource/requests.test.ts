import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Errors } from '../checks.ts'
import { validateClaimSpec } from './requests.ts'

function errorsOf(request: object): string[] {
  const out: Errors = []
  const steps = validateClaimSpec({ devices: { requests: [{ name: 'r', ...request }] } }, 'spec', out)
  while (steps.next().done !== true);
  return out.map(({ field, message }) => `${field.replace('spec.devices.requests[0]', '')}: ${message}`)
}

const wanted = { deviceClassName: 'c', allocationMode: 'All' }

// The responses of a real kube-apiserver 1.37 to the same input.
test('the class of a request is counted in characters, that of an alternative in bytes', () => {
  const deviceClassName = 'x'.repeat(254)
  const why = (what: string) => `Invalid value: "${deviceClassName}": must be no more than 253 ${what}`
  assert.deepEqual(errorsOf({ exactly: { ...wanted, deviceClassName } }), [
    `.exactly.deviceClassName: ${why('characters')}`,
  ])
  assert.deepEqual(errorsOf({ firstAvailable: [{ name: 's', ...wanted, deviceClassName }] }), [
    `.firstAvailable[0].deviceClassName: ${why('bytes')}`,
  ])
})

test('of the two request forms, only the alternatives are validated', () => {
  const why = 'exactly one of `exactly` or `firstAvailable` is required, but multiple fields are set'
  assert.deepEqual(errorsOf({ exactly: {}, firstAvailable: [{ name: 's', ...wanted, deviceClassName: '' }] }), [
    `: Invalid value: null: ${why}`,
    '.firstAvailable[0].deviceClassName: Required value',
  ])
})

test('too many alternatives are reported without further errors', () => {
  const firstAvailable = Array.from({ length: 9 }, () => ({ name: 's', ...wanted }))
  assert.deepEqual(errorsOf({ firstAvailable }), ['.firstAvailable: Too many: 9: must have at most 8 items'])
  assert.equal(errorsOf({ firstAvailable: firstAvailable.slice(7) }).length, 1)
})
