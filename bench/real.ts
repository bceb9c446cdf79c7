/**
 * Compares pods created through virtual clusters (durable SQLite) with the same pods created directly on a real control
 * plane: etcd, kube-apiserver, kube-controller-manager and kube-scheduler with simulated nodes. The manager runs in its
 * own process so that its CPU time can be measured. In both cases the control plane has half of the CPUs to itself,
 * because in production the manager does not run on its machines.
 *
 * The baseline of a burst creates the already translated pods directly on the host. No syncer can be faster.
 *
 * Usage: node bench/real.ts [PODS/TENANTS …], for example 500/1 2000/1 10000/100
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../src/client/contract.ts'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import type { KubeObject } from '../src/machinery/object.ts'
import type { VirtualCluster } from '../src/manager/api/virtual-cluster.ts'
import { labels } from '../src/syncer/identity.ts'
import { startControlPlane } from '../test/support/control-plane.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'
import { end, Tenantry } from '../test/support/tenantry.ts'
import { PodTarget, waitForServiceAccount, type PodTargetOptions } from './pod-target.ts'
import { mean, pause, percentile, report } from './report.ts'

const NODES = 100
/** Concurrent create requests. */
const AT_ONCE = 64
const ALONE = 30
/** The largest burst, in pods, for which the baseline is measured. Each run takes minutes. */
const MAX_BASELINE_PODS = 2000
const at = { namespace: 'tenantry' }
const given = process.argv.slice(2)
const bursts = (given.length > 0 ? given : ['500/1', '2000/1', '10000/100']).map((text) => text.split('/').map(Number))

using cli = new Tenantry()
/**
 * By default, the scheduler binds 50 pods per second after the first 100, and a burst would measure only that limit.
 */
const UNLIMITED = ['--kube-api-qps=10000', '--kube-api-burst=10000']
await using plane = await startControlPlane({ programs: kubernetesDir(), scheduler: UNLIMITED })
const file = join(cli.home, 'host')
writeFileSync(file, plane.kubeconfig, { mode: 0o600 })
const host = new HttpsClient(parseKubeconfig(plane.kubeconfig))
const { child: nodes } = await cli.start(`nodes --kubeconfig ${file} --nodes ${NODES}`)
const { child: manager } = await cli.start(`manager --kubeconfig ${file} --data-dir ${join(cli.home, 'data')}`)
apart()
try {
  await host.create(resources.namespaces, { metadata: { name: at.namespace } })
  await until(async () => (await host.list(resources.nodes)).items.filter(isReady).length === NODES)
  await until(async () => (await host.list(resources.virtualclusters).catch(() => undefined)) !== undefined)
  await waitForServiceAccount(host)
  const most = Math.max(...bursts.map(([, over = 1]) => over))
  const tenants = await Promise.all(Array.from({ length: most }, (_, i) => tenant(`t-${i}`)))
  await one(tenants[0]!, 'one pod, idle system, the first ones of a young manager')
  const copies = await syncedTarget()
  for (const [count = 0, over = 1] of bursts) await burst(count, tenants.slice(0, over), copies)
  await one(tenants[0]!, 'one pod, idle system')
  await Promise.all(tenants.map((client) => client.close()))
} finally {
  await host.close()
  await end(manager, 'SIGTERM')
  await end(nodes, 'SIGTERM')
}

/** Pins the control plane to the first half of the CPUs, and everything else to the second half. */
function apart(): void {
  const count = availableParallelism()
  if (count < 2) return
  const half = Math.floor(count / 2)
  const put = (pid: number, cpus: string): void => {
    execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', cpus, String(pid)], { stdio: 'ignore' })
  }
  for (const pid of Object.values(plane.pids)) put(pid, `0-${half - 1}`)
  for (const pid of [process.pid, nodes.pid!, manager.pid!]) put(pid, `${half}-${count - 1}`)
}

/** Waits for the control plane to become idle, because earlier deletions keep it busy for a while. */
async function settled(): Promise<void> {
  let before = planeTime()
  await until(async () => {
    await pause(800)
    const now = planeTime()
    const busy = now - before
    before = now
    return busy < 150
  })
}

async function until(done: () => Promise<boolean>): Promise<void> {
  while (!(await done())) await pause(200)
}

function isReady({ status }: Record<string, unknown>): boolean {
  const { conditions = [] } = (status ?? {}) as { conditions?: readonly { type: string; status: string }[] }
  return conditions.some((one) => one.type === 'Ready' && one.status === 'True')
}

async function tenant(name: string): Promise<Client> {
  await host.create(resources.virtualclusters, { metadata: { name, ...at } })
  await until(async () => {
    const { status } = await host.get<VirtualCluster>(resources.virtualclusters, name, at)
    return status?.phase === 'Running'
  })
  const { data } = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  const client = new HttpsClient(parseKubeconfig(Buffer.from(data.kubeconfig as string, 'base64').toString()))
  await waitForServiceAccount(client)
  return client
}

