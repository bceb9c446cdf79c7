/** A host and a manager, each in its own process, and the steps that bench/scale.ts measures on them. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Informer } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { Semaphore } from '../../src/machinery/semaphore.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { buildHeapFlags, GROWTH_FLAG, MALLOC_ENV } from '../../src/serving/heap.ts'
import { MANAGER_IP } from '../../test/support/addressed.ts'
import { eventually } from '../../test/support/eventually.ts'
import { freePort } from '../../test/support/processes.ts'
import { end, Tenantry } from '../../test/support/tenantry.ts'
import { deploy } from '../pod-target.ts'
import { pause, readCpuMs, readRss } from '../report.ts'
import type { Observation } from './observer.ts'

export interface Cost {
  /** Of all threads of the manager. */
  readonly cpuMs: number
  readonly longestBlockMs: number
  readonly residentMiB: number
}

const CLUSTERS_PER_CLUSTER_WITH_PODS = 10
const MEMORY_LIMIT_GIB = 4
const PODS_PER_CLUSTER = 2
const CONCURRENT_REQUESTS = 32
const TIMEOUT_MS = 1_800_000
/** A step has ended when the manager uses less than this share of a core for a second. */
const IDLE_UTILIZATION = 0.05
const CLASS_NAME = 'standard'
const at = { namespace: 'tenants' }

export class Installation implements AsyncDisposable {
  readonly #cleanup = new AsyncDisposableStack()
  readonly #cli = this.#cleanup.use(new Tenantry())
  readonly #kubeconfig = join(this.#cli.home, 'host')
  readonly #observations = join(this.#cli.home, 'observations')
  readonly #names: readonly string[]
  readonly #namesWithPods: readonly string[]
  #host!: HttpsClient
  #clusters!: Informer<VirtualCluster>
  #pods!: Informer
  #manager!: ChildProcess
  #metricsPort = 0

  constructor(count: number) {
    this.#names = Array.from({ length: count }, (_, i) => `t-${i}`)
    this.#namesWithPods = this.#names.filter((_, i) => i % CLUSTERS_PER_CLUSTER_WITH_PODS === 0)
  }

