/** Managers that fail on a tenant's request: see fault-injector.ts. */
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from './eventually.ts'
import { at, ManagedHost } from './managers.ts'
import { end, Tenantry } from './tenantry.ts'

export const WITH_FAULTS = {
  NODE_OPTIONS: `--import=${pathToFileURL(join(import.meta.dirname, 'fault-injector.ts')).href}`,
}

/** Sends a request that stores nothing. Resolves with whether it succeeded. */
export function sendFault(tenant: Client, fault: string): Promise<boolean> {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { a: `fault.test/${fault}` } }
  return tenant.create(resources.configmaps, object, { namespace: 'default', dryRun: true }).then(
    () => true,
    () => false,
  )
}

export const hasExited = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null

export async function readCondition(host: ManagedHost, name: string, type = 'Quarantined') {
  return (await host.get(name)).status?.conditions?.find((condition) => condition.type === type)
}

export function waitForReason(host: ManagedHost, name: string, reason: string | undefined, type = 'Quarantined') {
  const hasReason = async () => (await readCondition(host, name, type))?.reason === reason
  return eventually(`the condition ${type} of ${name} has the reason ${reason}`, hasReason)
}

/** Records the strikes after which a virtual cluster is no longer synced. */
export function stopSyncByQuarantine(host: ManagedHost, name: string): Promise<unknown> {
  const strike = { time: new Date().toISOString(), cause: 'Crash', work: 'Sync' }
  const patch = { type: 'merge', body: { status: { quarantine: { strikes: { a: strike, b: strike } } } } } as const
  return host.client.patch(resources.virtualclusters, name, patch, { ...at, subresource: 'status' })
}

export function liftQuarantine(host: ManagedHost, name: string): Promise<unknown> {
  const patch = { type: 'merge', body: { status: { quarantine: null } } } as const
  return host.client.patch(resources.virtualclusters, name, patch, { ...at, subresource: 'status' })
}

/** One manager on SQLite. */
export class FaultyManager implements AsyncDisposable {
  readonly host: ManagedHost
  child!: ChildProcess
  /** The standard error of the current process. */
  log = ''
  readonly #cli = new Tenantry()
  readonly #clients: Client[] = []
  readonly #flags: string

  private constructor(host: ManagedHost, flags: string) {
    this.host = host
    this.#flags = flags
  }

  static async start(flags: string): Promise<FaultyManager> {
    const manager = new FaultyManager(await ManagedHost.start(), flags)
    writeFileSync(manager.host.path('kubeconfig'), manager.host.kubeconfig)
    await manager.restart()
    return manager
  }

  async restart(nodeOptions = ''): Promise<void> {
    if (this.child !== undefined) await end(this.child, 'SIGKILL')
    const words = `manager --kubeconfig ${this.host.path('kubeconfig')} --data-dir ${this.host.path('data')} ${this.#flags}`
    const env = { NODE_OPTIONS: `${WITH_FAULTS.NODE_OPTIONS} ${nodeOptions}` }
    const { child, errors } = await this.#cli.start(words, env)
    this.child = child
    this.log = errors
    this.child.stderr!.on('data', (piece) => (this.log += piece))
  }

  /** Creates a virtual cluster and returns its client. */
  async create(name: string): Promise<Client> {
    await this.host.create(name)
    await this.host.phase(name, 'Running')
    const { data } = await this.host.client.get(resources.secrets, `${name}-kubeconfig`, at)
    this.#clients.push(new HttpsClient(parseKubeconfig(Buffer.from(data.kubeconfig, 'base64').toString())))
    return this.#clients.at(-1)!
  }

  /** Repeats a request until the process has exited. */
  async failWith(tenant: Client, fault: string): Promise<void> {
    await eventually('the manager exits', async () => hasExited(this.child) || void (await sendFault(tenant, fault)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await end(this.child, 'SIGKILL')
    for (const client of this.#clients) await client.close()
    await this.host[Symbol.asyncDispose]()
    this.#cli[Symbol.dispose]()
  }
}
