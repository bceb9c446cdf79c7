/**
 * Runs two packed clusters in one process, one of which receives the hostile requests. Prints `{"hostile": kubeconfig,
 * "other": kubeconfig}`. Replies to each IPC message with the memory in use and the longest event-loop stall since the
 * previous message. Stalls are measured in milliseconds of thread CPU time, so machine load does not count, and exclude
 * garbage collection, which code cannot split up.
 */
import { PerformanceObserver } from 'node:perf_hooks'
import { startCluster } from '../../../src/cluster/cluster.ts'
import { Runtime } from '../../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../../src/cluster/storage/store.ts'
import { slowness } from '../../../src/machinery/time-fixture.ts'
import { shrinkDecoded } from '../../../src/store/decoded.ts'

const failures: string[] = []
const log = {
  debug() {},
  info() {},
  warn() {},
  error: (msg: string, fields?: object) => failures.push(`${msg} ${JSON.stringify(fields)}`),
}
const runtime = new Runtime({ log, store: await openStore({ store: 'memory', dataDir: '' }) })
const start = (id: string) =>
  startCluster({
    runtime,
    id,
    name: id,
    controllers: () => [],
    logs: () => Promise.reject(new Error('no pods run here')),
  })
const [hostile, other] = [await start('hostile'), await start('other')]
process.stdout.write(`${JSON.stringify({ hostile: hostile.kubeconfig, other: other.kubeconfig })}\n`)

const TICK = 2
/** Steps that took long, and collections, since the last message. */
let steps: { readonly from: number; readonly until: number; readonly spent: number; readonly slowness: number }[] = []
let collections: { readonly from: number; readonly until: number }[] = []
new PerformanceObserver((list) => {
  for (const { startTime, duration } of list.getEntries())
    collections.push({ from: startTime, until: startTime + duration })
}).observe({ entryTypes: ['gc'] })
/** The longest stall that counts. */
function longest(): number {
  let out = 0
  for (const { from, until, spent, slowness } of steps) {
    let own = spent
    for (const gc of collections) own -= Math.max(0, Math.min(until, gc.until) - Math.max(from, gc.from))
    out = Math.max(out, own / slowness)
  }
  return out
}
const LONG = 10
let before = process.threadCpuUsage()
let at = performance.now()
setInterval(() => {
  const now = process.threadCpuUsage()
  const spent = (now.user + now.system - before.user - before.system) / 1000
  const until = performance.now()
  if (spent > LONG) {
    steps.push({ from: at, until, spent: Math.min(spent, until - at - TICK), slowness: slowness() })
    before = process.threadCpuUsage()
    at = performance.now()
    return
  }
  before = now
  at = until
}, TICK)

async function report(): Promise<void> {
  // Garbage collections are reported one event-loop tick later.
  await new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
  const found = longest()
  // They have their own limit, and are released when the process is idle.
  shrinkDecoded()
  ;(globalThis as { gc?: () => void }).gc?.()
  const { heapUsed, external } = process.memoryUsage()
  const response = { longest: found, memory: (heapUsed + external) / 2 ** 20, failures: failures.splice(0) }
  steps = []
  collections = []
  // The collection above was not caused by the clients.
  before = process.threadCpuUsage()
  at = performance.now()
  process.send!(response)
}
process.on('message', () => void report())
process.on('disconnect', () => process.exit(0))