  /** Starts the host, and a manager without virtual clusters. Returns the CPU milliseconds of the manager's start. */
  async start(): Promise<number> {
    const nodes = Math.ceil((this.#namesWithPods.length * PODS_PER_CLUSTER) / 100)
    await this.#run(`cluster --store memory --nodes ${nodes} --write-kubeconfig ${this.#kubeconfig}`)
    const host = new HttpsClient(parseKubeconfig(readFileSync(this.#kubeconfig, 'utf8')))
    this.#host = this.#cleanup.adopt(host, () => host.close())
    // These are the settings that the manager gives itself in a pod with this limit.
    const heapFlags = [...buildHeapFlags(MEMORY_LIMIT_GIB * 2 ** 30), GROWTH_FLAG]
    Object.assign(this.#cli.env, MALLOC_ENV)
    this.#cli.launch = [...heapFlags, '--import', join(import.meta.dirname, 'observer.ts'), this.#cli.bin]
    this.#metricsPort = await freePort()
    await this.#startManager()
    await host.create(resources.namespaces, { metadata: { name: at.namespace } })
    await host.create(resources.virtualclusterclasses, { metadata: { name: CLASS_NAME }, spec: buildClassSpec(50) })
    this.#clusters = host.informer<VirtualCluster>(resources.virtualclusters)
    this.#pods = host.informer(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
    await this.#waitUntilIdle()
    return readCpuMs(this.#manager.pid!)
  }

  /** Returns what a step costs until the manager is idle again. The step includes one scrape of the metrics. */
  async measure(step: () => Promise<void>): Promise<Cost> {
    writeFileSync(this.#observations, '')
    const beforeMs = readCpuMs(this.#manager.pid!)
    await step()
    await this.#waitUntilIdle()
    await this.#scrape()
    await pause(100)
    const pid = this.#manager.pid!
    let [cpuMs, longestBlockMs] = [readCpuMs(pid) - beforeMs, 0]
    for (const line of readFileSync(this.#observations, 'utf8').split('\n').slice(0, -1)) {
      const observation = JSON.parse(line) as Observation
      if ('blockMs' in observation) longestBlockMs = Math.max(longestBlockMs, observation.blockMs)
      else cpuMs += observation.cpuMsAtExit
    }
    return { cpuMs, longestBlockMs, residentMiB: readRss(pid) }
  }

  async create(): Promise<void> {
    const spec = { className: CLASS_NAME }
    await forEach(this.#names, (name) => this.#host.create(resources.virtualclusters, { metadata: { name }, spec }, at))
    await this.#waitForAll('all clusters run', ({ status }) => status?.phase === 'Running')
    await forEach(this.#namesWithPods, async (name) => {
      const tenant = await this.#createClient(name)
      await useOnce(tenant, () => deploy(tenant, PODS_PER_CLUSTER))
    })
    const count = this.#namesWithPods.length * PODS_PER_CLUSTER
    await eventually('all pods run', () => this.#listRunningPods().length === count, TIMEOUT_MS)
  }

  async changeClass(): Promise<void> {
    const patch = { type: 'merge', body: { spec: buildClassSpec(60) } } as const
    const { metadata } = await this.#host.patch(resources.virtualclusterclasses, CLASS_NAME, patch)
    await this.#waitForAll('the class applies', ({ status }) => status?.class?.generation === metadata.generation)
  }

  async restart(): Promise<void> {
    const pods = this.#listRunningPods()
    assert.equal(await end(this.#manager, 'SIGTERM'), 0)
    await this.#startManager()
    // Only a cluster that has started has this series.
    const countStarted = async () => (await this.#scrape()).match(/^tenantry_store_limit_bytes\{/gm)?.length ?? 0
    do await this.#waitUntilIdle()
    while ((await countStarted()) < this.#names.length)
    // All clients return at once.
    const tenants: HttpsClient[] = []
    await forEach(this.#namesWithPods, async (name) => tenants.push(await this.#createClient(name)))
    const lists = await Promise.all(tenants.map((tenant) => useOnce(tenant, () => tenant.list(resources.pods))))
    for (const { items } of lists) assert.equal(items.length, PODS_PER_CLUSTER)
    assert.deepEqual(this.#listRunningPods(), pods)
  }

  async delete(): Promise<void> {
    await forEach(this.#names, (name) => this.#host.delete(resources.virtualclusters, name, at))
    const isEmpty = () => this.#clusters.list().length + this.#pods.list().length === 0
    await eventually('all clusters and pods are gone', isEmpty, TIMEOUT_MS)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync()
  }

  async #run(words: string): Promise<ChildProcess> {
    const { child } = await this.#cli.start(words, { BENCH_OBSERVATIONS: this.#observations })
    this.#cleanup.defer(async () => void (await end(child, 'SIGKILL')))
    return child
  }

  /** With an advertised address, the manager runs DNS servers and writes EndpointSlices, as in a pod. */
  async #startManager(): Promise<void> {
    const files = `--kubeconfig ${this.#kubeconfig} --data-dir ${join(this.#cli.home, 'data')}`
    const addresses = `--address 127.0.0.1 --advertise-address ${MANAGER_IP} --metrics-port ${this.#metricsPort}`
    this.#manager = await this.#run(`manager ${files} ${addresses} --memory-limit ${MEMORY_LIMIT_GIB}Gi`)
  }

  async #createClient(name: string): Promise<HttpsClient> {
    const { data } = await this.#host.get(resources.secrets, `${name}-kubeconfig`, at)
    const connection = parseKubeconfig(Buffer.from(data.kubeconfig as string, 'base64').toString())
    // The kubeconfig names the host Service, which only pods can reach.
    const { ports } = await this.#host.get(resources.endpointslices, `${name}-ipv4`, at)
    const tlsServerName = new URL(connection.server).hostname
    return new HttpsClient({ ...connection, server: `https://127.0.0.1:${ports[0].port}`, tlsServerName })
  }

  async #scrape(): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#metricsPort}/metrics`)).text()
  }

  #listRunningPods(): string[] {
    return this.#pods.list().flatMap(({ metadata, status }) => (status.phase === 'Running' ? metadata.uid! : []))
  }

  async #waitForAll(what: string, holds: (cluster: VirtualCluster) => boolean): Promise<void> {
    await eventually(what, () => this.#clusters.list().filter(holds).length === this.#names.length, TIMEOUT_MS)
  }

  async #waitUntilIdle(): Promise<void> {
    for (let beforeMs = -Infinity; readCpuMs(this.#manager.pid!) - beforeMs > IDLE_UTILIZATION * 1000;) {
      beforeMs = readCpuMs(this.#manager.pid!)
      await pause(1000)
    }
  }
}

const buildClassSpec = (pods: number): object => ({ defaults: { isolation: { quota: { pods } } } })

async function useOnce<T>(client: HttpsClient, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } finally {
    await client.close()
  }
}

async function forEach(names: readonly string[], work: (name: string) => Promise<unknown>): Promise<void> {
  const requests = new Semaphore(CONCURRENT_REQUESTS)
  await Promise.all(names.map((name) => requests.take(() => work(name))))
}
