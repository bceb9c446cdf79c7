/**
 * Measures the cost of each isolation profile on a real node: time until a pod is ready, its memory, and its system
 * calls. The profiles alternate, so that background load affects all of them equally. Needs the prerequisites of a real
 * node (CONTRIBUTING.md) and gVisor.
 *
 * Usage: node bench/isolation.ts
 */
import type { Client } from '../src/client/contract.ts'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import { createCluster, createVirtualCluster } from '../src/index.ts'
import type { KubeObject } from '../src/machinery/object.ts'
import { Kubectl } from '../test/support/kubectl.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'
import { images } from '../test/support/node/images.ts'
import { adminKubeconfig, startManager, tenantryOn } from '../test/support/node/manager.ts'
import { startNode, type RealNode } from '../test/support/node/node.ts'
import { findTool } from '../test/support/node/requirements.ts'
import { PodTarget, waitForServiceAccount } from './pod-target.ts'
import { compare, compareWithItself, cpuSince, pause, percentile, publish, report } from './report.ts'

/** The number of rounds per profile. The first rounds are warm-up and are not counted. */
const ROUNDS = 8
const WARM = 2
/** The number of pods per target whose memory is measured. */
const KEPT = 3
/** The kubelet samples memory at least this many milliseconds apart. */
const SETTLED = 30_000
/** The number of pods per measured batch, on simulated nodes. */
const BATCH = 100
const BATCHES = 12
const at = { namespace: 'default' }

/** By profile. `dd` makes two system calls per byte, and `bytes` is chosen so that a run takes about a second. */
const PROFILES = {
  trusted: { runtime: 'runc, no isolation', bytes: 500_000 },
  shared: { runtime: 'runc', bytes: 500_000 },
  dedicated: { runtime: 'runc', bytes: 500_000 },
  sandboxed: { runtime: 'gVisor on ptrace', bytes: 5000 },
} as const
type Profile = keyof typeof PROFILES

class Tenant implements Disposable {
  readonly client: Client
  readonly #kubectl: Kubectl

  constructor(kubeconfig: string) {
    this.client = new HttpsClient(parseKubeconfig(kubeconfig))
    this.#kubectl = new Kubectl(`${kubernetesDir()}/kubectl`, kubeconfig)
  }

  /** Milliseconds from a pod's creation until its tenant sees it ready. */
  async start(name: string): Promise<number> {
    const container = { name: 'c', image: images.shell, command: ['sleep', 'infinity'] }
    const spec = { terminationGracePeriodSeconds: 0, containers: [container] }
    const pods = this.client.informer(resources.pods, at)
    await pods.ready()
    const seen = Promise.withResolvers<void>()
    const stop = pods.onEvent(({ object }) => {
      if (object.metadata.name === name && isReady(object)) seen.resolve()
    })
    const startedAt = performance.now()
    await this.client.create(resources.pods, { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }, at)
    await seen.promise
    const took = performance.now() - startedAt
    stop()
    return took
  }

  async end(name: string): Promise<void> {
    await this.client.delete(resources.pods, name, at)
    const pods = this.client.informer(resources.pods, at)
    while (pods.get(at.namespace, name) !== undefined) await pause(50)
  }

  /** Microseconds that a system call takes in a pod. */
  async call(name: string, bytes: number): Promise<number> {
    const script = `busybox time -p dd if=/dev/zero of=/dev/null bs=1 count=${bytes} 2>&1`
    const output = await this.#kubectl.run(['exec', name, '--', 'sh', '-c', script], { timeout: 60_000 })
    return (Number(/^real ([\d.]+)$/m.exec(output)![1]) * 1e6) / (2 * bytes)
  }

  [Symbol.dispose](): void {
    this.#kubectl[Symbol.dispose]()
    void this.client.close()
  }
}

const median = (of: readonly number[]): number => percentile(of, 0.5)

function isReady({ status }: KubeObject): boolean {
  const { conditions = [] } = (status ?? {}) as { conditions?: readonly { type: string; status: string }[] }
  return conditions.some(({ type, status: is }) => type === 'Ready' && is === 'True')
}

/** Returns the working set per pod in MiB, as the kubelet reports it. */
async function memory(host: Client, node: RealNode, tenant: string): Promise<number[]> {
  const output = await host.raw('GET', `/api/v1/nodes/${node.name}/proxy/stats/summary`)
  const { pods } = JSON.parse(output) as { pods: { podRef: { uid: string }; memory: { workingSetBytes: number } }[] }
  const { metadata } = await host.get(resources.virtualclusters, tenant, { namespace: 'tenantry' })
  const { items } = await host.list(resources.pods, { labelSelector: `tenantry.dev/cluster-uid=${metadata.uid}` })
  const uids = new Set(items.map((item) => item.metadata.uid))
  return pods.filter(({ podRef }) => uids.has(podRef.uid)).map((pod) => pod.memory.workingSetBytes / 2 ** 20)
}

