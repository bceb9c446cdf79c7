/** The syncer's work queues, one per direction and each fair between tenants, and the keys of their work items. */
import { systemClock } from '../../client/clock.ts'
import type { FairQueue } from '../../client/queue.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { Session } from '../tenant/session.ts'
import { certificateKey, type CertificateUse } from '../resources/projected/certificate-use.ts'
import type { TokenUse } from '../resources/projected/token-use.ts'
import { trustKey, type TrustUse } from '../resources/projected/trust-use.ts'

export type Direction = 'down' | 'up' | 'events' | 'requests'

/** A work item. Except for Events it holds only names, and the worker reads the current state. */
export type Work =
  | {
      readonly what: 'object'
      readonly session: Session
      readonly kind: SyncedKind
      readonly namespace: string
      readonly name: string
    }
  | { readonly what: 'node'; readonly session: Session; readonly name: string }
  | { readonly what: 'ranges'; readonly session: Session }
  | { readonly what: 'classes'; readonly session: Session }
  | { readonly what: 'sharedServices'; readonly session: Session }
  /** Queues the objects that one or several changes affect. */
  | { readonly what: 'fanOut'; readonly session: Session; readonly run: () => void }
  /** Marks the end of a tenant's initial sync. */
  | { readonly what: 'initialSyncDone'; readonly session: Session }
  | { readonly what: 'volume'; readonly session: Session; readonly name: string }
  | { readonly what: 'namespace'; readonly session: Session; readonly name: string }
  | { readonly what: 'token'; readonly session: Session; readonly use: TokenUse }
  | { readonly what: 'trust'; readonly session: Session; readonly use: TrustUse }
  | { readonly what: 'certificate'; readonly session: Session; readonly use: CertificateUse }
  | {
      readonly what: 'event'
      readonly session: Session
      readonly kind: SyncedKind
      /** The host Event, which no cache holds. */
      readonly event: KubeObject
      readonly about: KubeObject
    }
  /** Work that an API request of the tenant waits for. Never rejects. */
  | { readonly what: 'request'; readonly session: Session; readonly run: () => Promise<void> }

/** Work that fills a projected volume of pods. */
export type ProjectedWork = Extract<Work, { what: 'token' | 'trust' | 'certificate' }>

/** Delay before a host object that another client has edited is synced. */
const EDIT_DELAY_MS = 500
/** Delay before the check of whether a host namespace is still needed. */
const NAMESPACE_CHECK_DELAY_MS = 20
/** Limit on queued Events per tenant. Dropping more is safe, because the objects' status has the same information. */
const MAX_QUEUED_EVENTS = 1000
/** A tenant with this many objects that wait for the host is in a burst. */
const BURST_BACKLOG = 16
/** During a burst, the host's changes are copied to the tenant at this interval. */
const BATCH_INTERVAL_MS = 250
/** Larger batches cost less CPU per pod, and after this long a burst is slow enough that their delay matters little. */
const LONG_BURST_MS = 4000
/** A multiple of `BATCH_INTERVAL_MS`, so that the batches of all tenants share commits. */
const LONG_BATCH_INTERVAL_MS = 1000

/** The tenant's session has ended before the host accepted the request, so the next session can send it. */
export class SessionEndedError extends Error {}

export class Queues {
  readonly #queues: Readonly<Record<Direction, FairQueue<Work>>>
  readonly #onQueued: ((key: string, work: Work) => void) | undefined
  readonly #steady: () => number
  /** When each tenant that is in a burst had its first batched change. */
  readonly #burstStarts = new WeakMap<Session, number>()
  /** The function that rejects each request before its turn, with the tenant's uid. */
  readonly #waitingRequests = new Map<(error: Error) => void, string>()
  #requests = 0
  #isLowPriority = false

  /**
   * @param onQueued is called for work that is due for the host
   * @param steady the monotonic milliseconds of the queues' clock
   */
  constructor(
    newQueue: () => FairQueue<Work>,
    onQueued?: (key: string, work: Work) => void,
    steady = () => systemClock.steady(),
  ) {
    this.#steady = steady
    this.#onQueued = onQueued
    this.#queues = { down: newQueue(), up: newQueue(), events: newQueue(), requests: newQueue() }
  }

