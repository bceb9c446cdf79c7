/** The metrics that describe the whole installation. Of several replicas, the one that runs the singletons reports them. */
import type { Gauge, ListSeries } from '../../apiserver/metrics/family.ts'
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { Clock } from '../../client/clock.ts'
import type { Informer } from '../../client/contract.ts'
import type { Store } from '../../store/contract.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import { keyOf, REGISTRY_KEYSPACE } from './registry.ts'
import { advanceStoreMark, type StoreMarkOptions } from './store-mark.ts'

/** After a crash, a restore that loses less than this can go unnoticed. */
const MARK_INTERVAL_MS = 60_000
/** An unavailable host or database must not delay a shutdown. */
const LAST_MARK_TIMEOUT_MS = 1000

export interface MonitorOptions extends Omit<StoreMarkOptions, 'installation'> {
  readonly virtualClusters: Informer<VirtualCluster>
  readonly store: Store
  readonly clock: Clock
  readonly history?: { readonly restoreNoticedAt: number } | undefined
}

export class InstallationMonitor {
  readonly #marksStore: boolean
  readonly #restored: Gauge
  #running: MonitorOptions | undefined

  /** @param marksStore false where the host shares the process, and is restored together with the store */
  constructor(registry: Registry, marksStore: boolean) {
    this.#marksStore = marksStore
    this.#restored = registry.gauge({
      name: 'tenantry_store_restore_timestamp_seconds',
      help: 'When a manager last noticed that its store was restored from an earlier copy; 0 if never.',
    })
    registry.gauge(
      {
        name: 'tenantry_host_restore_timestamp_seconds',
        help: 'When a manager last noticed that the host was restored from a snapshot; 0 if never.',
      },
      () => (this.#running?.history?.restoreNoticedAt ?? 0) / 1000,
    )
    registry.gauge(
      { name: 'tenantry_blocked_deletions', help: 'VirtualClusters that have status.deletionBlocked.' },
      () => this.#running?.virtualClusters.list().filter(({ status }) => status?.deletionBlocked).length ?? 0,
    )
    registry.addListedGauge(
      {
        name: 'tenantry_virtual_cluster_status',
        help: '1 for the phase of a virtual cluster and the reason of its condition Ready. One replica reports all clusters.',
        labels: ['virtual_cluster', 'phase', 'reason'],
      },
      () => this.#listSeries((object) => [listStatusLabels(object)]),
    )
    registry.addListedGauge(
      {
        name: 'tenantry_virtual_cluster_access_failing',
        help: '1 if the condition Exposed or KubeconfigsWritten of a virtual cluster reports a failure; during a pause, only NotRenewed counts. One replica reports all clusters.',
        labels: ['virtual_cluster', 'condition', 'reason'],
      },
      () => this.#listSeries(listAccessFailures),
    )
  }

  *#listSeries(listLabels: (object: VirtualCluster) => string[][]): ReturnType<ListSeries> {
    for (const object of this.#running?.virtualClusters.list() ?? [])
      for (const labels of listLabels(object)) yield [labels, 1]
  }

  /** Returns a function that stops the monitor. */
  start(options: MonitorOptions): () => Promise<void> {
    this.#running = options
    const stopMarking = this.#marksStore ? this.#startMarking(options) : undefined
    return async () => {
      this.#running = undefined
      await stopMarking?.()
    }
  }

  /** Marks begin with the first virtual cluster, because an empty installation has nothing to lose. */
  #startMarking(options: MonitorOptions): () => Promise<void> {
    const { virtualClusters, clock } = options
    let marking: Promise<void> | undefined
    let cancelTimer: (() => void) | undefined
    const tick = (): void => {
      marking ??= this.#mark(options).finally(() => (marking = undefined))
      cancelTimer = clock.after(MARK_INTERVAL_MS, tick)
    }
    const unsubscribe = virtualClusters.onEvent(() => void (cancelTimer === undefined && tick()))
    return async () => {
      unsubscribe()
      if (cancelTimer === undefined) return
      cancelTimer()
      const timeout = Promise.withResolvers<void>()
      const cancelTimeout = clock.after(LAST_MARK_TIMEOUT_MS, timeout.resolve)
      await Promise.race([Promise.resolve(marking).then(() => this.#mark(options)), timeout.promise])
      cancelTimeout()
    }
  }

  async #mark(options: MonitorOptions): Promise<void> {
    try {
      const { seed: installation } = (await options.store.describe(REGISTRY_KEYSPACE))!
      this.#restored.set((await advanceStoreMark({ ...options, installation }, options.clock.now())) / 1000)
    } catch (error) {
      options.log.warn(
        'cannot update the mark on the host that detects a restored store; check the host and the store if this repeats',
        { error: String(error) },
      )
    }
  }
}

function listStatusLabels(object: VirtualCluster): string[] {
  const { phase = 'Pending', conditions } = object.status ?? {}
  return [keyOf(object), phase, conditions?.find(({ type }) => type === 'Ready')?.reason ?? '']
}

function listAccessFailures(object: VirtualCluster): string[][] {
  // A pause leaves only the renewal of tokens running, so no repair could end another failure.
  const isPaused = object.status?.phase === 'Paused'
  return (object.status?.conditions ?? [])
    .filter(({ type, status }) => (type === 'Exposed' || type === 'KubeconfigsWritten') && status === 'False')
    .filter(({ reason }) => (isPaused ? reason === 'NotRenewed' : reason !== 'NamesOnly' && reason !== 'Importing'))
    .map(({ type, reason }) => [keyOf(object), type, reason])
}
