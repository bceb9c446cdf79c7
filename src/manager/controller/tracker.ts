/** The reconciler's in-memory record of which state each VirtualCluster has, and which control planes run here. */
import type { Syncer } from '../../syncer/syncer.ts'
import { getUid, type ObjectUid, type StateId } from '../api/ids.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { ControlPlane } from '../engines/engine.ts'
import type { EngineSwitch, StopKind } from '../engines/switch.ts'
import type { DedicatedUnloader } from '../memory/dedicated-unloader.ts'
import type { DnsServers } from '../networking/dns-servers.ts'
import type { ExposureMonitor } from '../networking/exposure-monitor.ts'
import type { Coordinator } from '../replicas/coordinator.ts'
import type { Trials } from '../quarantine/trials.ts'
import type { SleepingClusters, SleepingEndpoint } from '../sleep/sleeping-clusters.ts'
import { keyOf } from '../state/registry.ts'
import type { ConfigReferences } from './config-references.ts'
import type { Initializer } from './initializer.ts'

/** A running control plane. Each fingerprint is the JSON of settings that were applied, and detects a change to them. */
export interface RunningCluster {
  readonly plane: ControlPlane
  /** Covers the immutable fields of the spec. A change is rejected. */
  readonly immutableFingerprint: string
  /** Covers the API server's settings. A change reconfigures or restarts the control plane. */
  controlPlaneFingerprint: string
  /** Covers the syncer's settings. A change, or undefined, adds the cluster to the syncer again. */
  readonly syncFingerprint: string | undefined
  weight: number
}

export interface ClusterTrackerOptions {
  readonly engine: EngineSwitch
  readonly syncer: Syncer
  readonly coordinator: Coordinator
  readonly dns: DnsServers
  readonly references: ConfigReferences
  readonly exposures: ExposureMonitor
  readonly initializer: Initializer
  readonly trials: Trials
  readonly sleeping: SleepingClusters
  /** Undefined if dedicated control planes never leave memory. */
  readonly unloader: DedicatedUnloader | undefined
}

export class ClusterTracker {
  readonly running = new Map<StateId, RunningCluster>()
  readonly #options: ClusterTrackerOptions
  /** The VirtualCluster that was last seen under each `namespace/name`. */
  readonly #byName = new Map<string, { readonly id: StateId; readonly uid: ObjectUid }>()
  readonly #stateIds = new Map<ObjectUid, StateId>()

  constructor(options: ClusterTrackerOptions) {
    this.#options = options
  }

  /** Records the state of a VirtualCluster. A recreated object replaces its predecessor of the same name. */
  track(object: VirtualCluster, id: StateId): void {
    const uid = getUid(object)
    const previous = this.#byName.get(keyOf(object))
    if (previous !== undefined && previous.uid !== uid) this.forgetUid(previous.uid)
    this.#byName.set(keyOf(object), { id, uid })
    this.#stateIds.set(uid, id)
  }

  /** Lists the `namespace/name` of the tracked VirtualClusters. */
  listNames(): string[] {
    return [...this.#byName.keys()]
  }

  /** @param key `namespace/name` */
  findPlane(key: string): ControlPlane | undefined {
    const id = this.#byName.get(key)?.id
    return id === undefined ? undefined : this.running.get(id)?.plane
  }

  /** @param key `namespace/name` */
  findSleepingEndpoint(key: string): SleepingEndpoint | undefined {
    const id = this.#byName.get(key)?.id
    return id === undefined ? undefined : this.#options.sleeping.find(id)
  }

  getStateId(uid: ObjectUid): StateId | undefined {
    return this.#stateIds.get(uid)
  }

  forgetUid(uid: ObjectUid): void {
    this.#options.references.forget(uid)
    this.#options.trials.forget(uid, this.#stateIds.get(uid))
    this.#stateIds.delete(uid)
  }

  /** @param key `namespace/name` */
  forgetName(key: string): void {
    this.#byName.delete(key)
  }

  /** Stops the syncing, DNS and endpoint checks of a control plane. The next reconciliation starts them again. */
  detach(id: StateId): void {
    const { syncer, dns, exposures } = this.#options
    syncer.remove(id)
    void dns.close(id)
    exposures.forget(id)
    this.#options.initializer.forget(id)
    this.#options.unloader?.forget(id)
    this.running.delete(id)
  }

  /** Detaches and stops a control plane. Its state is kept. */
  stop(id: StateId, kind?: StopKind): Promise<void> {
    this.detach(id)
    return this.#options.engine.stop(id, kind)
  }

  /** Lets the running requests of a tracked cluster finish, and resolves when another replica may take it. */
  async handOver(key: string): Promise<void> {
    const { id, uid } = this.#byName.get(key)!
    const { engine, syncer } = this.#options
    // A request that creates a Service needs the syncer.
    await this.running.get(id)?.plane.connections?.drain()
    this.forgetName(key)
    this.forgetUid(uid)
    this.detach(id)
    this.#options.sleeping.release(id)
    await Promise.all([syncer.fence(id), engine.handOver(id)])
  }

  /**
   * Stops serving a virtual cluster and deletes nothing. Another manager owns it now, or its object disappeared despite the
   * finalizer. Returns its state id if it was tracked.
   */
  async release(namespace: string, name: string): Promise<StateId | undefined> {
    const key = `${namespace}/${name}`
    const known = this.#byName.get(key)
    if (known === undefined) return undefined
    this.forgetName(key)
    this.forgetUid(known.uid)
    await this.stop(known.id)
    this.#options.sleeping.release(known.id)
    this.#options.coordinator.ports.refuse(key)
    return known.id
  }
}
