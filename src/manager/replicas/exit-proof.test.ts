import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasContainerExited } from './exit-proof.ts'

const toTime = (seconds: number) => new Date(seconds * 1000).toISOString()
const ran = (from: number, to: number, reason = 'Error') => ({
  terminated: { reason, startedAt: toTime(from), finishedAt: toTime(to) },
})
const check = (status: object, name = 'manager') =>
  hasContainerExited({ metadata: {}, status: { containerStatuses: [{ name, ...status }] } }, 100_500)

test('hasContainerExited accepts only the exit of the container in which the replica started', () => {
  assert.equal(check({ state: ran(99, 200) }), true)
  assert.equal(check({ state: { running: {} }, lastState: ran(100, 101) }), true)
  assert.equal(check({ state: { running: {} } }), false)
  assert.equal(check({ state: { running: {} }, lastState: ran(50, 100) }), false)
  assert.equal(check({ state: ran(150, 200) }), false)
  assert.equal(check({ state: ran(99, 200, 'ContainerStatusUnknown') }), false)
  assert.equal(check({ state: ran(99, 200) }, 'sidecar'), false)
})
