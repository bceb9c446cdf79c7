/**
 * Compares pods created through virtual clusters (durable SQLite) with the same pods created directly on the host:
 * added latency at a steady rate, bursts, and one greedy tenant among ten.
 *
 * Usage: node bench/pods.ts [steady|burst|greedy …]. `greedy` consists of `greedy-client`, `greedy-deployment` and
 * `greedy-paced`.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCluster, createVirtualCluster, type TestVirtualCluster } from '../src/index.ts'
import { GREEDY_PARTS, QUIET_TENANTS, type GreedySetup } from './neighbours/greedy.ts'
import { PodTarget, waitForServiceAccount } from './pod-target.ts'
import { cpuSince, mean, pause, percentile, publish, report } from './report.ts'

async function tenants(count: number, prefix: string): Promise<TestVirtualCluster[]> {
  const names = Array.from({ length: count }, (_, i) => `${prefix}-${i}`)
  return Promise.all(
    names.map(async (name) => {
      const tenant = await createVirtualCluster({ host, name })
      await waitForServiceAccount(tenant.client)
      return tenant
    }),
  )
}

async function dispose(list: readonly TestVirtualCluster[]): Promise<void> {
  await Promise.all(list.map((t) => t[Symbol.asyncDispose]()))
}

/** Creates `rate` pods per second, spread evenly over the targets. */
async function atRate(places: readonly PodTarget[], count: number, rate: number): Promise<number[]> {
  const started = performance.now()
  const creations: Promise<void>[] = []
  for (let i = 0; i < count; i++) {
    const due = started + (i * 1000) / rate
    if (due > performance.now()) await pause(due - performance.now())
    creations.push(places[i % places.length]!.create(`p-${i}`))
  }
  await Promise.all(creations)
  const each = Math.floor(count / places.length)
  await Promise.all(places.map((p) => p.seen(each)))
  return places.flatMap((p) => p.latencies)
}

async function steady(): Promise<void> {
  const all = await tenants(10, 'steady')
  const warm = all.map((t) => new PodTarget(t.client))
  await atRate(warm, 100, 50)
  for (const place of warm) await place.clear()
  const direct = new PodTarget(host.client)
  const alone = await atRate([direct], 500, 50)
  await direct.clear()
  const places = all.map((t) => new PodTarget(t.client))
  const through = await atRate(places, 500, 50)
  for (const place of places) await place.clear()
  await dispose(all)
  const comparison = `tenant mean ${mean(through).toFixed(1)} p99 ${percentile(through, 0.99).toFixed(1)} ms, host mean ${mean(alone).toFixed(1)} p99 ${percentile(alone, 0.99).toFixed(1)} ms`
  publish({ name: 'steady 50 pods/s over 10 tenants: create → Running, mean', value: mean(through), unit: 'ms' })
  report({
    name: 'steady 50 pods/s over 10 tenants: added create → Running, mean',
    value: mean(through) - mean(alone),
    unit: 'ms',
    goal: { sign: '<=', value: 5 },
    comparison,
  })
  report({
    name: 'steady 50 pods/s over 10 tenants: added create → Running, p99',
    value: percentile(through, 0.99) - percentile(alone, 0.99),
    unit: 'ms',
    goal: { sign: '<=', value: 50 },
  })
}

async function burstOn(
  places: readonly PodTarget[],
  count: number,
): Promise<{ rate: number; p50: number; p99: number; cpu: number }> {
  const cpu = process.cpuUsage()
  const started = performance.now()
  await Promise.all(Array.from({ length: count }, (_, i) => places[i % places.length]!.create(`b-${i}`)))
  await Promise.all(places.map((p) => p.seen(Math.floor(count / places.length))))
  const seconds = (performance.now() - started) / 1000
  const latencies = places.flatMap((p) => p.latencies)
  return {
    rate: count / seconds,
    p50: percentile(latencies, 0.5),
    p99: percentile(latencies, 0.99),
    cpu: cpuSince(cpu) / count,
  }
}

async function burst(count: number, over: number): Promise<void> {
  const direct = new PodTarget(host.client)
  const alone = await burstOn([direct], count)
  await direct.clear()
  const all = await tenants(over, `burst${count}`)
  const places = all.map((t) => new PodTarget(t.client))
  const through = await burstOn(places, count)
  for (const place of places) await place.clear()
  await dispose(all)
  const name = `burst of ${count} pods in ${over} ${over === 1 ? 'tenant' : 'tenants'}`
  publish({ name: `${name}: pods/s`, value: through.rate, unit: '/s', comparison: `host ${alone.rate.toFixed(0)}/s` })
  publish({
    name: `${name}: create → Running p50`,
    value: through.p50,
    unit: 'ms',
    comparison: `host ${alone.p50.toFixed(0)} ms`,
  })
  publish({
    name: `${name}: create → Running p99`,
    value: through.p99,
    unit: 'ms',
    comparison: `host ${alone.p99.toFixed(0)} ms`,
  })
  publish({
    name: `${name}: CPU time per pod`,
    value: through.cpu,
    unit: 'ms',
    comparison: `host ${alone.cpu.toFixed(2)} ms`,
  })
  report({
    name: `${name}: CPU time per pod, Tenantry only`,
    value: through.cpu - alone.cpu,
    unit: 'ms',
    goal: { sign: '<=', value: 1 },
  })
}

async function greedy(part: string, measure: (setup: GreedySetup) => Promise<void>): Promise<void> {
  const quiet = await tenants(QUIET_TENANTS, part)
  let count = 0
  const createTenant = async () => (await tenants(1, `${part}-busy-${count++}`))[0]!
  await measure({ host: host.client, quiet: quiet.map(({ client }) => client), createTenant })
  await dispose(quiet)
}

const parts = process.argv.length > 2 ? process.argv.slice(2) : ['steady', 'burst', 'greedy']
const dataDir = mkdtempSync(join(tmpdir(), 'tenantry-bench-'))
const host = await createCluster({ store: 'sqlite', dataDir, nodes: 100 })
await waitForServiceAccount(host.client)
try {
  await host.manager()
  if (parts.includes('steady')) await steady()
  if (parts.includes('burst')) {
    await burst(500, 1)
    await burst(2000, 1)
    await burst(10_000, 100)
  }
  for (const [part, measure] of Object.entries(GREEDY_PARTS))
    if (parts.includes('greedy') || parts.includes(part)) await greedy(part, measure)
} finally {
  await host[Symbol.asyncDispose]()
  rmSync(dataDir, { recursive: true, force: true })
}
