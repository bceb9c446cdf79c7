/**
 * Scale-out: the CPU time of the busiest of three replicas, relative to a single manager, for the same work. Each set-up gets
 * a new host and a new database, creates the virtual clusters, and runs their pods. All managers use PostgreSQL, whose own
 * CPU time is not counted.
 *
 * Usage: node bench/replicas.ts [VIRTUAL CLUSTERS] [PODS IN EACH]
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import { Semaphore } from '../src/machinery/semaphore.ts'
import type { VirtualCluster } from '../src/manager/api/virtual-cluster.ts'
import { eventually } from '../test/support/eventually.ts'
import { PostgresServer } from '../test/support/postgres.ts'
import { haveEqualShares, readHolders } from '../test/support/replicas.ts'
import { end, Tenantry } from '../test/support/tenantry.ts'
import { compare, format, readCpuMs, readRss } from './report.ts'
import { interleave } from './rounds.ts'

const CLUSTERS = Number(process.argv[2] ?? 300)
const PODS = Number(process.argv[3] ?? 20)
const CONCURRENT_TENANTS = 16
const TIMEOUT_MS = 1_800_000
const at = { namespace: 'tenantry' }
const inDefault = { namespace: 'default' }

interface Usage {
  readonly cpuSeconds: number
  readonly residentMiB: number
}

async function runTenant(host: HttpsClient, name: string): Promise<void> {
  await host.create(resources.virtualclusters, { metadata: { name }, spec: {} }, at)
  const isRunning = async () =>
    (await host.get<VirtualCluster>(resources.virtualclusters, name, at)).status?.phase === 'Running'
  await eventually(`${name} runs`, isRunning, TIMEOUT_MS)
  const { data } = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  const tenant = new HttpsClient(parseKubeconfig(Buffer.from(data.kubeconfig as string, 'base64').toString()))
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
  const spec = { replicas: PODS, selector: { matchLabels: labels }, template }
  await tenant.create(resources.deployments, { metadata: { name: 'web' }, spec }, inDefault)
  for (let isReady = false; !isReady;)
    for await (const { object } of tenant.watch(resources.deployments, inDefault))
      if ((isReady = (object as { status?: { readyReplicas?: number } }).status?.readyReplicas === PODS)) break
  await tenant.close()
}

/** Returns the usage of each manager. */
async function measure(server: PostgresServer, count: number): Promise<Usage[]> {
  await using cleanup = new AsyncDisposableStack()
  const cli = cleanup.use(new Tenantry())
  const start = async (words: string): Promise<number> => {
    const { child } = await cli.start(words)
    cleanup.defer(async () => void (await end(child, 'SIGKILL')))
    return child.pid!
  }
  const file = join(cli.home, 'host')
  await start(`cluster --store memory --nodes ${Math.ceil((CLUSTERS * PODS) / 100)} --write-kubeconfig ${file}`)
  const host = cleanup.adopt(new HttpsClient(parseKubeconfig(readFileSync(file, 'utf8'))), (client) => client.close())
  await host.create(resources.namespaces, { metadata: { name: at.namespace } })
  const url = await server.createDatabase()
  const pids: number[] = []
  for (let i = 0; i < count; i++)
    pids.push(
      await start(
        `manager --kubeconfig ${file} --data-dir ${join(cli.home, `data-${i}`)} --database-url ${url} --address 127.0.0.${i + 2}`,
      ),
    )
  await eventually('the shares are equal', async () => haveEqualShares(await readHolders(url), count))

  const before = pids.map(readCpuMs)
  const turns = new Semaphore(CONCURRENT_TENANTS)
  await Promise.all(Array.from({ length: CLUSTERS }, (_, i) => turns.take(() => runTenant(host, `t-${i}`))))
  return pids.map((pid, i) => ({ cpuSeconds: (readCpuMs(pid) - before[i]!) / 1000, residentMiB: readRss(pid) }))
}

const getMost = (usages: readonly Usage[], key: keyof Usage): number => Math.max(...usages.map((usage) => usage[key]))

await using server = await PostgresServer.start()
const { single, replicas } = await interleave({ single: () => measure(server, 1), replicas: () => measure(server, 3) })
const size = `${CLUSTERS} virtual clusters with ${format(CLUSTERS * PODS)} pods`
compare({
  name: `CPU time of the busiest replica, ${size}`,
  unit: 's',
  values: replicas.map((usages) => getMost(usages, 'cpuSeconds')),
  references: single.map((usages) => getMost(usages, 'cpuSeconds')),
  goal: 0.42,
})
compare({
  name: 'Resident memory of the largest replica',
  unit: 'MiB',
  values: replicas.map((usages) => getMost(usages, 'residentMiB')),
  references: single.map((usages) => getMost(usages, 'residentMiB')),
  goal: 0.5,
})
compare({
  name: 'CPU time of all three replicas',
  unit: 's',
  values: replicas.map((usages) => usages.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0)),
  references: single.map((usages) => getMost(usages, 'cpuSeconds')),
  // Replicas only add work.
  control: { min: 1 },
})
