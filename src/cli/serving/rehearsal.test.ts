import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rehearse } from './rehearsal.ts'

test('warmUp sends requests that the API server accepts', async () => {
  assert.deepEqual(new Set(await rehearse()), new Set(['HTTP/1.1 200 OK']))
})
