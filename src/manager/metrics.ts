/** The manager's own metrics: how long the syncer's work waits, and how much data virtual clusters store. */
import type { Registry } from '../apiserver/metrics/registry.ts'
import type { Syncer } from '../syncer/syncer.ts'
import type { Tenant } from '../syncer/types.ts'
import type { Direction } from '../syncer/work/queues.ts'
import { ENGINE_NAMES, type EngineName } from './api/auto-engine.ts'
import type { VirtualClusterClass } from './api/class.ts'
import type { CopyAdmission } from './backup/copy-admission.ts'
import type { MemoryBudget } from './memory/budget.ts'

const WAIT_BUCKETS_SECONDS = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60]
const DIRECTIONS: readonly Direction[] = ['down', 'up', 'events', 'requests']

export interface SyncerMetrics {
  observeWait(direction: Direction, tenant: Tenant, milliseconds: number): void
  /** Deletes the series of a removed tenant. */
  forget(tenant: Tenant): void
}

export function syncerMetrics(registry: Registry): SyncerMetrics {
  const waits = registry.histogram({
    name: 'tenantry_syncer_queue_wait_seconds',
    help: "Time that a virtual cluster's work items waited in the syncer's queues, by direction (down: to the host, up: to the tenant).",
    labels: ['virtual_cluster', 'direction'],
    buckets: WAIT_BUCKETS_SECONDS,
    series: Infinity,
  })
  const label = (tenant: Tenant): string => `${tenant.namespace}/${tenant.name}`
  return {
    observeWait: (direction, tenant, milliseconds) => waits.observe(milliseconds / 1000, [label(tenant), direction]),
    forget(tenant) {
      for (const direction of DIRECTIONS) waits.delete([label(tenant), direction])
    },
  }
}

/** Registers the metrics of data that is kept out of a virtual cluster or off the host. */
export function registerAdmissionMetrics(
  registry: Registry,
  getManager: () => { readonly syncer: Syncer; readonly copies: CopyAdmission },
): void {
  registry.gauge(
    {
      name: 'tenantry_syncer_held_back_objects',
      help: 'Objects that the quota or the limits of their virtual cluster keep off the host.',
    },
    () => getManager().syncer.countHeldBack(),
  )
  registry.gauge(
    {
      name: 'tenantry_syncer_lost_claims',
      help: 'Claims of synced virtual clusters whose host claim is missing. See the condition ClaimsLost.',
    },
    () => {
      const { syncer } = getManager()
      return syncer.known().reduce((sum, { uid }) => sum + (syncer.countLostClaims(uid) ?? 0), 0)
    },
  )
  registry.gauge(
    {
      name: 'tenantry_syncer_guessed_pod_ranges',
      help: 'Ranges that network isolation has guessed, because pods are outside the known pod ranges. See the condition PodRangesKnown.',
    },
    () => getManager().syncer.guessedPodRangeCount,
  )
  registry.counter(
    {
      name: 'tenantry_syncer_endpoint_check_failures_total',
      help: "Failed checks that the endpoints of a paused, sleeping or unloaded virtual cluster do not lead to others' pods.",
    },
    () => getManager().syncer.endpointCheckFailures,
  )
  registry.counter(
    {
      name: 'tenantry_syncer_budget_exceeded_total',
      help: 'Warnings about tenant objects whose translation needs too much work, or whose result is too large.',
    },
    () => getManager().syncer.budgetsExceeded,
  )
  registry.counter(
    { name: 'tenantry_copies_rejected_total', help: 'Attempts to fork or restore whose data did not pass its check.' },
    () => getManager().copies.rejectedCount,
  )
}

/** Returns the function that counts a move. */
export function registerEngineMetrics(registry: Registry, countPending: () => number): (to: EngineName) => void {
  const help =
    'Virtual clusters with spec.engine auto that stay packed, because their dedicated control plane has not started.'
  registry.gauge({ name: 'tenantry_auto_engine_pending_moves', help }, countPending)
  const moves = registry.counter({
    name: 'tenantry_auto_engine_moves_total',
    help: 'Moves of virtual clusters with spec.engine auto, by the new engine.',
    labels: ['engine'],
  })
  return (to) => moves.add([to])
}

/** Returns the function that counts an exit. */
export function registerExitMetric(registry: Registry): (engine: EngineName) => void {
  const exits = registry.counter({
    name: 'tenantry_control_plane_exits_total',
    help: 'Restarts of control planes that have crashed or stopped responding, by engine. See the event ControlPlaneExited.',
    labels: ['engine'],
  })
  // Without a sample of zero, increase() would miss the first exit.
  for (const engine of ENGINE_NAMES) exits.add([engine], 0)
  return (engine) => exits.add([engine])
}

export function registerReconcileMetric(registry: Registry, countQueued: () => number): void {
  const help = 'Virtual clusters that wait for a worker to reconcile them, as after a restart or a class change.'
  registry.gauge({ name: 'tenantry_reconcile_queue_depth', help }, countQueued)
}

export function registerOrphanMetric(registry: Registry, countOrphans: () => number): void {
  const help = 'Stored states without a VirtualCluster; see `tenantry orphans`. Each replica counts all of them.'
  registry.gauge({ name: 'tenantry_orphaned_states', help }, countOrphans)
}

export function registerClassMetric(registry: Registry, listClasses: () => readonly VirtualClusterClass[]): void {
  const name = 'tenantry_class_virtual_clusters_behind'
  const help =
    'Virtual clusters that have not taken the current generation of their class as a whole. Each replica counts all of them.'
  registry.addListedGauge({ name, help, labels: ['class'] }, function* () {
    for (const { metadata, status } of listClasses()) yield [[metadata.name!], status?.virtualClustersBehind ?? 0]
  })
}

/** Registers the gauges of stored data. They are read from the budget at each scrape. */
export function budgetMetrics(registry: Registry, getBudget: () => MemoryBudget): void {
  const register = (name: string, help: string, field: 'storedBytes' | 'limitBytes'): void =>
    registry.addListedGauge({ name, help, labels: ['virtual_cluster'] }, function* () {
      for (const account of getBudget().accounts.values())
        yield [[`${account.namespace}/${account.name}`], account[field]]
    })
  register(
    'tenantry_store_used_bytes',
    'Data that a virtual cluster stores, without events. Only clusters whose data is in memory have a series.',
    'storedBytes',
  )
  register(
    'tenantry_store_limit_bytes',
    'Data that a virtual cluster may store. A change shows once the cluster runs, and a stopped cluster may have no series.',
    'limitBytes',
  )
  registry.gauge(
    { name: 'tenantry_memory_budget_bytes', help: 'Memory available for the data of all virtual clusters.' },
    () => getBudget().budgetBytes,
  )
  registry.gauge(
    {
      name: 'tenantry_memory_budget_used_bytes',
      help: 'Estimated memory used by the data of all virtual clusters.',
    },
    () => getBudget().totalBytes,
  )
  registry.gauge(
    { name: 'tenantry_memory_waiting_virtual_clusters', help: 'Virtual clusters that do not fit into memory.' },
    () => getBudget().waitingCount,
  )
}

/** Returns a function that takes the time in milliseconds. */
export function registerWeakeningMetric(registry: Registry): (at: number) => void {
  const gauge = registry.gauge({
    name: 'tenantry_settings_weakened_timestamp_seconds',
    help: 'When a manager started with weaker defaults or rules than the previous one; 0 if never, or if they are back.',
  })
  return (at) => gauge.set(at / 1000)
}
