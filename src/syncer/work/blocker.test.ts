import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatusError } from '../../machinery/status.ts'
import { describeError } from './blocker.ts'

test('describeError names the rule serviceAccount when the host lacks that account', () => {
  const message = 'pods "a" is forbidden: error looking up service account default/runner: not found'
  const error = new StatusError({ code: 403, reason: 'Forbidden', message })
  assert.match(
    describeError(error, String, 'runner').message,
    /^the rule serviceAccount names the ServiceAccount runner,/,
  )
  assert.match(describeError(error, String).message, /^a request to the host failed/)
})
