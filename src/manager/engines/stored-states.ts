/** The operations on the data of virtual clusters that need no control plane. All engines use the same keyspaces. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { createOfflineBackup, createStreamedBackup, type BackupMetadata } from '../../cluster/backup/create.ts'
import type { RestoreSource } from '../../cluster/backup/restore.ts'
import { decodeIdentity, IDENTITY_KEY, type ClusterIdentity, type IdentityOptions } from '../../cluster/pki/identity.ts'
import { openRange } from '../../cluster/storage/keyspace.ts'
import type { Store } from '../../store/contract.ts'
import type { Usage } from '../../store/usage.ts'
import type { StateId } from '../api/ids.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import { measureWithBackup } from '../memory/restore.ts'
import { DEDICATED_DIRECTORY, SeparateStates } from '../state/dedicated-keyspaces.ts'
import { getKeyspaceId, listStates } from '../state/keyspaces.ts'

export interface StoredStatesOptions {
  readonly store: Store
  /** Other replicas write to a `shared` store, which outdates the keyspace of a stopped cluster. */
  readonly kind: 'memory' | 'sqlite' | 'shared'
  /** Whether other workers write to the store, with the same effect. @default false */
  readonly hasOtherWorkers?: boolean
  readonly dataDir: string
  readonly budget: MemoryBudget
  /** The host's ranges of cluster IPs. */
  serviceRange(): string | undefined
}

/** A stopped cluster of up to this size stays in memory with its history, so that its watchers can resume. */
const RESIDENT_BYTES = 4 << 20
/** Only a Kubernetes uid may become part of a path. */
const UID_PATTERN = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/

export class StoredStates {
  readonly #options: StoredStatesOptions
  readonly #separate: SeparateStates

  constructor(options: StoredStatesOptions) {
    this.#options = options
    this.#separate = new SeparateStates(options.store, options.kind === 'sqlite' ? options.dataDir : undefined)
  }

  async listStoredIds(): Promise<readonly StateId[]> {
    // In this order, a state that another replica moves meanwhile is in at least one list.
    return [...(await this.#separate.list()), ...(await listStates(this.#options.store))]
  }

  /** Creates the keyspace of a new packed cluster whose pods run on the host. That commit can overlap with the host's writes. */
  prewarm(stateId: StateId): void {
    // The start reports a failure.
    openRange(this.#options.store, getKeyspaceId(stateId), this.#options.serviceRange()).catch(() => undefined)
  }

  /** Returns the memory that a state needs. Afterwards the state is in its keyspace, wherever an earlier release has put it. */
  async measure(stateId: StateId, incoming?: RestoreSource): Promise<Usage> {
    await this.#separate.move(stateId)
    return measureWithBackup(await this.#options.store.measure(getKeyspaceId(stateId)), incoming)
  }

  /** Streams a backup of a cluster that is stopped or starting. @throws RecoveryRequiredError */
  async backup(stateId: StateId, about: BackupMetadata): Promise<AsyncIterable<Uint8Array>> {
    const { store, budget } = this.#options
    const usage = await this.measure(stateId)
    // Loading is preferred, because a start of the cluster interrupts a streamed backup.
    if (budget.explainShortage(stateId, 'packed', usage) !== undefined) {
      const streamed = await this.scanBackup(stateId, about)
      if (streamed !== undefined) return streamed
    }
    // Opening the keyspace here would take it from the other process.
    const borrower = budget.accounts.get(stateId)?.borrower
    // A start that fails leaves the data in the store.
    const plane = borrower && (await borrower.catch(() => undefined))
    if (plane !== undefined) return plane.backup(about)
    const { nodes, storeLimit, serviceCIDR } = about.virtualCluster.spec as VirtualClusterSpec
    // A cluster with only its own nodes does not use the host's Service CIDR.
    const range = nodes === 'own' ? undefined : (serviceCIDR ?? this.#options.serviceRange())
    budget.admitBackup({ ...about.virtualCluster, stateId, storeLimit }, usage)
    const file = await createOfflineBackup(store, getKeyspaceId(stateId), range, about)
    return file.once('close', () => void this.release(stateId))
  }

  /**
   * Streams a backup from the store without loading the cluster. Yields undefined if its data is in the memory of any
   * process. The stream fails if the cluster starts in the meantime.
   */
  async scanBackup(stateId: StateId, about: BackupMetadata): Promise<Readable | undefined> {
    const { store, budget } = this.#options
    await this.#separate.move(stateId)
    if (budget.accounts.get(stateId)?.borrower !== undefined) return undefined
    return createStreamedBackup(store, getKeyspaceId(stateId), about)
  }

  /** Returns the keys of a stopped cluster, if it has any, and frees the memory of its data. */
  async readIdentity(stateId: StateId, options: IdentityOptions): Promise<ClusterIdentity | undefined> {
    const { store, budget } = this.#options
    const id = getKeyspaceId(stateId)
    await this.#separate.move(stateId)
    if (await store.release(id)) budget.release(stateId)
    const scan = await store.scan(id)
    const rows = scan?.rows ?? (await openRange(store, id, this.#options.serviceRange())).list(IDENTITY_KEY).entries
    for await (const { key, bytes } of rows) if (key === IDENTITY_KEY) return bytes && decodeIdentity(bytes, options)
    return undefined
  }

  /**
   * Frees the memory of a state without a control plane, ends its wait for memory, and leaves it in its keyspace for a fork.
   * Must be called when a cluster is paused or leaves this manager, even if it has not started here.
   */
  async release(stateId: StateId): Promise<void> {
    const { store, budget, kind, hasOtherWorkers = false } = this.#options
    const isInUse = (): boolean => budget.accounts.get(stateId)?.isInUse === true
    await this.#separate.move(stateId)
    if (isInUse()) return
    const costBytes = budget.accounts.get(stateId)?.costBytes
    const mustRelease = kind === 'shared' || hasOtherWorkers || (costBytes ?? 0) > RESIDENT_BYTES
    const isReleased = (mustRelease && (await store.release(getKeyspaceId(stateId)))) || costBytes === undefined
    if (isReleased && !isInUse()) budget.release(stateId)
  }

  /** Deletes all data of a stopped cluster. It accepts an unknown id. */
  async drop(stateId: StateId): Promise<void> {
    const { store, budget, dataDir } = this.#options
    await this.#separate.move(stateId)
    // Earlier releases kept the kubeconfig and the settings of a child process there.
    if (UID_PATTERN.test(stateId))
      await rm(join(dataDir, DEDICATED_DIRECTORY, stateId), { recursive: true, force: true })
    await store.drop(getKeyspaceId(stateId))
    budget.release(stateId)
  }
}
