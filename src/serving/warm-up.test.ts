import assert from 'node:assert/strict'
import { test } from 'node:test'
import { warmUp } from './warm-up.ts'

test('warmUp sends requests that the API server accepts', async () => {
  assert.deepEqual(new Set(await warmUp()), new Set(['HTTP/1.1 200 OK']))
})
