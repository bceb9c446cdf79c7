import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import { memoryStore } from '../../store/memory.ts'
import { followInBatches, KeyspaceEntries } from './registry-entries.ts'

const PREFIX = 'tenantry.internal/example//'
const STORED = Array.from({ length: 10_000 }, (_, i) => [PREFIX + i, 'old'] as const)

async function openFilledRange() {
  const range = await memoryStore().open('manager')
  await new KeyspaceEntries(range).write(STORED)
  return range
}

test('KeyspaceEntries.attach spreads the entries across ticks, also for a follower that joins meanwhile', async () => {
  const entries = new KeyspaceEntries()
  const [early, late] = [[], []]
  entries.follow((...entry) => early.push(entry), PREFIX)
  const attached = entries.attach(await openFilledRange())
  await nextTick()
  assert.ok(early.length < STORED.length / 2)
  entries.follow((...entry) => late.push(entry), PREFIX)
  await attached
  assert.deepEqual([early, late], [STORED, STORED])
})

test('followInBatches spreads the entries across ticks, and delivers later changes after them', async () => {
  const entries = new KeyspaceEntries(await openFilledRange())
  const seen = []
  const caughtUp = followInBatches(entries, (...entry) => seen.push(entry), [PREFIX])
  const during = [`${PREFIX}9999`, undefined] as const
  await entries.write([during])
  await nextTick()
  assert.ok(seen.length < STORED.length / 2)
  await caughtUp
  assert.deepEqual(seen, [...STORED, during])
  await entries.write([[`${PREFIX}0`, 'new']])
  assert.deepEqual(seen.at(-1), [`${PREFIX}0`, 'new'])
})
