import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { SlowRequestWire } from './slow-request-notice.ts'

test('SlowRequestWire reports the first slow request, and the first response after it', async () => {
  const lines = []
  const wire = new SlowRequestWire(
    { server: 'https://host', call: (respond) => respond() },
    (line) => lines.push(line),
    1,
  )
  await wire.call(async () => '')
  assert.deepEqual(lines, [])
  await assert.rejects(wire.call(() => delay(10).then(() => Promise.reject(new Error('timeout')))))
  assert.deepEqual(lines, ['waiting for https://host to respond …'])
  await wire.call(() => delay(10))
  await wire.call(() => delay(10))
  assert.deepEqual(lines.slice(1), ['https://host has responded'])
})
