import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { Entry, Range } from '../../src/store/contract.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { openAt } from './kill/open.ts'
import { isDelete, keyOf, ranges, valueOf, writersOfRange } from './kill/plan.ts'
import { Random } from '../e2e/storms/random.ts'
import { readSeed } from '../support/seed.ts'

const random = new Random(readSeed(1))
const rounds = Number(process.env['TENANTRY_KILL_ROUNDS'] ?? 10)
const directory = mkdtempSync(join(tmpdir(), 'tenantry-kill-'))
after(() => rmSync(directory, { recursive: true, force: true }))

/** Acknowledged writes. */
const UNDER_WAY = 150
/** The keys of a round are checked for this many further rounds. One round in this many keeps its keys to the end. */
const KEPT_ROUNDS = 25

interface Acknowledged {
  readonly step: number
  readonly revision: number
}

/**
 * Starts the writer and kills it at a random time: sometimes during startup, usually `delay` ms after it has begun
 * writing. Returns the latest acknowledgement for each `range writer` pair.
 */
async function killedWriter(location: string, round: number, delay: number): Promise<Map<string, Acknowledged>> {
  const script = fileURLToPath(new URL('./kill/writer.ts', import.meta.url))
  const child = spawn(process.execPath, [script, location, String(round)], { stdio: ['ignore', 'pipe', 'inherit'] })
  const exit = new Promise<string | null>((resolve) => child.on('exit', (_code, signal) => resolve(signal)))
  const kill = () => void setTimeout(() => child.kill('SIGKILL'), delay)
  let killed = round % 4 === 3
  if (killed) kill()
  let output = ''
  for await (const piece of child.stdout) {
    output += String(piece)
    if (killed || output.split('\n').length <= UNDER_WAY) continue
    killed = true
    kill()
  }
  assert.equal(await exit, 'SIGKILL', 'the writer ended by itself')
  const newest = new Map<string, Acknowledged>()
  // The last line may be torn.
  for (const line of output.split('\n').slice(0, -1)) {
    const [id, writer, step, revision] = line.split(' ')
    newest.set(`${id} ${writer}`, { step: Number(step), revision: Number(revision) })
  }
  return newest
}

/** A key is as its last acknowledged step left it, or one step further. */
function checkKey(key: string, entry: Entry | undefined, acknowledged: Acknowledged | undefined): void {
  const last = acknowledged?.step ?? -1
  const now = `${key}: step ${last} acknowledged at ${acknowledged?.revision}, found ${entry?.bytes.toString('utf8', 0, 40)}`
  if (entry === undefined) {
    assert.ok(last === -1 || isDelete(last) || isDelete(last + 1), now)
    return
  }
  const step = Number.parseInt(entry.bytes.toString('utf8', 0, 12), 10)
  assert.ok(step === last || step === last + 1, now)
  assert.ok(!isDelete(step), now)
  if (step === last) assert.equal(entry.revision, acknowledged!.revision, now)
  else assert.ok(entry.revision > (acknowledged?.revision ?? 0), now)
  assert.equal(entry.bytes.toString(), valueOf(key, step, entry.revision), now)
}

/** Every round loads the whole store twice, so keeping all keys would make the duration quadratic. */
async function deleteOldKeys(range: Range, round: number): Promise<void> {
  if (round < KEPT_ROUNDS || round % KEPT_ROUNDS === 0) return
  const keys = Array.from({ length: writersOfRange }, (_, writer) => keyOf(round - KEPT_ROUNDS, writer))
  const entries = keys.flatMap((key) => range.get(key) ?? [])
  await Promise.all(entries.map(({ key, bytes }) => range.write([{ type: 'delete', key, encode: () => ({ bytes }) }])))
}

async function checkKills(location: string, afterKill?: (round: number) => Promise<void>): Promise<void> {
  const before = new Map<string, { readonly revision: number; readonly entries: readonly Entry[] }>()
  let writes = 0
  for (let round = 0; round < rounds; round++) {
    const newest = await killedWriter(location, round, random.next() * 600)
    await afterKill?.(round)
    const store = await openAt(location)
    for (const id of ranges) {
      const range: Range = await store.open(id)
      const old = before.get(id)
      assert.ok(range.revision >= (old?.revision ?? 1), `${id} went back to ${range.revision} from ${old?.revision}`)
      for (const entry of old?.entries ?? []) assert.deepEqual(range.get(entry.key), entry)
      const known = old?.entries.length ?? 0
      let found = 0
      for (let writer = 0; writer < writersOfRange; writer++) {
        const acknowledged = newest.get(`${id} ${writer}`)
        const key = keyOf(round, writer)
        const entry = range.get(key)
        assert.ok(range.revision >= Math.max(acknowledged?.revision ?? 0, entry?.revision ?? 0))
        checkKey(key, entry, acknowledged)
        if (entry !== undefined) found++
        writes += (acknowledged?.step ?? -1) + 1
      }
      assert.equal(range.count(''), known + found, `${id} has keys that nobody wrote`)
      await deleteOldKeys(range, round)
      before.set(id, { revision: range.revision, entries: range.list('').entries })
    }
    await store.close()
  }
  assert.ok(writes > rounds * 100, `only ${writes} writes were acknowledged: that proves nothing`)
}

describe(`a store killed under load, ${rounds} times`, { timeout: 240_000 + rounds * 120_000 }, () => {
  it('loses no acknowledged write in SQLite, and its revisions never go back', () =>
    checkKills(join(directory, 'store.db')))

  it('loses none in PostgreSQL, even if the server crashes too', { skip: skipWithoutPostgres() }, async () => {
    await using server = await PostgresServer.start()
    const url = await server.createDatabase()
    // With these settings, a crash loses every recent commit that does not ask for a sync.
    await server.query('ALTER ROLE tenantry SET synchronous_commit = off')
    await server.query("ALTER SYSTEM SET wal_writer_delay = '10s'")
    await server.query('SELECT pg_reload_conf()')
    await checkKills(url, async (round) => {
      if (round % 5 !== 1) return
      await server.crash()
      await server.resume()
    })
  })
})
