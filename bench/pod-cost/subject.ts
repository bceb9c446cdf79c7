/** One build's manager on a host of its own, with its tenants. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { Node } from '../../src/machinery/types/generated/kinds.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { startControlPlane } from '../../test/support/control-plane.ts'
import { eventually } from '../../test/support/eventually.ts'
import { kubernetesDir } from '../../test/support/kubernetes.ts'
import { end, Tenantry } from '../../test/support/tenantry.ts'
import { PodTarget, waitForServiceAccount } from '../pod-target.ts'
import { readCpuMs, readPeakRss, readRss } from '../report.ts'

export interface Setup {
  /** The `tenantry` that runs the hosts. */
  readonly hostProgram: string
  /** Whether a host is etcd with the programs of Kubernetes, instead of `tenantry cluster`. */
  readonly isRealHost: boolean
  readonly tenants: number
  readonly pods: number
}

export interface Usage {
  /** Of all threads. */
  readonly cpuMs: number
  readonly residentMiB: number
  readonly peakMiB: number
}

export interface Subject extends AsyncDisposable {
  readonly targets: readonly PodTarget[]
  readUsage(): Usage
  hasHostPods(): Promise<boolean>
}

export const TIMEOUT_MS = 600_000
const MIN_NODES = 100
const PODS_PER_NODE = 100
/** By default, the scheduler sends 50 requests a second and each controller 20. */
const UNLIMITED = ['--kube-api-qps=10000', '--kube-api-burst=10000']
const at = { namespace: 'tenantry' }

/** @param program the `tenantry` that runs the manager */
export async function startSubject(program: string, setup: Setup): Promise<Subject> {
  await using stack = new AsyncDisposableStack()
  const cli = stack.use(new Tenantry(setup.hostProgram))
  const start = async (words: string): Promise<number> => {
    const { child } = await cli.start(words)
    stack.defer(async () => void (await end(child, 'SIGKILL')))
    return child.pid!
  }
  const connect = (text: string): Client => stack.adopt(new HttpsClient(parseKubeconfig(text)), (one) => one.close())
  const kubeconfig = join(cli.home, 'host')
  const nodes = Math.max(MIN_NODES, Math.ceil(setup.pods / PODS_PER_NODE))
  if (setup.isRealHost) {
    const options = { programs: kubernetesDir(), scheduler: UNLIMITED, controllerManager: UNLIMITED }
    writeFileSync(kubeconfig, stack.use(await startControlPlane(options)).kubeconfig, { mode: 0o600 })
    await start(`nodes --nodes ${nodes} --kubeconfig ${kubeconfig}`)
  } else await start(`cluster --store memory --nodes ${nodes} --write-kubeconfig ${kubeconfig}`)
  const host = connect(readFileSync(kubeconfig, 'utf8'))
  cli.launch = [program]
  // Only one process is measured, and a memory limit would make the manager start workers. Earlier commits have none.
  const hasWorkers = (await cli.run('manager --help', {}, program)).stdout.includes('--processes')
  const command = hasWorkers ? 'manager --processes 1' : 'manager'
  const pid = await start(`${command} --kubeconfig ${kubeconfig} --data-dir ${join(cli.home, 'data')}`)

  await host.create(resources.namespaces, { metadata: { name: at.namespace } })
  await eventually('the host serves VirtualClusters', () => host.list(resources.virtualclusters), TIMEOUT_MS)
  const kubeconfigs = await Promise.all(Array.from({ length: setup.tenants }, (_, i) => createTenant(host, `t-${i}`)))
  const tenants = kubeconfigs.map(connect)
  await Promise.all(tenants.map(waitForServiceAccount))
  const countSchedulable = async (): Promise<number> =>
    (await host.list<Node>(resources.nodes)).items.filter(({ spec }) => (spec?.taints ?? []).length === 0).length
  await eventually('all nodes accept pods', async () => (await countSchedulable()) === nodes, TIMEOUT_MS)
  const owned = stack.move()
  return {
    targets: tenants.map((client) => new PodTarget(client)),
    readUsage: () => ({ cpuMs: readCpuMs(pid), residentMiB: readRss(pid), peakMiB: readPeakRss(pid) }),
    hasHostPods: async () => (await host.list(resources.pods, { limit: 1 })).items.length > 0,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

/** Returns the kubeconfig of a new virtual cluster. */
async function createTenant(host: Client, name: string): Promise<string> {
  await host.create(resources.virtualclusters, { metadata: { name, ...at } })
  const clusters = host.informer<VirtualCluster>(resources.virtualclusters, at)
  await eventually(`${name} runs`, () => clusters.get(at.namespace, name)?.status?.phase === 'Running', TIMEOUT_MS)
  const { data } = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  return Buffer.from(data.kubeconfig as string, 'base64').toString()
}
