/** Periodically compares all tenant objects with the host, to find the changes that watch events have missed. */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import { every, type Clock } from '../../client/clock.ts'
import { TimeBudget } from '../../store/time-budget.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { HostWatch } from './host-watch.ts'
import type { Host } from '../host/host.ts'
import type { ShardLabeller } from '../host/shard-labeller.ts'
import { revisionOf, statesOf, type Revisions } from '../host/synced-revisions.ts'
import { identityOf } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { HostContext } from '../lifecycle/host-context.ts'
import type { Lifecycle } from '../lifecycle/registry.ts'
import type { Queues } from '../work/queues.ts'
import { copiesCrds } from '../policy/host-rules.ts'
import type { Session } from '../tenant/session.ts'
import type { HooksOf, HookContext } from '../lifecycle/hooks.ts'
import { listAddresses, translateToHost } from '../resources/translation.ts'
import { BUDGET_EXCEEDED_REASON } from '../../machinery/work-budget.ts'

/** Time budget of a resync in one event-loop tick, small enough not to delay other work. */
const RESYNC_BUDGET_MS = 0.5
/** The time budget is checked once per this many objects, and after each object that was translated. */
const BUDGET_CHECK_INTERVAL = 8
/** An unchanged object that has exceeded its work budget is translated again after this time. */
const OVER_BUDGET_RETRY_MS = 5 * 60_000

export interface ResyncOptions {
  readonly host: Host
  readonly hooksOf: HooksOf
  readonly hostContext: HostContext
  readonly lifecycle: Lifecycle
  readonly watch: HostWatch
  readonly labeller: ShardLabeller | undefined
  readonly queues: Queues
  /** By tenant uid. */
  readonly sessions: ReadonlyMap<string, Session>
  /** Called when a periodic resync fails. */
  readonly onError: (error: unknown) => void
  readonly getPending: HookContext['getPending']
  /** Monotonic milliseconds. */
  steady(): number
}

export class PeriodicResync {
  readonly #options: ResyncOptions
  readonly #budget = new TimeBudget(RESYNC_BUDGET_MS, () => performance.now())
  #endTimer: (() => void) | undefined
  #running = false
  #stopped = false

  constructor(options: ResyncOptions) {
    this.#options = options
  }

  /** @param interval milliseconds */
  start(interval: number, after: Clock['after']): void {
    this.#endTimer = every({ after }, interval, () => void this.#runScheduled())
  }

  stop(): void {
    this.#stopped = true
    this.#endTimer?.()
  }

  async #runScheduled(): Promise<void> {
    if (this.#running) return
    this.#running = true
    try {
      await this.run()
    } catch (error) {
      this.#options.onError(error)
    } finally {
      this.#running = false
    }
  }

  /** Runs one resync now. */
  async run(): Promise<void> {
    const { host, hooksOf, hostContext, watch, queues, sessions } = this.#options
    await Promise.all([host.refresh(), hostContext.refresh(), this.#options.lifecycle.sharedServices.refresh()])
    void this.#options.labeller?.run()
    let visited = 0
    for (const session of sessions.values()) {
      if (this.#stopped) return
      // CRDs may have been installed on the host since the last resync.
      if (copiesCrds(session.rules)) queues.addClasses(session)
      for (const kind of session.kinds.all) {
        const hostStates = host.statesOfTenant(kind, session.tenant.uid)
        const hostRevisions = new Set(hostStates.map(({ revision }) => revision))
        const known = session.syncedRevisions.of(kind)
        const pairs: Revisions = new Map()
        for (const { revision, read } of statesOf(session.informers[kind])) {
          const full = ++visited % BUDGET_CHECK_INTERVAL === 0 ? this.#budget.waitIfExhausted() : undefined
          if (full !== undefined) {
            await full
            if (session.stopped) break
          }
          const before = known.get(revision)
          if (before !== undefined && hostRevisions.has(before)) pairs.set(revision, before)
          else {
            this.#checkObject(session, kind, read(), pairs)
            visited = BUDGET_CHECK_INTERVAL - 1
          }
        }
        const paired = new Set(pairs.values())
        for (const { revision, read } of hostStates) {
          const hostObject = paired.has(revision) ? undefined : read()
          const identity = hostObject && identityOf(hostObject)
          if (identity !== undefined && session.get(kind, identity.namespace, identity.name) === undefined)
            watch.handleChange(kind, hostObject!, true)
        }
        session.syncedRevisions.set(kind, pairs)
      }
      watch.enqueueNamespaces(session)
      for (const kind of session.kinds.all) hooksOf(kind).onResync?.(session)
      await yieldToOthers()
    }
    if (!this.#stopped) await this.#options.lifecycle.unsyncedEndpoints.resync(() => this.#budget.waitIfExhausted())
  }

  /** Queues a tenant object that is out of sync, or records in `pairs` that it is in sync. */
  #checkObject(session: Session, kind: SyncedKind, object: KubeObject | undefined, pairs: Revisions): void {
    if (object === undefined) return
    const { host, queues, getPending, steady } = this.#options
    const { namespace = '', name } = object.metadata
    const pending = getPending(session, kind, namespace, name!)
    if (pending?.blocker?.reason === BUDGET_EXCEEDED_REASON && steady() - pending.blockedAt < OVER_BUDGET_RETRY_MS)
      return
    const hostObject = host.find(kind, session.tenant, namespace, name!)
    const direction = findSyncDirection(session, kind, object, hostObject)
    if (direction !== undefined) queues.addObject(direction, session, kind, namespace, name!)
    else if (hostObject !== undefined && session.kinds.of(kind).paired === true)
      pairs.set(revisionOf(object), revisionOf(hostObject))
  }
}

/** Returns the direction in which a tenant object needs a sync, or undefined if it is in sync. */
function findSyncDirection(
  session: Session,
  kind: SyncedKind,
  object: KubeObject,
  hostObject: KubeObject | undefined,
): 'down' | 'up' | undefined {
  const { uid } = object.metadata
  if (!session.shouldSync(kind, object)) return hostObject === undefined ? undefined : 'down'
  if (hostObject === undefined || identityOf(hostObject)!.uid !== uid) return 'down'
  if (hasStaleAddresses(session, kind, object, hostObject)) return 'down'
  const update = session.kinds.of(kind).toTenant?.(object, hostObject, session)
  return update !== undefined && Object.keys(update).length > 0 ? 'up' : undefined
}

/** The owner of an address can change while both objects stay the same, for example when a node joins the host. */
function hasStaleAddresses(session: Session, kind: SyncedKind, object: KubeObject, hostObject: KubeObject): boolean {
  const addresses = listAddresses(session, kind, object)
  if (addresses.length === 0) return false
  if (session.isDue(addresses)) return true
  const desired = translateToHost(session, kind, object, hostObject).object
  const descriptor = session.kinds.of(kind)
  return desired !== undefined && !equalJson(descriptor.addresses?.(desired), descriptor.addresses?.(hostObject))
}
