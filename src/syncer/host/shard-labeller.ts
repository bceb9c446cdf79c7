/** Adds the shard label to the host objects that a single manager or an earlier release has written. */
import type { KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { identityOf, labels } from '../identity.ts'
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
    for (const [kind, object] of this.#listUnlabelled()) {
      if (this.#isStopped) return
      const cluster = object.metadata.labels![labels.cluster]!
      const shard = this.#shards.findHeld(cluster)
      if (shard === undefined) continue
      const metadata = { uid: object.metadata.uid, labels: { [labels.shard]: shard } }
      try {
        await this.#host.patch(this.#host.resource(kind, cluster), object, 'merge', { metadata })
      } catch (error) {
        if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) continue
        if (this.#shards.findHeld(cluster) === undefined) continue
        this.failureCount++
        if (!(error instanceof StatusError) || error.code === 429 || error.code >= 500) throw error
        this.#rejected.add(object)
        rejection ??= error
      }
    }
    if (rejection !== undefined) throw rejection
  }

  /** Objects without an identity are left alone: they are few, and a host controller may own their labels. */
  #listUnlabelled(): [HostKind, KubeObject][] {
    const shards = new Map<string, string | undefined>()
    const isUnlabelled = (object: KubeObject): boolean => {
      const cluster = identityOf(object)?.tenant
      if (cluster === undefined || object.metadata.deletionTimestamp !== undefined) return false
      if (!shards.has(cluster)) shards.set(cluster, this.#shards.findHeld(cluster))
      const shard = shards.get(cluster)
      return shard !== undefined && object.metadata.labels![labels.shard] !== shard && !this.#rejected.has(object)
    }
    return this.#host.allKinds.flatMap((kind) =>
      (this.#host.informers[kind].list() as KubeObject[])
        .filter(isUnlabelled)
        .map((object): [HostKind, KubeObject] => [kind, object]),
    )
  }
}
