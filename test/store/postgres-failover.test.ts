/** The store against a real primary and a real synchronous standby. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { put } from '../../src/store/contract.suite.ts'
import type { Range } from '../../src/store/contract.ts'
import { durableStore } from '../../src/store/durable.ts'
import { PostgresBackend, type PostgresOptions } from '../../src/store/postgres.ts'
import { eventually } from '../support/eventually.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { Random } from '../e2e/storms/random.ts'
import { readSeed } from '../support/seed.ts'

const random = new Random(readSeed(1))
const rounds = Number(process.env['TENANTRY_FAILOVER_ROUNDS'] ?? 1)
const KEY = 'core/configmaps/d/a'
const readText = (range: Range, key = KEY) => range.get(key)?.bytes.toString()

async function startPair() {
  const resources = new AsyncDisposableStack()
  const primary = resources.use(await PostgresServer.start())
  const url = await primary.createDatabase()
  await (await PostgresBackend.open({ url })).close()
  const standby = resources.use(await primary.startSynchronousStandby())
  const open = async (options: Partial<PostgresOptions> = {}) => {
    const both = url.replace(/@[^/]*/, `$&,127.0.0.1:${standby.port}`)
    const quiet = { onError: () => undefined, ...options }
    const store = durableStore(
      await eventually('the store opens', () => PostgresBackend.open({ url: both, ...quiet })),
      quiet,
    )
    return resources.adopt(store, () => store.close())
  }
  return { url, primary, standby, open, [Symbol.asyncDispose]: () => resources.disposeAsync() }
}

describe('PostgresBackend with a synchronous standby', { skip: skipWithoutPostgres() }, () => {
  for (let round = 1; round <= rounds; round++) {
    it(`loses, repeats and fails no write when the standby is promoted under load (${round})`, async () => {
      await using pair = await startPair()
      const store = await pair.open({ patienceMs: 300_000 })
      const ranges = await Promise.all([0, 1, 2, 3].map((i) => store.open(`range-${i}`)))
      const events = ranges.map((range) => {
        const revisions: number[] = []
        range.watch('', 1, ({ revision }) => revisions.push(revision))
        return revisions
      })
      const counts = Array.from({ length: 64 }, () => 0)
      let isRunning = true
      const writers = counts.map(async (_, i) => {
        for (let expect = 0; isRunning; counts[i]!++)
          expect = (await ranges[i % 4]!.write([put(KEY + i, String(counts[i]! + 1), expect)]))[0]!.revision
      })
      const waitForWrites = (least: number) =>
        Promise.race([...writers, eventually('all writers make progress', () => Math.min(...counts) > least)])
      await waitForWrites(10)
      await delay(random.next() * 200)
      await pair.primary.crash()
      await pair.standby.promote()
      await waitForWrites(Math.max(...counts) + 10)
      isRunning = false
      await Promise.all(writers)

      const reopened = await pair.open()
      for (const [r, range] of ranges.entries()) {
        const stored = await reopened.open(range.identity.id)
        const own = [...counts.entries()].filter(([i]) => i % 4 === r)
        for (const [i, count] of own) assert.equal(readText(stored, KEY + i), String(count))
        const writes = own.reduce((sum, [, count]) => sum + count, 0)
        assert.equal(stored.revision, 1 + writes)
        assert.deepEqual(
          events[r],
          Array.from({ length: writes }, (_, i) => i + 2),
        )
      }
    })
  }

  it('finds the primary after the first server has returned as a standby, and warns of commits that skip it', async () => {
    await using pair = await startPair()
    const { url, primary: first, standby: second } = pair
    const warnings: string[] = []
    const onWarning = (warning: string) => void (warning.includes('standby') && warnings.push(warning))
    const range = await (await pair.open({ onWarning })).open('one')
    assert.deepEqual(warnings, [])
    await pair.open({ onWarning, url: `${url}?synchronous_commit=local` })
    assert.match(warnings.splice(0).join(), /has synchronous_commit = local/)

    await first.shutDown()
    await second.promote()
    first.writeFile('data/standby.signal', '')
    first.configure({ primary_conninfo: `host=127.0.0.1 port=${second.port} user=postgres` })
    await first.resume()
    await eventually(
      'the first server follows',
      async () => (await second.query('SELECT FROM pg_stat_replication')).length > 0,
    )
    await range.write([put(KEY, 'after')])
    assert.match(warnings.join(), /replicates asynchronously/)
    assert.equal(readText(await (await pair.open()).open('one')), 'after')
    await assert.rejects(PostgresBackend.open({ url }), { code: 'unavailable', message: /is a standby/ })
  })

  it('acknowledges no write that the standby lacks, and settles it after the promotion', async () => {
    await using pair = await startPair()
    const store = await pair.open({ patienceMs: 3000 })
    const range = await eventually('the keyspace opens', () => store.open('one'))
    await eventually('a write succeeds', () => range.write([put(KEY, 'before')]))
    const seen: string[] = []
    range.watch('', range.revision, ({ entry }) => seen.push(entry.bytes.toString()))
    await pair.standby.crash()

    const sent = assert.rejects(range.write([put(KEY, 'sent')]), { code: 'unknown' })
    // PostgreSQL reports a commit as successful when its wait for the standby is cancelled.
    const cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
    await eventually('the commit waits for the standby', async () => (await pair.primary.query(cancel)).length > 0)
    const queued = assert.rejects(range.write([put(KEY, 'queued')]), { code: 'unavailable' })
    await Promise.all([sent, queued])
    await assert.rejects(range.write([put(KEY, 'refused')]), { code: 'unavailable' })
    assert.deepEqual([readText(range), range.latest(KEY)?.bytes.toString(), seen], ['before', 'before', []])

    await pair.primary.crash()
    await pair.standby.resume()
    await pair.standby.promote()
    await eventually('the unknown write takes effect', () => readText(range) === 'sent')
    await eventually('a write succeeds', () => range.write([put(KEY, 'after')]))
    assert.deepEqual([...new Set(seen)], ['sent', 'after'])
    const stored = await (await pair.open()).open('one')
    assert.deepEqual(
      [readText(stored), stored.revision, { ...stored.usage }],
      ['after', range.revision, { ...range.usage }],
    )
  })

  it('stops writing to a keyspace whose acknowledged writes an asynchronous standby has lost', async () => {
    await using pair = await startPair()
    const range = await (await pair.open({ patienceMs: 300_000 })).open('one')
    await pair.standby.crash()
    pair.primary.configure({ synchronous_standby_names: '' })
    await pair.primary.query('SELECT pg_reload_conf()')
    await range.write([put(KEY, 'lost')])
    await pair.primary.crash()
    await pair.standby.resume()
    await pair.standby.promote()
    await assert.rejects(range.write([put(KEY, 'next')]), {
      code: 'fenced',
      message: /has lost acknowledged writes: keyspace one is at revision 1 instead of 2/,
    })
  })
})
