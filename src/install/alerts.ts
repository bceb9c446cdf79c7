/** The optional alert rules for the Prometheus Operator. */
import { formatDocsLink } from '../build/links.ts'
import { MANAGER_SERVICE_NAME } from '../manager/networking/installation.ts'
import { SHARD_COUNT } from '../manager/replicas/shards.ts'
import { hasDatabase } from './database.ts'
import { given, namespace, option, text, when, type Template, type Value } from './template.ts'
import { metadata, NAME } from './workload.ts'

interface Alert {
  readonly name: string
  readonly severity: 'critical' | 'warning'
  readonly pending: string
  readonly expr: Value
  readonly summary: string
  readonly advice: Template
}

/** How long an alert about a single event lasts. */
const NOTICE_SECONDS = 24 * 60 * 60

/** Replaces `OWN` with the label matchers of this installation. The ServiceMonitor's job has the name of the Service. */
function toQuery(query: string, ...after: readonly Value[]): Value {
  const matchers = [`job="${MANAGER_SERVICE_NAME}",namespace="`, namespace, '"']
  return text(...query.split('OWN').flatMap((part, i) => (i === 0 ? [part] : [...matchers, part])), ...after)
}

const selectByStore = ({ sqlite, postgres }: Record<'sqlite' | 'postgres', string>): Template =>
  when(hasDatabase, postgres, sqlite)

const ADD_MEMORY = selectByStore({
  sqlite: "Raise the manager's memory limit.",
  postgres: "Raise the manager's memory limit, or add replicas.",
})

