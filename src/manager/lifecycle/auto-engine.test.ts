import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { readSeed } from '../../../test/support/seed.ts'
import { addSample, chooseEngine, KEPT, PACKED } from './auto-engine.ts'

const MIB = 1 << 20
const BUSY = { name: 'dedicated', reason: 'Busy' }
const LARGE = { name: 'dedicated', reason: 'Large' }
const lasting = (minutes: number, busyShare: number | undefined, storedBytes = 0) =>
  Array.from({ length: Math.round(minutes * 6) }, () => ({ busyShare, storedBytes }))

/** Takes one sample every 10 s. Like a new control plane, a move starts a new history. */
function run(choice, loads, facts = {}) {
  const movedAt: number[] = []
  let history
  for (const [i, load] of loads.entries()) {
    const seconds = (i + 1) * 10
    history = addSample(history, load, seconds * 1000)
    const next = chooseEngine({ previous: choice, history, hasFailed: false, isPinned: false, ...facts })
    if (next.name !== choice.name) [history] = [undefined, movedAt.push(seconds)]
    choice = next
  }
  return { choice, movedAt }
}

test('chooseEngine moves a cluster that is busy or large for a minute', () => {
  assert.deepEqual(run(PACKED, lasting(5, 0.25)), { choice: BUSY, movedAt: [60] })
  assert.deepEqual(run(PACKED, lasting(5, 0, 128 * MIB)), { choice: LARGE, movedAt: [60] })
  assert.deepEqual(run(PACKED, lasting(60, 0.24, 127 * MIB)).movedAt, [])
})

test('chooseEngine ignores bursts, but not a load with short breaks', () => {
  const repeat = (...loads) => Array.from({ length: 20 }, () => loads.flat()).flat()
  assert.deepEqual(run(PACKED, repeat(lasting(5 / 6, 1), lasting(1, 0))).movedAt, [])
  assert.deepEqual(run(PACKED, repeat(lasting(5 / 6, 1), lasting(1 / 6, 0))).movedAt, [80])
})

test('chooseEngine returns a small cluster after 30 quiet minutes, which may have short bursts', () => {
  assert.deepEqual(run(BUSY, lasting(40, 0.04)), { choice: PACKED, movedAt: [1810] })
  assert.deepEqual(run(BUSY, [...lasting(15, 0), ...lasting(0.5, 1), ...lasting(20, 0)]).movedAt, [1810])
  assert.deepEqual(run(BUSY, lasting(600, 0.06)), { choice: BUSY, movedAt: [] })
})

test('chooseEngine keeps a quiet cluster dedicated until its data has shrunk', () => {
  assert.deepEqual(run(BUSY, lasting(60, 0, 64 * MIB)), { choice: LARGE, movedAt: [] })
  assert.deepEqual(run(LARGE, lasting(1, 0, 63 * MIB)).choice, KEPT)
  assert.deepEqual(run(LARGE, lasting(31, 0, 63 * MIB)).choice, PACKED)
})

test('chooseEngine does not call a large cluster busy for the deletion that shrinks it', () => {
  const large = lasting(2, 0, 200 * MIB)
  assert.deepEqual(run(LARGE, [...large, ...lasting(2 / 6, 1)]).choice, KEPT)
  assert.deepEqual(run(LARGE, [...large, ...lasting(1, 1)]).choice, BUSY)
})

test('chooseEngine keeps a control plane that reports no load where it is', () => {
  for (const choice of [PACKED, BUSY]) assert.deepEqual(run(choice, lasting(600, undefined)), { choice, movedAt: [] })
})

test('chooseEngine moves no pinned cluster, and none whose last start has failed', () => {
  assert.deepEqual(run(PACKED, lasting(5, 1), { isPinned: true }).movedAt, [])
  assert.deepEqual(run(BUSY, lasting(40, 0), { isPinned: true }).movedAt, [])
  assert.deepEqual(run(PACKED, lasting(5, 1), { hasFailed: true }).movedAt, [])
})

test('chooseEngine starts only a large cluster dedicated after a pause or a sleep', () => {
  const resume = (previous) => chooseEngine({ previous, hasFailed: false, isPinned: false }, true)
  assert.deepEqual([BUSY, KEPT, LARGE].map(resume), [PACKED, PACKED, LARGE])
})

test('chooseEngine judges the size after a pause by the data, which no sample may have seen', () => {
  const resume = (mib) => (previous) =>
    chooseEngine({ previous, hasFailed: false, isPinned: false, stoppedBytes: mib * MIB }, true)
  assert.deepEqual([PACKED, BUSY, KEPT].map(resume(63)), [PACKED, PACKED, PACKED])
  assert.deepEqual([PACKED, BUSY, KEPT].map(resume(64)), [PACKED, LARGE, LARGE])
  assert.deepEqual([PACKED, BUSY, KEPT].map(resume(128)), [LARGE, LARGE, LARGE])
})

test('chooseEngine lets no load move a cluster more than twice in 30 minutes', () => {
  const phase = fc.tuple(
    fc.constantFrom(1 / 6, 1, 2, 31),
    fc.constantFrom(undefined, 0, 0.25, 1),
    fc.constantFrom(0, 0, 200 * MIB),
  )
  const property = fc.property(fc.array(phase, { maxLength: 30, size: 'max' }), (phases) => {
    const { movedAt } = run(
      PACKED,
      phases.flatMap((one) => lasting(...one)),
    )
    return movedAt.every((seconds, i) => i < 2 || seconds - movedAt[i - 2] > 1800)
  })
  fc.assert(property, { seed: readSeed(1) })
})
