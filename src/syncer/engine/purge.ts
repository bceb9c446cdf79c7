/** Takes what a virtual cluster has on the host away. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isHollow } from '../host/namespace-termination.ts'
import type { Host } from '../host/host.ts'
import { labels } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { HooksOf } from '../lifecycle/hooks.ts'

/** Milliseconds before the host is asked again while the caches do not show yet what it has, at first. */
const BEHIND = 100

type Kind = SyncedKind | 'Namespace' | 'ServiceAccount'
type ObjectsOf = (kind: Kind) => readonly KubeObject[]

export class Purges {
  readonly #host: Host
  readonly #hooksOf: HooksOf
  readonly #all: readonly Kind[]
  /** Called when something of a cluster has come to the host, or gone from it. */
  readonly #waiting = new Map<string, () => void>()

  constructor(host: Host, hooksOf: HooksOf) {
    this.#hooksOf = hooksOf
    this.#host = host
    this.#all = ['Namespace', ...host.kinds.all, 'ServiceAccount']
  }

  /** Deletes everything of a cluster from the host and waits until it is gone. */
  async purge(uid: string, signal?: AbortSignal): Promise<void> {
    /** Uids of what was deleted, which may take its time. */
    const asked = new Set<string>()
    for (let pause = BEHIND; ; pause = Math.min(pause * 2, 10_000)) {
      signal?.throwIfAborted()
      // What was being made when the cluster was removed comes into being yet.
      await this.#host.settled(uid)
      while (!this.#unseen(uid)) {
        await this.#delete((kind) => this.#host.ofTenant(kind, uid), asked)
        await this.#change(uid, asked, signal)
        signal?.throwIfAborted()
      }
      // Most virtual clusters never had a pod here.
      if (!this.#host.wrote(uid)) return
      // Caches may be behind what this process wrote: the host itself has the last word.
      const left = new Map<Kind, KubeObject[]>()
      for (const kind of this.#all) {
        signal?.throwIfAborted()
        const objects = await this.#host.left(this.#resource(kind), uid)
        left.set(
          kind,
          objects.filter((object) => !isOver(kind, object)),
        )
      }
      if ([...left.values()].every((objects) => objects.length === 0)) return this.#host.forget(uid)
      await this.#delete((kind) => left.get(kind)!, asked)
      await sleep(pause, undefined, { ref: false })
    }
  }

  #resource(kind: Kind): Resource {
    if (kind === 'Namespace') return resources.namespaces
    return kind === 'ServiceAccount' ? resources.serviceaccounts : this.#host.resource(kind)
  }

  async #delete(objectsOf: ObjectsOf, asked: Set<string>): Promise<void> {
    for (const [kind, doomed] of this.#selectDeletions(objectsOf, asked)) {
      const { gracefulPurge } = this.#hooksOf(kind)
      await Promise.all(doomed.map((one) => gracefulPurge?.delete(one) ?? this.#host.delete(this.#resource(kind), one)))
      for (const { metadata } of doomed) asked.add(metadata.uid!)
    }
  }

  /**
   * Selects what to delete now. A host namespace takes its contents with it, but is deleted only after the pods are gone: the
   * host's namespace controller would sleep for half of the longest grace period, however fast the pods stop.
   */
  #selectDeletions(objectsOf: ObjectsOf, asked: ReadonlySet<string>): [Kind, KubeObject[]][] {
    const own = new Set(objectsOf('Namespace').map(({ metadata }) => metadata.name!))
    const graceful = this.#all.filter((kind) => this.#hooksOf(kind).gracefulPurge !== undefined)
    const occupied = new Set(graceful.flatMap((kind) => objectsOf(kind)).map(({ metadata }) => metadata.namespace!))
    const isDue = (kind: Kind, object: KubeObject): boolean => {
      const { uid, name, namespace = '', deletionTimestamp } = object.metadata
      if (asked.has(uid!)) return false
      const { gracefulPurge } = this.#hooksOf(kind)
      if (gracefulPurge !== undefined) return gracefulPurge.needsDeletion(object)
      return deletionTimestamp === undefined && (kind === 'Namespace' ? !occupied.has(name!) : !own.has(namespace))
    }
    return this.#all.map((kind) => [kind, objectsOf(kind).filter((object) => isDue(kind, object))])
  }

  /** An object has come to the host, or gone from it. */
  changed(object: KubeObject): void {
    this.#waiting.get(object.metadata.labels?.[labels.cluster] ?? '')?.()
  }

  /** Resolves when the caches show nothing of a cluster, or something that was not deleted yet. */
  async #change(uid: string, asked: ReadonlySet<string>, signal?: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const check = (): void => {
      if (this.#unseen(uid) || this.#fresh(uid, asked)) resolve()
    }
    let looking = false
    // Much goes in one moment, and is looked at once.
    const soon = (): void => {
      if (looking) return
      looking = true
      setImmediate(() => {
        looking = false
        check()
      })
    }
    const aborted = (): void => resolve()
    if (signal?.aborted === true) return
    signal?.addEventListener('abort', aborted)
    this.#waiting.set(uid, soon)
    try {
      check()
      await promise
    } finally {
      signal?.removeEventListener('abort', aborted)
      this.#waiting.delete(uid)
    }
  }

  #fresh(uid: string, asked: ReadonlySet<string>): boolean {
    const deletions = this.#selectDeletions((kind) => this.#host.ofTenant(kind, uid), asked)
    return deletions.some(([, objects]) => objects.length > 0)
  }

  /** Whether the caches show nothing of a cluster. */
  #unseen(uid: string): boolean {
    return this.#all.every((kind) => this.#host.ofTenant(kind, uid).every((object) => isOver(kind, object)))
  }
}

/** Nobody is given a name of a namespace again, so that its empty shell is waited for by nobody. */
function isOver(kind: Kind, object: KubeObject): boolean {
  return kind === 'Namespace' && isHollow(object)
}
