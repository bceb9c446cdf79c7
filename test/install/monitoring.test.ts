/** The alert rules and the dashboard of an installation, evaluated by a real Prometheus. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { renderObjects } from '../../src/install/objects.ts'
import { mergeSources, resolveOptions } from '../../src/install/values.ts'
import { eventually } from '../support/eventually.ts'
import { deploy } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { freePort, Processes } from '../support/processes.ts'
import { PROMETHEUS, queryPrometheus, skipWithoutPrometheus } from '../support/prometheus.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const set = ['prometheusRule.enabled=true,grafanaDashboard.enabled=true,replicas=2,database.existingSecret=db']
const objects = renderObjects(resolveOptions(mergeSources({ set })), {
  namespace: 'here',
  version: '0.1.0',
  serves: () => true,
})
const { spec: ruleFile } = objects.find(({ kind }) => kind === 'PrometheusRule')
const { rules } = ruleFile.groups[0]
const { panels } = JSON.parse(objects.find(({ data }) => data?.['tenantry.json']).data['tenantry.json'])
/** The Prometheus Operator names a job after its Service, and labels each target with its namespace and pod. */
const JOB = objects.find(({ kind, spec }) => kind === 'Service' && spec.ports?.some(({ name }) => name === 'metrics'))
  .metadata.name

const HEALTHY = {
  up: 1,
  tenantry_replicas: 2,
  tenantry_replica_shards: 64,
  tenantry_replica_reaches_database: 1,
  tenantry_replica_reaches_host: 1,
  tenantry_memory_budget_bytes: 100,
  tenantry_memory_budget_used_bytes: 80,
  tenantry_memory_waiting_virtual_clusters: 0,
  tenantry_quarantined: 0,
  tenantry_store_limit_bytes: 100,
  tenantry_store_used_bytes: 90,
  tenantry_backup_failing: 0,
}
const FAULTS = {
  TenantryManagerDown: { up: 0 },
  TenantryReplicaMissing: { tenantry_replicas: 1 },
  TenantryShardsUnassigned: { tenantry_replica_shards: 63 },
  TenantryDatabaseUnreachable: { tenantry_replica_reaches_database: 0 },
  TenantryHostUnreachable: { tenantry_replica_reaches_host: 0 },
  TenantryMemoryBudgetHigh: { tenantry_memory_budget_used_bytes: 81 },
  TenantryVirtualClustersWaiting: { tenantry_memory_waiting_virtual_clusters: 1 },
  TenantryVirtualClusterQuarantined: { tenantry_quarantined: 1 },
  TenantryStoreAlmostFull: { tenantry_store_used_bytes: 91 },
  TenantryBackupFailing: { tenantry_backup_failing: 1 },
}

/** Starts a Prometheus that has the alert rules and scrapes a local port as the ServiceMonitor would. */
async function startPrometheus(metricsPort: number) {
  await using stack = new AsyncDisposableStack()
  const { home } = stack.use(new Tenantry())
  const target = { targets: [`127.0.0.1:${metricsPort}`], labels: { namespace: 'here', pod: 'tenantry-0' } }
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '200ms' },
    rule_files: ['rules.json'],
    scrape_configs: [{ job_name: JOB, static_configs: [target] }],
  }
  writeFileSync(join(home, 'rules.json'), JSON.stringify(ruleFile))
  writeFileSync(join(home, 'config.json'), JSON.stringify(config))
  const address = `127.0.0.1:${await freePort()}`
  const args = [
    `--config.file=${home}/config.json`,
    `--storage.tsdb.path=${home}/data`,
    `--web.listen-address=${address}`,
  ]
  stack.use(new Processes()).start('prometheus', PROMETHEUS, args, join(home, 'prometheus.log'))
  const get = async (path: string) => (await fetch(`http://${address}${path}`)).text()
  return Object.assign(stack.move(), {
    expectData: (query: string) => eventually(query, async () => (await queryPrometheus(get, query)).length > 0),
    /** Pending alerts count, because they fire only minutes later. */
    expectAlerts: (...names: string[]) =>
      eventually(`the alerts are ${names.join()}`, async () => {
        const alerts = await queryPrometheus(get, 'ALERTS')
        assert.deepEqual(
          alerts.map(({ metric }) => metric.alertname),
          names,
        )
        return true
      }),
  })
}

test('each alert is raised by its own fault and by no other', { skip: skipWithoutPrometheus() }, async () => {
  let fault = {}
  await using server = createServer((_, response) => {
    const { up, ...gauges } = { ...HEALTHY, ...fault }
    response.writeHead(up === 1 ? 200 : 503, { connection: 'close' })
    response.end(
      Object.entries(gauges)
        .map(([name, value]) => `${name} ${value}\n`)
        .join(''),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  await using prometheus = await startPrometheus(server.address().port)
  await prometheus.expectData('up == 1')
  await prometheus.expectAlerts()
  for (const { alert } of rules) {
    fault = FAULTS[alert] ?? assert.fail(`add a fault for ${alert}`)
    await prometheus.expectAlerts(alert)
  }
})

const skip = skipWithoutPrometheus() || skipWithoutPostgres()

test("the alerts and the panels find their series among a real manager's metrics", { skip }, async () => {
  await using database = await PostgresServer.start()
  using backups = mkdtempDisposableSync(join(tmpdir(), 'tenantry-backups-'))
  const metricsPort = await freePort()
  await using replicas = await ReplicaSet.create(database, `--metrics-port ${metricsPort} --backup-dir ${backups.path}`)
  const { child, address } = await replicas.start(1)
  await replicas.host.create('team', { spec: { backup: { schedule: '@yearly', storage: { type: 'volume' } } } })
  await replicas.host.phase('team', 'Running')
  await using prometheus = await startPrometheus(metricsPort)
  await deploy(await replicas.connect('team', address))

  for (const { targets } of panels) await prometheus.expectData(targets[0].expr.replaceAll('$namespace', 'here'))
  // That gauge has series only for virtual clusters that have caused an exit.
  for (const { expr } of rules.filter((rule) => !rule.expr.includes('tenantry_quarantined')))
    await prometheus.expectData(expr.replace(/^absent/, '').replace(/ (?:[<>]|==) [\d.]+$/, ''))
  await prometheus.expectAlerts('TenantryReplicaMissing')
  await end(child, 'SIGKILL')
  await prometheus.expectAlerts('TenantryManagerDown')
})
