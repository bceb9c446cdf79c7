/**
 * Adds the shard label to the host objects that a single manager or an earlier release has written. It also removes a wrong
 * label from the object of another replica, which then sees it again.
 */
import type { Resource } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { identityOf, labels } from '../identity.ts'
import { ClusterMovedError } from './cluster-moved.ts'
import type { Host, HostKind } from './host.ts'
import type { HostShards } from './shards.ts'

export class ShardLabeller {
  /** The patches that have failed. */
  failureCount = 0
  readonly #host: Host
  readonly #shards: HostShards
  readonly #onError: (error: unknown) => void
  /** Versions of objects whose patch the host has rejected. */
  readonly #rejected = new WeakSet<KubeObject>()
  #isRunning = false
  #isDue = false
  #isStopped = false

  /** @param onError receives the first failure of a pass */
  constructor(host: Host, shards: HostShards, onError: (error: unknown) => void) {
    this.#host = host
    this.#shards = shards
    this.#onError = onError
  }

  /** Patches one object at a time, so that the work of tenants does not wait. Never rejects. */
  async run(): Promise<void> {
    this.#isDue = true
    if (this.#isRunning) return
    this.#isRunning = true
    while (this.#isDue) {
      this.#isDue = false
      await this.#labelAll().catch((error: unknown) => this.#isStopped || this.#onError(error))
    }
    this.#isRunning = false
  }

  stop(): void {
    this.#isStopped = true
  }

  async #labelAll(): Promise<void> {
    let rejection: StatusError | undefined
    for (const [kind, object] of this.#listDue()) {
      if (this.#isStopped) return
      const cluster = object.metadata.labels![labels.cluster]!
      const shard = this.#shards.findHeld(cluster)
      if (shard === undefined && !this.#shards.isMislabelled(object)) continue
      try {
        await this.#setLabel(this.#host.resource(kind, cluster), object, shard)
      } catch (error) {
        if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) continue
        // A handover fences a cluster before it gives up the shard.
        if (error instanceof ClusterMovedError || this.#shards.findHeld(cluster) !== shard) continue
        this.failureCount++
        if (!(error instanceof StatusError) || error.code === 429 || error.code >= 500) throw error
        this.#rejected.add(object)
        rejection ??= error
      }
    }
    if (rejection !== undefined) throw rejection
  }

  #setLabel(resource: Resource, object: KubeObject, shard: string | undefined): Promise<KubeObject> {
    const { namespace, name, uid } = object.metadata
    const body = { metadata: { uid, labels: { [labels.shard]: shard ?? null } } }
    if (shard !== undefined) return this.#host.patch(resource, object, 'merge', body)
    // A former holder is fenced off from the cluster's objects, but a removal can only show an object to more replicas.
    return this.#host.client.patch(
      resource,
      name!,
      { type: 'merge', body },
      namespace === undefined ? {} : { namespace },
    )
  }

  /** Objects without an identity are left alone: they are few, and a host controller may own their labels. */
  #listDue(): [HostKind, KubeObject][] {
    const shards = new Map<string, string | undefined>()
    const isDue = (object: KubeObject): boolean => {
      const cluster = identityOf(object)?.tenant
      if (cluster === undefined || object.metadata.deletionTimestamp !== undefined) return false
      if (!shards.has(cluster)) shards.set(cluster, this.#shards.findHeld(cluster))
      const shard = shards.get(cluster)
      if (this.#rejected.has(object)) return false
      return shard === undefined ? this.#shards.isMislabelled(object) : object.metadata.labels![labels.shard] !== shard
    }
    return this.#host.allKinds.flatMap((kind) =>
      (this.#host.informers[kind].list() as KubeObject[])
        .filter(isDue)
        .map((object): [HostKind, KubeObject] => [kind, object]),
    )
  }
}
