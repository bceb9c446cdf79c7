/** A host cluster in the calling process. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EgressOptions } from '../apiserver/dial/egress-policy.ts'
import type { Client } from '../client/contract.ts'
import { waitForReadyNodes, waitForDefaultServiceAccount } from '../client/informer/wait.ts'
import { parseKubeconfig } from '../client/kubeconfig.ts'
import { startHost, createManager } from '../manager/setup.ts'
import type { Cluster } from '../cluster/contract.ts'
import { silentLog } from '../cluster/log.ts'
import { Runtime } from '../cluster/runtime/runtime.ts'
import { openStore } from '../cluster/storage/store.ts'
import type { Log } from '../controllers/contract.ts'
import type { HostControllerSet } from '../controllers/controller-sets.ts'
import type { HostRules } from '../syncer/policy/host-rules.ts'
import type { Manager } from '../manager/manager.ts'
import { checkPatches } from '../syncer/policy/patches/compile.ts'
import { installDefinitions, readDefinitions } from '../client/definitions.ts'
import { DefaultingClient } from './client.ts'
import type { Definitions, HostSettings, User } from './options.ts'
import { HOST_OPTIONS, listUnknownOptions } from './unknown-options.ts'
import { addUser, type AddedUser } from './users.ts'

export interface CreateClusterOptions extends Definitions, HostSettings {
  /** The number of simulated nodes. @default 3 */
  readonly nodes?: number
  /**
   * The controllers to run: 'all', 'nodes' (only the simulated nodes, for use with your own kube-controller-manager and
   * kube-scheduler) or 'none'. 'envtest' behaves like the API server of controller-runtime's envtest: it has no nodes and
   * no controllers, and pods need no ServiceAccount. @default 'all'
   */
  readonly controllers?: HostControllerSet
  /** Receives the clusters' log messages. @default no logging */
  readonly log?: Log
  /** Receives the library's warnings, such as those about a fork. @default `log`, else `process.emitWarning` */
  readonly onWarning?: (message: string) => void
}

/** A cluster in this process. */
export interface TestCluster extends AsyncDisposable {
  /** An in-process client that acts as a member of system:masters. */
  readonly client: Client
  /** The URL of the API server, such as `https://127.0.0.1:40123`. */
  readonly url: string
  /** The content of the admin kubeconfig. */
  readonly kubeconfig: string
  /** Creates a user without permissions, for tests of RBAC. Its client closes with the cluster. */
  addUser(user: User): Promise<AddedUser>
  /** The same as disposing of the cluster. */
  close(): Promise<void>
}

/** Starts an embedded cluster with a scheduler and simulated nodes, and resolves when it is ready. */
export async function createCluster(options: CreateClusterOptions = {}): Promise<HostCluster> {
  const log = options.log ?? silentLog
  const store = options.store ?? 'memory'
  if (options.rules?.patches !== undefined) checkPatches(options.rules.patches, options.rules.customResources ?? {})
  const warn =
    options.onWarning ??
    ((message: string) =>
      options.log === undefined ? process.emitWarning(message, 'TenantryWarning') : log.warn(message))
  for (const warning of listUnknownOptions(options, HOST_OPTIONS)) warn(warning)
  const definitions = await readDefinitions(options.crds, warn)
  const temporary = options.dataDir === undefined
  const dataDir = options.dataDir ?? mkdtempSync(join(tmpdir(), 'tenantry-'))
  const runtime = new Runtime({ log, store: await openStore({ store, dataDir }) })
  const cluster = await startHost(runtime, options)
  const { rules, controllers = 'all', nodes = 3 } = options
  const egress = options.egress ?? options.reach
  const host = new HostCluster({
    cluster,
    runtime,
    log,
    warn,
    store,
    dataDir,
    temporary,
    ...(egress === undefined ? {} : { egress }),
    ...(rules === undefined ? {} : { rules }),
  })
  try {
    if (controllers === 'all' || controllers === 'nodes') await waitForReadyNodes(host.client, nodes)
    if (controllers === 'all') await waitForDefaultServiceAccount(host.client)
    await installDefinitions(parseKubeconfig(host.kubeconfig), definitions, log)
  } catch (error) {
    await host[Symbol.asyncDispose]()
    throw error
  }
  return host
}

interface HostParts {
  readonly cluster: Cluster
  readonly runtime: Runtime
  readonly log: Log
  readonly warn: (message: string) => void
  readonly store: 'sqlite' | 'memory'
  readonly dataDir: string
  readonly temporary: boolean
  readonly egress?: EgressOptions
  readonly rules?: Partial<HostRules>
}

/** A cluster that can run virtual clusters. The manager starts with the first virtual cluster. */
export class HostCluster implements TestCluster {
  readonly client: Client
  readonly url: string
  readonly kubeconfig: string
  readonly #parts: HostParts
  readonly #clients = new AsyncDisposableStack()
  #manager: Promise<Manager> | undefined
  #closing: Promise<void> | undefined

  constructor(parts: HostParts) {
    this.#parts = parts
    this.client = new DefaultingClient(parts.cluster.client)
    this.url = parts.cluster.url
    this.kubeconfig = parts.cluster.kubeconfig
  }

  /** @internal */
  get reporting(): Pick<HostParts, 'log' | 'warn'> {
    return this.#parts
  }

  /** Returns the manager, and starts it on the first call. */
  manager(): Promise<Manager> {
    return (this.#manager ??= this.#startManager())
  }

  async #startManager(): Promise<Manager> {
    const connection = parseKubeconfig(this.#parts.cluster.kubeconfig)
    const manager = createManager({
      ...this.#parts,
      connection,
      host: this.#parts.cluster.client,
      embedded: this.#parts.cluster,
      keepsDedicated: true,
    })
    await manager.start()
    return manager
  }

  addUser(user: User): Promise<AddedUser> {
    return addUser(this.kubeconfig, user, this.#parts.warn, this.#clients)
  }

  /** A property, so that it can be passed to a hook of the test runner. */
  readonly close = (): Promise<void> => (this.#closing ??= this.#stop());

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @internal */
  get isClosed(): boolean {
    return this.#closing !== undefined
  }

  /** @internal Returns a stack that is disposed of when the host closes, at the latest. */
  openScope(): AsyncDisposableStack {
    return this.#clients.use(new AsyncDisposableStack())
  }

  async #stop(): Promise<void> {
    await this.#clients.disposeAsync()
    await (await this.#manager)?.stop()
    await this.#parts.cluster.stop()
    await this.#parts.runtime.close()
    if (this.#parts.temporary) rmSync(this.#parts.dataDir, { recursive: true, force: true })
  }
}