/**
 * CPU milliseconds per synced pod, for each batch, with the `shared` profile and without isolation. Nodes are
 * simulated, because the cost of containers would hide the difference.
 */
async function measureProfiles(): Promise<Record<'shared' | 'trusted', number[]>> {
  await using cluster = await createCluster({ nodes: 2 })
  await using shared = await createVirtualCluster({ host: cluster, name: 'shared', isolation: { profile: 'shared' } })
  await using trusted = await createVirtualCluster({
    host: cluster,
    name: 'trusted',
    isolation: { profile: 'trusted' },
  })
  const sides = { shared, trusted }
  for (const { client } of [shared, trusted]) await waitForServiceAccount(client)
  const took = { shared: [] as number[], trusted: [] as number[] }
  for (let batch = 0; batch < WARM + BATCHES; batch++) {
    const order = ['shared', 'trusted'] as const
    for (const side of batch % 2 === 0 ? order : order.toReversed()) {
      const place = new PodTarget(sides[side].client)
      const since = process.cpuUsage()
      for (let i = 0; i < BATCH; i++) await place.create(`b-${i}`)
      await place.seen(BATCH)
      const each = cpuSince(since) / BATCH
      await place.clear()
      if (batch >= WARM) took[side].push(each)
    }
  }
  return took
}

if (findTool('runsc') === undefined) throw new Error('needs gVisor: install the package runsc')
const { shared, trusted } = await measureProfiles()
report({
  name: 'CPU time to sync a pod and its status: `shared` against no isolation',
  value: median(shared.map((each, batch) => each / trusted[batch]!)),
  unit: 'ratio',
  goal: { sign: '<=', value: 1.05 },
  comparison: `${median(shared).toFixed(2)} ms against ${median(trusted).toFixed(2)} ms`,
})

await using node = await startNode()
const gvisor = { apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata: { name: 'gvisor' }, handler: 'runsc' }
await node.run('kubectl', ['create', '-f', '-'], { input: JSON.stringify(gvisor) })
// Omit the accompanying taint, because all profiles share one node.
await node.run('kubectl', ['label', 'node', node.name, 'tenantry.dev/virtual-cluster=tenantry.dedicated'])
await startManager(node, ['--sandbox-class', 'gvisor'])

using tenants = new DisposableStack()
const host = tenants.use(new Tenant(node.kubeconfig))
const places = new Map<Profile | 'host' | 'control', Tenant>([['host', host]])
for (const profile of Object.keys(PROFILES) as Profile[]) {
  await tenantryOn(node, 'create', profile, '--set', `isolation.profile=${profile}`)
  places.set(profile, tenants.use(new Tenant(await adminKubeconfig(node, profile))))
}
places.set('control', host)
const starts = new Map([...places.keys()].map((name) => [name, [] as number[]]))
for (const { client } of places.values()) await waitForServiceAccount(client)
for (let round = 0; round < ROUNDS; round++) {
  const order = [...places]
  // Alternate the order, so that no target always runs after the same other target.
  for (const [name, place] of round % 2 === 0 ? order : order.toReversed()) {
    const took = await place.start(`${name}-${round}`)
    await place.end(`${name}-${round}`)
    if (round >= WARM) starts.get(name)!.push(took)
  }
}

const profiles = Object.entries(PROFILES) as [Profile, (typeof PROFILES)[Profile]][]
for (const [profile, { runtime }] of profiles)
  compare({
    name: `${profile} (${runtime}): pod creation to Ready`,
    unit: 'ms',
    values: starts.get(profile)!,
    references: starts.get('host')!,
  })
compareWithItself('a pod on the host', 'ms', starts.get('control')!, starts.get('host')!)
for (const [profile] of profiles) for (let i = 0; i < KEPT; i++) await places.get(profile)!.start(`kept-${i}`)
await pause(SETTLED)
for (const [profile] of profiles)
  publish({
    name: `${profile}: memory of a sleeping pod`,
    value: median(await memory(host.client, node, profile)),
    unit: 'MiB',
  })
for (const [profile, { bytes }] of profiles) {
  const calls: number[] = []
  for (let i = 0; i < KEPT; i++) calls.push(await places.get(profile)!.call(`kept-${i}`, bytes))
  publish({ name: `${profile}: a system call`, value: median(calls), unit: 'µs' })
}
