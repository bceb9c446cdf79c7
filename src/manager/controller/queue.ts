/** The work queue of VirtualClusters, and the workers that pass them to the reconciler. */
import type { Clock } from '../../client/clock.ts'
import type { Informer, InformerEvent } from '../../client/contract.ts'
import type { FairQueue, Taken } from '../../client/queue.ts'
import { TimeBudget } from '../../store/time-budget.ts'
import type { Log } from '../../controllers/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import { getErrorMessage, isReason } from '../../machinery/status.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import { isDeletionConfirmed } from '../api/deletion.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { isImporting } from '../api/import.ts'
import { ACCEPT_VERSION_ANNOTATION, MINIMUM_VERSION_ANNOTATION, RETRY_VERSION_ANNOTATION } from '../api/kubernetes.ts'
import { WAKE_ANNOTATION } from '../api/sleep.ts'
import {
  BACKUP_ENDPOINT_ANNOTATION,
  CLUSTER_NAME_LABEL,
  LOST_STATE_ANNOTATION,
  MANAGER_ANNOTATION,
  RESTORING_ANNOTATION,
  STATE_ANNOTATION,
  TRANSFER_ANNOTATION,
  type VirtualCluster,
} from '../api/virtual-cluster.ts'
import type { Reconciler } from './reconciler.ts'

/**
 * Runs work for a virtual cluster, unless another replica holds it. The signal is aborted when the manager stops or the
 * cluster moves.
 */
export type RunIfHeld = <T>(cluster: string, work: (signal: AbortSignal) => Promise<T>) => Promise<T> | undefined

export interface ReconcileQueueOptions {
  readonly queue: FairQueue<Owner>
  readonly clock: Pick<Clock, 'steady'>
  readonly log: Log
  readonly runIfHeld: RunIfHeld
}

export interface WorkerContext {
  readonly reconciler: Reconciler
  readonly virtualClusters: Informer<VirtualCluster>
  readonly leaseDurationMs: number
}

/** The part of each event-loop tick in which reconciliations may start. */
const TICK_BUDGET_MS = 10
/** How many clusters to add in one tick. It is large, because a waiting client can advance only a queued cluster. */
export const ENQUEUE_BATCH_SIZE = 250
/** The back-off after this many failures adds up to 5 s. A cache that is still outdated then has a fault. */
const MAX_QUIET_FAILURES = 10
/** Each VirtualCluster is a flow of the queue, with this one key. */
const KEY = 'virtualcluster'
const toFlow = ({ namespace, name }: Owner): string => `${namespace}/${name}`

export const toOwner = ({ metadata }: VirtualCluster): Owner => ({
  namespace: metadata.namespace!,
  name: metadata.name!,
})

export class ReconcileQueue {
  readonly #options: ReconcileQueueOptions
  readonly #workers: Promise<void>[] = []
  /** Deletions in progress. They wait for pods to terminate, so a worker only starts them. */
  readonly #deletions = new Set<Promise<void>>()
  /** The flows of the clusters whose next reconciliation a connection may request. */
  readonly #onDemand = new Set<string>()
  readonly #budget: TimeBudget

  constructor(options: ReconcileQueueOptions) {
    this.#options = options
    this.#budget = new TimeBudget(TICK_BUDGET_MS, () => options.clock.steady())
  }

  add({ namespace, name }: Owner): void {
    this.#options.queue.add(toFlow({ namespace, name }), KEY, { namespace, name })
  }

  /** Adds an existing cluster after a start or a takeover. Other work goes first, until a client connects to it. */
  addExisting(owner: Owner): void {
    this.#onDemand.add(toFlow(owner))
    this.addInBackground(owner)
  }

  /** For a change that concerns many clusters. Work that a user waits for goes first, and {@link add} promotes the cluster. */
  addInBackground(owner: Owner): void {
    this.#options.queue.addOld(toFlow(owner), KEY, owner)
  }

