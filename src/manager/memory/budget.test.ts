import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from '../../apiserver/metrics/registry.ts'
import { budgetMetrics } from '../metrics.ts'
import { MemoryBudget } from './budget.ts'

const MIB = 1 << 20
const usage = (bytes: number) => ({ storedBytes: bytes, eventBytes: 0, memoryBytes: bytes })
const cluster = (name: string, storeLimit?: string) => ({ stateId: name, namespace: 'ns', name, storeLimit })

function createBudget() {
  const timers: (() => void)[] = []
  const changed: string[] = []
  const state = { isShort: false }
  const budget = new MemoryBudget({
    memoryLimitBytes: 1024 * MIB,
    storeLimitBytes: 256 * MIB,
    clock: { after: (_, run) => (timers.push(run), () => undefined) },
    isShort: () => state.isShort,
    onChange: ({ name }) => void changed.push(name),
  })
  const review = (): string[] => {
    for (const run of timers.splice(0)) run()
    return changed.splice(0)
  }
  return { budget, state, timers, review }
}

test('MemoryBudget counts relays, and keeps only the shared one when tenants fill the budget', () => {
  const { budget } = createBudget()
  const before = budget.usableBytes
  const release = budget.reserveRelay(false)!
  assert.deepEqual([before - budget.usableBytes, budget.ownTotals.relays], [32 * MIB, 1])
  release()
  assert.equal(budget.usableBytes, before)
  budget.admit(cluster('full'), 'packed', usage(budget.budgetBytes))
  assert.equal(budget.reserveRelay(false), undefined)
  assert.notEqual(budget.reserveRelay(true), undefined)
})

test('MemoryBudget counts kube-apiserver and its controller manager until their cluster is released', () => {
  const { budget, review } = createBudget()
  const before = budget.usableBytes
  budget.admit(cluster('first'), 'upstream', usage(MIB))
  assert.deepEqual([before - budget.usableBytes, budget.totalBytes], [528 * MIB, 4 * MIB])
  budget.admit(cluster('second'), 'dedicated', usage(0))
  assert.throws(
    () => budget.admit(cluster('second'), 'upstream', usage(0)),
    /no memory left for another kube-apiserver/,
  )
  budget.release('first')
  assert.deepEqual(review(), ['second'])
  budget.admit(cluster('second'), 'upstream', usage(0))
  budget.release('second')
  assert.deepEqual([budget.usableBytes, budget.processes, budget.dedicatedBytes], [before, 0, 0])
})

test('MemoryBudget leaves room for a small cluster and loads everything again, whatever others have written', () => {
  const combine = (count: number): ('packed' | 'dedicated')[][] =>
    count === 0 ? [[]] : combine(count - 1).flatMap((rest) => [rest.concat('packed'), rest.concat('dedicated')])
  for (const engines of [1, 2, 3, 4, 5, 6, 7, 8].flatMap(combine)) {
    const { budget } = createBudget()
    const accounts = engines.map((engine, i) => budget.admit(cluster(`c${i}`), engine, usage(0)))
    for (const account of accounts) account.report(usage(Math.min(256 * MIB, account.maxMemoryBytes)))
    // The first cluster leaves a quarter of the usable memory for loading, and each further one takes a sixteenth of the rest.
    const roomBytes = ((budget.usableBytes / 4) * (15 / 16) ** (engines.length - 1)) / 16
    assert.ok(budget.admit(cluster('small'), 'packed', usage(0)).maxMemoryBytes > roomBytes - 1, engines.join())
    const restarted = createBudget().budget
    for (const account of accounts.toReversed()) restarted.admit(account, account.engine, usage(account.storedBytes))
  }
})

test('MemoryBudget finds the same crowding for a cluster that is loaded and for one that is not', () => {
  const { budget } = createBudget()
  const judge = () => [100, 250].map((mib) => budget.explainCrowding('a', usage(mib * MIB)) !== undefined)
  assert.deepEqual(judge(), [false, true])
  budget.admit(cluster('a'), 'packed', usage(100 * MIB))
  assert.deepEqual(judge(), [false, true])
})

