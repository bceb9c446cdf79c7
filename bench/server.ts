/**
 * Compares the embedded API server with kube-apiserver and etcd in what go-client.ts does not measure: gets, deletes,
 * watches, memory and the start. One client sends 16 concurrent requests over TLS and HTTP/2. Controllers are off on both
 * servers. The control is a second start of the embedded server in each round.
 *
 * Usage: node bench/server.ts
 */
import { getMedian } from './figure.ts'
import { compare, compareWithItself, readRss } from './report.ts'
import { countRounds } from './rounds.ts'
import { Client } from './server/client.ts'
import { build, startServer, type Server } from './server/start.ts'
import { createPods, measureGets, measureWrites, PODS, type Figures } from './server/work.ts'

const CASES = [
  ['real', 'real'],
  ['own', 'sqlite'],
  ['again', 'sqlite'],
] as const
/** The speed of a shared machine changes within seconds, so the servers take turns of about a fifth of a second. */
const GETS_PER_TURN = { real: 250, sqlite: 1000 } as const
/** The rate of the embedded server triples during its first 15,000 gets, so these turns do not count. */
const WARM_UP_TURNS = 25
const TURNS = 60

type CaseName = (typeof CASES)[number][0]
type Round = Record<CaseName, Figures & { readonly gets: number; readonly readyMs: number }>

/** Swaps the two embedded servers at every other step, so that they follow kube-apiserver equally often. */
const alternate = <Case>(cases: readonly Case[], step: number): readonly Case[] =>
  step % 2 === 0 ? cases : [cases[0]!, ...cases.slice(1).reverse()]

async function measureRound(cases: readonly (typeof CASES)[number][]): Promise<Round> {
  await using stack = new AsyncDisposableStack()
  const started: { name: CaseName; server: Server; client: Client; count: number; getRates: number[] }[] = []
  for (const [name, serverKind] of cases) {
    const server = stack.use(await startServer(serverKind))
    const client = stack.adopt(new Client(server.kubeconfig), (one) => one.close())
    await createPods(client)
    started.push({ name, server, client, count: GETS_PER_TURN[serverKind], getRates: [] })
  }
  for (let turn = 0; turn < TURNS; turn++)
    for (const { client, count, getRates } of alternate(started, turn))
      getRates.push(await measureGets(client, count, turn * count))
  const round: Partial<Round> = {}
  for (const { name, server, client, getRates } of started) {
    const readMemory = (): number => server.pids.reduce((sum, pid) => sum + readRss(pid), 0)
    const writes = await measureWrites(server.kubeconfig, client, readMemory)
    round[name] = { ...writes, gets: getMedian(getRates.slice(WARM_UP_TURNS)), readyMs: server.readyAfter }
  }
  return round as Round
}

build()
// The first start fills the compile cache. The client shares the cores, so every case must find its code equally compiled.
await measureRound(CASES.slice(-1))
const rounds: Round[] = []
for (let round = 0; round < countRounds(); round++) rounds.push(await measureRound(alternate(CASES, round)))

const ROWS = [
  { name: 'Gets, warm', unit: '/s', figure: 'gets' },
  { name: 'Deletes', unit: '/s', figure: 'deletes' },
  { name: 'Watch latency with 50 watchers and 100 writes a second, median', unit: 'ms', figure: 'watchP50' },
  { name: 'Watch latency with 50 watchers and 100 writes a second, p99', unit: 'ms', figure: 'watchP99' },
  { name: `Resident memory under load with ${PODS.toLocaleString('en-US')} pods`, unit: 'MiB', figure: 'memory' },
  { name: 'Start to ready', unit: 'ms', figure: 'readyMs' },
] as const

const read = (name: CaseName, figure: keyof Round[CaseName]): number[] => rounds.map((round) => round[name][figure])
for (const { name, unit, figure } of ROWS)
  compare({ name, unit, values: read('own', figure), references: read('real', figure) })
compareWithItself('Gets', '/s', read('again', 'gets'), read('own', 'gets'))
