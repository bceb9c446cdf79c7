/**
 * Compares pods created through virtual clusters (durable SQLite) with the same pods created directly on a real control
 * plane: etcd, kube-apiserver, kube-controller-manager and kube-scheduler with simulated nodes. The manager runs in its
 * own process so that its CPU time can be measured. In both cases the control plane has half of the CPUs to itself,
 * because in production the manager does not run on its machines.
 *
 * Each burst runs three times: the tenant's pod directly on the host, the same pod through the tenants, and the floor.
 * The floor creates the syncer's translated pods in the same host namespaces and with the same encoding, but without a
 * syncer. Each pod is created and deleted by a request of its own, and CPU times cover its whole life.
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
import type { KubeObject } from '../src/machinery/object.ts'
import type { VirtualCluster } from '../src/manager/api/virtual-cluster.ts'
import { labels } from '../src/syncer/identity.ts'
import { startControlPlane } from '../test/support/control-plane.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'
import { end, Tenantry } from '../test/support/tenantry.ts'
import { PodTarget, waitForServiceAccount } from './pod-target.ts'
import { pause, percentile, publish, readCpuMs, report, type Result } from './report.ts'

const NODES = 100
/** Concurrent requests of a burst. */
const AT_ONCE = 64
const ALONE = 30
const at = { namespace: 'tenantry' }
const given = process.argv.slice(2)
const bursts = (given.length > 0 ? given : ['10000/100']).map((text) => text.split('/').map(Number))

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
  for (const [count = 0, over = 1] of bursts) await burst(count, tenants.slice(0, over))
  await one(tenants[0]!)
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

/** Returns the host pods as the syncer sent them, with a label that hides them from the manager. */
async function copyHostPods(): Promise<KubeObject[]> {
  return (await host.list(resources.pods)).items.map(
    ({ metadata: { namespace, annotations, ownerReferences, labels: own }, spec }) => {
      const metadata = { namespace, annotations, ownerReferences, labels: { ...own, [labels.managedBy]: 'nobody' } }
      // The host's scheduler and admission plugins have set these fields.
      const unset = { nodeName: undefined, tolerations: undefined, priority: undefined, preemptionPolicy: undefined }
      return { metadata, spec: { ...spec, ...unset } } as KubeObject
    },
  )
}

/** Sequentially, on an otherwise idle cluster. */
async function one(through: Client): Promise<void> {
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
  const [value, reference] = [percentile(virtual, 0.5), percentile(direct, 0.5)]
  publish({ name: 'One pod until Running, median, against direct', value, unit: 'ms', reference })
}

async function burst(count: number, clients: readonly Client[]): Promise<void> {
  const direct = await measurePods(count, [new PodTarget(host)])
  const targets = clients.map((client) => new PodTarget(client))
  const through = await measurePods(count, targets)
  // One pod stays in each tenant, so that the host has the Secret and the ConfigMap that its copies mount.
  const models = clients.map((client) => new PodTarget(client))
  await Promise.all(models.map((model) => model.create('model').then(() => model.seen(1))))
  const copies = await copyHostPods()
  const hidden = { like: copies, labelSelector: `${labels.managedBy}=nobody`, unmanaged: true }
  const floor = await measurePods(count, [new PodTarget(host, hidden)])
  await Promise.all(models.map((model) => model.clear()))
  const prefix = `${count} pods in ${clients.length} ${clients.length === 1 ? 'tenant' : 'tenants'}`
  const print = (name: string, value: number, unit: string, goal?: Result['goal']): void =>
    report({ name: `${prefix}: ${name}`, value, unit, ...(goal && { goal }) })
  const cpuRatio = through.managerMs / direct.planeMs
  print('CPU per pod, manager / control plane for a direct pod', cpuRatio, 'ratio', { sign: '<=', value: 0.15 })
  print('pods/s, tenants / direct', through.rate / direct.rate, 'ratio', { sign: '>=', value: 0.8 })
  print('pods/s, tenants / floor', through.rate / floor.rate, 'ratio', { sign: '>=', value: 0.95 })
  const compare = (name: string, value: number, unit: string, reference: number): void =>
    publish({ name: `${prefix}, ${name}`, value, unit, reference })
  compare('against direct', through.rate, '/s', direct.rate)
  compare('against the floor', through.rate, '/s', floor.rate)
  publish({
    name: 'Manager CPU per pod, against the host for a direct pod',
    value: through.managerMs,
    unit: 'ms',
    reference: direct.planeMs,
  })
  publish({ name: 'Host CPU per pod, against direct', value: through.planeMs, unit: 'ms', reference: direct.planeMs })
  for (const [name, { rate, p99Ms, planeMs }] of Object.entries({ direct, tenants: through, floor })) {
    print(`pods/s, ${name}`, rate, '/s')
    print(`start → Running p99, ${name}`, p99Ms / 1000, 's')
    print(`control plane CPU per pod, ${name}`, planeMs, 'ms')
  }
}

interface Measurement {
  /** Pods a second, from the first request until all are Running. */
  readonly rate: number
  readonly p99Ms: number
  /** CPU time per pod, from the first request until the pods have left the host and the host is idle. */
  readonly planeMs: number
  readonly managerMs: number
}

/** All pods count as requested at the start, so slow admission adds to their latency. */
async function measurePods(count: number, targets: readonly PodTarget[]): Promise<Measurement> {
  const forEachPod = async (request: (target: PodTarget, name: string) => Promise<void>): Promise<void> => {
    let next = 0
    const work = async (): Promise<void> => {
      for (let i = next++; i < count; i = next++) await request(targets[i % targets.length]!, `b-${i}`)
    }
    await Promise.all(Array.from({ length: AT_ONCE }, work))
  }
  await settled()
  const others = (await host.list(resources.pods)).items.length
  const [planeBefore, managerBefore] = [planeTime(), readCpuMs(manager.pid!)]
  const startedAt = performance.now()
  await forEachPod((target, name) => target.create(name, startedAt))
  await Promise.all(targets.map((target, i) => target.seen(Math.ceil((count - i) / targets.length))))
  const seconds = (performance.now() - startedAt) / 1000
  await forEachPod((target, name) => target.delete(name))
  await until(async () => (await host.list(resources.pods, { limit: others + 1 })).items.length <= others)
  await settled()
  const planeMs = (planeTime() - planeBefore) / count
  const managerMs = (readCpuMs(manager.pid!) - managerBefore) / count
  await Promise.all(targets.map((target) => target.clear()))
  const latencies = targets.flatMap((target) => target.latencies)
  return { rate: count / seconds, p99Ms: percentile(latencies, 0.99), planeMs, managerMs }
}

function planeTime(): number {
  return Object.values(plane.pids).reduce((sum, pid) => sum + readCpuMs(pid), 0)
}
