/**
 * Compares pods created through virtual clusters (durable SQLite) with the same pods created directly on a real control
 * plane: etcd, kube-apiserver, kube-controller-manager and kube-scheduler with simulated nodes. The control plane has
 * half of the CPUs to itself, because in production the manager does not run on its machines.
 *
 * Each burst gets a new host, because the Events and the heap that one burst leaves change the cost of the next. The
 * host of a direct burst has no manager. Each pod is created and deleted by a request of its own.
 *
 * Usage: node bench/real.ts [PODS/TENANTS …], for example 1000/10. The default, 10000/100, takes about 20 minutes.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../src/client/contract.ts'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import type { Node } from '../src/machinery/types/generated/kinds.ts'
import type { VirtualCluster } from '../src/manager/api/virtual-cluster.ts'
import { startControlPlane } from '../test/support/control-plane.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'
import { end, Tenantry } from '../test/support/tenantry.ts'
import { PodTarget, waitForServiceAccount } from './pod-target.ts'
import { compare, pause, percentile, readCpuMs } from './report.ts'
import { interleave } from './rounds.ts'

const NODES = 100
const CONCURRENT_REQUESTS = 64
/** The cost of a deletion is measured on this many pods of a burst. The others end with their host. */
const DELETED_PODS = 2500
const SEQUENTIAL_PODS = 40
const WARM_UP_RUNS = 4
/** By default, the scheduler sends 50 requests a second and each controller 20. A burst would measure only these limits. */
const UNLIMITED = ['--kube-api-qps=10000', '--kube-api-burst=10000']
/** The cost ratio of 0.85 times the direct rate. */
const RATE_GOAL = 1.176
/** A syncer only adds work. */
const control = { min: 1 }
const at = { namespace: 'tenantry' }

interface Cpu {
  readonly hostMs: number
  readonly managerMs: number
}

interface Installation extends AsyncDisposable {
  readonly host: Client
  readonly tenants: readonly Client[]
  readCpu(): Cpu
}

/** CPU times are those of one pod's whole life. */
interface Burst extends Cpu {
  /** Pods a second, from the first request until all are Running. */
  readonly rate: number
}

const given = process.argv.slice(2)
for (const size of given.length > 0 ? given : ['10000/100']) {
  const [pods = 0, tenants = 1] = size.split('/').map(Number)
  await compareBursts(pods, tenants)
}
await compareSinglePods()

async function compareBursts(pods: number, tenants: number): Promise<void> {
  const { direct, synced } = await interleave({
    direct: () => measureBurst(pods, 0),
    synced: () => measureBurst(pods, tenants),
  })
  const size = `${pods.toLocaleString('en-US')} pods in ${tenants} ${tenants === 1 ? 'tenant' : 'tenants'}`
  const select = (own: keyof Burst, reference = own) => ({
    values: synced.map((burst) => burst[own]),
    references: direct.map((burst) => burst[reference]),
  })
  compare({ name: `${size}: pods started`, unit: '/s', ...select('rate'), goal: RATE_GOAL, control })
  compare({ name: `${size}: host CPU per pod`, unit: 'ms', ...select('hostMs'), control })
  compare({
    name: `${size}: manager CPU per pod, against the host's`,
    unit: 'ms',
    ...select('managerMs', 'hostMs'),
    goal: 0.2,
  })
}

/** Starts one pod after another on an idle host. It has one node, so that no pod waits until its node is mirrored. */
async function compareSinglePods(): Promise<void> {
  await using installation = await install(1, 1)
  const measure = async (client: Client): Promise<number> => {
    await waitUntilIdle(installation)
    const target = new PodTarget(client)
    for (let i = 0; i < SEQUENTIAL_PODS; i++) {
      await target.create(`one-${i}`)
      await target.seen(i + 1)
    }
    await target.clear()
    return percentile(target.latencies, 0.5)
  }
  const cases = { references: () => measure(installation.host), values: () => measure(installation.tenants[0]!) }
  for (let i = 0; i < WARM_UP_RUNS; i++) await cases.values()
  compare({ name: 'One pod until Running, median', unit: 'ms', ...(await interleave(cases)), control })
}

/** @param tenants 0 creates the pods directly on the host */
async function measureBurst(count: number, tenants: number): Promise<Burst> {
  await using installation = await install(tenants, NODES)
  const { host } = installation
  const targets = (tenants === 0 ? [host] : installation.tenants).map((client) => new PodTarget(client))
  const pods = Array.from({ length: count }, (_, i) => ({ owner: i % targets.length, name: `b-${i}` }))
  const before = await waitUntilIdle(installation)

  const startedAt = performance.now()
  await forEachConcurrently(pods, ({ owner, name }) => targets[owner]!.create(name))
  await Promise.all(targets.map((target, i) => target.seen(Math.ceil((count - i) / targets.length))))
  const seconds = (performance.now() - startedAt) / 1000
  const running = await waitUntilIdle(installation)

  // Whole tenants are emptied, so that the removal of their Secrets and ConfigMaps from the host counts.
  const deleted = new Set(pods.toSorted((a, b) => a.owner - b.owner).slice(0, DELETED_PODS))
  await forEachConcurrently(
    pods.filter((pod) => deleted.has(pod)),
    ({ owner, name }) => targets[owner]!.delete(name),
  )
  let after = await waitUntilIdle(installation)
  while ((await countPods(host)) > count - deleted.size) after = await waitUntilIdle(installation)

  const perPod = (of: keyof Cpu): number =>
    (running[of] - before[of]) / count + (after[of] - running[of]) / deleted.size
  return { rate: count / seconds, hostMs: perPod('hostMs'), managerMs: perPod('managerMs') }
}

