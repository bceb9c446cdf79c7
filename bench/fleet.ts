/** A host in a process of its own, managers on it, and tenants that each run a Deployment. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import { Semaphore } from '../src/machinery/semaphore.ts'
import type { VirtualCluster } from '../src/manager/api/virtual-cluster.ts'
import { eventually } from '../test/support/eventually.ts'
import { end, Tenantry } from '../test/support/tenantry.ts'
import { readCpuMs, readRss } from './report.ts'

const CONCURRENT_TENANTS = 16
const TIMEOUT_MS = 1_800_000
const at = { namespace: 'tenantry' }
const inDefault = { namespace: 'default' }

export interface Usage {
  readonly cpuSeconds: number
  readonly residentMiB: number
}

export const getMost = (usages: readonly Usage[], key: keyof Usage): number =>
  Math.max(...usages.map((usage) => usage[key]))

export class Fleet implements AsyncDisposable {
  readonly #cleanup = new AsyncDisposableStack()
  readonly #cli = this.#cleanup.use(new Tenantry())
  readonly #kubeconfig = join(this.#cli.home, 'host')
  #host!: HttpsClient
  #managers = 0

  /** @param pods for which the host gets nodes */
  static async start(pods: number): Promise<Fleet> {
    const fleet = new Fleet()
    await fleet.#start(
      `cluster --store memory --nodes ${Math.ceil(pods / 100)} --write-kubeconfig ${fleet.#kubeconfig}`,
    )
    fleet.#host = fleet.#connect(readFileSync(fleet.#kubeconfig, 'utf8'))
    await fleet.#host.create(resources.namespaces, { metadata: { name: at.namespace } })
    return fleet
  }

  /** Resolves with the PID. @param program @default that of this tree */
  startManager(flags: string, program = this.#cli.bin): Promise<number> {
    this.#cli.launch = [program]
    const dataDir = join(this.#cli.home, `data-${this.#managers++}`)
    return this.#start(`manager --kubeconfig ${this.#kubeconfig} --data-dir ${dataDir} ${flags}`.trim())
  }

  /** Resolves with the kubeconfig of a new virtual cluster. */
  async createTenant(name: string): Promise<string> {
    const host = this.#host
    await host.create(resources.virtualclusters, { metadata: { name }, spec: {} }, at)
    const isRunning = async () =>
      (await host.get<VirtualCluster>(resources.virtualclusters, name, at)).status?.phase === 'Running'
    await eventually(`${name} runs`, isRunning, TIMEOUT_MS)
    const { data } = await host.get(resources.secrets, `${name}-kubeconfig`, at)
    return Buffer.from(data.kubeconfig as string, 'base64').toString()
  }

  /** Creates the virtual clusters, runs their pods, and returns what each process has used for that. */
  async measureTenants(pids: readonly number[], clusters: number, pods: number): Promise<Usage[]> {
    const before = pids.map(readCpuMs)
    const turns = new Semaphore(CONCURRENT_TENANTS)
    await Promise.all(Array.from({ length: clusters }, (_, i) => turns.take(() => this.#runTenant(`t-${i}`, pods))))
    return pids.map((pid, i) => ({ cpuSeconds: (readCpuMs(pid) - before[i]!) / 1000, residentMiB: readRss(pid) }))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync()
  }

  async #runTenant(name: string, replicas: number): Promise<void> {
    const tenant = new HttpsClient(parseKubeconfig(await this.createTenant(name)))
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
    const spec = { replicas, selector: { matchLabels: labels }, template }
    await tenant.create(resources.deployments, { metadata: { name: 'web' }, spec }, inDefault)
    for (let isReady = false; !isReady;)
      for await (const { object } of tenant.watch(resources.deployments, inDefault))
        if ((isReady = (object as { status?: { readyReplicas?: number } }).status?.readyReplicas === replicas)) break
    await tenant.close()
  }

  async #start(words: string): Promise<number> {
    const { child } = await this.#cli.start(words)
    this.#cleanup.defer(async () => void (await end(child, 'SIGKILL')))
    return child.pid!
  }

  #connect(kubeconfig: string): HttpsClient {
    return this.#cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (client) => client.close())
  }
}
