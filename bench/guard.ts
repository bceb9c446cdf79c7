/**
 * Counts the writes to the store, and their bytes, that an API request, a virtual cluster and a synced pod cause, and the
 * event-loop ticks and timers with which the manager schedules background work. It fails
 * unless the counts are exactly those of guard.json. heap.ts measures the figures that vary between runs.
 *
 * Usage: node bench/guard.ts [--accept]     --accept records the counts
 */
// This import comes first, because modules keep references to the clocks.
import { runFor } from './guard/virtual-time.ts'
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { createCluster, resources } from '../src/index.ts'
import { StoredRange, type Transaction } from '../src/store/range.ts'
import { findDifferences, flatten, type Costs } from './guard/costs.ts'
import { buildPod } from './guard/pod.ts'
import { countScheduling } from './guard/scheduling.ts'

const BASELINE_FILE = join(import.meta.dirname, 'guard.json')
/** Long enough for the writes that follow an operation, such as events and usage status. */
const SCENARIO_MS = 30_000
/** The length of keys, certificates and kubeconfigs is random, so long runs of base64 count as nothing. */
const BASE64 = /[\w+/]{64}(?:[\w+/=]|\\n)*/g
const at = { namespace: 'default' }

const { values: flags } = parseArgs({ options: { accept: { type: 'boolean', default: false } } })
const costs: Costs = await countScheduling()
let counts: Record<string, number> = {}

const { committed } = StoredRange.prototype
StoredRange.prototype.committed = function (this: StoredRange, transaction: Transaction) {
  for (const { entry } of transaction.changes) {
    const metric = `writes of ${this.identity.id.split('/')[0]!} ${entry.key.split('/')[1]!}`
    // Heartbeats belong to no operation.
    if (metric === 'writes of host leases' || metric === 'writes of host nodes') continue
    counts[metric] = (counts[metric] ?? 0) + 1
    counts['bytes'] = (counts['bytes'] ?? 0) + Buffer.from(entry.bytes).toString('latin1').replace(BASE64, '').length
  }
  committed.call(this, transaction)
}

async function count<T>(scenario: string, work: () => Promise<T>): Promise<T> {
  counts = { bytes: 0 }
  const result = await runFor(SCENARIO_MS, work())
  costs[scenario] = { ...counts }
  return result
}

async function countRequests(): Promise<void> {
  const cluster = await runFor(SCENARIO_MS, createCluster({ controllers: 'envtest' }))
  await count('a created pod', () => cluster.client.create(resources.pods, buildPod('a'), at))
  const body = { status: { phase: 'Running', podIP: '10.0.0.1', startTime: '2030-01-01T00:00:00Z' } }
  for (const scenario of ['a status patch', 'the same patch again'])
    await count(scenario, () =>
      cluster.client.patch(resources.pods, 'a', { type: 'merge', body }, { ...at, subresource: 'status' }),
    )
  await runFor(SCENARIO_MS, cluster[Symbol.asyncDispose]())
}

async function countVirtualCluster(): Promise<void> {
  const host = await runFor(SCENARIO_MS, createCluster({ nodes: 1 }))
  const manager = await runFor(SCENARIO_MS, host.manager())
  // An event's name has the time and its component's count of events. This pod bypasses the scheduler, so that later events
  // of the scheduler and the node have different names although no time passes between them.
  const bound = buildPod('bound')
  bound['spec'].nodeName = 'node-1'
  await runFor(SCENARIO_MS, host.client.create(resources.pods, bound, at))
  const create = (name: string) => host.client.create(resources.virtualclusters, { metadata: { name } }, at)
  // The manager starts one unused cluster before its first request.
  await count('a virtual cluster that starts early', () => create('a'))
  const { metadata } = await count('a virtual cluster', () => create('b'))
  const { admin } = manager.controlPlane(metadata.uid!)!
  await count('its first request', () => admin.get(resources.namespaces, 'default'))
  for (const name of ['first', 'second'])
    await count(`its ${name} pod`, () => admin.create(resources.pods, buildPod(name), at))
  const { items } = await count('a list of its pods', () => admin.list(resources.pods))
  assert.equal(items.map(({ status }) => status.phase).join(), 'Running,Running')
  await runFor(SCENARIO_MS, host[Symbol.asyncDispose]())
}

await countRequests()
await countVirtualCluster()
if (flags.accept) writeFileSync(BASELINE_FILE, `${JSON.stringify(costs, undefined, 2)}\n`)
const differences = findDifferences(costs, JSON.parse(readFileSync(BASELINE_FILE, 'utf8')) as Costs)
if (differences.length === 0) console.log(`all ${flatten(costs).size} counts are those of bench/guard.json`)
else {
  console.error(`these counts differ from bench/guard.json:\n  ${differences.join('\n  ')}`)
  console.error(
    'if the change is intended, run "node bench/guard.ts --accept" and give the cause in the commit message',
  )
  process.exitCode = 1
}
