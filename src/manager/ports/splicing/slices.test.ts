import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import { Slices } from './slices.ts'

test('Slices resumes a few connections of a flow per tick, in order', async () => {
  const { yieldIfDue } = new Slices()
  const resumed: number[] = []
  for (let i = 0; i < 64; i++) void Promise.resolve(yieldIfDue()).then(() => resumed.push(i))
  await nextTick()
  assert.ok(resumed.length <= 8, `${resumed.length} connections were resumed`)
  while (resumed.length < 64) await nextTick()
  assert.deepEqual(resumed, [...resumed.keys()])
  assert.equal(yieldIfDue(), undefined)
})
