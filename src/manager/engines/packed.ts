/**
 * The packed engine runs control planes in the manager's process, each with its own port and its own keyspace in the
 * store.
 */
import type { ServiceResolver } from '../../apiserver/dial/contract.ts'
import type { EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import type { ServiceHost } from '../../apiserver/registry/services/host.ts'
import { join } from 'node:path'
import { AuditLog } from '../../apiserver/audit/log.ts'
import type { AuditOutput } from '../../apiserver/audit/record.ts'
import { createOfflineBackup, createStreamedBackup, type BackupMetadata } from '../../cluster/backup/create.ts'
import type { Client } from '../../client/contract.ts'
import { SYNCER_USER } from '../../apiserver/authn/engine.ts'
import { startCluster } from '../../cluster/cluster.ts'
import type { Cluster, ClusterFacts } from '../../cluster/contract.ts'
import { connectToOwnPort, HoldingClient } from '../../cluster/clients.ts'
import { decodeIdentity, IDENTITY_KEY, type ClusterIdentity, type IdentityOptions } from '../../cluster/pki/identity.ts'
import { openRange } from '../../cluster/storage/keyspace.ts'
import { simulatedNodes } from '../../cluster/simulated.ts'
import type { HostPodAccess } from '../../apiserver/connect/host-pods.ts'
import type { LogSource } from '../../apiserver/connect/logs.ts'
import type { Runtime } from '../../cluster/runtime/runtime.ts'
import { hostControllers, mixedControllers, virtualControllers } from '../../controllers/controller-sets.ts'
import type { ControlPlane, ControlPlaneSpec, Engine } from './engine.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import { measureWithBackup } from '../memory/restore.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { PackedResident, type UnloadingOptions } from './packed-resident.ts'
import { RunningPlanes } from './running.ts'
import type { StateId } from '../api/ids.ts'
import { getKeyspaceId, listStates } from '../state/keyspaces.ts'
import { createPodGuard } from '../../syncer/resources/pod/guard.ts'

export interface PackedOptions {
  readonly runtime: Runtime
  readonly budget: MemoryBudget
  /** Whether other processes write to the same store, which outdates the keyspace of a stopped cluster. @default false */
  readonly isStoreShared?: boolean
  /** @default idle clusters stay in memory */
  readonly unloading?: UnloadingOptions | undefined
  /** Directory of the audit logs of clusters that have an audit policy. */
  readonly auditDir: string
  /** Receives the audit events instead of the files in `auditDir`. */
  readonly auditOutput?: AuditOutput
  /** See ClusterOptions. */
  readonly engineKey?: string
  /** Where control planes listen. @default '127.0.0.1' */
  readonly address?: string
  /** The address at which pods reach control planes. @default `address` */
  readonly advertiseAddress?: string
  /** Returns the source of a tenant's pod logs. */
  logs(stateId: StateId): LogSource
  /** Returns the resolver for the Services of a tenant's webhooks and aggregated API servers. */
  services(stateId: StateId): ServiceResolver
  /** Returns the allocator of a tenant's Service addresses. */
  serviceHost(stateId: StateId): ServiceHost
  /** The host's ranges of cluster IPs. @default see ClusterOptions */
  serviceRange(): string | undefined
  /** Returns the access to a tenant's pods on the host. */
  connections(stateId: StateId): HostPodAccess
  /**
   * The egress policy of tenants' API servers. See {@link SENSITIVE_RANGES} for the addresses that are denied unless
   * allowed here.
   * @default this machine and cloud metadata services are denied
   */
  readonly egress?: EgressOptions
  /** Whether an address in the host's network is unused. @default every address may be in use */
  readonly vacant?: (address: string) => boolean | Promise<boolean>
  /** Called when the kubeconfig of a control plane has changed. */
  onRenewal(stateId: StateId): void
}

/** A stopped cluster of up to this size stays in memory with its history, so that its watchers can resume. */
const RESIDENT_BYTES = 4 << 20

interface Running {
  readonly cluster: Cluster
  readonly plane: ControlPlane
  /** Undefined if the cluster never leaves memory. */
  readonly resident: PackedResident | undefined
  /** A fingerprint of the address for the tenant's own nodes, which can be set only at the start. */
  readonly nodeAddressFingerprint: string
  /** Closes the syncer's client. */
  close(): Promise<void>
}

export class PackedEngine implements Omit<Engine, 'start' | 'prepare'> {
  readonly #options: PackedOptions
  readonly #planes: RunningPlanes<Running>
  readonly #logs = new Map<StateId, AuditLog>()
  /** Control planes that were handed over and are closing their last connections. */
  readonly #closing = new Map<StateId, Promise<void>>()
  /** The cluster that was last started before its first request. Its data must not outlive its stop. */
  #startedEarly: WeakRef<Cluster> | undefined

  constructor(options: PackedOptions) {
    this.#options = options
    this.#planes = new RunningPlanes((spec) => this.#start(spec), stop)
  }

  /** Creating the keyspace takes one commit, which can overlap with the writes to the host. */
  prewarm(stateId: StateId): void {
    // `ensure` reports a failure.
    openRange(this.#options.runtime.store, getKeyspaceId(stateId), this.#options.serviceRange()).catch(() => undefined)
  }

  ensure(spec: ControlPlaneSpec): Promise<ControlPlane> {
    return this.#closing.get(spec.stateId)?.then(() => this.#planes.ensure(spec)) ?? this.#planes.ensure(spec)
  }

  async configure(spec: ControlPlaneSpec): Promise<boolean> {
    const running = await this.#planes.find(spec.stateId)
    if (running === undefined) return false
    if (running.nodeAddressFingerprint !== fingerprintNodeAddress(spec)) {
      await this.#planes.stop(spec.stateId)
      return false
    }
    this.#options.budget.setLimit(spec)
    if (running.resident !== undefined) running.resident.isPinned = publishesServices(spec)
    await running.cluster.setNames(spec.names)
    await running.cluster.setServiceAccountIssuer(spec.serviceAccountIssuer)
    running.cluster.setPodGuard(isOnHost(spec) ? createPodGuard(spec.pods) : undefined)
    running.cluster.setAuthentication(spec.authentication)
    running.cluster.setAudit(spec.audit === undefined ? undefined : { policy: spec.audit, output: this.#log(spec) })
    return true
  }

  /** One log for each cluster, opened when its first event is written. */
  #log({ stateId, namespace, name }: ControlPlaneSpec): AuditOutput {
    if (this.#options.auditOutput !== undefined) return this.#options.auditOutput
    let log = this.#logs.get(stateId)
    if (log === undefined) {
      const path = join(this.#options.auditDir, `${namespace}.${name}.log`)
      const onError = (error: unknown) =>
        this.#options.runtime.log.error('cannot write an audit log', { path, error: String(error) })
      this.#logs.set(stateId, (log = new AuditLog({ path, maxBackup: 10, onError, now: this.#options.runtime.now })))
    }
    return log
  }

  listStoredIds(): Promise<readonly StateId[]> {
    return listStates(this.#options.runtime.store)
  }

  /** Whether the control plane is running or starting. */
  has(stateId: StateId): boolean {
    return this.#planes.has(stateId)
  }

  /** Ends all that this engine does for a state, before another engine runs it. */
  async vacate(stateId: StateId): Promise<void> {
    await this.#closing.get(stateId)
    if (this.#planes.has(stateId)) await this.stop(stateId)
  }

  async backup(stateId: StateId, about: BackupMetadata): Promise<AsyncIterable<Uint8Array>> {
    // A cluster with only its own nodes does not use the host's Service CIDR.
    const { nodes, storeLimit, serviceCIDR } = about.virtualCluster.spec as VirtualClusterSpec
    const range = nodes === 'own' ? undefined : (serviceCIDR ?? this.#options.serviceRange())
    const { runtime, budget } = this.#options
    const usage = await runtime.store.measure(getKeyspaceId(stateId))
    // Loading is preferred, because a start of the cluster interrupts a streamed backup.
    if (budget.explainShortage(stateId, 'packed', usage) !== undefined) {
      const streamed = await this.scanBackup(stateId, about)
      if (streamed !== undefined) return streamed
    }
    budget.admitBackup({ ...about.virtualCluster, stateId, storeLimit }, usage)
    const file = await createOfflineBackup(runtime.store, getKeyspaceId(stateId), range, about)
    return file.once('close', () => void this.#unload(stateId))
  }

  scanBackup(stateId: StateId, about: BackupMetadata): ReturnType<Engine['scanBackup']> {
    return createStreamedBackup(this.#options.runtime.store, getKeyspaceId(stateId), about)
  }

  async readIdentity(stateId: StateId, options: IdentityOptions): Promise<ClusterIdentity | undefined> {
    const { runtime, budget } = this.#options
    const id = getKeyspaceId(stateId)
    if (await runtime.store.release(id)) budget.release(stateId)
    const scan = await runtime.store.scan(id)
    const rows =
      scan?.rows ?? (await openRange(runtime.store, id, this.#options.serviceRange())).list(IDENTITY_KEY).entries
    for await (const { key, bytes } of rows) if (key === IDENTITY_KEY) return bytes && decodeIdentity(bytes, options)
    return undefined
  }

  /** Frees the memory of a cluster that does not run. */
  async #unload(stateId: StateId): Promise<void> {
    const { runtime, budget } = this.#options
    if (this.#planes.has(stateId)) return
    const costBytes = budget.accounts.get(stateId)?.costBytes
    const mustRelease = this.#options.isStoreShared === true || (costBytes ?? 0) > RESIDENT_BYTES
    const released = (mustRelease && (await runtime.store.release(getKeyspaceId(stateId)))) || costBytes === undefined
    if (released && !this.#planes.has(stateId)) budget.release(stateId)
  }

  async stop(stateId: StateId): Promise<void> {
    await this.#planes.stop(stateId)
    await this.#logs.get(stateId)?.close()
    this.#logs.delete(stateId)
    await this.#unload(stateId)
  }

  async handOver(stateId: StateId): Promise<void> {
    const { store, log } = this.#options.runtime
    // The revision is final before the watches get their last bookmark.
    await store.release(getKeyspaceId(stateId))
    const closing = this.stop(stateId)
      .catch((error: unknown) => log.warn('cannot stop a control plane', { uid: stateId, error: String(error) }))
      .finally(() => this.#closing.delete(stateId))
    this.#closing.set(stateId, closing)
  }

  async remove(stateId: StateId): Promise<void> {
    await this.stop(stateId)
    await this.#options.runtime.store.drop(getKeyspaceId(stateId))
    this.#options.budget.release(stateId)
  }

  async close(): Promise<void> {
    this.#options.unloading?.unloader.close()
    await Promise.all([this.#planes.stopAll(), ...this.#closing.values()])
    for (const log of this.#logs.values()) await log.close()
  }

  /** Returns the options of a cluster whose pods run on the host. */
  #buildHostOptions(spec: ControlPlaneSpec) {
    const { vacant, services, serviceHost, logs, connections } = this.#options
    const range = spec.serviceCidr ?? this.#options.serviceRange()
    return {
      serviceIp: spec.serviceIp,
      podGuard: createPodGuard(spec.pods),
      lazyControllers: spec.mixed === true ? mixedControllers : virtualControllers,
      ...(vacant !== undefined && { vacant }),
      services: services(spec.stateId),
      serviceHost: serviceHost(spec.stateId),
      ownsServiceCidr: spec.serviceCidr !== undefined,
      ...(range !== undefined && { serviceCidr: range }),
      logs: logs(spec.stateId),
      hostPods: connections(spec.stateId),
    }
  }

  /**
   * A single new cluster is usually used right away, so it starts while its Secret is being written. Only one cluster
   * at a time starts early, so that unused clusters cost almost nothing.
   */
  #startEarly(cluster: Cluster): void {
    if (!cluster.isAwaitingFirstUse || this.#startedEarly?.deref()?.isAwaitingFirstUse === true) return
    this.#startedEarly = new WeakRef(cluster)
    // Two ticks later, the commit is in flight.
    setImmediate(() => setImmediate(() => cluster.isAwaitingFirstUse && cluster.start()))
  }

  async #start(spec: ControlPlaneSpec): Promise<Running> {
    const { runtime, budget, address, advertiseAddress, engineKey } = this.#options
    const usage = await measureWithBackup(await runtime.store.measure(getKeyspaceId(spec.stateId)), spec.incoming)
    const { stateId } = spec
    const { unloading } = this.#options
    unloading?.unloader.makeRoom(() => budget.explainShortage(stateId, 'packed', usage) === undefined)
    const account = budget.admit(spec, 'packed', usage)
    let client: Client | undefined
    const closeClient = async (): Promise<void> => {
      const closing = client
      client = undefined
      await closing?.close()
    }
    // The nodes of a tenant need its controllers at all times.
    const resident =
      unloading === undefined || spec.ownNodes !== undefined
        ? undefined
        : new PackedResident({ ...unloading, stateId, budget, account, log: runtime.log, closeClient, stop: () => this.stop(stateId) }) // prettier-ignore
    const cluster = await startCluster({
      runtime,
      storeLimits: account,
      id: getKeyspaceId(spec.stateId),
      name: spec.name,
      ...(spec.seen !== undefined && { seen: spec.seen }),
      ...(spec.incoming !== undefined && { incoming: spec.incoming }),
      ...(spec.pausedAt !== undefined && { pausedAt: spec.pausedAt }),
      ...(address !== undefined && { address }),
      ...(advertiseAddress !== undefined && { advertiseAddress }),
      ...(spec.proxy !== undefined && { proxy: spec.proxy }),
      ...(engineKey !== undefined && { engineKey }),
      names: spec.names,
      serviceAccountIssuer: spec.serviceAccountIssuer,
      credentialsVersion: spec.credentialsVersion,
      lazyStart: true,
      ...(resident !== undefined && { loadHooks: resident }),
      ...(spec.authentication !== undefined && { authentication: spec.authentication }),
      ...(spec.audit !== undefined && { audit: { policy: spec.audit, output: this.#log(spec) } }),
      // Tenants must not reach everything that this process can reach.
      egress: this.#options.egress ?? {},
      ...(isOnHost(spec) ? this.#buildHostOptions(spec) : buildOwnNodesOptions(runtime.now)),
      ...(spec.mixed === true && { mixed: true }),
      ...(spec.ownNodes !== undefined &&
        spec.ownNodes !== 'here' && { advertiseAddress: spec.ownNodes.host, advertisePort: spec.ownNodes.port }),
    })
    cluster.observeUsage(() => account.report(cluster.range.usage))
    account.report(cluster.range.usage)
    cluster.onRenewal(() => this.#options.onRenewal(spec.stateId))
    // The next `ensure` starts over.
    cluster.persisted.catch(() => void this.#planes.stop(spec.stateId))
    if (resident !== undefined) {
      resident.cluster = cluster
      resident.isPinned = publishesServices(spec)
      await unloading!.unloader.add(resident, spec.pausedAt === undefined && !cluster.isStarted)
    }
    return {
      cluster,
      resident,
      nodeAddressFingerprint: fingerprintNodeAddress(spec),
      close() {
        if (resident !== undefined) unloading!.unloader.remove(resident)
        return client?.close() ?? Promise.resolve()
      },
      plane: {
        endpoint: cluster.endpoint,
        connections: cluster.connections,
        kept: cluster.persisted,
        credentialsVersion: spec.credentialsVersion,
        get kubeconfig() {
          return cluster.kubeconfig
        },
        get client() {
          return cluster.isLoaded ? (client ??= cluster.clientAs(SYNCER_USER)) : cluster.client
        },
        newClient: () =>
          cluster.isLoaded ? new HoldingClient(cluster, cluster.clientAs(SYNCER_USER)) : connectToOwnPort(cluster),
        admin: cluster.client,
        beforeUse: async (prepare) => {
          await cluster.beforeUse(prepare)
          this.#startEarly(cluster)
          resident?.markOutdated()
        },
        markOutdated: () => resident?.markOutdated(),
        describeStore: () => account.publishStatus(),
        getIdleMs: async () => cluster.idleMs,
        revision: async () => cluster.revision,
        backup: cluster.backup,
      },
    }
  }
}

const fingerprintNodeAddress = ({ ownNodes }: ControlPlaneSpec): string => JSON.stringify(ownNodes ?? null)

/** The host's clients of a published Service would notice an absence of the syncer. */
const publishesServices = ({ pods }: ControlPlaneSpec): boolean => pods.rules.publishedServices.length > 0

/** Whether any of the cluster's pods run on the host. */
const isOnHost = ({ ownNodes, mixed }: ControlPlaneSpec): boolean => ownNodes === undefined || mixed === true

/** Returns the options of a self-contained cluster. */
function buildOwnNodesOptions(now: () => number) {
  return {
    controllers: (facts: ClusterFacts) => hostControllers({ ...facts, nodes: 0, bootstrapSigner: true }),
    ...simulatedNodes(now),
  }
}

async function stop({ cluster, close }: Running): Promise<void> {
  await close()
  await cluster.stop()
}
