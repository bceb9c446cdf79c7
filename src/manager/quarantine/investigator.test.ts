import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Investigator } from './investigator.ts'
import { encodeTurn, NOBODY, SEVERAL } from './protocol.ts'

const MIB = 1 << 20
const LIMIT_BYTES = 1000 * MIB
const [GUILTY, BUSY] = [1, 2]
const NAMES = ['', 'guilty', 'busy']

/** A process with 100 clusters. Each poll takes 50 ms. */
function createProcess(usedMib = 200) {
  const turns = new Float64Array(101)
  const investigator = new Investigator(turns, LIMIT_BYTES)
  for (let slot = 1; slot <= 100; slot++)
    investigator.setCluster(slot, { namespace: 'n', name: NAMES[slot] ?? `c${slot}`, uid: `${slot}`, isPacked: true })
  investigator.skipGrowth(usedMib * MIB)
  const poll = ({ active = [], turn = NOBODY, grownMib = 0, cpuMs = 50, isBlocked = false }) => {
    for (const slot of active) turns[slot] = ++turns[0]
    const usedBytes = (usedMib += grownMib) * MIB
    return investigator.observe({ elapsedMs: 50, cpuMs, usedBytes, limitBytes: LIMIT_BYTES, turn, isBlocked })
  }
  const block = (slot, ms, { grownMib = 0, turn = inTurn(slot) } = {}) => {
    for (let i = 0; i < ms / 50; i++) poll({ active: i === 0 ? [slot] : [], turn, grownMib, isBlocked: i > 0 })
  }
  const describe = (cause?) => {
    const { ranked, culprit, ...rest } = investigator.describe(cause)
    return { ...rest, ranked: ranked.map(({ name }) => name), culprit: culprit?.cluster.name }
  }
  return { investigator, poll, block, describe }
}
const inTurn = (slot: number) => encodeTurn(slot, 'Sync')
const quiet = (i: number) => 3 + (i % 98)

test('Investigator ranks a healthy process by recent busy time, without a symptom', () => {
  const { poll, describe } = createProcess()
  for (let i = 0; i < 200; i++) poll({ active: [GUILTY], turn: inTurn(GUILTY) })
  for (let i = 0; i < 6000; i++) poll({ active: [quiet(i), BUSY], turn: inTurn(BUSY), grownMib: i % 2 ? -100 : 100 })
  assert.partialDeepStrictEqual(describe(), { symptom: undefined, culprit: undefined })
  assert.deepEqual(describe().ranked, ['busy'])
})

for (const every of [1, 4, 20])
  test(`Investigator ranks first the cluster that grows in one of ${every} polls, beside a busier one`, () => {
    const { poll, describe } = createProcess()
    const serve = (i, more = [], grownMib = 0) =>
      poll({ active: [...more, quiet(i), BUSY], turn: i % 3 ? NOBODY : inTurn(BUSY), grownMib })
    for (let i = 0; i < 1200; i++) serve(i)
    for (let i = 0; i < 150 * every; i++)
      if (i % every === 0) serve(i, [GUILTY], 4)
      else serve(i)
    assert.partialDeepStrictEqual(describe(), { symptom: 'OutOfMemory', culprit: undefined, isDominant: false })
    assert.deepEqual(describe().ranked, ['guilty', 'busy'])
  })

test('Investigator finds a cluster dominant only by growth in its own turns', () => {
  for (const hasTurns of [true, false]) {
    const { poll, describe } = createProcess()
    for (let i = 0; i < 150; i++) poll({ active: hasTurns || i === 0 ? [GUILTY] : [], grownMib: 4 })
    assert.partialDeepStrictEqual(describe(), { symptom: 'OutOfMemory', ranked: ['guilty'], isDominant: hasTurns })
  }
})

test('Investigator names the culprit of a large step while the step lasts', () => {
  const { poll, block, describe } = createProcess()
  block(GUILTY, 300, { grownMib: 100 })
  assert.partialDeepStrictEqual(describe(), { symptom: 'OutOfMemory', culprit: 'guilty' })
  poll({})
  assert.partialDeepStrictEqual(describe(), { symptom: 'OutOfMemory', culprit: undefined, ranked: ['guilty'] })
})

test('Investigator names no culprit for a large step or a stall after another cluster has filled the memory', () => {
  const { poll, block, describe } = createProcess()
  for (let i = 0; i < 150; i++) poll({ active: [GUILTY], grownMib: 4 })
  block(BUSY, 3000, { grownMib: 3 })
  for (const cause of [undefined, 'Stall']) {
    assert.equal(describe(cause).culprit, undefined)
    assert.deepEqual(describe(cause).ranked, ['guilty', 'busy'])
  }
})

test('Investigator blames a stall on the cluster that has taken most of it, and otherwise ranks the latest first', () => {
  const { poll, block, describe } = createProcess()
  for (let i = 0; i < 200; i++) poll({ active: [BUSY], turn: inTurn(BUSY) })
  block(GUILTY, 2900)
  poll({ active: [BUSY], turn: inTurn(BUSY), isBlocked: true })
  assert.equal(describe('Stall').culprit, 'guilty')
  for (const turn of [NOBODY, SEVERAL]) {
    block(GUILTY, 3000, { turn })
    assert.equal(describe('Stall').culprit, undefined)
    assert.deepEqual(describe('Stall').ranked, ['guilty', 'busy'])
  }
})

test('Investigator reports a block of over a second when it ends, with its work only if that is certain', () => {
  const { poll, block } = createProcess()
  const end = () => poll({ active: [BUSY], turn: inTurn(BUSY) })
  block(GUILTY, 950)
  assert.equal(end(), undefined)
  block(GUILTY, 1100)
  assert.partialDeepStrictEqual(end(), { cpuMs: 1100, cluster: { name: 'guilty' }, work: 'Sync' })
  block(GUILTY, 1100, { turn: SEVERAL })
  assert.partialDeepStrictEqual(end(), { cluster: { name: 'guilty' }, work: undefined })
})

test('Investigator counts neither waiting nor the pause of a virtual machine as a block', () => {
  const { investigator, poll } = createProcess()
  for (const cpuMs of [50, 0, 0, 600_000]) poll({ turn: inTurn(GUILTY), cpuMs, isBlocked: true })
  assert.equal(investigator.blockedMs, 300)
})

test('Investigator forgets a cluster that has left the process', () => {
  const { investigator, block, describe } = createProcess()
  block(GUILTY, 3000, { grownMib: 10 })
  investigator.setCluster(GUILTY, undefined)
  assert.equal(describe('Stall').culprit, undefined)
  assert.deepEqual(describe('Stall').ranked, [])
})
