import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { after } from './timers.ts'

test('after does not spin for the deadline of a watch that lasts a year', async () => {
  const warnings: string[] = []
  process.on('warning', ({ name }) => warnings.push(name))
  const cancel = after(365 * 86_400_000, assert.fail)
  await sleep(50)
  cancel()
  assert.deepEqual(warnings, [])
})
