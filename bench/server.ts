/**
 * Compares the embedded API server with kube-apiserver and etcd in what go-client.ts does not measure: gets, deletes,
 * watches, memory and the start. One client sends 16 concurrent requests over TLS and HTTP/2. Controllers are off on both
 * servers. The control is a second start of the embedded server in each round.
 *
 * Usage: node bench/server.ts
 */
import { compare, compareWithItself, readRss } from './report.ts'
import { interleave } from './rounds.ts'
import { build, startServer, type ServerKind } from './server/start.ts'
import { measure, PODS, type Figures } from './server/work.ts'

async function run(serverKind: ServerKind): Promise<Figures & { readonly readyMs: number }> {
  await using server = await startServer(serverKind)
  const readMemory = (): number => server.pids.reduce((sum, pid) => sum + readRss(pid), 0)
  return { ...(await measure(server.kubeconfig, readMemory)), readyMs: server.readyAfter }
}

build()
// The first start fills the compile cache. The client shares the cores, so every case must find its code equally compiled.
for (const serverKind of ['sqlite', 'real'] as const) await run(serverKind)
const { own, real, again } = await interleave({
  own: () => run('sqlite'),
  real: () => run('real'),
  again: () => run('sqlite'),
})

const ROWS = [
  { name: 'Gets', unit: '/s', figure: 'gets' },
  { name: 'Deletes', unit: '/s', figure: 'deletes' },
  { name: 'Watch latency with 50 watchers and 100 writes a second, median', unit: 'ms', figure: 'watchP50' },
  { name: 'Watch latency with 50 watchers and 100 writes a second, p99', unit: 'ms', figure: 'watchP99' },
  { name: `Resident memory under load with ${PODS.toLocaleString('en-US')} pods`, unit: 'MiB', figure: 'memory' },
  { name: 'Start to ready', unit: 'ms', figure: 'readyMs' },
] as const

for (const { name, unit, figure } of ROWS)
  compare({ name, unit, values: own.map((one) => one[figure]), references: real.map((one) => one[figure]) })
const readGets = (rounds: typeof own): number[] => rounds.map(({ gets }) => gets)
compareWithItself('Gets', '/s', readGets(again), readGets(own))
