/** The optional alert rules for the Prometheus Operator, and the dashboard for Grafana's sidecar. */
import { SHARD_COUNT } from '../manager/replicas/shards.ts'
import { MANAGER_SERVICE_NAME } from '../manager/networking/installation.ts'
import { given, namespace, option, text, when, type Members, type Value } from './template.ts'
import { metadata, NAME } from './workload.ts'

/** Stands for the label matchers of this installation's managers in a query. */
const OWN = '{OWN}'

/** The ServiceMonitor's job has the name of the Service. */
function toQuery(query: string, after: readonly (string | Value)[] = []): Value {
  const matchers = [`{job="${MANAGER_SERVICE_NAME}",namespace="`, namespace, '"}']
  return text(...query.split(OWN).flatMap((part, i) => (i === 0 ? [part] : [...matchers, part])), ...after)
}

const alert = (
  name: string,
  severity: 'critical' | 'warning',
  pending: string,
  expr: Value,
  summary: string,
): Members => ({
  alert: `Tenantry${name}`,
  expr,
  for: pending,
  labels: { severity },
  annotations: { summary },
})

// prettier-ignore
const ALERTS: readonly Members[] = [
  alert('ManagerDown', 'critical', '2m', toQuery(`absent(up${OWN} == 1)`), 'No manager is running, so no virtual cluster has an API server.'),
  alert('ReplicaMissing', 'warning', '10m', toQuery(`max(tenantry_replicas${OWN}) < `, [option('replicas')]), 'Fewer replicas are running than are configured. Check for a lost node.'),
  alert('ShardsUnassigned', 'critical', '2m', toQuery(`sum(tenantry_replica_shards${OWN}) < ${SHARD_COUNT}`), 'Some virtual clusters are served by no replica.'),
  alert('DatabaseUnreachable', 'critical', '1m', toQuery(`tenantry_replica_reaches_database${OWN} == 0`), 'A replica cannot write to PostgreSQL, so writes to its virtual clusters fail.'),
  alert('HostUnreachable', 'warning', '5m', toQuery(`tenantry_replica_reaches_host${OWN} == 0`), 'A replica cannot reach the API server of the host, so it syncs nothing.'),
  alert('MemoryBudgetHigh', 'warning', '15m', toQuery(`tenantry_memory_budget_used_bytes${OWN} / tenantry_memory_budget_bytes${OWN} > 0.8`), 'Virtual clusters use over 80 % of the memory budget. Raise the memory limit or add replicas.'),
  alert('VirtualClustersWaiting', 'critical', '5m', toQuery(`tenantry_memory_waiting_virtual_clusters${OWN} > 0`), 'Virtual clusters do not fit into memory and are not served.'),
  alert('VirtualClusterQuarantined', 'warning', '1m', toQuery(`tenantry_quarantined${OWN} > 0`), 'A virtual cluster has crashed or stalled the manager twice. See its condition Quarantined.'),
  alert('BackupFailing', 'warning', '30m', toQuery(`tenantry_backup_failing${OWN} > 0`), 'The scheduled backups of a virtual cluster fail. See its condition BackedUp.'),
  alert('StoreAlmostFull', 'warning', '15m', toQuery(`tenantry_store_used_bytes${OWN} / tenantry_store_limit_bytes${OWN} > 0.9`), 'A virtual cluster uses over 90 % of its store limit.'),
]

export const prometheusRule = when(given('prometheusRule.enabled'), {
  apiVersion: 'monitoring.coreos.com/v1',
  kind: 'PrometheusRule',
  metadata: metadata(NAME, { namespace }),
  spec: { groups: [{ name: NAME, rules: ALERTS }] },
})

const SELECTED = `{job="${MANAGER_SERVICE_NAME}",namespace="$namespace"}`

// prettier-ignore
const PANELS: readonly (readonly [title: string, unit: string, query: string])[] = [
  ['Shards', 'none', `sum by (pod) (tenantry_replica_shards${SELECTED})`],
  ['Running virtual clusters', 'none', `count by (pod) (tenantry_store_used_bytes${SELECTED})`],
  ['CPU', 'percentunit', `sum by (pod) (rate(process_cpu_seconds_total${SELECTED}[5m]))`],
  ['Resident memory', 'bytes', `sum by (pod) (process_resident_memory_bytes${SELECTED})`],
  ['Memory budget in use', 'percentunit', `sum by (pod) (tenantry_memory_budget_used_bytes${SELECTED} / tenantry_memory_budget_bytes${SELECTED})`],
  ['Database reachable', 'none', `min by (pod) (tenantry_replica_reaches_database${SELECTED})`],
  ['Forwarded connections', 'none', `sum by (pod) (tenantry_replica_forwarded_connections${SELECTED})`],
  ['Largest virtual clusters', 'bytes', `topk(10, sum by (virtual_cluster) (tenantry_store_used_bytes${SELECTED}))`],
  ['Wait for the syncer, p99', 's', `histogram_quantile(0.99, sum by (le, direction) (rate(tenantry_syncer_queue_wait_seconds_bucket${SELECTED}[5m])))`],
  // The counter has no series before the first rejection.
  ['Requests rejected by the fair scheduler', 'reqps', `sum by (pod) (rate(tenantry_fairshare_refused_total${SELECTED}[5m]) or 0 * up${SELECTED})`],
]

const datasource = { type: 'prometheus', uid: '${datasource}' }

const DASHBOARD = {
  title: 'Tenantry',
  uid: NAME,
  schemaVersion: 39,
  time: { from: 'now-6h', to: 'now' },
  templating: {
    list: [
      { name: 'datasource', type: 'datasource', query: 'prometheus' },
      {
        name: 'namespace',
        type: 'query',
        datasource,
        refresh: 1,
        query: 'label_values(tenantry_memory_budget_bytes, namespace)',
      },
    ],
  },
  panels: PANELS.map(([title, unit, expr], i) => ({
    id: i + 1,
    type: 'timeseries',
    title,
    datasource,
    gridPos: { x: (i % 2) * 12, y: Math.floor(i / 2) * 8, w: 12, h: 8 },
    fieldConfig: { defaults: { unit }, overrides: [] },
    targets: [{ refId: 'A', expr, legendFormat: '__auto' }],
  })),
}

export const grafanaDashboard = when(given('grafanaDashboard.enabled'), {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: metadata(`${NAME}-dashboard`, { namespace }, {}, { grafana_dashboard: '1' }),
  data: { 'tenantry.json': JSON.stringify(DASHBOARD) },
})
