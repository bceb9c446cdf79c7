/**
 * Compares the embedded API server (durable SQLite) with kube-apiserver and etcd, using a Go client in a separate
 * process on the same cores. Controllers are off on both. Each round starts both servers afresh, creates pods, patches
 * their status and lists them. Some rounds repeat that until the server is warm. The control is a second fresh start of
 * the embedded server in each round.
 *
 * Usage: node bench/go-client.ts [PODS]
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { goProgram } from '../test/support/programs.ts'
import { Session } from '../test/support/session.ts'
import { compare, compareWithItself } from './report.ts'
import { interleave, MIN_ROUNDS } from './rounds.ts'
import { build, startServer, type ServerKind } from './server/start.ts'
import { prepare } from './server/work.ts'

const PODS = process.argv[2] ?? '2000'
/** A fresh server varies more than a warm one, and is measured sooner. Only the first `MIN_ROUNDS` go on until it is warm. */
const ROUNDS = 5
/** The first is measured on a fresh server, the second only warms it up, and the third is measured warm. */
const NAMESPACES = ['one', 'two', 'three']

interface Figures {
  readonly creates: number
  readonly patches: number
  /** Milliseconds until the client has received the first list after the writes. */
  readonly first: number
  /** Milliseconds for a later list, and until the client has received its bytes. Only the latter depends on the server. */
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
const FRESH = NAMESPACES.slice(0, 1)
const pickNamespaces = (round: number): readonly string[] => (round < MIN_ROUNDS ? NAMESPACES : FRESH)
const { own, real, again } = await interleave(
  {
    own: (round) => measure('sqlite', pickNamespaces(round)),
    real: (round) => measure('real', pickNamespaces(round)),
    again: () => measure('sqlite', FRESH),
  },
  ROUNDS,
)

const ROWS = [
  { name: 'Pod creates', figure: 'creates', unit: '/s', goal: 0.25 },
  { name: 'Status patches', figure: 'patches', unit: '/s', goal: 0.2 },
  { name: 'First list, until received', figure: 'first', unit: 'ms', goal: undefined },
  { name: 'Later lists, until received', figure: 'fetch', unit: 'ms', goal: 0.25 },
  { name: 'Later lists, until decoded', figure: 'list', unit: 'ms', goal: undefined },
] as const

const read = (rounds: typeof own, pass: number, figure: keyof Figures): number[] =>
  rounds.flatMap((passes) => passes[pass]?.[figure] ?? [])

for (const [state, pass] of Object.entries({ fresh: 0, warm: NAMESPACES.length - 1 })) {
  for (const { name, figure, unit, goal } of ROWS) {
    compare({
      name: `${name}, ${state}`,
      unit,
      values: read(own, pass, figure),
      references: read(real, pass, figure),
      ...(state === 'fresh' && goal !== undefined && { goal }),
    })
  }
}
compareWithItself('Pod creates on a fresh server', '/s', read(again, 0, 'creates'), read(own, 0, 'creates'))
