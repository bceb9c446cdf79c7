/**
 * Measures noisy-neighbour latency between two packed tenants (durable SQLite): one tenant's GET latency alone, and
 * while the other serves 64 connections of mixed requests with 10 MB lists. The server and the load generator are
 * separate processes, and idle and loaded rounds alternate. Each round also measures two baselines: an echo process
 * that is busy for as long as an unloaded GET, which shows the cost of sharing CPUs, and a tenant on the dedicated
 * engine.
 *
 * Usage: node bench/neighbours.ts [ROUNDS] [SECONDS]
 */
import { spawn, type ChildProcessByStdio } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { open, type Connection } from './neighbours/connection.ts'
import { startBaseline } from './neighbours/baseline.ts'
import { pause, percentile, report } from './report.ts'

const ROUNDS = Number(process.argv[2] ?? 5)
const SECONDS = Number(process.argv[3] ?? 5)
/** 16 concurrent requests on one connection, as in the other server benchmarks. */
const AT_ONCE = [16, 1] as const
const PATH = '/api/v1/namespaces/default/configmaps/small'

class Program {
  readonly process: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string>

  constructor(file: string) {
    const prof = process.env['PROF']
    const flags = file === 'server.ts' && prof !== undefined ? ['--cpu-prof', `--cpu-prof-dir=${prof}`] : []
    this.process = spawn(process.execPath, [...flags, join(import.meta.dirname, 'neighbours', file)], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#lines = createInterface({ input: this.process.stdout })[Symbol.asyncIterator]()
  }

  async line(): Promise<string> {
    const { value, done } = await this.#lines.next()
    if (done === true) throw new Error('the program exited')
    return value as string
  }

  async send(text: string): Promise<string> {
    this.process.stdin.write(`${text}\n`)
    return this.line()
  }

  async end(): Promise<void> {
    const gone = new Promise((resolve) => this.process.once('exit', resolve))
    this.process.stdin.end()
    await gone
  }
}

let loadNote = ''
const server = new Program('server.ts')
const load = new Program('load.ts')
const echo = new Program('echo.ts')
const baseline = await startBaseline(Number(await echo.line()))
try {
  const { loaded, ...others } = JSON.parse(await server.line()) as Record<'loaded' | 'quiet' | 'apart', string>
  const [connection, apart] = [open(others.quiet, 'h2'), open(others.apart, 'h2')]
  const body = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'small' }, data: { a: 'b' } })
  const path = '/api/v1/namespaces/default/configmaps'
  for (const one of [connection, apart])
    await one.send({ method: 'POST', path, headers: { 'content-type': 'application/json' }, body })
  if ((await load.send(JSON.stringify(loaded))) !== 'idle')
    loadNote = ', chrt failed: the load generator competes with the server for CPU'
  apart.close()
  for (const atOnce of AT_ONCE) {
    // A server closes a connection that has been idle for as long as one of these rounds may take.
    const newConnection = open(others.apart, 'h2')
    await measure(connection, atOnce, newConnection)
    newConnection.close()
  }
  connection.close()
} finally {
  baseline.close()
  await echo.end()
  await load.end()
  await server.end()
}

async function measure(connection: Connection, atOnce: number, apart: Connection): Promise<void> {
  const busy = percentile(await gets(connection, atOnce, 2), 0.5)
  const trips = atOnce === 1 ? { baseline, alone: [] as number[], underLoad: [] as number[] } : undefined
  const dedicated = { alone: [] as number[], underLoad: [] as number[] }
  const alone: number[] = []
  const underLoad: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const a = await gets(connection, atOnce, SECONDS)
    trips?.alone.push(...(await trips.baseline.trips(SECONDS / 2, busy)))
    if (trips !== undefined) dedicated.alone.push(...(await gets(apart, 1, SECONDS / 2)))
    load.process.stdin.write('start\n')
    await pause(500)
    const b = await gets(connection, atOnce, SECONDS)
    trips?.underLoad.push(...(await trips.baseline.trips(SECONDS / 2, busy)))
    if (trips !== undefined) dedicated.underLoad.push(...(await gets(apart, 1, SECONDS / 2)))
    const counts = await load.send('stop')
    await pause(500)
    alone.push(...a)
    underLoad.push(...b)
    if (process.env['BENCH_JSON'] === '1') continue
    process.stdout.write(
      `concurrency ${atOnce}, round ${round}: alone ${line(a)}; under load ${line(b)}; load: ${counts}\n`,
    )
  }
  const ratio = percentile(underLoad, 0.99) / percentile(alone, 0.99)
  const all = `alone ${line(alone)}; under load ${line(underLoad)}`
  const name = `p99 of one tenant's gets at concurrency ${atOnce}, with a loaded neighbour relative to alone`
  if (trips === undefined)
    return report({ name, value: ratio, unit: 'ratio', goal: { sign: '<=', value: 3 }, comparison: all })
  // The baseline: the same comparison when only the machine is shared.
  const [a, b] = [trips.alone, trips.underLoad].map((times) => percentile(times, 0.99))
  // A ratio below 1 is noise, because load cannot make a machine faster.
  const shared = Math.max(1, b! / a!)
  report({
    name: `${name}, relative to the machine baseline`,
    value: ratio / shared,
    unit: 'ratio',
    goal: { sign: '<=', value: 1.3 },
    comparison: `${all}, ratio ${ratio.toFixed(1)}; machine baseline: p99 ${a!.toFixed(2)}, under load ${b!.toFixed(2)} ms, ratio ${shared.toFixed(1)}${loadNote}`,
  })
  report({
    name: 'the same for a tenant on the dedicated engine',
    value: percentile(dedicated.underLoad, 0.99) / percentile(dedicated.alone, 0.99) / shared,
    unit: 'ratio',
    comparison: `alone ${line(dedicated.alone)}; under load ${line(dedicated.underLoad)}`,
  })
}

async function gets(connection: Connection, atOnce: number, seconds: number): Promise<number[]> {
  const times: number[] = []
  const end = performance.now() + seconds * 1000
  await Promise.all(
    Array.from({ length: atOnce }, async () => {
      while (performance.now() < end) {
        const started = performance.now()
        const { status } = await connection.send({ method: 'GET', path: PATH })
        if (status !== 200) throw new Error(`get returned ${status}`)
        times.push(performance.now() - started)
      }
    }),
  )
  return times
}

function line(times: readonly number[]): string {
  const [p50, p99] = [0.5, 0.99].map((share) => percentile(times, share).toFixed(2))
  return `${times.length} gets, p50 ${p50} p99 ${p99} max ${percentile(times, 1).toFixed(1)} ms`
}
