/** Takes what a virtual cluster has on the host away. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { Pod } from '../../controllers/objects.ts'
import { isTerminal } from '../../controllers/pods.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isHollow } from '../host/namespace-termination.ts'
import type { Host } from '../host/host.ts'
import { labels } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'

/** Milliseconds before the host is asked again while the caches do not show yet what it has, at first. */
const BEHIND = 100
/** A tenant cannot delay the pause or deletion of its cluster for longer than this. */
const MAX_GRACE_SECONDS = 600

type Kind = SyncedKind | 'Namespace' | 'ServiceAccount'
type ObjectsOf = (kind: Kind) => readonly KubeObject[]

export class Purges {
  readonly #host: Host
  readonly #all: readonly Kind[]
  /** Called when something of a cluster has come to the host, or gone from it. */
  readonly #waiting = new Map<string, () => void>()

  constructor(host: Host) {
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

  /**
   * Deletes the unfinished pods of a cluster from the host, and returns those that the host still listed. Finished pods stay:
   * they use no resources, and they hold the tenant's logs.
   */
  async withdraw(uid: string): Promise<readonly KubeObject[]> {
    await this.#host.settled(uid)
    const listed = await this.#host.left(resources.pods, uid)
    const pods = listed.filter((pod) => !isTerminal(pod) || pod.metadata.deletionTimestamp !== undefined)
    await Promise.all(pods.filter(needsDeletion).map((pod) => this.#deletePod(pod)))
    return pods
  }

  #deletePod(pod: KubeObject): Promise<void> {
    const wanted = pod.metadata.deletionGracePeriodSeconds ?? (pod as Pod).spec.terminationGracePeriodSeconds ?? 0
    return this.#host.delete(
      resources.pods,
      pod,
      wanted > MAX_GRACE_SECONDS ? { gracePeriodSeconds: MAX_GRACE_SECONDS } : {},
    )
  }

  #resource(kind: Kind): Resource {
    if (kind === 'Namespace') return resources.namespaces
    return kind === 'ServiceAccount' ? resources.serviceaccounts : this.#host.resource(kind)
  }

  async #delete(objectsOf: ObjectsOf, asked: Set<string>): Promise<void> {
    for (const [kind, doomed] of this.#selectDeletions(objectsOf, asked)) {
      await Promise.all(
        doomed.map((one) => (kind === 'Pod' ? this.#deletePod(one) : this.#host.delete(this.#resource(kind), one))),
      )
      for (const { metadata } of doomed) asked.add(metadata.uid!)
    }
  }

  /**
   * Selects what to delete now. A host namespace takes its contents with it, but is deleted only after the pods are gone: the
   * host's namespace controller would sleep for half of the longest grace period, however fast the pods stop.
   */
  #selectDeletions(objectsOf: ObjectsOf, asked: ReadonlySet<string>): [Kind, KubeObject[]][] {
    const own = new Set(objectsOf('Namespace').map(({ metadata }) => metadata.name!))
    const withPods = new Set(objectsOf('Pod').map(({ metadata }) => metadata.namespace!))
    const isDue = (kind: Kind, object: KubeObject): boolean => {
      const { uid, name, namespace = '', deletionTimestamp } = object.metadata
      if (asked.has(uid!)) return false
      if (kind === 'Pod') return needsDeletion(object)
      return deletionTimestamp === undefined && (kind === 'Namespace' ? !withPods.has(name!) : !own.has(namespace))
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

/** Whether a pod is not terminating yet, or with a grace period above the limit. */
function needsDeletion({ metadata }: KubeObject): boolean {
  return metadata.deletionTimestamp === undefined || (metadata.deletionGracePeriodSeconds ?? 0) > MAX_GRACE_SECONDS
}

/** Nobody is given a name of a namespace again, so that its empty shell is waited for by nobody. */
function isOver(kind: Kind, object: KubeObject): boolean {
  return kind === 'Namespace' && isHollow(object)
}
