/** Handles backup and restore requests. A client annotates the VirtualCluster, and the manager answers with its endpoint. */
import { createWriteStream } from 'node:fs'
import { rm, stat } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { randomUUID } from 'node:crypto'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { BackupMetadata } from '../../cluster/backup/create.ts'
import { corruptBackupError, identifyBackup, type Origin } from '../../cluster/backup/format.ts'
import type { Usage } from '../../store/usage.ts'
import type { ControlPlane } from '../engines/engine.ts'
import type { StoredStates } from '../engines/stored-states.ts'
import { InvalidSpecError } from '../api/errors.ts'
import { resolveServer, validateRestore } from '../api/kubernetes.ts'
import type { RestoreMarkers } from '../replicas/restore-markers.ts'
import { RecoveryRequiredError } from '../state/recovery.ts'
import type { IdentifiedState } from '../state/identify.ts'
import { keyOf, type StateRegistry } from '../state/registry.ts'
import {
  BACKUP_ENDPOINT_ANNOTATION,
  RESTORED_BACKUP_ANNOTATION,
  RESTORING_ANNOTATION,
  TRANSFER_ANNOTATION,
  type VirtualCluster,
} from '../api/virtual-cluster.ts'
import { authorizeTransfer, ensureTransferSecret, readKubeconfigHash } from './authorization.ts'
import { NoRoomError, type CopyAdmission, type CopyTarget } from './copy-admission.ts'
import { checkSpaceWhileWriting } from './free-space.ts'
import { buildHeader, readHeader } from './header.ts'
import { AwaitingClusters, parseRequest } from './requests.ts'
import { chooseRestoreKind, PendingRestores, type PendingRestore, type RestoreKind } from './pending-restores.ts'
import { describeRefusal, findRestoreWeakenings, isRollback, resolveConfinement } from './saved-settings.ts'
import { SurroundingsReader, type Surroundings, type SurroundingsOptions } from './surroundings.ts'
import type { SharedUploads } from './shared-uploads.ts'
import { Semaphore } from '../../machinery/semaphore.ts'
import {
  BackupServer,
  TransferError,
  type BackupServerOptions,
  type ExpectedTransfer,
  type VolumeOptions,
} from './server.ts'
import { getUid, type StateId } from '../api/ids.ts'
import { getQuarantineLevel, type QuarantineLevel } from '../api/quarantine.ts'
import type { Trials } from '../quarantine/trials.ts'
import { addAnnotations, replaceAnnotations } from '../api/annotations.ts'
import { chooseRestoredDataId } from '../state/data-ids.ts'
import { describeOutdatedCopy } from '../state/outdated.ts'
import { hasPhase } from '../api/readiness.ts'
import { patchStatus } from '../api/status-fields.ts'

export interface TransfersOptions extends BackupServerOptions, SurroundingsOptions {
  readonly copies: CopyAdmission
  /** The directory for uploaded backups. */
  readonly dir: string
  /** Whether other workers use the directory. @default false */
  readonly isDirShared?: boolean
  now(): number
  readonly storage: Pick<StoredStates, 'backup' | 'scanBackup'>
  readonly trials: Trials
  getStates(): StateRegistry
  /** See state/outdated.ts. */
  explainOutdated(object: VirtualCluster, id: StateId): Promise<string | undefined>
  /** The running control plane of a state. */
  plane(id: StateId): ControlPlane | undefined
  /** @default this is the only manager of its store */
  readonly markers?: RestoreMarkers | undefined
  /** Set together with `markers`. */
  readonly uploads?: SharedUploads | undefined
  /** Enqueues the VirtualCluster for reconciliation. */
  enqueue(object: VirtualCluster): void
}

export interface RestoreTarget extends CopyTarget {
  /** Has the effective spec. */
  readonly object: VirtualCluster
}

