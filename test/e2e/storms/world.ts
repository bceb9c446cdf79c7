/** A real control plane with simulated nodes, a manager behind a gateway, tenants, and the faults to inject. */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HttpsClient } from '../../../src/client/https.ts'
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import { resources } from '../../../src/client/resources.ts'
import { silentLog } from '../../../src/cluster/log.ts'
import { ControllerEngine } from '../../../src/controllers/engine.ts'
import { joiningNodes } from '../../../src/controllers/controller-sets.ts'
import type { KubeObject } from '../../../src/machinery/object.ts'
import type { VirtualCluster } from '../../../src/manager/api/virtual-cluster.ts'
import { startControlPlane, type ControlPlane } from '../../support/control-plane.ts'
import { eventually } from '../../support/eventually.ts'
import { Gateway } from '../../support/gateway.ts'
import { Tenant } from './tenant.ts'

export const at = { namespace: 'tenantry' }
const script = join(import.meta.dirname, '../../manager/holders/manager.ts')

export class World implements AsyncDisposable {
  readonly #dir = mkdtempSync(join(tmpdir(), 'tenantry-storms-'))
  readonly #plane: ControlPlane
  readonly #engine = new ControllerEngine({ log: silentLog })
  /** Acts as the host administrator. */
  readonly host: HttpsClient
  readonly gateway: Gateway
  readonly #tenants: Tenant[] = []
  #manager: ChildProcess | undefined
  #over = false

  private constructor(plane: ControlPlane) {
    this.#plane = plane
    this.host = new HttpsClient(parseKubeconfig(plane.kubeconfig))
    this.gateway = new Gateway(plane.kubeconfig)
    this.#engine.add({ id: 'nodes', client: this.host }, joiningNodes(2, []))
  }

  static async start(programs: string): Promise<World> {
    const world = new World(await startControlPlane({ programs }))
    await world.gateway.start()
    writeFileSync(join(world.#dir, 'kubeconfig'), world.gateway.kubeconfig)
    await world.host.create(resources.namespaces, { metadata: { name: at.namespace } })
    world.#run()
    return world
  }

  /** A manager that exits is restarted. */
  #run(): void {
    const log = openSync(this.#log, 'a')
    const words = [script, 'manager', join(this.#dir, 'kubeconfig'), join(this.#dir, 'state'), '30']
    const child = spawn(process.execPath, words, { stdio: ['ignore', log, log, 'ipc'] })
    this.#manager = child
    child.once('exit', () => {
      if (!this.#over) this.#run()
    })
  }

  get #log(): string {
    return join(this.#dir, 'manager.log')
  }

  /** Returns diagnostics: the host's unready nodes and pods, and the manager's latest output. */
  async describeFailure(): Promise<string> {
    const lists = [resources.nodes, resources.pods].map((resource) => this.host.list(resource))
    const idle = (await Promise.all(lists))
      .flatMap(({ items }) => items)
      .map(({ metadata, spec, status }) => {
        const conditions = (status?.conditions ?? []) as KubeObject[]
        const ready = conditions.some((one) => one['type'] === 'Ready' && one['status'] === 'True')
        return ready ? '' : `${metadata.name!}: ${JSON.stringify([spec.nodeName, spec.taints, conditions])}\n`
      })
    return idle.join('') + readFileSync(this.#log, 'utf8').slice(-4000)
  }

  async tenant(name: string, placement: 'namespaces' | 'single'): Promise<Tenant> {
    const object = { metadata: { name }, spec: { placement } }
    await eventually('the CRD is served', () => this.host.create(resources.virtualclusters, object, at))
    await eventually(`${name} runs`, async () => {
      const now = await this.host.get<VirtualCluster>(resources.virtualclusters, name, at)
      return now.status?.phase === 'Running'
    })
    const tenant = new Tenant(name, await this.#readKubeconfig(name))
    this.#tenants.push(tenant)
    await tenant.patient.create(resources.namespaces, { metadata: { name: 'shop' } })
    for (const namespace of ['default', 'shop'])
      await eventually('the service accounts exist', () =>
        tenant.client.get(resources.serviceaccounts, 'default', { namespace }),
      )
    return tenant
  }

  async #readKubeconfig(name: string): Promise<string> {
    const secret = await this.host.get(resources.secrets, `${name}-kubeconfig`, at)
    return Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()
  }

  /** Another program can take a port while the manager is down. A tenant reconnects only if the manager has reported that. */
  async followMovedPorts(): Promise<void> {
    const log = readFileSync(this.#log, 'utf8')
    for (const tenant of this.#tenants) {
      if (!log.includes(`${at.namespace}/${tenant.name} moved from port ${tenant.port},`)) continue
      const kubeconfig = await this.#readKubeconfig(tenant.name)
      await tenant.close()
      tenant.connect(kubeconfig)
    }
  }

  killManager(): void {
    this.#manager!.kill('SIGKILL')
  }

  stepClock(milliseconds: number): void {
    if (this.#manager!.connected) this.#manager!.send(milliseconds, () => undefined)
  }

  killApiServer(): Promise<void> {
    return this.#plane.restart()
  }

  /** Returns the synced host objects by kind. */
  async listSyncedObjects(): Promise<ReadonlyMap<string, readonly KubeObject[]>> {
    const labelSelector = 'tenantry.dev/managed-by=tenantry'
    const kinds = ['pods', 'services', 'configmaps', 'secrets', 'namespaces'] as const
    const lists = kinds.map(async (kind) => {
      const { items } = await this.host.list(resources[kind], { labelSelector })
      return [resources[kind].kind, items] as const
    })
    return new Map(await Promise.all(lists))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#over = true
    this.#manager?.kill('SIGKILL')
    await this.#engine.close()
    for (const tenant of this.#tenants) await tenant.close()
    await this.host.close()
    await this.gateway[Symbol.asyncDispose]()
    await this.#plane[Symbol.asyncDispose]()
    rmSync(this.#dir, { recursive: true, force: true })
  }
}
