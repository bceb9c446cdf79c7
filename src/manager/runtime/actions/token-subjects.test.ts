import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkTokenSubjects } from './token-subjects.ts'

test('checkTokenSubjects waits for spec.init and for a dormant control plane, and then looks up a role once', () => {
  const requests = []
  const client = { get: async (_, name) => requests.push(name) }
  const runtime = {}
  const settings = { access: { tokenGrants: [{ secret: 'a/b', clusterRole: 'view' }] } }
  const check = (isDormant, initConditions = []) => {
    checkTokenSubjects({}, { object: { metadata: {} }, runtime }, settings, { client, isDormant }, initConditions)
    return [requests.length, runtime.reconcilesOnUse]
  }
  assert.deepEqual(check(false, [['Initialized', 'False', 'Initializing', '']]), [0, false])
  assert.deepEqual(check(true), [0, true])
  assert.deepEqual(check(false), [1, false])
  assert.deepEqual(check(false), [1, false])
  assert.deepEqual(check(true), [1, false])
})
