/** A control plane in the manager's process. */
import type { Readable } from 'node:stream'
import type { Amounts } from '../../../apiserver/cluster-quota/contract.ts'
import type { AuditLog } from '../../../apiserver/audit/log.ts'
import type { AuditOutput } from '../../../apiserver/audit/record.ts'
import { SYNCER_USER } from '../../../apiserver/authn/engine.ts'
import type { Client } from '../../../client/contract.ts'
import type { BackupMetadata } from '../../../cluster/backup/create.ts'
import { connectToOwnPort, HoldingClient } from '../../../cluster/clients.ts'
import { startCluster } from '../../../cluster/cluster.ts'
import type { Cluster, Preparation, ProxiedConnections } from '../../../cluster/contract.ts'
import type { Load } from '../../lifecycle/auto-engine.ts'
import type { Account } from '../../memory/budget.ts'
import type { StoreStatus } from '../../memory/status.ts'
import { getKeyspaceId } from '../../state/keyspaces.ts'
import { createAuditLog } from '../audit-log.ts'
import { applySettings, buildClusterOptions, needsRestart } from '../embedded.ts'
import type { Activity, ControlPlane, ControlPlaneSpec, StartSpec } from '../engine.ts'
import type { EngineOptions } from '../options.ts'
import { PackedResident, type UnloadingOptions } from './resident.ts'

export interface PackedOptions extends EngineOptions {
  /** @default idle clusters stay in memory */
  readonly unloading?: UnloadingOptions | undefined
}

/** Called when the cluster may start. */
type PreparedListener = (cluster: Cluster) => void

export class PackedPlane implements ControlPlane {
  readonly #options: PackedOptions
  readonly #spec: StartSpec
  readonly #account: Account
  readonly #onPrepared: PreparedListener
  /** Undefined if the cluster never leaves memory. */
  readonly #resident: PackedResident | undefined
  readonly #exit = Promise.withResolvers<string>()
  readonly #audit: AuditOutput = {
    write: (line) =>
      (this.#auditLog ??= createAuditLog(this.#options.runtime, this.#options.auditDir, this.#spec)).write(line),
  }
  /** `start` assigns it before it returns the control plane. */
  #cluster!: Cluster
  #auditLog: AuditLog | undefined
  #client: Client | undefined
  #unloadListener: (() => void) | undefined
  #isEnding = false
  #disposal: Promise<void> | undefined