  /** A connection waits for the cluster. Anybody can connect, so this has an effect only once per {@link addExisting}. */
  demand(owner: Owner): void {
    if (this.#onDemand.delete(toFlow(owner))) this.add(owner)
  }

  addAfter(owner: Owner, delayMs: number): void {
    this.#options.queue.addAfter(toFlow(owner), KEY, owner, delayMs)
  }

  countDue(): number {
    return this.#options.queue.countDue()
  }

  settled(owner: Owner): Promise<void> {
    return this.#options.queue.settled(toFlow(owner))
  }

  start(workers: number, context: WorkerContext): void {
    for (let i = 0; i < workers; i++) this.#workers.push(this.#work(context))
  }

  /** Makes {@link drained} wait for a deletion, which must not reject. */
  trackDeletion(deletion: Promise<void>): void {
    this.#deletions.add(deletion)
    void deletion.then(() => this.#deletions.delete(deletion))
  }

  close(): void {
    this.#options.queue.close()
  }

  /** Resolves after {@link close}, when the reconciliations and deletions in progress have finished. */
  async drained(): Promise<void> {
    await Promise.all([...this.#workers, ...this.#deletions])
  }

  async #work(context: WorkerContext): Promise<void> {
    for (;;) {
      const taken = await this.#options.queue.take()
      if (taken === undefined) return
      this.#onDemand.delete(taken.flow)
      // All idle workers can wake at once, and a reconciliation that changes nothing needs no I/O.
      await this.#budget.waitForTurn()
      const object = context.virtualClusters.get(taken.item.namespace, taken.item.name)
      const purging = Promise.withResolvers<void>()
      const step = this.#options.runIfHeld(taken.flow, (signal) =>
        this.#process(context, taken, object, signal, purging.resolve),
      )
      if (step === undefined) {
        this.#options.queue.forget(taken.flow, taken.key)
        taken.done()
        continue
      }
      if (object !== undefined && object.metadata.deletionTimestamp === undefined) await step
      else {
        this.trackDeletion(step)
        if (object !== undefined) await Promise.race([step, purging.promise])
      }
    }
  }

  /** Never rejects. */
  async #process(
    { reconciler, leaseDurationMs }: WorkerContext,
    taken: Taken<Owner>,
    object: VirtualCluster | undefined,
    signal: AbortSignal,
    onPurge: () => void,
  ): Promise<void> {
    const { queue, log } = this.#options
    const { flow, key, item } = taken
    try {
      if (object === undefined) {
        const gone = await reconciler.release(flow)
        if (gone !== undefined)
          log.warn(
            `virtual cluster ${flow} disappeared without being finalized: its state and its host objects are kept; recreate the VirtualCluster to adopt them, and then delete it to remove them`,
            { id: gone },
          )
      } else if ((await reconciler.reconcile(object, signal, onPurge)) === 'requeue-after-lease')
        this.addAfter(item, leaseDurationMs)
      queue.forget(flow, key)
    } catch (error) {
      if (signal.aborted) return
      const state = object !== undefined && object.metadata.deletionTimestamp === undefined ? 'ready' : 'deleted'
      const failures = queue.retry(flow, key, item)
      if (!isOutdated(error, item) || failures > MAX_QUIET_FAILURES)
        log.warn(`virtual cluster ${flow} is not ${state} yet`, { error: getErrorMessage(error) })
    } finally {
      taken.done()
    }
  }
}

/** A reconciliation can start from the cache after the VirtualCluster has been edited or removed. */
function isOutdated(error: unknown, { name }: Owner): boolean {
  if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) return false
  const { details } = error.status
  return details?.kind === 'virtualclusters' && details.name === name
}

/** The values that this manager writes to the annotations of a VirtualCluster and to `status.replica`. */
interface Writer {
  readonly stateId: string | undefined
  readonly identity: string
  readonly replica: string | undefined
}

/** Whether an event needs a reconciliation. This manager's own writes and the status updates of other managers do not. */
export function needsReconcile(event: InformerEvent<VirtualCluster>, { stateId, identity, replica }: Writer): boolean {
  // The last status update of the previous holder may arrive after the first reconciliation here.
  if (event.type !== 'update' || (event.object.status?.replica ?? replica) !== replica) return true
  const { old, object: now } = event
  const own: Readonly<Record<string, string | undefined>> = {
    [STATE_ANNOTATION]: stateId,
    [MANAGER_ANNOTATION]: identity,
    [LOST_STATE_ANNOTATION]: undefined,
    [TRANSFER_ANNOTATION]: undefined,
    [RESTORING_ANNOTATION]: undefined,
    [WAKE_ANNOTATION]: undefined,
    [ACCEPT_VERSION_ANNOTATION]: undefined,
    [MINIMUM_VERSION_ANNOTATION]: undefined,
    [RETRY_VERSION_ANNOTATION]: undefined,
  }
  const [before, after] = [old.metadata.annotations, now.metadata.annotations]
  const defaults = now.status?.class?.defaults
  return (
    // Under a class, an annotation can decide which value of a field applies.
    (defaults !== undefined && !equalJson(getEffectiveSpec(old, defaults), getEffectiveSpec(now, defaults))) ||
    !equalJson(old.spec, now.spec) ||
    !equalJson(old.status?.quarantine, now.status?.quarantine) ||
    old.metadata.labels?.[CLUSTER_NAME_LABEL] !== now.metadata.labels?.[CLUSTER_NAME_LABEL] ||
    old.metadata.deletionTimestamp !== now.metadata.deletionTimestamp ||
    isImporting(old) !== isImporting(now) ||
    isDeletionConfirmed(old.metadata) !== isDeletionConfirmed(now.metadata) ||
    // A client has withdrawn a stale endpoint, and waits for another one.
    (after?.[TRANSFER_ANNOTATION] !== undefined &&
      after[BACKUP_ENDPOINT_ANNOTATION] === undefined &&
      before?.[BACKUP_ENDPOINT_ANNOTATION] !== undefined) ||
    Object.keys(own).some((key) => after?.[key] !== before?.[key] && after?.[key] !== own[key])
  )
}