export interface SpoolOptions {
  readonly transform: ((bytes: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>) | undefined
  readonly signal: AbortSignal
}

interface RunningTransfer extends Disposable {
  readonly id: StateId
  readonly verb: ExpectedTransfer['verb']
  readonly stopped: AbortController
  /** Whether the upload has passed admission, from when on the VirtualCluster may have RESTORING_ANNOTATION. */
  isAccepted?: true
}

/** A file may be this much larger than twice its content. Padding would otherwise let an upload fill the database. */
const FILE_SLACK_BYTES = 4 << 20

export class Transfers {
  readonly awaiting = new AwaitingClusters()
  readonly #options: TransfersOptions
  readonly #server: BackupServer
  readonly #pendingRestores: PendingRestores
  readonly #surroundings: SurroundingsReader
  /** The virtual cluster of each state that this replica is about to restore. Any replica can restore a paused cluster. */
  readonly #uploaded = new Map<StateId, string>()
  /** The virtual clusters whose scheduled backup is being read. */
  readonly #spooling = new Set<string>()
  /** The uploads and scheduled backups in progress. */
  readonly #running = new Set<RunningTransfer>()
  /** Copies to and from the store run one at a time, which also bounds their memory. */
  readonly #copying = new Semaphore(1)

  constructor(options: TransfersOptions) {
    this.#options = options
    this.#server = new BackupServer(options)
    this.#pendingRestores = new PendingRestores(options.dir, options.isDirShared)
    this.#surroundings = new SurroundingsReader(options)
  }

  /** Returns the backup that must be restored before the state is used again. */
  getPendingRestore(id: StateId): PendingRestore | undefined {
    const { markers } = this.#options
    const pending = this.#pendingRestores.get(id)
    if (pending === undefined || markers?.isOwn(id) === false) return undefined
    return { ...pending, done: () => this.#finishRestore(id, pending) }
  }

  /** Calls `restore` with the upload, which no other upload replaces meanwhile, and then reports the end to the client. */
  async consumeUpload(
    object: VirtualCluster,
    id: StateId,
    restore: (upload: PendingRestore) => Promise<void>,
  ): Promise<void> {
    await this.fetchUpload(id)
    await this.#copying.take(async () => {
      const upload = this.getPendingRestore(id)
      if (upload === undefined) return
      await restore(upload)
      // In this order, a retry after any failure still has the upload, and so reports the end.
      await this.reportRestored(object, upload)
      await upload.done!()
    })
  }

