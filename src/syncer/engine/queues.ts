/** What is to be done for tenants: fair queues by direction, and the keys under which work waits in them. */
import type { FairQueue } from '../../client/queue.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { Session } from '../tenant/session.ts'
import { certificateKey, type CertificateUse } from '../resources/projected/certificate-use.ts'
import type { TokenUse } from '../resources/projected/token-use.ts'
import { trustKey, type TrustUse } from '../resources/projected/trust-use.ts'

export type Direction = 'down' | 'up' | 'events' | 'requests'

/** One piece of work. Only names, but for events: state is read when the work is done. */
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
  /** Everything that a start found has been looked at. */
  | { readonly what: 'reviewed'; readonly session: Session }
  | { readonly what: 'volume'; readonly session: Session; readonly name: string }
  | { readonly what: 'namespace'; readonly session: Session; readonly name: string }
  | { readonly what: 'token'; readonly session: Session; readonly use: TokenUse }
  | { readonly what: 'trust'; readonly session: Session; readonly use: TrustUse }
  | { readonly what: 'certificate'; readonly session: Session; readonly use: CertificateUse }
  | {
      readonly what: 'event'
      readonly session: Session
      readonly kind: SyncedKind
      /** Of the host: it is kept nowhere else. */
      readonly event: KubeObject
      readonly about: KubeObject
    }
  /** Something that a request of the tenant waits for. Never rejects. */
  | { readonly what: 'request'; readonly session: Session; readonly run: () => Promise<void> }

/** Milliseconds after which somebody else's change of a host object is looked at. */
const EDIT_PAUSE = 500
/** Milliseconds after which it is looked whether a host namespace is still needed. */
const NAMESPACE_PAUSE = 20
/** Events of one tenant that may wait: they are news, and what is behind them is in the objects. */
const MAX_EVENTS = 1000

export class Queues {
  readonly #queues: Readonly<Record<Direction, FairQueue<Work>>>
  readonly #onQueued: ((key: string, work: Work) => void) | undefined
  #requests = 0
  #reviewing = false

  /** @param onQueued is called for work that is due for the host */
  constructor(newQueue: () => FairQueue<Work>, onQueued?: (key: string, work: Work) => void) {
    this.#onQueued = onQueued
    this.#queues = { down: newQueue(), up: newQueue(), events: newQueue(), requests: newQueue() }
  }

  /** What the workers of a direction take from. */
  of(direction: Direction): FairQueue<Work> {
    return this.#queues[direction]
  }

  /** What is added meanwhile was there before: what is new, of whichever tenant, goes first. */
  review(run: () => void): void {
    this.#reviewing = true
    try {
      run()
    } finally {
      this.#reviewing = false
    }
  }

  #add(queue: FairQueue<Work>, uid: string, key: string, work: Work): void {
    if (queue === this.#queues.down) this.#onQueued?.(key, work)
    if (this.#reviewing) queue.addOld(uid, key, work)
    else queue.add(uid, key, work)
  }

  object(direction: 'down' | 'up', session: Session, kind: SyncedKind, namespace: string, name: string): void {
    const work = { what: 'object', session, kind, namespace, name } as const
    this.#add(this.#queues[direction], session.tenant.uid, `${kind}/${namespace}/${name}`, work)
  }

  /** The same again after so many milliseconds. */
  later(direction: Direction, work: Work & { readonly what: 'object' }, delay: number): void {
    const { session, kind, namespace, name } = work
    this.#queues[direction].addAfter(session.tenant.uid, `${kind}/${namespace}/${name}`, work, delay)
  }

  /** Does something in the tenant's turn. */
  request<T>(session: Session, work: () => Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const run = () => work().then(resolve, reject)
      this.#queues.requests.add(session.tenant.uid, String(this.#requests++), { what: 'request', session, run })
    })
  }

  /** Somebody else changed a host object: what is the tenant's is put right, though not in a fight without end. */
  edited(session: Session, kind: SyncedKind, namespace: string, name: string): void {
    const work = { what: 'object', session, kind, namespace, name } as const
    this.#queues.down.addAfter(session.tenant.uid, `${kind}/${namespace}/${name}`, work, EDIT_PAUSE)
  }

  token(session: Session, use: TokenUse): void {
    this.#add(this.#queues.down, session.tenant.uid, `Token/${JSON.stringify(use)}`, { what: 'token', session, use })
  }

  trust(session: Session, use: TrustUse): void {
    this.#add(this.#queues.down, session.tenant.uid, `Trust/${trustKey(use)}`, { what: 'trust', session, use })
  }

  certificate(session: Session, use: CertificateUse): void {
    const key = `Certificate/${use.namespace}/${certificateKey(use)}`
    this.#add(this.#queues.down, session.tenant.uid, key, { what: 'certificate', session, use })
  }

  /**
   * Looks whether a host namespace is still needed, once for much that goes in one moment.
   *
   * @param delay milliseconds
   */
  namespace(session: Session, name: string, delay: number = NAMESPACE_PAUSE): void {
    const work = { what: 'namespace', session, name } as const
    this.#queues.down.addAfter(session.tenant.uid, `Namespace/${name}`, work, delay)
  }

  /** Shows the tenant the host's ranges of cluster IPs. */
  ranges(session: Session): void {
    this.#add(this.#queues.up, session.tenant.uid, 'ServiceCIDR', { what: 'ranges', session })
  }

  /** Shows the tenant the classes that the host offers. */
  classes(session: Session): void {
    this.#add(this.#queues.up, session.tenant.uid, 'Classes', { what: 'classes', session })
  }

  /** Notes when what waits on the way down has been done. */
  reviewed(session: Session): void {
    this.#add(this.#queues.down, session.tenant.uid, 'Reviewed', { what: 'reviewed', session })
  }

  /** Looks whether a tenant's view of a volume is still needed. */
  volume(session: Session, name: string): void {
    this.#add(this.#queues.up, session.tenant.uid, `PersistentVolume/${name}`, { what: 'volume', session, name })
  }

  node(session: Session, name: string): void {
    this.#add(this.#queues.up, session.tenant.uid, `Node/${name}`, { what: 'node', session, name })
  }

  /** @param delay milliseconds */
  nodeLater(session: Session, name: string, delay: number): void {
    if (delay <= 0) this.node(session, name)
    else this.#queues.up.addAfter(session.tenant.uid, `Node/${name}`, { what: 'node', session, name }, delay)
  }

  /** @param about the host object that the host's event is about */
  event(session: Session, kind: SyncedKind, event: KubeObject, about: KubeObject): void {
    const { uid } = session.tenant
    if (this.#queues.events.length(uid) >= MAX_EVENTS) return
    const { namespace, name } = event.metadata
    this.#queues.events.add(uid, `${namespace!}/${name!}`, { what: 'event', session, kind, event, about })
  }

  setWeight(uid: string, weight: number): void {
    for (const queue of Object.values(this.#queues)) queue.setWeight(uid, weight)
  }

  /** Forgets all work of a tenant. */
  remove(uid: string): void {
    for (const queue of Object.values(this.#queues)) queue.removeFlow(uid)
  }

  close(): void {
    for (const queue of Object.values(this.#queues)) queue.close()
  }
}