  /** Returns the queue of a direction. */
  of(direction: Direction): FairQueue<Work> {
    return this.#queues[direction]
  }

  /** Runs `run`, and queues the work that it adds at low priority, behind the new work of all tenants. */
  withLowPriority(run: () => void): void {
    this.#isLowPriority = true
    try {
      run()
    } finally {
      this.#isLowPriority = false
    }
  }

  /** Work of a stopped session never runs, and would replace the next session's work with the same key. */
  #add(queue: FairQueue<Work>, key: string, work: Work): void {
    if (work.session.stopped) return
    const { uid } = work.session.tenant
    if (queue === this.#queues.down) this.#onQueued?.(key, work)
    if (this.#isLowPriority) queue.addOld(uid, key, work)
    // A pod's own token is due only once its kubelet waits for it, so it overtakes the pods that are not on the host yet.
    else if (work.what === 'token' && work.use.pod !== undefined) queue.addFirst(uid, key, work)
    else queue.add(uid, key, work)
  }

  #addAfter(queue: FairQueue<Work>, key: string, work: Work, delayMs: number): void {
    if (!work.session.stopped) queue.addAfter(work.session.tenant.uid, key, work, delayMs)
  }

  addObject(direction: 'down' | 'up', session: Session, kind: SyncedKind, namespace: string, name: string): void {
    const work = { what: 'object', session, kind, namespace, name } as const
    this.#add(this.#queues[direction], `${kind}/${namespace}/${name}`, work)
  }

  /** Queues the copy of a host object's change to the tenant. */
  addHostChange(session: Session, kind: SyncedKind, namespace: string, name: string): void {
    const delay = this.#getBatchDelayMs(session)
    if (delay === 0) this.addObject('up', session, kind, namespace, name)
    else this.addAfter('up', { what: 'object', session, kind, namespace, name }, delay)
  }

  /**
   * Returns the time until the next batch for a tenant in a burst, and 0 for any other. Such a tenant waits for the host
   * anyway. The writes of a batch share commits and packets, and consecutive changes of one object become one.
   */
  #getBatchDelayMs(session: Session): number {
    if (this.#isLowPriority) return 0
    if (this.#queues.down.countDue(session.tenant.uid) + session.pendingPods.size < BURST_BACKLOG) {
      this.#burstStarts.delete(session)
      return 0
    }
    const now = this.#steady()
    const start = this.#burstStarts.get(session) ?? now
    this.#burstStarts.set(session, start)
    const intervalMs = now - start >= LONG_BURST_MS ? LONG_BATCH_INTERVAL_MS : BATCH_INTERVAL_MS
    return intervalMs - (now % intervalMs)
  }

  /** Queues an object after `delay` milliseconds. */
  addAfter(direction: Direction, work: Work & { readonly what: 'object' }, delay: number): void {
    const { kind, namespace, name } = work
    this.#addAfter(this.#queues[direction], `${kind}/${namespace}/${name}`, work, delay)
  }

