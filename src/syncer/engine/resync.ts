/** Looks at everything once more, from time to time: what an event should have told and did not. */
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

/** Milliseconds of a scan in one turn of the event loop: it is in nobody's way. */
const STRETCH = 0.5
/** Objects between looks at the clock. */
const BETWEEN = 8

export interface ScanOptions {
  readonly host: Host
  readonly hooksOf: HooksOf
  readonly network: Network
  readonly watch: HostWatch
  readonly projected: Projected
  readonly queues: Queues
  /** By tenant. */
  readonly sessions: ReadonlyMap<string, Session>
  /** Called when a scan of the timer ended early. */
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

  /** One scan, now. */
  async run(): Promise<void> {
    const { host, hooksOf, network, watch, projected, queues, sessions } = this.#options
    await Promise.all([host.look(), network.look()])
    let looked = 0
    for (const session of sessions.values()) {
      if (this.#stopped) return
      // Somebody may have installed definitions.
      if (givesDefinitions(session.rules)) queues.classes(session)
      for (const kind of host.kinds.all) {
        const twins = host.statesOfTenant(kind, session.tenant.uid)
        const there = new Set(twins.map(({ revision }) => revision))
        const known = session.pairs.of(kind)
        const pairs: Revisions = new Map()
        for (const { revision, read } of statesOf(session.informers[kind])) {
          const full = ++looked % BETWEEN === 0 ? this.#stretches.full() : undefined
          if (full !== undefined) {
            await full
            if (session.stopped) break
          }
          const before = known.get(revision)
          if (before !== undefined && there.has(before)) pairs.set(revision, before)
          else this.#look(session, kind, read(), pairs)
        }
        const paired = new Set(pairs.values())
        for (const { revision, read } of twins) {
          const twin = paired.has(revision) ? undefined : read()
          const identity = twin && identityOf(twin)
          if (identity !== undefined && session.get(kind, identity.namespace, identity.name) === undefined)
            watch.changed(kind, twin!, true)
        }
        session.pairs.set(kind, pairs)
      }
      watch.namespaces(session)
      for (const kind of host.kinds.all) hooksOf(kind).onResync?.(session)
      renew(projected, queues, session)
      await yieldToOthers()
    }
  }

  /** Has something done about a tenant's object, or notes that it and its twin are as they should be. */
  #look(session: Session, kind: SyncedKind, object: KubeObject | undefined, pairs: Revisions): void {
    if (object === undefined) return
    const { host, queues } = this.#options
    const { namespace = '', name } = object.metadata
    const twin = host.find(kind, session.tenant, namespace, name!)
    const direction = directionOf(session, kind, object, twin)
    if (direction !== undefined) queues.object(direction, session, kind, namespace, name!)
    else if (twin !== undefined && session.kinds.of(kind).paired === true)
      pairs.set(revisionOf(object), revisionOf(twin))
  }
}

/** Where something is to be done about a tenant's object; undefined: it and its twin are as they should be. */
function directionOf(
  session: Session,
  kind: SyncedKind,
  object: KubeObject,
  twin: KubeObject | undefined,
): 'down' | 'up' | undefined {
  const { uid } = object.metadata
  if (!session.wanted(kind, object)) return twin === undefined ? undefined : 'down'
  if (twin === undefined || identityOf(twin)!.uid !== uid) return 'down'
  const addresses = session.kinds.of(kind).addresses?.(object) ?? []
  if (addresses.length > 0 && session.isDue(addresses)) return 'down'
  const upward = session.kinds.of(kind).toTenant?.(object, twin, session)
  return upward !== undefined && Object.keys(upward).length > 0 ? 'up' : undefined
}
