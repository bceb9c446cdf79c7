/**
 * An installation on the embedded host whose managers and dedicated control planes are real processes, with the
 * installation's arguments and RBAC permissions. The host simulates their pods, and this class acts as their kubelet.
 */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { createCluster, type HostCluster } from '../../src/index.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { asAccount } from './account.ts'
import { eventually } from './eventually.ts'
import { toLoopback } from './loopback-pods.ts'
import { end, Tenantry } from './tenantry.ts'

export const installed = { namespace: 'tenantry' }
export const tenants = { namespace: 'teams' }
const PODS = { ...installed, labelSelector: 'tenantry.dev/component=control-plane' }
/** A simulated pod is ready at once, so this readiness gate stands for the startup probe. */
const GATE = 'test.tenantry.dev/listening'

export class ControlPlanePods implements AsyncDisposable {
  readonly cli = new Tenantry()
  readonly network = String(randomInt(1, 255))
  /** By pod name. */
  readonly processes = new Map<string, Promise<ChildProcess>>()
  readonly #env = { POD_NETWORK: this.network, NODE_OPTIONS: `--import=${import.meta.resolve('./loopback-pods.ts')}` }
  readonly #managers: ChildProcess[] = []
  readonly #clients: HttpsClient[] = []
  #unsubscribe: (() => void) | undefined
  host!: HostCluster
  /** A module that the processes of new pods import first. */
  preload: string | undefined

