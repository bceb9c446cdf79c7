/** The optional dashboard for Grafana's sidecar. */
import { MANAGER_SERVICE_NAME } from '../manager/networking/installation.ts'
import { given, namespace, when } from './template.ts'
import { metadata, NAME } from './workload.ts'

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
