import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stateOf } from './pod.ts'

const waiting = (reason: string) => [{ name: 'c', state: { waiting: { reason } } }]
const reasonOf = (status: object) => stateOf({ metadata: {}, spec: { containers: [{ name: 'c' }] }, status }).reason

test('stateOf reports the reason of a failing container, as kubectl does', () => {
  assert.equal(reasonOf({ phase: 'Running', containerStatuses: waiting('CrashLoopBackOff') }), 'CrashLoopBackOff')
  assert.equal(reasonOf({ phase: 'Pending', initContainerStatuses: waiting('ErrImagePull') }), 'Init:ErrImagePull')
  assert.equal(reasonOf({ phase: 'Pending', containerStatuses: waiting('ContainerCreating') }), undefined)
})
