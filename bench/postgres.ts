/**
 * The write rate of the PostgreSQL store against SQLite's. Both sync every commit, and take turns in one process. The
 * server is a local PostgreSQL with default settings, reached over loopback without TLS. A tenth of the values are
 * Secrets, which the PostgreSQL store encrypts.
 *
 * Usage: node bench/postgres.ts [--seconds 1]
 */
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { Range, Store } from '../src/store/contract.ts'
import { durableStore } from '../src/store/durable.ts'
import { PostgresBackend } from '../src/store/postgres.ts'
import { sqliteStore } from '../src/store/sqlite.ts'
import { PostgresServer } from '../test/support/postgres.ts'
import { compare, compareWithItself } from './report.ts'
import { interleave } from './rounds.ts'

const { values: flags } = parseArgs({
  options: { seconds: { type: 'string', default: '1' } },
})
const ROUNDS = 7
const KEYSPACES = 100
const KEYS_PER_WRITER = 100
const VALUE_BYTES = 1500

/** Half of each value is random, so it compresses about as well as a Kubernetes object. */
const values = Array.from({ length: 256 }, () =>
  Buffer.from(
    randomBytes(VALUE_BYTES / 4)
      .toString('hex')
      .padEnd(VALUE_BYTES, 'v'),
  ),
)

/** Returns writes per second. Each writer waits for its acknowledgement before its next write. */
async function measureRate(ranges: readonly Range[], writers: number): Promise<number> {
  const started = performance.now()
  const until = started + Number(flags.seconds) * 1000
  let writes = 0
  const write = async (writer: number): Promise<void> => {
    for (let i = 0; performance.now() < until; i++) {
      const key = `core/${(writer + i) % 10 === 0 ? 'secrets' : 'pods'}/default/w${writer}-${i % KEYS_PER_WRITER}`
      const bytes = values[writes++ % values.length]!
      await ranges[(writer + i * 7) % ranges.length]!.write([{ type: 'put', key, encode: () => ({ bytes }) }])
    }
  }
  await Promise.all(Array.from({ length: writers }, (_, writer) => write(writer)))
  return (writes * 1000) / (performance.now() - started)
}

await using resources = new AsyncDisposableStack()
const openRanges = (store: Store): Promise<Range[]> => {
  resources.defer(() => store.close())
  return Promise.all(Array.from({ length: KEYSPACES }, (_, i) => store.open(`range-${i}`)))
}
const directory = resources.adopt(mkdtempSync(join(tmpdir(), 'tenantry-bench-')), (dir) =>
  rmSync(dir, { recursive: true }),
)
const url = await resources.use(await PostgresServer.start()).createDatabase()
const sqlite = await openRanges(await sqliteStore({ file: join(directory, 'store.db') }))
const postgres = await openRanges(
  durableStore(await PostgresBackend.open({ url, encryptionKeys: randomBytes(32).toString('base64') })),
)

for (const writers of [64, 1]) {
  const onSqlite = (): Promise<number> => measureRate(sqlite, writers)
  const cases = { references: onSqlite, rates: () => measureRate(postgres, writers), control: onSqlite }
  const { references, rates, control } = await interleave(cases, ROUNDS)
  const load = `${writers} ${writers === 1 ? 'writer' : 'writers'}`
  compare({ name: `Writes with ${load}`, unit: '/s', values: rates, references, ...(writers === 64 && { goal: 2 }) })
  compareWithItself(`SQLite with ${load}`, '/s', control, references)
}
