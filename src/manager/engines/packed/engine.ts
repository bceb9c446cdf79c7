/** The packed engine runs control planes in the manager's process. */
import type { Cluster } from '../../../cluster/contract.ts'
import { KUBERNETES_VERSION } from '../../../cluster/version.ts'
import type { ControlPlane, Engine, EngineTraits, StartSpec } from '../engine.ts'
import { PackedPlane, type PackedOptions } from './plane.ts'
import { PACKED_LEAD_MS } from './resident.ts'

export class PackedEngine implements Engine {
  readonly traits: EngineTraits = {
    startsLazily: true,
    unloadsInPlace: true,
    leadMs: PACKED_LEAD_MS,
    versions: [KUBERNETES_VERSION],
  }
  readonly #options: PackedOptions
  /** The cluster that was last started before its first request. Its data must not outlive its stop. */
  #startedEarly: WeakRef<Cluster> | undefined

  constructor(options: PackedOptions) {
    this.#options = options
  }

  async open(): Promise<void> {}

  place(): undefined {}

  async start(spec: StartSpec, signal: AbortSignal): Promise<ControlPlane> {
    const { budget, states, unloading } = this.#options
    const usage = await states.measure(spec.stateId, spec.incoming)
    // Opening the keyspace takes it from any other replica.
    signal.throwIfAborted()
    unloading?.unloader.makeRoom(() => budget.explainShortage(spec.stateId, 'packed', usage) === undefined)
    return PackedPlane.start(this.#options, spec, budget.admit(spec, 'packed', usage), this.#startEarly)
  }

  async vacate(): Promise<void> {}

  async close(): Promise<void> {
    this.#options.unloading?.unloader.close()
  }

  /**
   * A single new cluster is usually used right away, so it starts while its Secret is being written. Only one cluster
   * at a time starts early, so that unused clusters cost almost nothing.
   */
  readonly #startEarly = (cluster: Cluster): void => {
    if (!cluster.isAwaitingFirstUse || this.#startedEarly?.deref()?.isAwaitingFirstUse === true) return
    this.#startedEarly = new WeakRef(cluster)
    // Two ticks later, the commit is in flight.
    setImmediate(() => setImmediate(() => cluster.isAwaitingFirstUse && cluster.start()))
  }
}
