/** Prints the costs that heap.ts publishes, as JSON. It needs --expose-gc and --no-opt. */
import { mkdtempSync, rmSync } from 'node:fs'
import { enableCompileCache } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type Client,
  type HostCluster,
  type KubeObject,
  type TestCluster,
  type VirtualCluster,
} from '../../src/index.ts'
import { shrinkDecoded } from '../../src/store/decoded.ts'
import { StoredRange, type Transaction } from '../../src/store/range.ts'
import { findChildByTitle } from '../../test/support/process-title.ts'
import { deploy } from '../pod-target.ts'
import { pause, readRss } from '../report.ts'
import type { Costs } from './costs.ts'
import { evictFieldSets } from './field-sets.ts'
import { buildPod } from './pod.ts'

const at = { namespace: 'default' }

const gc = (globalThis as { gc?: () => void }).gc
if (gc === undefined) throw new Error('run it as: node --expose-gc --no-opt bench/guard/subject.ts')

const written = { writes: 0 }
const { committed } = StoredRange.prototype
StoredRange.prototype.committed = function (this: StoredRange, transaction: Transaction) {
  written.writes += transaction.changes.length
  committed.call(this, transaction)
}

/**
 * Bytes in use after a full garbage collection. A single reading can include hundreds of KiB that background work holds
 * for a moment, so the result is the least of several.
 */
async function kept(): Promise<number> {
  evictFieldSets()
  let leastBytes = Infinity
  for (let i = 0; i < 6; i++) {
    await pause(20)
    shrinkDecoded(0)
    gc!()
    const { heapUsed, external } = process.memoryUsage()
    leastBytes = Math.min(leastBytes, heapUsed + external)
  }
  return leastBytes
}

/** Measures the cost per operation over `count` operations, excluding the warm-up. */
async function each(
  count: number,
  work: (name: string, count: number) => Promise<void>,
): Promise<Record<string, number>> {
  await work('first', count)
  const before = await kept()
  const allocated = getHeapStatistics().total_allocated_bytes
  await work('then', count)
  const costs = {
    'bytes allocated': getHeapStatistics().total_allocated_bytes - allocated,
    'bytes kept': (await kept()) - before,
  }
  return Object.fromEntries(Object.entries(costs).map(([name, value]) => [name, value / count]))
}

/** Resolves when the given number of objects satisfy the predicate. */
async function until<T extends KubeObject>(
  client: Client,
  resource: Parameters<Client['informer']>[0],
  count: number,
  done: (object: T) => boolean,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const seen = new Set<string>()
  const stop = client.informer<T>(resource).onEvent(({ type, object }) => {
    if (type === 'delete' || !done(object)) return
    if (seen.add(object.metadata.name!).size === count) resolve()
  })
  await promise
  stop()
}

async function virtualClusters(host: HostCluster, costs: Costs): Promise<void> {
  const manager = await host.manager()
  const created: VirtualCluster[] = []
  costs['a virtual cluster'] = await each(50, async (prefix, count) => {
    for (let i = 0; i < count; i++)
      await host.client.create(resources.virtualclusters, { metadata: { name: `${prefix}-${i}`, ...at } })
    await until<VirtualCluster>(host.client, resources.virtualclusters, count, ({ metadata, status }) =>
      metadata.name!.startsWith(prefix) ? status?.phase === 'Running' : false,
    )
    // Each cluster reports that it is running.
    await until(host.client, resources.events, count, (event) => event['involvedObject'].name.startsWith(prefix))
    created.push(...host.client.informer<VirtualCluster>(resources.virtualclusters).list())
  })
  costs['its first use'] = await each(50, async (prefix, count) => {
    for (const { metadata } of created.filter((one) => one.metadata.name!.startsWith(prefix)).slice(0, count))
      await manager.controlPlane(metadata.uid!)!.admin.get(resources.namespaces, 'default')
  })
}

async function pods(host: HostCluster, costs: Costs): Promise<void> {
  await using tenant = await createVirtualCluster({ host, name: 'pods' })
  costs['a synced pod'] = await each(60, async (prefix, count) => {
    for (let i = 0; i < count; i++) {
      await tenant.client.create(resources.pods, buildPod(`${prefix}-${i}`), at)
      await until(
        tenant.client,
        resources.pods,
        i + 1,
        (one) => one.metadata.name!.startsWith(prefix) && isRunning(one),
      )
    }
  })
}

