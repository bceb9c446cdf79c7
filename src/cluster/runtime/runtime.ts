/** The services that all embedded clusters of a process share. */
import { DialPools } from '../../apiserver/dial/dialer.ts'
import { findCgroupGauge } from '../jobs/cgroup-memory.ts'
import { registerProcessMetrics } from './process-metrics.ts'
import { registerQueueMetrics } from './queue-metrics.ts'
import { FairShare } from '../../apiserver/fairshare/fairshare.ts'
import { Registry } from '../../apiserver/metrics/registry.ts'
import { waitMetrics, type WaitMetrics } from '../../apiserver/metrics/waits.ts'
import { TimeBudget } from '../../store/time-budget.ts'
import { every, systemClock, type Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import { ControllerEngine } from '../../controllers/engine.ts'
import { IdleGc } from './idle-gc.ts'
import { StartupQueue } from '../startup/queue.ts'
import type { Store } from '../../store/contract.ts'
import { shrinkDecoded } from '../../store/decoded.ts'
import { measureProcess, memoryPressure } from '../../store/pressure.ts'
import { MaintenanceScheduler } from './maintenance.ts'

export interface RuntimeOptions {
  readonly log: Log
  readonly store: Store
  /** @default the system clock */
  readonly clock?: Clock
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number
}

/** Older history is compacted, as kube-apiserver does with etcd. */
export const HISTORY_RETENTION_MS = 5 * 60_000
/** The interval of compaction and periodic tasks. */
const MAINTENANCE_INTERVAL_MS = 60_000
const TIMER_BUDGET_MS = 5
/** The history that each cluster keeps when memory is short. */
const SHORT_HISTORY_BYTES = 256 << 10
/** Memory is short for every process of a cgroup that has used this share of its limit. */
const CGROUP_SHARE = 0.85
/** The pool for connections and watches, as a share of the monitored threshold, and its minimum size. */
const CLIENT_POOL_SHARE = 1 / 6
const MIN_CLIENT_POOL_BYTES = 32 << 20

export class Runtime {
  /** Stops the one maintenance timer of the process. */
  readonly #stopMaintenance: () => void
  #stopMonitor: (() => void) | undefined
  #readThresholdBytes: () => number = () => Infinity
  /** Called right before work of a cluster starts or continues. */
  onTurn: ((cluster: string) => void) | undefined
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
  readonly idleGc: IdleGc = new IdleGc()
  /** For the work of timers that each cluster has. Node runs all timers that are due in one event-loop tick. */
  readonly timerBudget: TimeBudget = new TimeBudget(TIMER_BUDGET_MS, () => performance.now())
  /** Runs the periodic tasks of all clusters. */
  readonly maintenance: MaintenanceScheduler
  /** Staggers the start of clusters that an earlier process has used. */
  readonly startupQueue: StartupQueue
  /** Connections to webhooks and aggregated servers. */
  readonly dials: DialPools

  constructor(options: RuntimeOptions) {
    this.log = options.log
    this.store = options.store
    this.clock = options.clock ?? systemClock
    this.now = () => this.clock.now()
    this.random = options.random ?? Math.random
    const metrics = registerQueueMetrics(this.registry, () => this.engine.countDue())
    const onTurn = (cluster: string): void => this.onTurn?.(cluster)
    this.engine = new ControllerEngine({ log: options.log, metrics, onTurn, clock: this.clock, random: this.random })
    this.maintenance = new MaintenanceScheduler(options.log)
    this.startupQueue = new StartupQueue((error) =>
      options.log.error('failed to start a cluster or controller from the startup queue', { error: String(error) }),
    )
    this.#stopMaintenance = every(this.clock, MAINTENANCE_INTERVAL_MS, () => {
      this.store.compact(HISTORY_RETENTION_MS)
      // Periodic resyncs read every object, so they produce garbage even without requests.
      this.idleGc.touch()
      void this.maintenance.runDue(this.now())
    })
    registerProcessMetrics(this.registry)
    this.dials = new DialPools({ clock: this.clock })
    this.fairShare = new FairShare({
      clientPoolBytes: () => Math.max(MIN_CLIENT_POOL_BYTES, this.#readThresholdBytes() * CLIENT_POOL_SHARE),
      onTurn,
      onWait: (cluster, seconds) => this.metrics.waited(cluster, seconds),
      onStall: (cluster, seconds) => this.metrics.recordStall(cluster, seconds),
      onReject: (cluster, why) => this.metrics.recordRejection(cluster, why),
    })
  }

  /** Keeps the heap and buffers of this process under a threshold, and its cgroup under its limit: see store/pressure.ts. */
  monitorMemory(thresholdBytes: () => number): void {
    this.#stopMonitor?.()
    this.#readThresholdBytes = thresholdBytes
    const readCgroupShare = findCgroupGauge()
    const measure = (): number => Math.max(measureProcess(thresholdBytes()), (readCgroupShare?.() ?? 0) / CGROUP_SHARE)
    const stops = [
      memoryPressure.monitor({ measure, collect: () => this.idleGc.collectGarbage() }),
      memoryPressure.onShortage(() => {
        this.store.compact(HISTORY_RETENTION_MS, SHORT_HISTORY_BYTES)
        shrinkDecoded()
      }),
    ]
    this.#stopMonitor = () => stops.forEach((stop) => stop())
  }

  /** Stops the controllers and closes the store. All clusters must be stopped first. */
  async close(): Promise<void> {
    this.#stopMaintenance()
    this.#stopMonitor?.()
    this.idleGc.close()
    await this.engine.close()
    await this.store.close()
  }
}
