/**
 * What worker processes cost and gain on SQLite.
 *
 * - `fleet`: the CPU time of the busiest of three workers, and of their supervisor, relative to one process for the same work.
 * - `tenant`: one tenant's API rates and pod start with two workers and with one process, relative to the last release.
 *
 * Usage: node bench/workers.ts [fleet [VIRTUAL CLUSTERS] [PODS IN EACH] | tenant]
 */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HttpsClient } from '../src/client/https.ts'
import { parseKubeconfig } from '../src/client/kubeconfig.ts'
import { resources } from '../src/client/resources.ts'
import type { Pod } from '../src/machinery/types/generated/kinds.ts'
import { extractCommit, LAST_RELEASE } from '../test/support/earlier-commit.ts'
import { eventually } from '../test/support/eventually.ts'
import { listWorkers } from '../test/support/workers.ts'
import { getMedian } from './figure.ts'
import { Fleet, getMost, type Usage } from './fleet.ts'
import { compare, compareWithItself, format } from './report.ts'
import { interleave } from './rounds.ts'

const section = process.argv[2]
const clusters = Number(process.argv[3] ?? 300)
const pods = Number(process.argv[4] ?? 20)
const CLIENTS = 16
const RATE_MS = 1000
const PODS_PER_ROUND = 20
/** A round is short, so that a change in the speed of the machine reaches all managers. */
const TENANT_ROUNDS = 9
const WARM_UP_ROUNDS = 2
const inDefault = { namespace: 'default' }

function build(tree: string): string {
  execFileSync(process.execPath, [join(tree, 'scripts/tested.ts')])
  return join(tree, '.tests/program/bin/tenantry.js')
}

/** Returns the usage of the first process, followed by that of its workers. */
async function measureFleet(program: string, processes: number): Promise<Usage[]> {
  await using fleet = await Fleet.start(clusters * pods)
  const pid = await fleet.startManager(`--processes ${processes}`, program)
  return await fleet.measureTenants([pid, ...listWorkers(pid).values()], clusters, pods)
}

async function compareFleets(program: string): Promise<void> {
  const { single, three } = await interleave({
    single: () => measureFleet(program, 1),
    three: () => measureFleet(program, 3),
  })
  const size = `${clusters} virtual clusters with ${format(clusters * pods)} pods`
  const add = (name: string, key: keyof Usage, read: (usages: Usage[]) => number, more: object = {}): void =>
    compare({
      name,
      unit: key === 'cpuSeconds' ? 's' : 'MiB',
      values: three.map(read),
      references: single.map(([one]) => one![key]),
      ...more,
    })
  const sum = (key: keyof Usage) => (usages: Usage[]) => usages.reduce((total, usage) => total + usage[key], 0)
  add(`CPU time of the busiest of three workers, ${size}`, 'cpuSeconds', (all) => getMost(all.slice(1), 'cpuSeconds'), {
    goal: 0.55,
  })
  add('CPU time of the supervisor', 'cpuSeconds', ([supervisor]) => supervisor!.cpuSeconds, { goal: 0.1 })
  // Workers only add work.
  add('CPU time of all four processes', 'cpuSeconds', sum('cpuSeconds'), { control: { min: 1 } })
  add('Resident memory of the largest worker', 'residentMiB', (all) => getMost(all.slice(1), 'residentMiB'))
  add('Resident memory of the supervisor', 'residentMiB', ([supervisor]) => supervisor!.residentMiB)
}

/** Returns the requests per second of concurrent clients. */
async function measureRate(send: () => Promise<unknown>): Promise<number> {
  const start = performance.now()
  let count = 0
  const repeat = async (): Promise<void> => {
    for (; performance.now() - start < RATE_MS; count++) await send()
  }
  await Promise.all(Array.from({ length: CLIENTS }, repeat))
  return (count * 1000) / (performance.now() - start)
}

/** Returns the milliseconds from the creation of a pod until the tenant sees it running. */
async function measurePodStart(tenant: HttpsClient): Promise<number> {
  const start = performance.now()
  const pod = { metadata: { generateName: 'p-' }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
  const { name, resourceVersion } = (await tenant.create(resources.pods, pod, inDefault)).metadata
  const query = { ...inDefault, resourceVersion: resourceVersion!, fieldSelector: `metadata.name=${name!}` }
  for await (const { object } of tenant.watch(resources.pods, query))
    if ((object as Pod).status?.phase === 'Running') break
  return performance.now() - start
}

const MEASURES = {
  Gets: {
    unit: '/s',
    run: (tenant: HttpsClient) => measureRate(() => tenant.get(resources.serviceaccounts, 'default', inDefault)),
  },
  Creates: {
    unit: '/s',
    run: (tenant: HttpsClient) =>
      measureRate(() =>
        tenant.create(resources.configmaps, { metadata: { generateName: 'c-' }, data: { a: 'b' } }, inDefault),
      ),
  },
  'Pod start': {
    unit: 'ms',
    async run(tenant: HttpsClient): Promise<number> {
      const times: number[] = []
      for (let i = 0; i < PODS_PER_ROUND; i++) times.push(await measurePodStart(tenant))
      return getMedian(times)
    },
  },
}

async function compareTenants(program: string): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-workers-'))
  const released = build(extractCommit(LAST_RELEASE, join(directory.path, 'tree')))
  await using cleanup = new AsyncDisposableStack()
  const connect = async (flags: string, of: string): Promise<HttpsClient> => {
    const fleet = cleanup.use(await Fleet.start((TENANT_ROUNDS + WARM_UP_ROUNDS) * PODS_PER_ROUND))
    await fleet.startManager(flags, of)
    const tenant = new HttpsClient(parseKubeconfig(await fleet.createTenant('a')))
    await eventually('pods have an account', () => tenant.get(resources.serviceaccounts, 'default', inDefault))
    return cleanup.adopt(tenant, () => tenant.close())
  }
  const tenants = {
    earlier: await connect('', released),
    single: await connect('--processes 1', program),
    two: await connect('--processes 2', program),
    control: await connect('', released),
  }
  // Pods come first, because the ConfigMaps of the creates would slow them.
  for (const name of ['Pod start', 'Gets', 'Creates'] as const) {
    const { unit, run } = MEASURES[name]
    const cases = Object.fromEntries(Object.entries(tenants).map(([key, tenant]) => [key, () => run(tenant)]))
    await interleave(cases, WARM_UP_ROUNDS)
    const { earlier, single, two, control } = await interleave(cases, TENANT_ROUNDS)
    compare({ name: `${name}, two workers`, unit, values: two!, references: earlier!, goal: 1.15 })
    compare({ name: `${name}, one process`, unit, values: single!, references: earlier!, goal: 1.05 })
    compareWithItself(name, unit, control!, earlier!)
  }
}

const program = build(join(import.meta.dirname, '..'))
if (section !== 'tenant') await compareFleets(program)
if (section !== 'fleet') await compareTenants(program)