  /** Tells the client that the store has its backup. The record precedes any write of the tenant, and needs no client. */
  async reportRestored(object: VirtualCluster, upload: PendingRestore): Promise<void> {
    // A later upload has replaced this one if the file is gone.
    const head = await readHeader(upload.file).catch(() => undefined)
    if (head !== undefined)
      await ignoreNotFound(this.#annotate(object, RESTORED_BACKUP_ANNOTATION, identifyBackup(head)))
    if (!this.isRestoreRequested(object)) return
    const changes = { [BACKUP_ENDPOINT_ANNOTATION]: null }
    await replaceAnnotations(this.#options.host, resources.virtualclusters, object, TRANSFER_ANNOTATION, changes)
  }

  /** Removes RESTORING_ANNOTATION unless an upload remains. The status must already show the result of the restore. */
  async unmarkRestored(object: VirtualCluster, id: StateId): Promise<void> {
    if (object.metadata.annotations?.[RESTORING_ANNOTATION] === undefined || this.hasUpload(id)) return
    if (this.#isCommitting(id)) return
    await replaceAnnotations(this.#options.host, resources.virtualclusters, object, RESTORING_ANNOTATION)
  }

  #isCommitting(id: StateId): boolean {
    return this.#running.values().some((transfer) => transfer.id === id && transfer.isAccepted)
  }

  async #finishRestore(id: StateId, upload: PendingRestore): Promise<void> {
    // A later upload has replaced this one, and is restored next.
    if (this.#pendingRestores.get(id) !== upload) return
    const states = this.#options.getStates()
    const ofRecreated = states.isRecreated(id) ? states.getDataId(id) : undefined
    await states.replaceDataId(id, chooseRestoredDataId(id, await readHeader(upload.file), ofRecreated))
    await this.forget(id)
  }

  /** Whether a backup was uploaded for the state, to any replica. */
  hasUpload(id: StateId): boolean {
    return this.#options.markers?.has(id) ?? this.#pendingRestores.get(id) !== undefined
  }

  /** Like {@link hasUpload}, also for a cluster of another worker, whose uploads this one does not follow. */
  hasUploadInAnyWorker(id: StateId): boolean {
    this.reloadUploads()
    return this.hasUpload(id)
  }

  /** Gets a backup that was uploaded to another replica from the store, if the store has it. */
  async fetchUpload(id: StateId): Promise<void> {
    const { markers, uploads } = this.#options
    if (!this.isRestoreInterrupted(id)) return
    const place = this.#pendingRestores.createUploadPath()
    const copy = async (): Promise<void> => {
      const manifest = await uploads!.load(id, place)
      if (manifest === undefined) return
      await this.#pendingRestores.commit(id, manifest.kind, place)
      markers!.setLocal(id, manifest.upload)
    }
    try {
      await this.#copying.take(copy)
    } finally {
      await rm(place, { force: true })
    }
  }

  /** Whether a backup must be restored of which this replica has no file. */
  isRestoreInterrupted(id: StateId): boolean {
    return this.#options.markers?.has(id) === true && this.getPendingRestore(id) === undefined
  }

  /** Whether a virtual cluster without a state must wait for a backup. */
  isRestoreRequested(object: VirtualCluster): boolean {
    return parseRequest(object)?.verb === 'restore'
  }

  /** Lists the virtual clusters with a transfer in progress or a backup that is not restored yet. */
  listBusyClusters(): string[] {
    for (const id of this.#uploaded.keys()) if (this.getPendingRestore(id) === undefined) this.#uploaded.delete(id)
    return [...this.#server.listRunning(), ...this.#uploaded.values(), ...this.#spooling]
  }

  /** Whether a client or a scheduled backup is transferring the cluster's data. */
  isTransferring(cluster: string): boolean {
    return this.hasClient(cluster) || this.#spooling.has(cluster)
  }

  /** Whether a client is uploading or downloading a backup of the cluster. */
  hasClient(cluster: string): boolean {
    return this.#server.listRunning().includes(cluster)
  }

  /** See `PendingRestores.reload`. */
  reloadUploads(): void {
    if (this.#options.isDirShared === true) this.#pendingRestores.reload()
  }

  /** Rejects the clients that have not connected yet, because the cluster moves to another replica. */
  cancel(cluster: string): void {
    this.#server.cancel(cluster)
  }

  /** See `BackupServer.disconnect`. */
  disconnect(cluster: string): void {
    this.#server.disconnect(cluster)
  }

  /** Ends the transfers of a state that a quarantine forbids. */
  enforceQuarantine(id: StateId, level: QuarantineLevel): void {
    for (const transfer of this.#running) {
      const rejection = transfer.id === id ? findRejection(level, transfer.verb) : undefined
      if (rejection !== undefined) transfer.stopped.abort(rejection)
    }
  }

  async forget(id: StateId): Promise<void> {
    this.#options.copies.release(id)
    await this.#options.uploads?.remove(id)
    await this.#options.markers?.remove(id)
    await this.#pendingRestores.remove(id)
  }

  close(): Promise<void> {
    return this.#server.close()
  }

  /** If the VirtualCluster requests a transfer, starts the backup server and publishes its endpoint in an annotation. */
  async acceptRequest(
    object: VirtualCluster,
    state: IdentifiedState,
    findTarget: () => Promise<RestoreTarget>,
  ): Promise<void> {
    const request = parseRequest(object)
    if (request === undefined) return
    const { host } = this.#options
    const { annotations } = object.metadata
    // The endpoint for a concurrent request may have replaced this one before its client saw it.
    const isAnnounced = annotations?.[BACKUP_ENDPOINT_ANNOTATION]?.includes(request.hash) === true
    if (isAnnounced && this.#server.expects(request.hash)) return
    const transfer: ExpectedTransfer = {
      verb: request.verb,
      of: keyOf(object),
      authorize: (hash) =>
        authorizeTransfer(host, object, state, request.verb, hash).then(() =>
          this.#begin(object, state.id, request.verb),
        ),
      download: () => this.#download(object, state),
      upload: (...upload) => this.#upload(object, state.id, findTarget, ...upload),
    }
    if (request.verb === 'backup' && state.state === 'kept') await ensureTransferSecret(host, object)
    const endpoint = await this.#server.expect(request.hash, transfer, (await readKubeconfigHash(host, object)) ?? '')
    await this.#annotate(object, BACKUP_ENDPOINT_ANNOTATION, JSON.stringify(endpoint))
  }

  #annotate(object: VirtualCluster, key: string, value: string): Promise<void> {
    return addAnnotations(this.#options.host, resources.virtualclusters, object, { [key]: value })
  }

  /** Returns what the header of a backup would record now. @throws TransferError if no backup may be taken */
  async describeBackup(object: VirtualCluster, id: StateId): Promise<BackupMetadata> {
    this.#begin(object, id, 'backup')
    const surroundings = await this.#surroundings.read(object)
    await this.#requireCurrentData(object, id)
    return this.#describe(object, id, surroundings)
  }

  /** Writes a backup to a temporary file, which the caller must delete, and returns its path. It loads no cluster. */
  async spoolBackup(object: VirtualCluster, id: StateId, options: SpoolOptions): Promise<string> {
    using transfer = this.#follow(object, id, 'backup')
    const signal = AbortSignal.any([options.signal, transfer.stopped.signal])
    const surroundings = await this.#surroundings.read(object)
    await this.#requireCurrentData(object, id)
    const place = this.#pendingRestores.createUploadPath()
    const scanned = await this.#options.storage.scanBackup(id, this.#describe(object, id, surroundings))
    const file = scanned ?? (await this.#download(object, { id, state: 'kept' }))
    // A stream holds a snapshot until it is destroyed, even if nothing has read from it.
    const bytes = file instanceof Readable ? file : Readable.from(file)
    this.#spooling.add(keyOf(object))
    try {
      const checked = checkSpaceWhileWriting(options.transform?.(bytes) ?? bytes, place)
      await pipeline(checked, createWriteStream(place, { mode: 0o600 }), { signal })
      return place
    } catch (error) {
      await rm(place, { force: true })
      transfer.stopped.signal.throwIfAborted()
      throw error
    } finally {
      bytes.destroy()
      this.#spooling.delete(keyOf(object))
    }
  }

  /** Attributes a transfer to its cluster, so that it can earn a strike. @throws TransferError if a quarantine forbids it */
  #begin(object: VirtualCluster, id: StateId, verb: ExpectedTransfer['verb']): void {
    const { trials } = this.#options
    // A strike may be newer than the request.
    const level = trials.blamed.get(getUid(object))?.level ?? getQuarantineLevel(object.status?.quarantine)
    const rejection = findRejection(level, verb)
    if (rejection !== undefined) throw rejection
    trials.beginStep(id)
  }

  /** Like `#begin`, and lets a later quarantine abort the result until it is disposed. */
  #follow(object: VirtualCluster, id: StateId, verb: ExpectedTransfer['verb']): RunningTransfer {
    this.#begin(object, id, verb)
    const forget = (): void => void this.#running.delete(transfer)
    const transfer: RunningTransfer = { id, verb, stopped: new AbortController(), [Symbol.dispose]: forget }
    this.#running.add(transfer)
    return transfer
  }

  /** A backup of older data would get the current time, and displace better ones. @throws TransferError */
  async #requireCurrentData(object: VirtualCluster, id: StateId): Promise<void> {
    const { plane, explainOutdated } = this.#options
    // A restore that was reported as done may still be removing its upload.
    if (this.hasUpload(id)) await this.#copying.take(async () => undefined)
    const outdated = plane(id) === undefined ? await explainOutdated(object, id) : undefined
    if (this.hasUpload(id))
      throw new TransferError(
        409,
        'a restore of the virtual cluster is not finished; see its conditions, and try again afterwards',
      )
    if (outdated !== undefined) throw new TransferError(409, describeOutdatedCopy(keyOf(object), outdated))
  }

  async #download(object: VirtualCluster, { id, state }: IdentifiedState): Promise<AsyncIterable<Uint8Array>> {
    if (state !== 'kept' && this.#options.plane(id) === undefined)
      throw new TransferError(409, 'the virtual cluster has no stored state to back up; see its condition Ready')
    const surroundings = await this.#surroundings.read(object)
    await this.#requireCurrentData(object, id)
    const about = this.#describe(object, id, surroundings)
    try {
      return this.#options.plane(id)?.backup(about) ?? (await this.#options.storage.backup(id, about))
    } catch (error) {
      throw error instanceof RecoveryRequiredError ? new TransferError(507, error.message) : error
    }
  }

  #describe(object: VirtualCluster, id: StateId, surroundings: Surroundings): BackupMetadata {
    const dataId = this.#options.getStates().getDataId(id)
    return buildHeader(object, { id, dataId, now: this.#options.now(), surroundings })
  }

  async #upload(
    object: VirtualCluster,
    id: StateId,
    findTarget: () => Promise<RestoreTarget>,
    file: AsyncIterable<Uint8Array>,
    volumes: VolumeOptions,
    acceptedFields: readonly string[],
  ) {
    using transfer = this.#follow(object, id, 'restore')
    const place = this.#pendingRestores.createUploadPath()
    try {
      await pipeline(
        file,
        (bytes: AsyncIterable<Uint8Array>) => checkSpaceWhileWriting(bytes, place),
        createWriteStream(place, { mode: 0o600 }),
      )
      const { copies, markers } = this.#options
      const target = await findTarget()
      const { isCopy, usage, kubernetesVersion, origin } = await copies.admitBackup(
        target,
        { file: place, cluster: keyOf(object) },
        transfer.stopped.signal,
      )
      try {
        if (isCopy) this.#requireNoData(target.object, id)
        if (!isRollback(origin, target.object, id)) this.#requireIsolation(target.object, origin, acceptedFields)
        transfer.isAccepted = true
        await this.#admitVersion(target.object, kubernetesVersion)
        await this.#annotate(object, RESTORING_ANNOTATION, randomUUID())
        await this.#commit(id, chooseRestoreKind(isCopy, volumes), place, usage)
      } catch (error) {
        copies.release(id)
        throw error
      }
      if (markers !== undefined && target.spec.paused !== true) this.#uploaded.set(id, keyOf(object))
    } catch (error) {
      if (!(error instanceof InvalidSpecError)) throw error
      throw new TransferError(error instanceof NoRoomError ? 507 : 422, error.message, error.fields)
    } finally {
      await rm(place, { force: true })
      if (transfer.isAccepted) this.#options.enqueue(object)
    }
  }

  /** Concurrent clients can all find the cluster empty, so the first accepted copy wins. @throws TransferError */
  #requireNoData(object: VirtualCluster, id: StateId): void {
    const hasData = this.#options.getStates().identify(object).state === 'kept' && !this.isRestoreInterrupted(id)
    if (hasData || this.#isCommitting(id))
      throw new TransferError(
        409,
        `virtual cluster ${keyOf(object)} already has data, which a copy never replaces; choose another name, or delete it first`,
      )
  }

  /** @param object has the effective spec @throws TransferError, BackupError */
  #requireIsolation({ metadata, spec }: VirtualCluster, origin: Origin, acceptedFields: readonly string[]): void {
    const owner = { namespace: metadata.namespace!, name: metadata.name! }
    const after = resolveConfinement(spec, owner, this.#options.defaults)
    const refused = findRestoreWeakenings(origin, owner, after, acceptedFields)
    if (refused.length > 0) throw new TransferError(409, describeRefusal(refused))
  }

  /** Until a cluster has run, only the status can tell a later edit of the spec that it is a downgrade. @throws InvalidSpecError */
  async #admitVersion(object: VirtualCluster, dataVersion: string): Promise<void> {
    const { metadata, spec, status } = object
    validateRestore(object, dataVersion, spec.kubernetes?.version ? resolveServer(spec) : undefined)
    if (status?.version !== undefined) return
    await patchStatus(this.#options.host, 'transfers', metadata, {
      ...(!hasPhase(object) && { phase: 'Pending' }),
      dataVersion,
    })
  }

  async #commit(id: StateId, kind: RestoreKind, place: string, usage: Usage): Promise<void> {
    const { markers, uploads } = this.#options
    if (markers === undefined) return this.#copying.take(() => this.#pendingRestores.commit(id, kind, place))
    if ((await stat(place)).size > 2 * usage.memoryBytes + FILE_SLACK_BYTES)
      throw corruptBackupError('the file is much larger than its objects')
    const upload = randomUUID()
    await this.#copying.take(async () => {
      await uploads!.save(id, place, { upload, kind })
      await this.#pendingRestores.commit(id, kind, place)
      await markers.add(id, upload)
    })
  }
}

function findRejection(level: QuarantineLevel, verb: ExpectedTransfer['verb']): TransferError | undefined {
  if (level === 'none' || (level !== 'stopped' && verb === 'backup')) return undefined
  return new TransferError(
    409,
    `the quarantine of the virtual cluster allows no ${verb}; see its condition Quarantined`,
  )
}