/** Starts a host with its nodes, and a manager if there are tenants. */
async function install(tenantCount: number, nodeCount: number): Promise<Installation> {
  await using stack = new AsyncDisposableStack()
  const cli = stack.use(new Tenantry())
  const plane = stack.use(
    await startControlPlane({ programs: kubernetesDir(), scheduler: UNLIMITED, controllerManager: UNLIMITED }),
  )
  const kubeconfig = join(cli.home, 'host')
  writeFileSync(kubeconfig, plane.kubeconfig, { mode: 0o600 })
  const connect = (text: string): Client => stack.adopt(new HttpsClient(parseKubeconfig(text)), (one) => one.close())
  const start = async (command: string): Promise<number> => {
    const { child } = await cli.start(`${command} --kubeconfig ${kubeconfig}`)
    stack.defer(async () => void (await end(child, 'SIGKILL')))
    return child.pid!
  }
  const host = connect(plane.kubeconfig)
  const [nodes, ...managers] = await Promise.all([
    start(`nodes --nodes ${nodeCount}`),
    ...(tenantCount === 0 ? [] : [start(`manager --data-dir ${join(cli.home, 'data')}`)]),
  ])
  await host.create(resources.namespaces, { metadata: { name: at.namespace } })
  await waitForServiceAccount(host)
  const kubeconfigs = await Promise.all(Array.from({ length: tenantCount }, (_, i) => createTenant(host, `t-${i}`)))
  const tenants = kubeconfigs.map(connect)
  await Promise.all(tenants.map(waitForServiceAccount))
  await until(async () => (await host.list<Node>(resources.nodes)).items.filter(isSchedulable).length === nodeCount)
  const planePids = Object.values(plane.pids)
  stack.defer(separateCpus(planePids, [process.pid, nodes, ...managers]))
  const owned = stack.move()
  return {
    host,
    tenants,
    readCpu: () => ({ hostMs: sumCpuMs(planePids), managerMs: sumCpuMs(managers) }),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

/** Returns the kubeconfig of a new virtual cluster. */
async function createTenant(host: Client, name: string): Promise<string> {
  await until(
    async () => (await host.list(resources.virtualclusters, { limit: 1 }).catch(() => undefined)) !== undefined,
  )
  await host.create(resources.virtualclusters, { metadata: { name, ...at } })
  const clusters = host.informer<VirtualCluster>(resources.virtualclusters, at)
  await until(async () => clusters.get(at.namespace, name)?.status?.phase === 'Running')
  const { data } = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  return Buffer.from(data.kubeconfig as string, 'base64').toString()
}

/**
 * Pins the control plane to the first half of the CPUs, and the other processes to the second half. Returns a function
 * that unpins this process, because Go programs size their runtime by the CPUs that they inherit.
 */
function separateCpus(plane: readonly number[], others: readonly number[]): () => void {
  const count = availableParallelism()
  const half = Math.floor(count / 2)
  const pin = (pid: number, cpus: string): void => {
    execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', cpus, String(pid)], { stdio: 'ignore' })
  }
  if (half === 0) return () => undefined
  for (const pid of plane) pin(pid, `0-${half - 1}`)
  for (const pid of others) pin(pid, `${half}-${count - 1}`)
  return () => pin(process.pid, `0-${count - 1}`)
}

/** Returns the CPU times once the host and the manager together use less than a fifth of a core. */
async function waitUntilIdle(installation: Installation): Promise<Cpu> {
  for (let before = installation.readCpu(); ;) {
    await pause(1000)
    const now = installation.readCpu()
    if (now.hostMs - before.hostMs + now.managerMs - before.managerMs < 200) return now
    before = now
  }
}

async function forEachConcurrently<T>(items: readonly T[], request: (item: T) => Promise<void>): Promise<void> {
  const rest = items.values()
  const work = async (): Promise<void> => {
    for (const item of rest) await request(item)
  }
  await Promise.all(Array.from({ length: CONCURRENT_REQUESTS }, work))
}

async function countPods(host: Client): Promise<number> {
  const { items, metadata } = await host.list(resources.pods, { limit: 1 })
  return items.length + (metadata.remainingItemCount ?? 0)
}

async function until(isDone: () => Promise<boolean>): Promise<void> {
  while (!(await isDone())) await pause(200)
}

/** kube-controller-manager removes the taint of a new node once the node is ready. */
function isSchedulable({ spec }: Node): boolean {
  return (spec?.taints ?? []).length === 0
}

function sumCpuMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + readCpuMs(pid), 0)
}