/** Pods as the syncer would create them, with a label that hides them from the manager. The original pod stays. */
async function syncedTarget(): Promise<PodTargetOptions> {
  const client = await tenant('model')
  const place = new PodTarget(client)
  await place.create('model')
  await place.seen(1)
  await client.close()
  const [{ metadata, spec }] = (await host.list(resources.pods)).items as [KubeObject]
  const { namespace, annotations, ownerReferences } = metadata
  const own = { namespace, annotations, ownerReferences, labels: { ...metadata.labels, [labels.managedBy]: 'nobody' } }
  const like = { metadata: own, spec: { ...spec, nodeName: undefined } } as KubeObject
  return { like, labelSelector: `${labels.managedBy}=nobody`, unmanaged: true }
}

/** Sequentially, on an otherwise idle cluster. */
async function one(through: Client, name: string): Promise<void> {
  const times = async (client: Client): Promise<readonly number[]> => {
    await settled()
    const place = new PodTarget(client)
    for (let i = 0; i < ALONE; i++) {
      await place.create(`one-${i}`)
      await place.seen(i + 1)
    }
    await place.clear()
    return place.latencies.slice(ALONE / 3)
  }
  const [direct, virtual] = [await times(host), await times(through)]
  report({
    name: `${name}, real control plane: added create → Running, p50`,
    value: percentile(virtual, 0.5) - percentile(direct, 0.5),
    unit: 'ms',
    goal: { sign: '<=', value: 5 },
    comparison: `tenant mean ${mean(virtual).toFixed(1)} ms, host mean ${mean(direct).toFixed(1)} ms`,
  })
}

async function burst(count: number, clients: readonly Client[], copies: PodTargetOptions): Promise<void> {
  const direct = await measurePods(count, [host])
  const baseline = count > MAX_BASELINE_PODS ? undefined : await measurePods(count, [host], copies)
  const before = cpuTime(manager.pid!)
  const through = await measurePods(count, clients)
  const ours = cpuTime(manager.pid!) - before
  const name = `burst of ${count} pods in ${clients.length} ${clients.length === 1 ? 'tenant' : 'tenants'}, real control plane`
  report({
    name: `${name}: pods/s relative to pods created directly on the host`,
    value: through.rate / direct.rate,
    unit: 'ratio',
    goal: { sign: '>=', value: 0.95 },
    comparison: `${through.rate.toFixed(0)} /s, direct ${direct.rate.toFixed(0)} /s with our simulated nodes`,
  })
  report({
    name: `${name}: start → Running p99, added`,
    value: (through.p99 - direct.p99) / 1000,
    unit: 's',
    goal: { sign: '<=', value: 1 },
  })
  report({
    name: `${name}: manager CPU time per pod`,
    value: ours / count,
    unit: 'ms',
    goal: { sign: '<=', value: 1 },
    comparison: `control plane ${through.plane.toFixed(1)} ms, for a directly created pod ${direct.plane.toFixed(1)} ms`,
  })
  if (baseline === undefined) return
  const added = (baseline.p99 - direct.p99) / 1000
  report({
    name: `${name}: pods/s relative to the baseline`,
    value: through.rate / baseline.rate,
    unit: 'ratio',
    comparison: `baseline: ${(baseline.rate / direct.rate).toFixed(2)} of direct pods/s, p99 + ${added.toFixed(1)} s, ${baseline.plane.toFixed(1)} ms of control plane CPU`,
  })
}

interface Measurement {
  /** Pods a second. */
  readonly rate: number
  /** Milliseconds. */
  readonly p99: number
  /** The control plane's CPU time per pod, in milliseconds. */
  readonly plane: number
}

/** All pods count as requested at the start, so slow admission adds to their latency. */
async function measurePods(count: number, clients: readonly Client[], how?: PodTargetOptions): Promise<Measurement> {
  await settled()
  const places = clients.map((client) => new PodTarget(client, how))
  const before = planeTime()
  const startedAt = performance.now()
  let next = 0
  const work = async (): Promise<void> => {
    for (let i = next++; i < count; i = next++) await places[i % places.length]!.create(`b-${i}`, startedAt)
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work))
  await Promise.all(places.map((place) => place.seen(Math.floor(count / places.length))))
  const seconds = (performance.now() - startedAt) / 1000
  const used = planeTime() - before
  const latencies = places.flatMap((place) => place.latencies)
  await Promise.all(places.map((place) => place.clear()))
  return { rate: count / seconds, p99: percentile(latencies, 0.99), plane: used / count }
}

function planeTime(): number {
  return Object.values(plane.pids).reduce((sum, pid) => sum + cpuTime(pid), 0)
}

/** CPU milliseconds of all threads. */
function cpuTime(of: number): number {
  const [, rest = ''] = readFileSync(`/proc/${of}/stat`, 'utf8').split(') ')
  const fields = rest.split(' ')
  return (Number(fields[11]) + Number(fields[12])) * 10
}