  async install(settings: string): Promise<void> {
    const { client, kubeconfig } = (this.host = await createCluster({ nodes: 2 }))
    await client.create(resources.namespaces, { metadata: { name: tenants.namespace } })
    writeFileSync(this.path('host'), kubeconfig)
    await this.run(`install --no-wait --set dns.replicas=0 ${settings}`)
    await this.patchTemplate({ spec: { readinessGates: [{ conditionType: GATE }] } })
    writeFileSync(this.path('account'), await asAccount(client, kubeconfig, installed.namespace, 'tenantry'))
    this.#unsubscribe = client.informer(resources.pods, PODS).onEvent(({ type, object: pod }) => {
      const name = pod.metadata.name!
      if (type === 'delete') void this.processes.get(name)?.then((child) => child.kill('SIGTERM'))
      else if (pod['status'].podIP && !this.processes.has(name)) this.processes.set(name, this.#startPod(pod))
    })
  }

  path(name: string): string {
    return join(this.cli.home, name)
  }

  /** Runs a command of the host's administrator. */
  async run(words: string): Promise<string> {
    const { code, stdout, stderr } = await this.cli.run(`${words} --kubeconfig ${this.path('host')}`, this.#env)
    assert.equal(code, 0, stderr)
    return stdout
  }

  async patchTemplate(template: object): Promise<void> {
    const patch = { type: 'merge', body: { template } } as const
    await this.host.client.patch(resources.podtemplates, 'tenantry-control-plane', patch, installed)
  }

  /** Starts a manager with the address `10.0.250.N`. */
  async startManager(number: number, flags = ''): Promise<ChildProcess> {
    const { spec } = await this.host.client.get(workloads.statefulsets, 'tenantry', installed)
    const ip = `10.0.250.${number}`
    const { child } = await this.cli.start(
      `${spec.template.spec.containers[0].args.join(' ')} --kubeconfig ${this.path('account')} --data-dir ${this.path(`data-${number}`)} --address ${toLoopback(this.network, ip)} --advertise-address ${ip} ${flags}`.trim(),
      this.#env,
    )
    this.#managers.push(child)
    return child
  }

  async listPods(): Promise<readonly KubeObject[]> {
    return (await this.host.client.list(resources.pods, PODS)).items
  }

  get(name: string): Promise<VirtualCluster> {
    return this.host.client.get<VirtualCluster>(resources.virtualclusters, name, tenants)
  }

  async patch(name: string, spec: object): Promise<void> {
    await this.host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec } }, tenants)
  }

  /** Waits until a cluster's current spec runs in its only pod, and returns that pod. */
  waitForPod(name: string, isExpected = (_pod: KubeObject) => true): Promise<KubeObject> {
    return eventually(`${name} runs in a pod`, async () => {
      const { metadata, status } = await this.get(name)
      const own = (await this.listPods()).filter((pod) => pod.metadata.name!.startsWith(`control-plane-${name}-`))
      const condition = status!.conditions!.find(({ type }) => type === 'ControlPlanePod')
      assert.deepEqual(
        [status!.phase, status!.observedGeneration, own.length, condition?.message],
        ['Running', metadata.generation, 1, `the pod tenantry/${own[0]!.metadata.name!} runs the control plane`],
      )
      return isExpected(own[0]!) && own[0]
    })
  }

  /** Returns the administrator's kubeconfig for the port of a manager. */
  async readConnection(name: string, manager = 1) {
    const { data } = await this.host.client.get(resources.secrets, `${name}-kubeconfig`, tenants)
    const { ports } = await this.host.client.get(resources.endpointslices, `${name}-ipv4`, tenants)
    const connection = parseKubeconfig(Buffer.from(data.kubeconfig, 'base64').toString())
    const server = `https://${toLoopback(this.network, `10.0.250.${manager}`)}:${ports[0].port}`
    return { ...connection, server, tlsServerName: new URL(connection.server).hostname }
  }

  async connect(name: string, manager = 1): Promise<HttpsClient> {
    const client = new HttpsClient(await this.readConnection(name, manager))
    this.#clients.push(client)
    return client
  }

  async #startPod({ metadata, spec, status }: KubeObject): Promise<ChildProcess> {
    const { client } = this.host
    const { secretName, items } = spec.volumes.find(({ name }: { name: string }) => name === 'identity').secret
    const { data } = await eventually('the Secret exists', () => client.get(resources.secrets, secretName, installed))
    const directory = this.path(metadata.name!)
    mkdirSync(directory)
    for (const { key, path } of items) writeFileSync(join(directory, path), Buffer.from(data[key], 'base64'))
    const { child } = await this.cli.start(
      `${spec.containers[0].args.join(' ')} --identity-dir ${directory} --address ${toLoopback(this.network, status.podIP)} --shutdown-delay 600`,
      { ...this.#env, ...(this.preload && { NODE_OPTIONS: `${this.#env.NODE_OPTIONS} --import=${this.preload}` }) },
    )
    const body = { status: { conditions: [{ type: GATE, status: 'True' }] } }
    // The pod may have been deleted meanwhile.
    await client
      .patch(resources.pods, metadata.name!, { type: 'strategic', body }, { ...installed, subresource: 'status' })
      .catch(() => undefined)
    return child
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unsubscribe?.()
    for (const client of this.#clients) await client.close()
    for (const child of [...this.#managers, ...this.processes.values()]) await end(await child, 'SIGKILL')
    await this.host?.[Symbol.asyncDispose]()
    this.cli[Symbol.dispose]()
  }
}

/** Writes numbered ConfigMaps and remembers which were acknowledged. */
export class NoteWriter {
  readonly #acknowledged: string[] = []
  #attempts = 0

  /** Retries until a write succeeds, and then checks that no earlier one is missing. */
  async check(tenant: HttpsClient): Promise<void> {
    const where = { namespace: 'default' }
    await eventually('a write succeeds', async () => {
      const name = `note-${this.#attempts++}`
      await tenant.create(resources.configmaps, { metadata: { name } }, where)
      return this.#acknowledged.push(name)
    })
    const { items } = await eventually('a read succeeds', () => tenant.list(resources.configmaps, where))
    assert.deepEqual(
      this.#acknowledged.filter((name) => !items.some(({ metadata }) => metadata.name === name)),
      [],
    )
  }
}