test('MemoryBudget makes a cluster wait that does not fit, and wakes it when it does', () => {
  const { budget, review } = createBudget()
  budget.admit(cluster('a'), 'packed', usage(400 * MIB))
  assert.throws(() => budget.admit(cluster('b'), 'packed', usage(300 * MIB)), {
    reason: 'InsufficientMemory',
    message:
      /needs 300Mi of memory, and the manager has 140\.9Mi left for it\. Raise the manager's memory limit, which is 1Gi/,
  })
  budget.admit(cluster('small'), 'packed', usage(MIB))
  assert.deepEqual(review(), [])
  budget.release('a')
  assert.deepEqual(review(), ['b'])
})

test('MemoryBudget admits no more dedicated control planes than there is memory for', () => {
  const { budget } = createBudget()
  for (let i = 0; i < 9; i++) budget.admit(cluster(`c${i}`), 'dedicated', usage(0))
  assert.throws(() => budget.admit(cluster('more'), 'dedicated', usage(0)), /another dedicated control plane/)
})

test('MemoryBudget stops large clusters when measured memory is short', () => {
  const { budget, state } = createBudget()
  const large = budget.admit(cluster('large'), 'packed', usage(100 * MIB))
  const small = budget.admit(cluster('small'), 'packed', usage(MIB))
  state.isShort = true
  assert.deepEqual([large.maxMemoryBytes < 100 * MIB, small.maxMemoryBytes > 8 * MIB], [true, true])
})

test('Account reports pressure from 80 % on, and the budget owns no timer afterwards', () => {
  const { budget, timers, review } = createBudget()
  const account = budget.admit(cluster('a', '100Mi'), 'packed', usage(79 * MIB))
  const small = budget.admit(cluster('small'), 'packed', usage(MIB))
  const reason = () => account.publishStatus().findings[0]?.[2]
  assert.deepEqual(account.publishStatus(), { store: { used: '79Mi', limit: '100Mi' }, findings: [] })
  account.report(usage(80 * MIB))
  assert.deepEqual([review(), reason(), timers], [['a'], 'NearLimit', []])
  account.report(usage(99 * MIB))
  assert.equal(reason(), 'LimitReached')
  account.report(usage(50 * MIB))
  const other = budget.admit(cluster('other'), 'packed', usage(230 * MIB))
  assert.equal(reason(), 'NearBudget')
  other.report(usage(290 * MIB))
  assert.deepEqual([reason(), small.publishStatus().findings], ['BudgetExhausted', []])
})

test('budgetMetrics shows the usage and limit of each loaded cluster', () => {
  const { budget } = createBudget()
  const registry = new Registry()
  budgetMetrics(registry, () => budget)
  budget.admit(cluster('a', '2k'), 'packed', usage(1000))
  assert.match(registry.render(), /^tenantry_store_used_bytes\{virtual_cluster="ns\/a"\} 1000$/m)
  assert.match(registry.render(), /^tenantry_store_limit_bytes\{virtual_cluster="ns\/a"\} 2000$/m)
  assert.match(registry.render(), /^tenantry_memory_budget_used_bytes 1000$/m)
  budget.release('a')
  assert.doesNotMatch(registry.render(), /ns\/a/)
})

test('MemoryBudget runs a second job only while the data leaves room for it', async () => {
  const { budget, state } = createBudget()
  const countStarted = async () => {
    let count = 0
    const { promise, resolve } = Promise.withResolvers()
    const jobs = [1, 2].map(() => budget.jobs.take('parser', 96 * MIB, () => (count++, promise)))
    await new Promise(setImmediate)
    const started = count
    resolve()
    await Promise.all(jobs)
    return started
  }
  const account = budget.admit(cluster('a'), 'packed', usage(430 * MIB))
  assert.equal(await countStarted(), 2)
  state.isShort = true
  assert.equal(await countStarted(), 1)
  state.isShort = false
  account.report(usage(440 * MIB))
  assert.equal(await countStarted(), 1)
})
