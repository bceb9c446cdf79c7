import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rejectMoved } from './proxied.ts'

test('rejectMoved names a stop too, because a lone manager has no other replica', async (t) => {
  const respond = t.mock.fn()
  await rejectMoved({ respond })
  const [code, , body] = respond.mock.calls[0].arguments
  assert.equal(code, 503)
  assert.match(JSON.parse(body).message, /is stopping or moving/)
})
