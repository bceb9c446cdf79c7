/** Periodically compares all tenant objects with the host, to find the changes that watch events have missed. */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import { every, type Clock } from '../../client/clock.ts'
import { Stretches } from '../../client/stretches.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { HostWatch } from './host-watch.ts'
import type { Host } from '../host/host.ts'
import { revisionOf, statesOf, type Revisions } from '../host/pairs.ts'
import { identityOf } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { Network } from '../lifecycle/host-context.ts'
import type { Queues } from './queues.ts'
import { givesDefinitions } from '../policy/host-rules.ts'
import type { Session } from '../tenant/session.ts'
import { renew, type Projected } from '../resources/projected/projected.ts'
import type { HooksOf } from '../lifecycle/hooks.ts'

/** Time budget of a resync in one event-loop tick, small enough not to delay other work. */
const STRETCH = 0.5
/** The time budget is checked once per this many objects. */
const BETWEEN = 8

export interface ScanOptions {
  readonly host: Host
  readonly hooksOf: HooksOf
  readonly network: Network
  readonly watch: HostWatch
  readonly projected: Projected
  readonly queues: Queues
  /** By tenant uid. */
  readonly sessions: ReadonlyMap<string, Session>
  /** Called when a periodic resync fails. */
  readonly onError: (error: unknown) => void
}

export class Scan {
  readonly #options: ScanOptions
  readonly #stretches = new Stretches(STRETCH, () => performance.now())
  #endTimer: (() => void) | undefined
  #running = false
  #stopped = false

  constructor(options: ScanOptions) {
    this.#options = options
  }

  /** @param interval milliseconds */
  start(interval: number, after: Clock['after']): void {
    this.#endTimer = every({ after }, interval, () => void this.#next())
  }

  stop(): void {
    this.#stopped = true
    this.#endTimer?.()
  }

  async #next(): Promise<void> {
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
    const { host, hooksOf, network, watch, projected, queues, sessions } = this.#options
    await Promise.all([host.look(), network.look()])
    let visited = 0
    for (const session of sessions.values()) {
      if (this.#stopped) return
      // CRDs may have been installed on the host since the last resync.
      if (givesDefinitions(session.rules)) queues.classes(session)
      for (const kind of host.kinds.all) {
        const hostStates = host.statesOfTenant(kind, session.tenant.uid)
        const hostRevisions = new Set(hostStates.map(({ revision }) => revision))
        const known = session.pairs.of(kind)
        const pairs: Revisions = new Map()
        for (const { revision, read } of statesOf(session.informers[kind])) {
          const full = ++visited % BETWEEN === 0 ? this.#stretches.full() : undefined
          if (full !== undefined) {
            await full
            if (session.stopped) break
          }
          const before = known.get(revision)
          if (before !== undefined && hostRevisions.has(before)) pairs.set(revision, before)
          else this.#look(session, kind, read(), pairs)
        }
        const paired = new Set(pairs.values())
        for (const { revision, read } of hostStates) {
          const hostObject = paired.has(revision) ? undefined : read()
          const identity = hostObject && identityOf(hostObject)
          if (identity !== undefined && session.get(kind, identity.namespace, identity.name) === undefined)
            watch.changed(kind, hostObject!, true)
        }
        session.pairs.set(kind, pairs)
      }
      watch.namespaces(session)
      for (const kind of host.kinds.all) hooksOf(kind).onResync?.(session)
      renew(projected, queues, session)
      await yieldToOthers()
    }
  }

  /** Queues a tenant object that is out of sync, or records in `pairs` that it is in sync. */
  #look(session: Session, kind: SyncedKind, object: KubeObject | undefined, pairs: Revisions): void {
    if (object === undefined) return
    const { host, queues } = this.#options
    const { namespace = '', name } = object.metadata
    const hostObject = host.find(kind, session.tenant, namespace, name!)
    const direction = directionOf(session, kind, object, hostObject)
    if (direction !== undefined) queues.object(direction, session, kind, namespace, name!)
    else if (hostObject !== undefined && session.kinds.of(kind).paired === true)
      pairs.set(revisionOf(object), revisionOf(hostObject))
  }
}

/** Returns the direction in which a tenant object needs a sync, or undefined if it is in sync. */
function directionOf(
  session: Session,
  kind: SyncedKind,
  object: KubeObject,
  hostObject: KubeObject | undefined,
): 'down' | 'up' | undefined {
  const { uid } = object.metadata
  if (!session.wanted(kind, object)) return hostObject === undefined ? undefined : 'down'
  if (hostObject === undefined || identityOf(hostObject)!.uid !== uid) return 'down'
  const addresses = session.kinds.of(kind).addresses?.(object) ?? []
  if (addresses.length > 0 && session.isDue(addresses)) return 'down'
  const upward = session.kinds.of(kind).toTenant?.(object, hostObject, session)
  return upward !== undefined && Object.keys(upward).length > 0 ? 'up' : undefined
}