/** Milliseconds after startup until a process is idle. */
const RESTING = 5000

async function dedicated(host: HostCluster, costs: Costs): Promise<void> {
  // One cache for all hosts. A process that misses a file in it keeps Node's TypeScript parser in memory.
  enableCompileCache()
  // The first run warms up the compiled code for the second.
  for (const name of ['first', 'then']) {
    await using tenant = await createVirtualCluster({ host, name, engine: 'dedicated' })
    await tenant.client.get(resources.namespaces, 'default')
    if (name === 'first') continue
    await pause(RESTING)
    costs['a dedicated process'] = { 'MiB resident': readRss(findChildByTitle(`tenantry cluster tenantry/${name}`)!) }
  }
}

async function writes(costs: Costs): Promise<void> {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const client = new HttpsClient(parseKubeconfig(cluster.kubeconfig))
  const account = { metadata: { name: 'default', ...at } }
  await client.create(resources.serviceaccounts, account)
  costs['a pod created over TLS'] = await each(150, async (prefix, count) => {
    for (let i = 0; i < count; i++) await client.create(resources.pods, buildPod(`${prefix}-${i}`), at)
  })
  costs['its status patched'] = await each(150, async (prefix, count) => {
    for (let i = 0; i < count; i++) {
      const body = { status: { phase: 'Running', podIP: `10.0.0.${i & 255}`, startTime: '2030-01-01T00:00:00Z' } }
      await client.patch(resources.pods, `${prefix}-${i}`, { type: 'merge', body }, { ...at, subresource: 'status' })
    }
  })
  await client.close()
}

const STORM = 400
/** Concurrent requests. */
const AT_ONCE = 64

async function requests({ kubeconfig }: TestCluster): Promise<void> {
  const client = new HttpsClient(parseKubeconfig(kubeconfig))
  let next = 0
  const work = async (): Promise<void> => {
    while (next < STORM) await client.create(resources.pods, buildPod(`many-${next++}`), at)
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work))
  await client.close()
}

/** Measures a quiet tenant's pod latency as the number of a greedy tenant's writes that happen in the meantime. */
async function measureAlongside(
  host: HostCluster,
  create: (greedy: TestCluster) => Promise<void>,
): Promise<Record<string, number>> {
  await using quiet = await createVirtualCluster({ host, name: 'quiet' })
  await using greedy = await createVirtualCluster({ host, name: 'greedy' })
  const many = greedy.client.informer(resources.pods)
  const created = (): number => many.list('default').length
  const one = async (count: number): Promise<void> => {
    await quiet.client.create(resources.pods, buildPod(`few-${count}`), at)
    await until(quiet.client, resources.pods, count + 1, isRunning)
  }
  await one(0)
  const { writes } = written
  const storm = create(greedy)
  let count = 0
  while (created() < STORM * 0.75) await one(++count)
  const meanwhile = (written.writes - writes) / count
  await storm
  return { 'writes meanwhile': meanwhile }
}

function isRunning({ status }: KubeObject): boolean {
  return (status as { phase?: string } | undefined)?.phase === 'Running'
}

async function onDisk(costs: Costs): Promise<void> {
  const dataDir = mkdtempSync(join(tmpdir(), 'tenantry-guard-'))
  try {
    await using host = await createCluster({ store: 'sqlite', dataDir, nodes: 10 })
    costs['a pod during a burst of pods'] = await measureAlongside(host, requests)
    costs['a pod during a large Deployment'] = await measureAlongside(host, ({ client }) => deploy(client, STORM))
  } finally {
    rmSync(dataDir, { recursive: true, force: true })
  }
}

async function measure(): Promise<Costs> {
  const costs: Costs = {}
  await writes(costs)
  await using host = await createCluster({ nodes: 3 })
  await virtualClusters(host, costs)
  await pods(host, costs)
  await dedicated(host, costs)
  await onDisk(costs)
  return costs
}

// The first run fills the caches that all clusters share.
await measure()
console.log(JSON.stringify(await measure()))
