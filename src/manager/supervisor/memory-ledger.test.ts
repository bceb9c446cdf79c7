import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryBudget } from '../memory/budget.ts'
import { computeGrantBytes } from '../memory/shares.ts'
import { MemoryLedger } from './memory-ledger.ts'

const MIB = 1 << 20
const LIMIT_BYTES = 2048 * MIB
const toUsage = (mebibytes: number) => ({ storedBytes: mebibytes * MIB, eventBytes: 0, memoryBytes: mebibytes * MIB })
const toCluster = (name: string) => ({ stateId: name, namespace: 'team', name, storeLimit: '2Gi' })

function createWorkers() {
  const options = {
    memoryLimitBytes: LIMIT_BYTES,
    storeLimitBytes: 0,
    clock: { after: () => () => {} },
    isShort: () => false,
    onChange() {},
  }
  const budgets = [new MemoryBudget(options), new MemoryBudget(options)] as const
  const ledger = new MemoryLedger(LIMIT_BYTES, () => ['0', '1'])
  const exchange = () => {
    budgets.forEach((budget, i) => ledger.record(String(i), { ...budget.ownTotals, grantBytes: 0 }))
    budgets.forEach((budget, i) => budget.setOthers(ledger.describeOthers(String(i))))
  }
  exchange()
  return { budgets, ledger, exchange, single: new MemoryBudget(options) }
}

test('workers draw on one budget, and get back what another has released', () => {
  const {
    budgets: [first, second],
    exchange,
  } = createWorkers()
  const account = second.admit(toCluster('b'), 'packed', toUsage(0))
  const emptyBytes = account.maxMemoryBytes
  first.admit(toCluster('a'), 'packed', toUsage(400))
  exchange()
  exchange()
  assert.equal(Math.round(emptyBytes - account.maxMemoryBytes), 400 * MIB)
  assert.match(second.explainShortage('c', 'packed', toUsage(800))!, /has .* left for it/)
  first.release('a')
  exchange()
  assert.equal(account.maxMemoryBytes, emptyBytes)
})

test('one worker loads all data that a single process with the same limit has accepted', () => {
  const {
    budgets: [first],
    single,
  } = createWorkers()
  assert.equal(first.explainShortage('a', 'packed', toUsage(single.budgetBytes / MIB)), undefined)
})

test('the grants of the workers follow their data, and fit into the limit together', () => {
  const { budgets, exchange } = createWorkers()
  for (const mebibytes of [0, 300, 1000]) {
    budgets[0].admit(toCluster('a'), 'packed', toUsage(mebibytes))
    exchange()
    const [first, second] = budgets.map((budget) => computeGrantBytes(budget.thresholdBytes))
    assert.ok(first - second >= mebibytes * MIB, `${mebibytes} MiB`)
    assert.ok(first + second < 0.85 * LIMIT_BYTES)
  }
})

test('MemoryLedger has no room for a worker that would stop the writes of all tenants', () => {
  const {
    budgets: [first],
    ledger,
    exchange,
  } = createWorkers()
  assert.deepEqual([ledger.hasRoom(3), ledger.hasRoom(12)], [true, false])
  first.admit(toCluster('a'), 'packed', toUsage(640))
  exchange()
  assert.equal(ledger.hasRoom(3), false)
})

test('every worker counts the relays of the others and of the supervisor', () => {
  const { budgets, ledger, exchange } = createWorkers()
  const before = budgets[0].usableBytes
  const release = budgets[1].reserveRelay(true)!
  ledger.ownRelays++
  exchange()
  assert.deepEqual(
    budgets.map(({ usableBytes }) => before - usableBytes),
    [64 * MIB, 64 * MIB],
  )
  release()
  ledger.ownRelays--
  exchange()
  assert.equal(budgets[0].usableBytes, before)
})
