/**
 * Compares the embedded API server with kube-apiserver and etcd: 16 concurrent requests from one client over TLS and
 * HTTP/2, then memory and idle usage. Controllers are off on all servers.
 *
 * Usage: node bench/server.ts [--scale 1] [--rounds 1] [--only sqlite,memory,real] [--idle SECONDS] [--prof DIR]
 */
import { parseArgs } from 'node:util'
import { mean, pause, publish, readCpuMs, readRss, report } from './report.ts'
import { build, startServer, type ServerKind } from './server/start.ts'
import { measure, type Figures } from './server/work.ts'

const { values } = parseArgs({
  options: {
    scale: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '1' },
    only: { type: 'string', default: 'real,sqlite,memory' },
    idle: { type: 'string', default: '30' },
    prof: { type: 'string' },
  },
})
const flags = values.prof === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${values.prof}`]
const serverKinds = values.only.split(',') as ServerKind[]

interface Measured extends Figures {
  readonly ready: number
  readonly rss: number
  /** Share of one core, in percent. */
  readonly idle: number
}

/** Returns the total CPU time of the processes in seconds. */
function cpuOf(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + readCpuMs(pid), 0) / 1000
}

async function course(name: ServerKind): Promise<Measured> {
  await using server = await startServer(name, flags)
  const figures = await measure(server.kubeconfig, Number(values.scale), () => cpuOf(server.pids))
  // Work left over from the load must not count as idle usage.
  await pause(Number(values.idle) > 0 ? 20_000 : 500)
  const rss = server.pids.reduce((sum, pid) => sum + readRss(pid), 0)
  const before = cpuOf(server.pids)
  await pause(Number(values.idle) * 1000)
  const idle = Number(values.idle) > 0 ? ((cpuOf(server.pids) - before) / Number(values.idle)) * 100 : Number.NaN
  return { ...figures, ready: server.readyAfter, rss, idle }
}

build()
// The compile cache is filled by the first start of an installation.
for (const name of serverKinds) if (name !== 'real') await (await startServer(name))[Symbol.asyncDispose]()

const all = new Map<ServerKind, Measured[]>()
for (let round = 0; round < Number(values.rounds); round++) {
  for (const name of serverKinds) {
    const measured = await course(name)
    all.set(name, [...(all.get(name) ?? []), measured])
    process.stderr.write(`${name}: ${JSON.stringify(measured)}\n`)
  }
}

interface Line {
  readonly what: string
  readonly unit: string
  readonly of: Exclude<keyof Measured, 'cost'>
}

const LINES: readonly Line[] = [
  { what: 'Pod creates', unit: '/s', of: 'creates' },
  { what: 'Status patches', unit: '/s', of: 'patches' },
  { what: 'Deletes', unit: '/s', of: 'deletes' },
  { what: 'Gets', unit: '/s', of: 'gets' },
  { what: 'List of 2,000 pods', unit: 'ms', of: 'list2000' },
  { what: 'List of 10,000 pods', unit: 'ms', of: 'list10000' },
  {
    what: 'Watch latency with 50 watchers and 100 writes a second, p99',
    unit: 'ms',
    of: 'watchP99',
  },
  { what: 'Resident memory afterwards', unit: 'MiB', of: 'rss' },
  { what: 'Start to ready', unit: 'ms', of: 'ready' },
]

const average = (name: ServerKind, of: Exclude<keyof Measured, 'cost'>): number =>
  mean(all.get(name)!.map((m) => m[of]))
for (const name of serverKinds.filter((n) => n !== 'real')) {
  for (const { what, unit, of } of LINES) {
    publish({
      name: name === 'sqlite' ? what : `${what} (${name})`,
      value: average(name, of),
      unit,
      ...(serverKinds.includes('real') && { reference: average('real', of) }),
    })
  }
  if (Number(values.idle) === 0) continue
  const idle = average(name, 'idle')
  const idleComparison = serverKinds.includes('real') ? `real ${average('real', 'idle').toPrecision(3)} %` : ''
  report({
    name: `idle CPU, ${name}`,
    value: idle,
    unit: '% core',
    comparison: idleComparison,
  })
}