  private constructor(options: PackedOptions, spec: StartSpec, account: Account, onPrepared: PreparedListener) {
    const { unloading, budget, runtime } = options
    this.#options = options
    this.#spec = spec
    this.#account = account
    this.#onPrepared = onPrepared
    // The nodes of a tenant need its controllers at all times.
    if (unloading === undefined || spec.ownNodes !== undefined) return
    this.#resident = new PackedResident({
      ...unloading,
      stateId: spec.stateId,
      budget,
      account,
      log: runtime.log,
      closeClient: () => {
        this.#unloadListener?.()
        return this.#closeClient()
      },
      fail: (reason) => this.#fail(reason),
    })
  }

  static async start(
    options: PackedOptions,
    spec: StartSpec,
    account: Account,
    onPrepared: PreparedListener,
  ): Promise<ControlPlane> {
    const plane = new PackedPlane(options, spec, account, onPrepared)
    account.isInUse = true
    try {
      await plane.#start()
      return plane
    } catch (error) {
      await plane[Symbol.asyncDispose]()
      throw error
    }
  }

  get endpoint(): ControlPlane['endpoint'] {
    return this.#cluster.endpoint
  }

  get connections(): ProxiedConnections {
    return this.#cluster.connections!
  }

  get kept(): Promise<void> {
    return this.#cluster.persisted
  }

  get exited(): Promise<string> {
    return this.#exit.promise
  }

  get kubeconfig(): string {
    return this.#cluster.kubeconfig
  }

  get credentialsVersion(): string | undefined {
    return this.#spec.credentialsVersion
  }

  get isDormant(): boolean {
    return !this.#cluster.isLoaded || !this.#cluster.isStarted
  }

  get client(): Client {
    return this.#cluster.isLoaded ? (this.#client ??= this.#cluster.clientAs(SYNCER_USER)) : this.#cluster.client
  }

  get admin(): Client {
    return this.#cluster.client
  }

  readonly newClient = (): Client => {
    const cluster = this.#cluster
    return cluster.isLoaded ? new HoldingClient(cluster, cluster.clientAs(SYNCER_USER)) : connectToOwnPort(cluster)
  }

  async configure(spec: ControlPlaneSpec): Promise<'applied' | 'restart'> {
    if (needsRestart(this.#spec, spec)) return 'restart'
    this.#options.budget.setLimit(spec)
    if (this.#resident !== undefined) this.#resident.isPinned = publishesServices(spec)
    await applySettings(this.#cluster, spec, this.#audit)
    return 'applied'
  }

  async activity(): Promise<Activity> {
    const { idleMs, requests, revision } = this.#cluster
    return { idleMs, requests, revision, workDelayMs: this.#cluster.computeWorkDelayMs() }
  }

  async sampleLoad(): Promise<Load> {
    const busyShare = this.#options.runtime.fairShare.busyTime.sample(getKeyspaceId(this.#spec.stateId))
    return { busyShare, storedBytes: this.#account.storedBytes }
  }

  readQuotaUsage(): Promise<Amounts | undefined> {
    return this.#cluster.readQuotaUsage()
  }

  onRenewal(listener: () => void): void {
    this.#cluster.onRenewal(listener)
  }

  async beforeUse(prepare: Preparation): Promise<void> {
    await this.#cluster.beforeUse(prepare)
    this.#onPrepared(this.#cluster)
    this.markOutdated()
  }

  onUnload(listener: () => void): void {
    this.#unloadListener = listener
  }

  markOutdated(): void {
    this.#resident?.markOutdated()
  }

  describeStore(): StoreStatus {
    return this.#account.publishStatus()
  }

  async revision(): Promise<number> {
    return this.#cluster.revision
  }

  backup(about: BackupMetadata): Readable {
    return this.#cluster.backup(about)
  }

  async handOver(): Promise<void> {
    this.#beginEnding()
    // A drained cluster does not load its data again.
    await this.connections.drain()
    // The revision is final before the watches get their last bookmark.
    if (this.#disposal === undefined) await this.#options.runtime.store.release(getKeyspaceId(this.#spec.stateId))
    else await this.#disposal
  }

  [Symbol.asyncDispose](): Promise<void> {
    return (this.#disposal ??= this.#stop())
  }

  async #start(): Promise<void> {
    const { runtime, settings, unloading } = this.#options
    const [spec, account, resident] = [this.#spec, this.#account, this.#resident]
    const host = this.#options.getHostAccess(spec.stateId)
    const cluster = await startCluster({
      ...buildClusterOptions(spec, { runtime, settings, host, audit: this.#audit }),
      storeLimits: account,
      ...(resident !== undefined && { loadHooks: resident }),
    })
    this.#cluster = cluster
    cluster.observeUsage(() => account.report(cluster.range.usage))
    account.report(cluster.range.usage)
    cluster.persisted.catch((error: unknown) => this.#fail(`its keys cannot be stored: ${String(error)}`))
    if (resident === undefined) return
    resident.cluster = cluster
    resident.isPinned = publishesServices(spec)
    await unloading!.unloader.add(resident, spec.pausedAt === undefined && !cluster.isStarted)
  }

  #fail(reason: string): void {
    if (!this.#isEnding) this.#exit.resolve(reason)
    this.#beginEnding()
  }

  #beginEnding(): void {
    this.#isEnding = true
    if (this.#resident !== undefined) this.#options.unloading!.unloader.remove(this.#resident)
  }

  async #closeClient(): Promise<void> {
    const client = this.#client
    this.#client = undefined
    await client?.close()
  }

  async #stop(): Promise<void> {
    this.#beginEnding()
    try {
      await this.#client?.close()
      await (this.#cluster as Cluster | undefined)?.stop()
      await this.#auditLog?.close()
    } finally {
      this.#options.runtime.fairShare.busyTime.forget(getKeyspaceId(this.#spec.stateId))
      this.#account.isInUse = false
      await this.#options.states.release(this.#spec.stateId)
    }
  }
}

/** The host's clients of a published Service would notice an absence of the syncer. */
const publishesServices = ({ pods }: ControlPlaneSpec): boolean => pods.rules.publishedServices.length > 0
