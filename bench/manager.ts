/**
 * Measures a standalone manager (durable SQLite) whose host runs in another process: its resource usage per virtual
 * cluster, pod and node, and its requests to the host. The sizing table of the benchmark page is derived from the results.
 *
 * Usage: node bench/manager.ts [VIRTUAL CLUSTERS] [PODS IN EACH] [NODES]
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import type { KubeObject } from '../src/machinery/object.ts'
import type { VirtualCluster } from '../src/manager/api/virtual-cluster.ts'
import { end, Tenantry } from '../test/support/tenantry.ts'
import { ITEMS, MEMORY_FIGURES } from './page/sizing.ts'
import { pause, publish, readPeakRss, readRss, report } from './report.ts'

const COUNT = Number(process.argv[2] ?? 200)
const PODS = Number(process.argv[3] ?? 20)
const NODES = Number(process.argv[4] ?? 200)
/** Milliseconds after which one-time startup work has finished. */
const REST = 15_000
const MINUTE = 60_000
/** The idle collection follows a load within this time. Before it, a pod seems to need twice as much memory. */
const COLLECTED_MS = 60_000
const at = { namespace: 'tenantry' }
/** The namespace of a tenant's objects. */
const HOME = { namespace: 'default' }

/** The manager's cumulative resource usage at a point in time. */
interface Taken {
  /** CPU milliseconds of all threads. */
  readonly cpu: number
  /** Resident MiB. */
  readonly memory: number
  /** KiB that the manager has read, mostly from the host. */
  readonly read: number
  /** Requests that the host has served, excluding watches. */
  readonly requests: number
}

using cli = new Tenantry()
const file = join(cli.home, 'host')
const { child: server } = await cli.start(
  `cluster --store memory --nodes ${Math.ceil((COUNT * PODS) / 50)} --write-kubeconfig ${file}`,
)
const host = new HttpsClient(parseKubeconfig(readFileSync(file, 'utf8')))
const { child: manager } = await cli.start(`manager --kubeconfig ${file} --data-dir ${join(cli.home, 'data')}`)
const pid = manager.pid!
try {
  await pause(REST)
  const alone = await taken()
  publish({ name: MEMORY_FIGURES.manager, value: alone.memory, unit: 'MiB' })

  await host.create(resources.namespaces, { metadata: { name: at.namespace } })
  const names = Array.from({ length: COUNT }, (_, i) => `t-${i}`)
  await Promise.all(
    names.map((name) => host.create(resources.virtualclusters, { metadata: { name, ...at }, spec: {} })),
  )
  const clusters = host.informer<VirtualCluster>(resources.virtualclusters)
  await until(() => clusters.list().filter(({ status }) => status?.phase === 'Running').length === COUNT)
  await pause(REST)
  const idle = await taken()
  // One of these requests is this benchmark's own.
  each('cluster', COUNT, alone, idle, COUNT)
  // The full collections that follow a load can take longer than REST, and cost as much as five idle minutes.
  await pause(MINUTE)
  const collected = await taken()
  await pause(MINUTE)
  const rested = await taken()
  publish({
    name: `CPU of a manager with ${COUNT} idle virtual clusters`,
    value: (rested.cpu - collected.cpu) / (MINUTE / 100),
    unit: '% of a core',
    comparison: `${rested.requests - collected.requests} requests to the host`,
  })

  const pods = host.informer(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
  const run = (count: number) =>
    until(() => pods.list().filter((pod) => pod['status'].phase === 'Running').length === count)
  const tenants = await Promise.all(names.map(connect))
  try {
    await Promise.all(tenants.map((tenant) => tenant.create(resources.deployments, web())))
    await run(COUNT)
    await pause(COLLECTED_MS)
    const used = await taken()
    // For each virtual cluster this program has read a Secret.
    each('firstUse', COUNT, rested, used, COUNT)

    const body = { spec: { replicas: PODS } }
    await Promise.all(tenants.map((one) => one.patch(resources.deployments, 'web', { type: 'merge', body }, HOME)))
    await run(COUNT * PODS)
    await pause(COLLECTED_MS)
    each('pod', COUNT * (PODS - 1), used, await taken(), 0)
    publish({ name: 'Peak memory of the manager, while all pods start', value: readPeakRss(pid), unit: 'MiB' })
  } finally {
    await Promise.all(tenants.map((tenant) => tenant.close()))
  }
  const busy = await taken()

  const { child: more } = await cli.start(`nodes --kubeconfig ${file} --nodes ${NODES}`)
  await pause(REST)
  const joined = await taken()
  report({
    name: 'Node of the host: memory',
    value: ((joined.memory - busy.memory) * 1024) / NODES,
    unit: 'KiB',
  })
  await pause(MINUTE)
  const kept = await taken()
  report({
    name: 'bytes read per minute for each node, idle',
    value: (kept.read - joined.read) / NODES,
    unit: 'KiB',
    comparison: `all together ${((kept.cpu - joined.cpu) / (MINUTE / 100)).toFixed(2)} % of a core`,
  })
  await end(more, 'SIGTERM')
} finally {
  await host.close()
  await end(manager, 'SIGTERM')
  await end(server, 'SIGTERM')
}

/** @param own the number of this benchmark's own requests in between */
function each(what: keyof typeof ITEMS, count: number, before: Taken, after: Taken, own: number): void {
  const name = ITEMS[what]
  publish({
    name: MEMORY_FIGURES[what],
    value: ((after.memory - before.memory) * 1024) / count,
    unit: 'KiB',
    comparison: `all together ${after.memory.toFixed(0)} MiB, at most ${readPeakRss(pid).toFixed(0)} MiB until then`,
  })
  report({ name: `${name}: CPU`, value: (after.cpu - before.cpu) / count, unit: 'ms' })
  publish({ name: `${name}: requests to the host`, value: (after.requests - before.requests - own) / count, unit: '' })
  report({ name: `${name}: read`, value: (after.read - before.read) / count, unit: 'KiB' })
}

async function connect(name: string): Promise<HttpsClient> {
  const secret = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  return new HttpsClient(parseKubeconfig(Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()))
}

/** With one pod. */
function web(): KubeObject {
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'i' }] } }
  return { metadata: { name: 'web', ...HOME }, spec: { replicas: 1, selector: { matchLabels: labels }, template } }
}

async function until(done: () => boolean): Promise<void> {
  while (!done()) await pause(200)
}

async function taken(): Promise<Taken> {
  const [, rest = ''] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')
  const fields = rest.split(' ')
  const read = Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1]) / 1024
  const metrics = await host.raw('GET', '/metrics')
  let requests = 0
  for (const [, labels, count] of metrics.matchAll(/^apiserver_request_total\{(.*)\} (\S+)$/gm))
    if (!labels!.includes('verb="WATCH"')) requests += Number(count)
  return { cpu: (Number(fields[11]) + Number(fields[12])) * 10, memory: readRss(pid), read, requests }
}
