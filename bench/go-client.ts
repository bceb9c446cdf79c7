/**
 * Compares the embedded API server (durable SQLite) with kube-apiserver and etcd, using a Go client in a separate
 * process on the same cores. Controllers are off on both. Each round starts both servers afresh, creates pods, patches
 * their status and lists them; a result is the median of the rounds. The last round goes on until the server is warm.
 *
 * Usage: node bench/go-client.ts [PODS] [ROUNDS]
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { goProgram } from '../test/support/programs.ts'
import { Session } from '../test/support/session.ts'
import { percentile, publish, report } from './report.ts'
import { build, startServer, type ServerKind } from './server/start.ts'
import { prepare } from './server/work.ts'

const PODS = process.argv[2] ?? '2000'
const ROUNDS = Number(process.argv[3] ?? 3)
/** The first is measured on a fresh server, the second only warms it up, and the third is measured warm. */
const NAMESPACES = ['one', 'two', 'three']

interface Figures {
  readonly creates: number
  readonly patches: number
  /** Milliseconds for a list, and until the client has received its bytes. Only the latter depends on the server. */
  readonly list: number
  readonly fetch: number
}

const program = goProgram('load')
if (program === undefined) throw new Error('this benchmark needs Go on PATH')

async function measure(serverKind: ServerKind, namespaces: readonly string[]): Promise<readonly Figures[]> {
  await using server = await startServer(serverKind)
  const session = new Session(server.kubeconfig)
  await prepare(session, namespaces)
  session.close()
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-bench-client-'))
  try {
    const file = join(dir, 'kubeconfig')
    writeFileSync(file, server.kubeconfig, { mode: 0o600 })
    const client = spawnSync(program!, ['-kubeconfig', file, '-pods', PODS, ...namespaces], { encoding: 'utf8' })
    if (client.status !== 0) throw new Error(`the client at ${serverKind} failed: ${client.stderr}`)
    const lines = client.stdout.trim().split('\n')
    return lines.map((line) => JSON.parse(line) as Figures)
  } finally {
    rmSync(dir, { recursive: true })
  }
}

build()
// The compile cache is filled by the first start of an installation.
await (await startServer('sqlite'))[Symbol.asyncDispose]()
const real: (readonly Figures[])[] = []
const own: (readonly Figures[])[] = []
for (let round = 1; round <= ROUNDS; round++) {
  const namespaces = round === ROUNDS ? NAMESPACES : NAMESPACES.slice(0, 1)
  real.push(await measure('real', namespaces))
  own.push(await measure('sqlite', namespaces))
}

const ROWS = [
  { name: 'Pod creates', figure: 'creates', unit: '/s', goal: 4 },
  { name: 'Status patches', figure: 'patches', unit: '/s', goal: 5 },
  { name: `List of ${PODS} pods, until received`, figure: 'fetch', unit: 'ms', goal: 4 },
  { name: `List of ${PODS} pods, until decoded`, figure: 'list', unit: 'ms', goal: undefined },
] as const

for (const { name, figure, unit, goal } of ROWS) {
  const readFresh = (rounds: typeof own): number =>
    percentile(
      rounds.map((round) => round[0]![figure]),
      0.5,
    )
  const readWarm = (rounds: typeof own): number => rounds.at(-1)!.at(-1)![figure]
  const compare = (read: typeof readFresh) => ({
    value: unit === 'ms' ? read(real) / read(own) : read(own) / read(real),
    unit: '×',
    comparison: `${read(own).toFixed(1)} ${unit} against ${read(real).toFixed(1)} ${unit}`,
  })
  publish({ name, value: readFresh(own), reference: readFresh(real), unit })
  report({
    name: `${name}, fresh: times as fast as kube-apiserver`,
    ...compare(readFresh),
    ...(goal !== undefined && { goal: { sign: '>=', value: goal } }),
  })
  report({ name: `${name}, warm: times as fast as kube-apiserver`, ...compare(readWarm) })
}
