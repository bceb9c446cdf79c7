/** Deletes all host objects of a virtual cluster. */
import { setTimeout as sleep } from 'node:timers/promises'
import { computeBackoffMs } from '../../machinery/backoff.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isEmptyButStuck } from '../host/namespace-termination.ts'
import { SUPPORT_KINDS, type Host, type HostKind } from '../host/host.ts'
import { labels } from '../identity.ts'
import type { HooksOf } from '../lifecycle/hooks.ts'

/** Initial delay before the host is listed again while the caches are behind it. */
const INITIAL_RETRY_DELAY_MS = 100
/** A kind that the host fails to list, such as one whose conversion webhook is down, delays a purge this long. */
const MAX_LISTING_WAIT_MS = 5000

type ObjectsOf = (kind: HostKind) => readonly KubeObject[]

export class Purger {
  readonly #host: Host
  readonly #hooksOf: HooksOf
  /** By cluster: wakes its purge when one of its host objects is added or deleted. */
  readonly #waiting = new Map<string, () => void>()

  constructor(host: Host, hooksOf: HooksOf) {
    this.#hooksOf = hooksOf
    this.#host = host
  }

  /** The ServiceAccount of pods is deleted last. */
  get #all(): readonly HostKind[] {
    return ['Namespace', ...this.#host.kinds.all, ...SUPPORT_KINDS.filter((kind) => kind !== 'Namespace')]
  }

  /** Deletes everything of a cluster from the host and waits until it is gone. */
  async purge(uid: string, signal?: AbortSignal): Promise<void> {
    /** Uids of the objects whose deletion has been requested and may still be in progress. */
    const requested = new Set<string>()
    if (this.#host.shards !== undefined) await this.#waitForLists()
    for (let retries = 0; ; retries++) {
      const pause = computeBackoffMs(retries, INITIAL_RETRY_DELAY_MS, 10_000)
      signal?.throwIfAborted()
      // Creations that were in flight when the cluster was removed may still succeed.
      await this.#host.waitForCreations(uid)
      while (!this.#isCacheEmpty(uid)) {
        await this.#delete(uid, (kind) => this.#host.listByTenant(kind, uid), requested)
        await this.#waitForChange(uid, requested, signal)
        signal?.throwIfAborted()
      }
      // Most virtual clusters never had a pod here.
      if (!this.#host.hasCreatedFor(uid)) return this.#host.forget(uid)
      // The caches may not show this process's latest writes yet, so the host is listed directly.
      const left = new Map<HostKind, KubeObject[]>()
      for (const kind of this.#all) {
        signal?.throwIfAborted()
        const objects = await this.#host.listLive(this.#host.resource(kind, uid), uid)
        left.set(
          kind,
          objects.filter((object) => !isEmptyStuckNamespace(kind, object)),
        )
      }
      if ([...left.values()].every((objects) => objects.length === 0)) return this.#host.forget(uid)
      await this.#delete(uid, (kind) => left.get(kind)!, requested)
      await sleep(pause, undefined, { ref: false })
    }
  }

  /** A takeover does not wait for the kinds of single tenants, so their caches may still lack the shard. */
  async #waitForLists(): Promise<void> {
    const lists = this.#all
      .filter((kind) => this.#host.isListing(kind))
      .map((kind) => this.#host.informers[kind].ready())
    if (lists.length > 0)
      await Promise.race([Promise.allSettled(lists), sleep(MAX_LISTING_WAIT_MS, undefined, { ref: false })])
  }

  async #delete(uid: string, objectsOf: ObjectsOf, requested: Set<string>): Promise<void> {
    for (const [kind, due] of this.#selectDeletions(objectsOf, requested)) {
      const { gracefulPurge } = this.#hooksOf(kind)
      await Promise.all(
        due.map((one) => gracefulPurge?.delete(one) ?? this.#host.delete(this.#host.resource(kind, uid), one)),
      )
      for (const { metadata } of due) requested.add(metadata.uid!)
    }
  }

  /**
   * Selects what to delete now. A host namespace takes its contents with it, but is deleted only after the pods are gone: the
   * host's namespace controller would sleep for half of the longest grace period, however fast the pods stop.
   */
  #selectDeletions(objectsOf: ObjectsOf, requested: ReadonlySet<string>): [HostKind, KubeObject[]][] {
    const own = new Set(objectsOf('Namespace').map(({ metadata }) => metadata.name!))
    const graceful = this.#all.filter((kind) => this.#hooksOf(kind).gracefulPurge !== undefined)
    const occupied = new Set(graceful.flatMap((kind) => objectsOf(kind)).map(({ metadata }) => metadata.namespace!))
    const isDue = (kind: HostKind, object: KubeObject): boolean => {
      const { uid, name, namespace = '', deletionTimestamp } = object.metadata
      if (requested.has(uid!)) return false
      const { gracefulPurge } = this.#hooksOf(kind)
      if (gracefulPurge !== undefined) return gracefulPurge.needsDeletion(object)
      return deletionTimestamp === undefined && (kind === 'Namespace' ? !occupied.has(name!) : !own.has(namespace))
    }
    return this.#all.map((kind) => [kind, objectsOf(kind).filter((object) => isDue(kind, object))])
  }

  /** Must be called when a host object is added or deleted. */
  notifyChange(object: KubeObject): void {
    this.#waiting.get(object.metadata.labels?.[labels.cluster] ?? '')?.()
  }

  /** Resolves when the caches hold no object of a cluster, or hold one whose deletion is now due. */
  async #waitForChange(uid: string, requested: ReadonlySet<string>, signal?: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const check = (): void => {
      if (this.#isCacheEmpty(uid) || this.#hasDueDeletions(uid, requested)) resolve()
    }
    let scheduled = false
    // Deletions come in bursts, so they are checked once per tick.
    const scheduleCheck = (): void => {
      if (scheduled) return
      scheduled = true
      setImmediate(() => {
        scheduled = false
        check()
      })
    }
    const aborted = (): void => resolve()
    if (signal?.aborted === true) return
    signal?.addEventListener('abort', aborted)
    this.#waiting.set(uid, scheduleCheck)
    try {
      check()
      await promise
    } finally {
      signal?.removeEventListener('abort', aborted)
      this.#waiting.delete(uid)
    }
  }

  #hasDueDeletions(uid: string, requested: ReadonlySet<string>): boolean {
    const deletions = this.#selectDeletions((kind) => this.#host.listByTenant(kind, uid), requested)
    return deletions.some(([, objects]) => objects.length > 0)
  }

  /** Whether the caches hold no object of a cluster. */
  #isCacheEmpty(uid: string): boolean {
    return this.#all.every((kind) =>
      this.#host.listByTenant(kind, uid).every((object) => isEmptyStuckNamespace(kind, object)),
    )
  }
}

/** A purge does not wait for an empty namespace that is stuck terminating, because its name is never reused. */
function isEmptyStuckNamespace(kind: HostKind, object: KubeObject): boolean {
  return kind === 'Namespace' && isEmptyButStuck(object)
}
