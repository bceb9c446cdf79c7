/**
 * Scale-out: the CPU time of the busiest of three replicas, relative to a single manager, for the same work. Each set-up gets
 * a new host and a new database, creates the virtual clusters, and runs their pods. All managers use PostgreSQL, whose own
 * CPU time is not counted.
 *
 * Usage: node bench/replicas.ts [VIRTUAL CLUSTERS] [PODS IN EACH]
 */
import { eventually } from '../test/support/eventually.ts'
import { PostgresServer } from '../test/support/postgres.ts'
import { haveEqualShares, readHolders } from '../test/support/replicas.ts'
import { Fleet, getMost, type Usage } from './fleet.ts'
import { compare, format } from './report.ts'
import { interleave } from './rounds.ts'

const CLUSTERS = Number(process.argv[2] ?? 300)
const PODS = Number(process.argv[3] ?? 20)

/** Returns the usage of each manager. */
async function measure(server: PostgresServer, count: number): Promise<Usage[]> {
  await using fleet = await Fleet.start(CLUSTERS * PODS)
  const url = await server.createDatabase()
  const pids: number[] = []
  for (let i = 0; i < count; i++)
    pids.push(await fleet.startManager(`--database-url ${url} --address 127.0.0.${i + 2}`))
  await eventually('the shares are equal', async () => haveEqualShares(await readHolders(url), count))
  return await fleet.measureTenants(pids, CLUSTERS, PODS)
}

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
