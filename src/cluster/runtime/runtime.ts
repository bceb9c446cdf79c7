/** The services that all embedded clusters of a process share. */
import { DialPools } from '../../apiserver/dial/dialler.ts'
import { findCgroupGauge } from '../cgroup-memory.ts'
import { processMetrics } from './process-metrics.ts'
import { queueMetrics } from './queue-metrics.ts'
import { FairShare } from '../../apiserver/fairshare/fairshare.ts'
import { Registry } from '../../apiserver/metrics/registry.ts'
import { waitMetrics, type WaitMetrics } from '../../apiserver/metrics/waits.ts'
import { every, systemClock, type Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import { ControllerEngine } from '../../controllers/engine.ts'
import { Rest } from './idle-gc.ts'
import { Risers } from '../startup/queue.ts'
import type { Store } from '../../store/contract.ts'
import { restDecoded } from '../../store/decoded.ts'
import { measureProcess, memoryPressure } from '../../store/pressure.ts'
import { Upkeep } from './maintenance.ts'

export interface RuntimeOptions {
  readonly log: Log
  readonly store: Store
  /** @default the system clock */
  readonly clock?: Clock
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number
}

/** Older history is compacted, as kube-apiserver does with etcd. */
export const HISTORY = 5 * 60_000
/** The interval of compaction and periodic tasks. */
const LOOK = 60_000
/** The history that each cluster keeps when memory is short. */
const SHORT_HISTORY_BYTES = 256 << 10
/** Memory is short for every process of a cgroup that has used this share of its limit. */
const CGROUP_SHARE = 0.85

export class Runtime {
  /** Stops the one maintenance timer of the process. */
  readonly #endLooks: () => void
  #stopMonitor: (() => void) | undefined
  readonly log: Log
  readonly store: Store
  readonly clock: Clock
  /** Milliseconds since the epoch. */
  readonly now: () => number
  readonly random: () => number
  readonly engine: ControllerEngine
  /** The metrics of this process, for the host administrator. Tenants see only the requests of their own cluster. */
  readonly registry: Registry = new Registry()
  /** The time that each cluster's requests wait for their fair share. */
  readonly metrics: WaitMetrics = waitMetrics(this.registry)
  readonly fairShare: FairShare
  /** Must be notified of each request. */
  readonly rest: Rest = new Rest()
  /** Runs the periodic tasks of all clusters. */
  readonly upkeep: Upkeep
  /** Staggers the start of clusters that an earlier process has used. */
  readonly risers: Risers
  /** Connections to webhooks and aggregated servers. */
  readonly dials: DialPools

  constructor(options: RuntimeOptions) {
    this.log = options.log
    this.store = options.store
    this.clock = options.clock ?? systemClock
    this.now = () => this.clock.now()
    this.random = options.random ?? Math.random
    const metrics = queueMetrics(this.registry, () => this.engine.backlog())
    this.engine = new ControllerEngine({ log: options.log, metrics, clock: this.clock, random: this.random })
    this.upkeep = new Upkeep(options.log)
    this.risers = new Risers((error) =>
      options.log.error('failed to start a cluster or controller from the startup queue', { error: String(error) }),
    )
    this.#endLooks = every(this.clock, LOOK, () => {
      this.store.compact(HISTORY)
      // Periodic resyncs read every object, so they produce garbage even without requests.
      this.rest.touch()
      void this.upkeep.look(this.now())
    })
    processMetrics(this.registry)
    this.dials = new DialPools({ clock: this.clock })
    this.fairShare = new FairShare({
      onWait: (cluster, seconds) => this.metrics.waited(cluster, seconds),
      onRefuse: (cluster, why) => this.metrics.refused(cluster, why),
    })
  }

  /** Keeps the heap and buffers of this process under a threshold, and its cgroup under its limit: see store/pressure.ts. */
  monitorMemory(thresholdBytes: () => number): void {
    this.#stopMonitor?.()
    const readCgroupShare = findCgroupGauge()
    const measure = (): number => Math.max(measureProcess(thresholdBytes()), (readCgroupShare?.() ?? 0) / CGROUP_SHARE)
    const stops = [
      memoryPressure.monitor({ measure, collect: () => this.rest.collectGarbage() }),
      memoryPressure.onShortage(() => {
        this.store.compact(HISTORY, SHORT_HISTORY_BYTES)
        restDecoded()
      }),
    ]
    this.#stopMonitor = () => stops.forEach((stop) => stop())
  }

  /** Stops the controllers and closes the store. All clusters must be stopped first. */
  async close(): Promise<void> {
    this.#endLooks()
    this.#stopMonitor?.()
    this.rest.close()
    await this.engine.close()
    await this.store.close()
  }
}
