/**
 * Measures the startup time, creation rate and idle cost of virtual clusters on durable SQLite.
 *
 * Usage: node --expose-gc bench/tenants.ts [COUNT] [IDLE SECONDS]
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { createCluster, createVirtualCluster, resources, type HostCluster, type VirtualCluster } from '../src/index.ts'
import { shrinkDecoded } from '../src/store/decoded.ts'
import { StoredRange } from '../src/store/range.ts'
import { cpuSince, format, pause, percentile, publish, report, settledRss } from './report.ts'

const COUNT = Number(process.argv[2] ?? 1000)
const IDLE_SECONDS = Number(process.argv[3] ?? 60)

/** The keyspaces of the host and its manager, by ID. */
const lasting = new Map<string, StoredRange>()
const { committed } = StoredRange.prototype
StoredRange.prototype.committed = function (transaction) {
  const { id } = this.identity
  if (!id.startsWith('virtual/')) lasting.set(id, this)
  committed.call(this, transaction)
}

const dataDir = mkdtempSync(join(tmpdir(), 'tenantry-bench-'))
const host = await createCluster({ store: 'sqlite', dataDir, nodes: 3 })
try {
  await host.manager()
  await one()
  const before = await settledRss()
  await many(before)
  if (IDLE_SECONDS > 0) await idle()
} finally {
  await host[Symbol.asyncDispose]()
  rmSync(dataDir, { recursive: true, force: true })
}

/** From the create call until a GET over TLS succeeds. */
async function one(): Promise<void> {
  const times: number[] = []
  const baselines: number[] = []
  const timeGet = async (kubeconfig: string, since: number, into: number[]): Promise<void> => {
    const client = new HttpsClient(parseKubeconfig(kubeconfig))
    await client.get(resources.namespaces, 'default')
    into.push(performance.now() - since)
    await client.close()
  }
  for (let i = 0; i < 200; i++) {
    const started = performance.now()
    await using tenant = await createVirtualCluster({ host, name: `one-${i}` })
    await timeGet(tenant.kubeconfig, started, times)
    await timeGet(tenant.kubeconfig, performance.now(), baselines)
  }
  publish({
    name: 'Creation to first response, median',
    value: percentile(times, 0.5),
    unit: 'ms',
    comparison: `baseline, a new client's get from a running cluster: ${percentile(baselines, 0.5).toFixed(1)} ms; the first cluster ${times[0]!.toFixed(0)} ms`,
  })
  report({
    name: 'virtual cluster created → first get response, packed, slowest',
    value: Math.max(...times),
    unit: 'ms',
  })
}

async function many(before: number): Promise<void> {
  const first = await createAll(host, COUNT)
  publish({
    name: `Creation rate, ${format(COUNT)} at once`,
    value: COUNT / first.seconds,
    unit: '/s',
  })
  report({
    name: 'CPU time per virtual cluster',
    value: first.cpu / COUNT,
    unit: 'ms',
  })
  const filled = await settledRss()
  report({
    name: `Resident memory for each of ${format(COUNT)} unused clusters`,
    value: (filled - before) / COUNT,
    unit: 'MiB',
  })
  const times = [await inUse()]
  for (let i = 0; i < 3; i++) {
    await deleteAll(host)
    await createAll(host, COUNT)
    times.push(await inUse())
  }
  const growth = (name: string, [now = 0, before = 0]: readonly number[], most: number) =>
    report({
      name,
      value: now / before,
      unit: 'ratio',
      goal: { sign: '<=', value: most },
      comparison: `${now.toFixed(1)} MiB, ${before.toFixed(1)} MiB before`,
    })
  // Bounded caches fill up first: buffers for large commits, ids of deleted states, and recorded events.
  growth(
    'memory in use after deleting all and creating them again, against the first time',
    [times[1]!, times[0]!],
    1.05,
  )
  growth('the same later, the fourth time against the third', [times[3]!, times[2]!], 1.02)
  const cpu = process.cpuUsage()
  await useAll(host, COUNT)
  report({ name: 'CPU time for the first use of each, over TLS', value: cpuSince(cpu) / COUNT, unit: 'ms' })
  report({
    name: 'The same after a request to each',
    value: ((await settledRss()) - before) / COUNT,
    unit: 'MiB',
  })
  await deleteAll(host)
}

