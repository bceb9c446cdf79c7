/** The runtimes of this process, by name, by the uid of their object and by state id. */
import { forEachInBatches } from '../../client/batches.ts'
import { getUid, type ObjectUid, type StateId } from '../api/ids.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import { keyOf } from '../state/registry.ts'
import { ClusterRuntime, type RuntimeServices } from './cluster-runtime.ts'

export class Runtimes {
  readonly #byKey = new Map<string, ClusterRuntime>()
  readonly #byUid = new Map<ObjectUid, ClusterRuntime>()
  readonly #byId = new Map<StateId, ClusterRuntime>()
  /** Runtimes that wait for their last connections. The promises never reject. */
  readonly #closing = new Map<StateId, Promise<void>>()

  list(): ClusterRuntime[] {
    return [...this.#byKey.values()]
  }

  /** @param key `namespace/name` */
  findByKey(key: string): ClusterRuntime | undefined {
    return this.#byKey.get(key)
  }

  findByUid(uid: string): ClusterRuntime | undefined {
    return this.#byUid.get(uid as ObjectUid)
  }

  findById(id: string): ClusterRuntime | undefined {
    return this.#byId.get(id as StateId)
  }

  /** Returns the runtime of a VirtualCluster. A recreated object, or another state, replaces the runtime of its name. */
  async acquire(services: RuntimeServices, object: VirtualCluster, id: StateId): Promise<ClusterRuntime> {
    const uid = getUid(object)
    const known = this.#byKey.get(keyOf(object))
    if (known?.uid === uid && known.id === id) return known
    if (known !== undefined) await this.close(known)
    await this.#closing.get(id)
    const { namespace = '', name = '' } = object.metadata
    const runtime = new ClusterRuntime(services, id, uid, { namespace, name })
    this.#byKey.set(runtime.key, runtime)
    this.#byUid.set(uid, runtime)
    this.#byId.set(id, runtime)
    return runtime
  }

  /** The only way in which a cluster leaves this process. It keeps the cluster's data and host objects. */
  async close(runtime: ClusterRuntime): Promise<void> {
    const { id, uid, key } = runtime
    if (runtime.isClosed) return this.#closing.get(id)
    this.#byKey.delete(key)
    this.#byUid.delete(uid)
    this.#byId.delete(id)
    // Only the release of the keyspace can fail, and the store reports its own failures.
    const closed = runtime.close().catch(() => undefined)
    this.#closing.set(id, closed)
    await closed
    this.#closing.delete(id)
  }

  /** Resolves when another replica may take the cluster, which is before its last connections have closed. */
  async handOver(runtime: ClusterRuntime): Promise<void> {
    await runtime.handOver()
    void this.close(runtime)
  }

  async closeAll(): Promise<void> {
    await Promise.all([forEachInBatches(this.list(), (runtime) => this.close(runtime)), ...this.#closing.values()])
  }
}
