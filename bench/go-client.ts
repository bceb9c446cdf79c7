/**
 * Compares the embedded API server (durable SQLite) with kube-apiserver and etcd, using a Go client in a separate
 * process on the same cores. Measures pod creation on a cold and on a warm server. Controllers are off on both.
 *
 * Usage: node bench/go-client.ts [PODS]
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { goProgram } from '../test/support/programs.ts'
import { Session } from '../test/support/session.ts'
import { percentile, report } from './report.ts'
import { build, startServer, type ServerKind } from './server/start.ts'
import { prepare } from './server/work.ts'

const PODS = process.argv[2] ?? '2000'
/** The first is measured cold; the second only warms up. */
const NAMESPACES = ['one', 'two', 'three', 'four', 'five']

interface Figures {
  readonly creates: number
  readonly patches: number
  /** Milliseconds for a list, and until the client has received its bytes. Only the latter depends on the server. */
  readonly list: number
  readonly fetch: number
}

const program = goProgram('load')
if (program === undefined) throw new Error('this benchmark needs Go on PATH')

async function measure(serverKind: ServerKind): Promise<readonly Figures[]> {
  await using server = await startServer(serverKind)
  const session = new Session(server.kubeconfig)
  await prepare(session, NAMESPACES)
  session.close()
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-bench-client-'))
  try {
    const file = join(dir, 'kubeconfig')
    writeFileSync(file, server.kubeconfig, { mode: 0o600 })
    const client = spawnSync(program!, ['-kubeconfig', file, '-pods', PODS, ...NAMESPACES], { encoding: 'utf8' })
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
const real = await measure('real')
const own = await measure('sqlite')
const warm = (all: readonly Figures[], of: keyof Figures) => percentile(all.slice(2).map((one) => one[of]), 0.5) // prettier-ignore

const compare = (name: string, ours: number, theirs: number, unit: string, goal?: number) =>
  report({
    name,
    value: unit === 'ms' ? theirs / ours : ours / theirs,
    unit: '× real',
    ...(goal !== undefined && { goal: { sign: '>=', value: goal } }),
    comparison: `${ours.toPrecision(4)} ${unit}, real ${theirs.toPrecision(4)} ${unit}`,
  })
for (const [what, of] of [
  ['pod creates', 'creates'],
  ['status patches', 'patches'],
] as const) {
  compare(`${what}, a client in Go, first ${PODS} pods of a fresh server`, own[0]![of], real[0]![of], '/s', 3)
  compare(`${what}, a client in Go, warm`, warm(own, of), warm(real, of), '/s', 5)
}
const list = `full list of ${PODS} pods, a client in Go`
compare(`${list}, without its own decoding`, warm(own, 'fetch'), warm(real, 'fetch'), 'ms', 4)
compare(`${list}, with it`, warm(own, 'list'), warm(real, 'list'), 'ms')