/**
 * MiB of JavaScript heap and buffers after a full collection, excluding history, which is compacted after five minutes,
 * and decoded forms of stored objects. Resident memory also includes pages that the allocator retains for reuse.
 */
async function inUse(): Promise<number> {
  // Events are written shortly after the change that they report.
  await pause(1000)
  for (const range of lasting.values()) range.compact(range.revision)
  shrinkDecoded(0)
  await settledRss()
  const { heapUsed, external } = process.memoryUsage()
  return (heapUsed + external) / 2 ** 20
}

async function createAll(on: HostCluster, count: number): Promise<{ seconds: number; cpu: number }> {
  const informer = on.client.informer<VirtualCluster>(resources.virtualclusters)
  const cpu = process.cpuUsage()
  const started = performance.now()
  let running = 0
  const { promise: all, resolve } = Promise.withResolvers<void>()
  const stop = informer.onEvent((event) => {
    if (
      event.type === 'update' &&
      event.object.status?.phase === 'Running' &&
      event.old.status?.phase !== 'Running' &&
      ++running === count
    )
      resolve()
  })
  await Promise.all(
    Array.from({ length: count }, (_, i) =>
      on.client.create(resources.virtualclusters, {
        apiVersion: 'tenantry.dev/v1alpha1',
        kind: 'VirtualCluster',
        metadata: { name: `many-${i}`, namespace: 'tenantry' },
      }),
    ),
  )
  await all
  stop()
  const seconds = (performance.now() - started) / 1000
  return { seconds, cpu: cpuSince(cpu) }
}

/** Sends a request to each cluster over TLS. */
async function useAll(on: HostCluster, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const secret = await on.client.get(resources.secrets, `many-${i}-kubeconfig`, { namespace: 'tenantry' })
    const client = new HttpsClient(
      parseKubeconfig(Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()),
    )
    await client.get(resources.namespaces, 'default')
    await client.close()
  }
}

async function deleteAll(on: HostCluster): Promise<void> {
  const informer = on.client.informer<VirtualCluster>(resources.virtualclusters)
  const started = performance.now()
  const names = informer.list().map((vc) => vc.metadata.name!)
  const { promise: empty, resolve } = Promise.withResolvers<void>()
  const stop = informer.onEvent((event) => event.type === 'delete' && informer.list().length === 0 && resolve())
  await Promise.all(names.map((name) => on.client.delete(resources.virtualclusters, name, { namespace: 'tenantry' })))
  if (informer.list().length > 0) await empty
  stop()
  report({
    name: `virtual clusters deleted, ${names.length} at once`,
    value: names.length / ((performance.now() - started) / 1000),
    unit: '/s',
  })
  // The host keeps the clusters' events for an hour.
  await on.client.deleteCollection(resources.events, { namespace: 'tenantry' })
}

/** Measures the cost of 100 idle tenants. */
async function idle(): Promise<void> {
  await createAll(host, 100)
  // Exclude the aftermath of the load: V8 runs up to three more collections, eight seconds apart, and then stops.
  await settledRss()
  await pause(40_000)
  const share = async (): Promise<number> => {
    const cpu = process.cpuUsage()
    await pause(IDLE_SECONDS * 1000)
    return cpuSince(cpu) / (IDLE_SECONDS * 10)
  }
  const value = await share()
  await deleteAll(host)
  await settledRss()
  await pause(40_000)
  report({
    name: `CPU time of 100 idle virtual clusters and their host over ${IDLE_SECONDS} s, 40 s after ${4 * COUNT} were deleted`,
    value,
    unit: '% core',
    comparison: `baseline, host and manager without virtual clusters: ${(await share()).toFixed(3)} %`,
  })
}
