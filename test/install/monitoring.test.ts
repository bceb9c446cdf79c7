/** The alert rules and the dashboard of an installation, evaluated by a real Prometheus. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { mergeSources, resolveOptions } from '../../src/install/values.ts'
import { eventually } from '../support/eventually.ts'
import { deploy } from '../support/managers.ts'
import { dumpDatabase, PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'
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
          // The disk of this machine may be almost full.
          alerts.map(({ metric }) => metric.alertname).filter((name) => name !== 'TenantryVolumeAlmostFull'),
          names,
        )
        return true
      }),
  })
}

const skip = skipWithoutPrometheus() || skipWithoutPostgres()

test("the alerts and the panels find their series among a real manager's metrics", { skip }, async () => {
  await using database = await PostgresServer.start()
  using backups = mkdtempDisposableSync(join(tmpdir(), 'tenantry-backups-'))
  const metricsPort = await freePort()
  await using replicas = await ReplicaSet.create(database, `--metrics-port ${metricsPort} --backup-dir ${backups.path}`)
  const { child, address } = await replicas.start(1)
  await replicas.host.client.create(resources.virtualclusterclasses, { metadata: { name: 'teams' }, spec: {} })
  await replicas.host.create('team', { spec: { backup: { schedule: '@yearly', storage: { type: 'volume' } } } })
  await replicas.host.phase('team', 'Running')
  await using prometheus = await startPrometheus(metricsPort)
  await deploy(await replicas.connect('team', address))

  for (const { targets } of panels) await prometheus.expectData(targets[0].expr.replaceAll('$namespace', 'here'))
  // These have series only after a virtual cluster has caused an exit, only with SQLite, or only with workers.
  const selectors = rules.flatMap(({ expr }) => expr.match(/\w+\{job="[^"]*",namespace="here"/g))
  for (const selector of selectors.filter(
    (one) => !/^tenantry_(quarantined|suspected|store_writable|worker_)/.test(one),
  ))
    await prometheus.expectData(`${selector}}`)
  await prometheus.expectAlerts('TenantryReplicaMissing')
  await end(child, 'SIGKILL')
  await prometheus.expectAlerts('TenantryManagerDown')
})

test(
  'a manager raises alerts for a database and a host that were restored while it was stopped',
  { skip },
  async () => {
    await using database = await PostgresServer.start()
    const metricsPort = await freePort()
    await using replicas = await ReplicaSet.create(database, `--metrics-port ${metricsPort}`)
    const { client } = replicas.host
    const { child } = await replicas.start(1)
    await replicas.host.create('team')
    await replicas.host.phase('team', 'Running')
    await eventually('the first mark', async () => {
      const { metadata } = await client.get(resources.leases, 'tenantry-store', { namespace: 'default' })
      return metadata.annotations['tenantry.dev/store-mark']
    })
    const dump = dumpDatabase(replicas.url)
    await end(child, 'SIGTERM')
    await query(replicas.url, `DROP SCHEMA tenantry CASCADE; ${dump}`)
    await client.delete(resources.configmaps, 'tenantry-history', { namespace: 'default' })
    await replicas.start(1)
    await using prometheus = await startPrometheus(metricsPort)
    for (const name of ['Store', 'Host']) await prometheus.expectData(`ALERTS{alertname="Tenantry${name}Restored"}`)
  },
)