  /** Runs `work` when the tenant's turn in the request queue comes. @throws SessionEndedError */
  runRequest<T>(session: Session, work: () => Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      if (session.stopped) throw new SessionEndedError()
      this.#waitingRequests.set(reject, session.tenant.uid)
      const run = (): Promise<void> => {
        this.#waitingRequests.delete(reject)
        return work().then(resolve, reject)
      }
      this.#queues.requests.add(session.tenant.uid, String(this.#requests++), { what: 'request', session, run })
    })
  }

  /**
   * Queues an object that another client has edited on the host. The delay limits the rate if the two keep reverting
   * each other.
   */
  addEdited(session: Session, kind: SyncedKind, namespace: string, name: string): void {
    const work = { what: 'object', session, kind, namespace, name } as const
    this.#addAfter(this.#queues.down, `${kind}/${namespace}/${name}`, work, EDIT_DELAY_MS)
  }

  addToken(session: Session, use: TokenUse): void {
    this.#add(this.#queues.down, `Token/${JSON.stringify(use)}`, { what: 'token', session, use })
  }

  addTrustBundle(session: Session, use: TrustUse): void {
    this.#add(this.#queues.down, `Trust/${trustKey(use)}`, { what: 'trust', session, use })
  }

  addCertificate(session: Session, use: CertificateUse): void {
    const key = `Certificate/${use.namespace}/${certificateKey(use)}`
    this.#add(this.#queues.down, key, { what: 'certificate', session, use })
  }

  /**
   * Queues a check of whether a host namespace is still needed. The delay merges a burst of deletions into one check.
   *
   * @param delay milliseconds
   */
  addNamespace(session: Session, name: string, delay: number = NAMESPACE_CHECK_DELAY_MS): void {
    const work = { what: 'namespace', session, name } as const
    this.#addAfter(this.#queues.down, `Namespace/${name}`, work, delay)
  }

  /** Queues the mirroring of the host's Service CIDRs. */
  addServiceCidrs(session: Session): void {
    this.#add(this.#queues.up, 'ServiceCIDR', { what: 'ranges', session })
  }

  /** Queues the mirroring of the host's classes, CRDs and `fromHost` objects. */
  addClasses(session: Session): void {
    this.#add(this.#queues.up, 'Classes', { what: 'classes', session })
  }

  /** Queues the sync of the rules `hostServices` and `publishedServices`. */
  addSharedServices(session: Session): void {
    this.#add(this.#queues.up, 'SharedServices', { what: 'sharedServices', session })
  }

  /** Queues work that queues other work. It makes no request, so it does not wait behind the work for the host. */
  addFanOut(session: Session, key: string, run: () => void): void {
    this.#add(this.#queues.up, `FanOut/${key}`, { what: 'fanOut', session, run })
  }

  /** Queues the marker that ends a tenant's initial sync. */
  addInitialSyncMarker(session: Session): void {
    this.#add(this.#queues.down, 'InitialSyncDone', { what: 'initialSyncDone', session })
  }

  /** Queues a check of whether a mirrored volume is still needed. */
  addVolume(session: Session, name: string): void {
    this.#add(this.#queues.up, `PersistentVolume/${name}`, { what: 'volume', session, name })
  }

  /** @param delay milliseconds */
  addVolumeAfter(session: Session, name: string, delay: number): void {
    this.#addAfter(this.#queues.up, `PersistentVolume/${name}`, { what: 'volume', session, name }, delay)
  }

  addNode(session: Session, name: string): void {
    this.#add(this.#queues.up, `Node/${name}`, { what: 'node', session, name })
  }

  /** @param delay milliseconds */
  addNodeAfter(session: Session, name: string, delay: number): void {
    if (delay <= 0) this.addNode(session, name)
    else this.#addAfter(this.#queues.up, `Node/${name}`, { what: 'node', session, name }, delay)
  }

  /** @param about the host object that the host's event is about */
  addEvent(session: Session, kind: SyncedKind, event: KubeObject, about: KubeObject): void {
    const { uid } = session.tenant
    if (this.#queues.events.length(uid) >= MAX_QUEUED_EVENTS) return
    const { namespace, name } = event.metadata
    const work = { what: 'event', session, kind, event, about } as const
    this.#addAfter(this.#queues.events, `${namespace!}/${name!}`, work, this.#getBatchDelayMs(session))
  }

  setWeight(uid: string, weight: number): void {
    for (const queue of Object.values(this.#queues)) queue.setWeight(uid, weight)
  }

  /** Whether a tenant has no running, due or delayed work. */
  isEmpty(uid: string): boolean {
    return Object.values(this.#queues).every((queue) => queue.getDelayMs(uid) === Infinity)
  }

  /** Forgets all work of a tenant. */
  remove(uid: string): void {
    for (const queue of Object.values(this.#queues)) queue.removeFlow(uid)
    for (const [reject, owner] of this.#waitingRequests) {
      if (owner !== uid) continue
      this.#waitingRequests.delete(reject)
      reject(new SessionEndedError())
    }
  }

  close(): void {
    for (const queue of Object.values(this.#queues)) queue.close()
    for (const reject of this.#waitingRequests.keys()) reject(new SessionEndedError())
  }
}