const ALERTS: readonly Alert[] = [
  {
    name: 'ManagerDown',
    severity: 'critical',
    pending: '2m',
    expr: toQuery('absent(up{OWN} == 1)'),
    summary: 'No manager is running, so no virtual cluster has an API server.',
    advice: selectByStore({
      sqlite:
        "Read the log and the events of the manager's pod. The pod needs its data volume, which a lost node may still hold.",
      postgres:
        "Read the log of the manager's pod. Start the database, or correct url, ca.crt or encryptionKeys in its Secret: the log has the id of a missing key.",
    }),
  },
  {
    name: 'ReplicaMissing',
    severity: 'warning',
    pending: '10m',
    expr: toQuery('max(tenantry_replicas{OWN}) < ', option('replicas')),
    summary: 'Fewer replicas are running than are configured.',
    advice: 'Check for a lost node.',
  },
  {
    name: 'ShardsUnassigned',
    severity: 'critical',
    pending: '2m',
    expr: toQuery(`sum(tenantry_replica_shards{OWN}) < ${SHARD_COUNT}`),
    summary: 'Some virtual clusters are served by no replica.',
    advice: 'Read the logs of the replicas.',
  },
  {
    name: 'DatabaseUnreachable',
    severity: 'critical',
    pending: '1m',
    expr: toQuery('tenantry_replica_reaches_database{OWN} == 0'),
    summary: 'A replica cannot write to PostgreSQL, so writes to its virtual clusters fail.',
    advice:
      'The log names the cause. After a change of the password or the CA, update the Secret of the database. The manager needs no restart.',
  },
  {
    name: 'HostUnreachable',
    severity: 'warning',
    pending: '5m',
    expr: toQuery('tenantry_host_reachable{OWN} == 0 or tenantry_replica_reaches_host{OWN} == 0'),
    summary: 'A manager cannot reach the API server of the host, so it syncs nothing.',
    advice: 'Repair the host or the network. Do not restart the manager, which still serves the virtual clusters.',
  },
  {
    name: 'StoreNotWritable',
    severity: 'critical',
    pending: '1m',
    expr: toQuery('tenantry_store_writable{OWN} == 0'),
    summary: "The manager's volume is full or failing, so writes to all virtual clusters fail.",
    advice:
      'The log names the cause. Enlarge a full volume, or delete a virtual cluster. The manager needs no restart.',
  },
  {
    name: 'VolumeAlmostFull',
    severity: 'warning',
    pending: '5m',
    expr: toQuery('tenantry_data_volume_available_bytes{OWN} / tenantry_data_volume_size_bytes{OWN} < 0.15'),
    summary: "Less than 15 % of the manager's volume is free. Backups and restores need that space.",
    advice: selectByStore({
      sqlite: 'Enlarge the claim of the data volume, remove audit logs, or delete a virtual cluster.',
      postgres:
        'The volume is an emptyDir, and the database is not affected. Free space on the node, or set audit.existingClaim.',
    }),
  },
  {
    name: 'StateLost',
    severity: 'critical',
    pending: '1m',
    expr: toQuery(
      'max by (namespace, virtual_cluster) (tenantry_virtual_cluster_status{OWN,reason=~"StateLost|StateOutdated"})',
    ),
    summary: 'The stored data of a virtual cluster is missing or outdated, so the cluster is not served.',
    advice: selectByStore({
      sqlite: 'Start the manager with the right volume or a newer snapshot, or run "tenantry restore" with a backup.',
      postgres:
        'Check the URL of the database, restore the database to a later time, or run "tenantry restore" with a backup.',
    }),
  },
  {
    name: 'VirtualClusterNotServed',
    severity: 'critical',
    pending: '10m',
    expr: toQuery(
      'max by (namespace, virtual_cluster) (tenantry_virtual_cluster_status{OWN,phase=~"Failed|Waiting|Pending",reason!~"StateLost|StateOutdated|InsufficientMemory|Snapshotting"})',
    ),
    summary: 'A virtual cluster has failed or cannot start.',
    advice: '"tenantry status NAME" shows the cause and the fix.',
  },
  {
    name: 'VirtualClusterStuck',
    severity: 'warning',
    pending: '15m',
    expr: toQuery(
      'max by (namespace, virtual_cluster) (tenantry_virtual_cluster_status{OWN,phase=~"Pausing|Terminating"})',
    ),
    summary: 'A virtual cluster does not finish pausing or terminating.',
    advice: 'Run "tenantry status NAME", and check the host pods for finalizers and lost nodes.',
  },
  {
    name: 'DeletionBlocked',
    severity: 'warning',
    pending: '1m',
    expr: toQuery('tenantry_blocked_deletions{OWN} > 0'),
    summary: 'A VirtualCluster was deleted, perhaps by accident, and the manager keeps its data.',
    advice: 'Follow status.deletionBlocked.message of the VirtualCluster.',
  },
  {
    name: 'SettingsWeakened',
    severity: 'warning',
    pending: '1m',
    expr: toQuery(`time() - tenantry_settings_weakened_timestamp_seconds{OWN} < ${NOTICE_SECONDS}`),
    summary: 'A manager has started with weaker isolation defaults or host rules than the previous one.',
    advice:
      'The event SettingsWeakened and the log name the settings. Unless that was intended, put the earlier flags back into extraArgs.',
  },
  {
    name: 'StoreRestored',
    severity: 'warning',
    pending: '1m',
    expr: toQuery(`time() - tenantry_store_restore_timestamp_seconds{OWN} < ${NOTICE_SECONDS}`),
    summary: 'The store was replaced with an earlier copy, so running virtual clusters may have lost writes.',
    advice: selectByStore({
      sqlite:
        'The log has the period that the volume lacks. Use a newer snapshot, or run "tenantry restore" with newer backups, and notify the tenants.',
      postgres:
        'The log has the period that the database lacks. Restore the database to a later time, or run "tenantry restore" with newer backups, and notify the tenants.',
    }),
  },
  {
    name: 'HostRestored',
    severity: 'warning',
    pending: '1m',
    expr: toQuery(`time() - tenantry_host_restore_timestamp_seconds{OWN} < ${NOTICE_SECONDS}`),
    summary: 'The host was restored from a snapshot, so VirtualClusters may be missing or have earlier specs.',
    advice: 'Apply the lost changes again, and review the suspended times to live.',
  },
  {
    name: 'OrphanedData',
    severity: 'warning',
    pending: '30m',
    expr: toQuery('max by (namespace) (tenantry_orphaned_states{OWN}) > 0'),
    summary: 'The store has data without a VirtualCluster.',
    advice: 'Run "tenantry orphans". Recreate the VirtualCluster, or delete the data with --delete.',
  },
  {
    name: 'MemoryBudgetHigh',
    severity: 'warning',
    pending: '15m',
    expr: toQuery('tenantry_memory_budget_used_bytes{OWN} / tenantry_memory_budget_bytes{OWN} > 0.8'),
    summary: 'Virtual clusters use over 80 % of the memory budget.',
    advice: ADD_MEMORY,
  },
  {
    name: 'VirtualClustersWaiting',
    severity: 'critical',
    pending: '5m',
    expr: toQuery('tenantry_memory_waiting_virtual_clusters{OWN} > 0'),
    summary: 'Virtual clusters do not fit into memory and are not served.',
    advice: ADD_MEMORY,
  },
  {
    name: 'WorkerExited',
    severity: 'warning',
    pending: '1m',
    expr: toQuery('increase(tenantry_worker_exits_total{OWN}[1h]) > 0'),
    summary: 'A worker process has exited in the last hour, which interrupted the API of its virtual clusters.',
    advice:
      'The labels name the worker and the cause. The event WorkerExited on the Lease tenantry-manager names the suspects.',
  },
  {
    name: 'WorkerDown',
    severity: 'critical',
    pending: '2m',
    // A worker that exits again and again is up in between.
    expr: toQuery('avg_over_time(tenantry_worker_up{OWN}[5m]) < 0.5 and tenantry_worker_up{OWN}'),
    summary: 'A worker process does not start or keeps exiting, so its virtual clusters are not served.',
    advice: "The label worker names the worker, and the manager's log names the cause.",
  },
  {
    name: 'WorkerUnplaced',
    severity: 'critical',
    pending: '5m',
    expr: toQuery('tenantry_worker_unplaced_virtual_clusters{OWN} > 0'),
    summary: 'The worker that a virtual cluster needs for itself does not fit into memory.',
    advice: ADD_MEMORY,
  },
  {
    name: 'VirtualClusterQuarantined',
    severity: 'warning',
    pending: '1m',
    expr: toQuery('tenantry_quarantined{OWN} > 0'),
    summary: 'A virtual cluster has crashed, stalled or blocked a worker or the manager twice.',
    advice: 'See its condition Quarantined.',
  },
  {
    name: 'VirtualClusterSuspected',
    severity: 'warning',
    pending: '1m',
    expr: toQuery('tenantry_suspected{OWN} > 0'),
    summary: 'A virtual cluster has or may have ended or blocked a worker or the manager.',
    advice: 'See its condition Quarantined.',
  },
  {
    name: 'ClassNotApplied',
    severity: 'warning',
    pending: '30m',
    expr: toQuery('max by (namespace, class) (tenantry_class_virtual_clusters_behind{OWN}) > 0'),
    summary: 'Virtual clusters have not taken a change of their class.',
    advice: "See the class's condition Ready, and the condition ClassApplied of the virtual clusters.",
  },
  {
    name: 'BackupFailing',
    severity: 'warning',
    pending: '30m',
    expr: toQuery('tenantry_backup_failing{OWN} > 0'),
    summary: 'The scheduled backups of a virtual cluster fail or are overdue.',
    advice: 'See its condition BackedUp.',
  },
  {
    name: 'BackupTurnedOff',
    severity: 'warning',
    pending: '15m',
    expr: toQuery(
      `max by (namespace, virtual_cluster) (tenantry_virtual_cluster_status{OWN,phase!="Terminating"}) and on (virtual_cluster) max_over_time(tenantry_backup_failing{OWN}[${NOTICE_SECONDS}s]) unless on (virtual_cluster) tenantry_backup_failing{OWN}`,
    ),
    summary: 'A virtual cluster has lost its backup schedule.',
    advice: 'Unless that was intended, set spec.backup again, in the VirtualCluster or in its class.',
  },
  {
    name: 'StoreAlmostFull',
    severity: 'warning',
    pending: '15m',
    expr: toQuery('tenantry_store_used_bytes{OWN} / tenantry_store_limit_bytes{OWN} > 0.9'),
    summary: 'A virtual cluster uses over 90 % of its store limit.',
    advice: 'Raise spec.storeLimit, or have the tenant delete objects.',
  },
]

const rules = ALERTS.map(({ name, severity, pending, expr, summary, advice }) => ({
  alert: `Tenantry${name}`,
  expr,
  for: pending,
  labels: { severity },
  annotations: { summary, description: advice, runbook_url: formatDocsLink('operations/monitoring.md#alerts') },
}))

export const prometheusRule = when(given('prometheusRule.enabled'), {
  apiVersion: 'monitoring.coreos.com/v1',
  kind: 'PrometheusRule',
  metadata: metadata(NAME, { namespace }),
  spec: { groups: [{ name: NAME, rules }] },
})
