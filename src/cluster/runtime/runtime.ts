/** What all embedded clusters of a process share. */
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
  /** @default the process's clock */
  readonly clock?: Clock
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number
}

/** History older than this is forgotten (milliseconds), as etcd under a kube-apiserver does. */
export const HISTORY = 5 * 60_000
/** Milliseconds between looks at what grows old. */
const LOOK = 60_000
/** The history that each cluster keeps when memory is short. */
const SHORT_HISTORY_BYTES = 256 << 10
/** Memory is short for every process of a cgroup that has used this share of its limit. */
const CGROUP_SHARE = 0.85

export class Runtime {
  /** One timer for what grows old in all clusters of the process. */
  readonly #endLooks: () => void
  #stopMonitor: (() => void) | undefined
  readonly log: Log
  readonly store: Store
  readonly clock: Clock
  /** Milliseconds since the epoch. */
  readonly now: () => number
  readonly random: () => number
  readonly engine: ControllerEngine
  /** Of this process, for its operator. Tenants see their own cluster's requests only. */
  readonly registry: Registry = new Registry()
  /** Waits for the fair share, by cluster. */
  readonly metrics: WaitMetrics = waitMetrics(this.registry)
  readonly fairShare: FairShare
  /** To be told of requests. */
  readonly rest: Rest = new Rest()
  /** For clusters that run here. */
  readonly upkeep: Upkeep
  /** For clusters that were used before this process. */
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
    this.risers = new Risers((error) => options.log.error('a cluster does not begin yet', { error: String(error) }))
    this.#endLooks = every(this.clock, LOOK, () => {
      this.store.compact(HISTORY)
      // Scans read all that there is, whether or not there are requests.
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

  /** Ends the controllers and the store. Clusters must have been stopped. */
  async close(): Promise<void> {
    this.#endLooks()
    this.#stopMonitor?.()
    this.rest.close()
    await this.engine.close()
    await this.store.close()
  }
}
