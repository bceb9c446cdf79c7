import assert from 'node:assert/strict'
import { hash, randomBytes, randomUUID } from 'node:crypto'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { command } from '../../src/cli/commands/migrate-store.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import { toStateId } from '../../src/manager/api/ids.ts'
import { openDatabase } from '../../src/manager/state/database.ts'
import { listDedicatedStates, scopeToState } from '../../src/manager/state/dedicated-keyspaces.ts'
import { migrateToPostgres, migrateToSqlite } from '../../src/manager/backup/store-migration.ts'
import { base, del, put } from '../../src/store/contract.suite.ts'
import type { Store } from '../../src/store/contract.ts'
import { durableStore } from '../../src/store/durable.ts'
import { PASSWORD, PostgresServer, query, skipWithoutPostgres, withPort } from '../support/postgres.ts'
import { closedPort } from '../support/processes.ts'
import { Tenantry } from '../support/tenantry.ts'

const encryptionKeys = randomBytes(32).toString('base64')
const shared = base('core/roles//deleted', 'core/roles//kept')
const DEDICATED = toStateId(randomUUID())

async function fill(store: Store, id: string, entries: number): Promise<void> {
  const range = await store.open(id, { base: shared })
  await range.write(
    Array.from({ length: entries }, (_, i) => put(`core/secrets/d/${i}`, randomBytes(500).toString('hex'))),
  )
  // No entry has the latest revision.
  await range.write([del('core/roles//deleted'), del('core/secrets/d/0')])
}

async function createDataDirectory(dataDir: string, entries: number): Promise<string> {
  const store = await openStore({ store: 'sqlite', dataDir })
  await Promise.all([fill(store, 'manager', 2), fill(store, 'virtual/a', entries), store.open('virtual/empty')])
  const dedicated = await openStore({ store: 'sqlite', dataDir: join(dataDir, 'dedicated', DEDICATED) })
  await fill(dedicated, 'cluster', 3)
  await Promise.all([store.close(), dedicated.close()])
  return dataDir
}

/** Returns all that a reader sees in the stores, and closes them. */
async function dump(...stores: Store[]): Promise<unknown[]> {
  const ranges: unknown[] = []
  for (const store of stores)
    for (const id of (await store.ids()).filter((one) => !one.startsWith('dedicated/')).sort()) {
      const range = await store.open(id, { base: shared })
      const entries = range.list('').entries.map((e) => `${e.key}=${e.bytes.toString()} ${e.revision}/${e.created}`)
      ranges.push([range.identity, range.revision, entries])
    }
  for (const store of stores) await store.close()
  return ranges
}

async function readSqlite(dataDir: string): Promise<unknown[]> {
  const main = await openStore({ store: 'sqlite', dataDir })
  const directories = globSync(join(dataDir, 'dedicated/*'))
  return dump(main, ...(await Promise.all(directories.map((dir) => openStore({ store: 'sqlite', dataDir: dir })))))
}

async function readPostgres(dataDir: string, url: string): Promise<unknown[]> {
  await using database = await openDatabase(dataDir, { url, encryptionKeys })
  const states = await listDedicatedStates(database.backend)
  return await dump(database.store, ...states.map((id) => durableStore(scopeToState(database.backend, id))))
}

function hashFiles(directory: string): string[] {
  const files = globSync('**', { cwd: directory }).map((file) => join(directory, file))
  return files.sort().map((file) => `${file} ${statSync(file).isFile() ? hash('sha256', readFileSync(file)) : ''}`)
}

describe('migrate-store', { skip: skipWithoutPostgres() }, () => {
  const cli = new Tenantry()
  let server: PostgresServer
  before(async () => void (server = await PostgresServer.start()))
  after(async () => {
    await server[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  async function prepare(entries = 5) {
    const [url, dataDir] = [
      await server.createDatabase(),
      await createDataDirectory(join(cli.home, randomUUID()), entries),
    ]
    const options = { dataDir, database: { url, encryptionKeys }, report: () => undefined }
    /** Options with which a migration fails after a number of keyspaces. */
    const failAfter = (count: number) => ({ ...options, report: () => assert.ok(--count > 0, 'interrupted') })
    return { url, dataDir, options, failAfter, original: await readSqlite(dataDir) }
  }

  it('runs the examples of its help, each twice', async () => {
    const { url, dataDir, original } = await prepare()
    const env = { TENANTRY_DATABASE_URL: url, TENANTRY_ENCRYPTION_KEYS: encryptionKeys }
    for (const example of command.examples)
      for (const word of ['now', 'already']) {
        const { code, stderr } = await cli.run(example.replace('tenantry ', '').replace('./data', dataDir), env)
        assert.equal(code, 0, stderr)
        assert.match(stderr, new RegExp(`the data is ${word} in`))
      }
    assert.deepEqual(await readSqlite(dataDir), original)
  })

  it('moves an upload that is not restored yet in both directions, and drops one that was restored', async () => {
    const { url, dataDir, options } = await prepare()
    const [incoming, name, bytes] = [join(dataDir, 'incoming'), `${randomUUID()}.new-volumes`, randomBytes(1000)]
    mkdirSync(incoming)
    writeFileSync(join(incoming, name), bytes)
    await migrateToPostgres(options)
    const chunks = await query(url, "SELECT value FROM tenantry.entries WHERE encode(key, 'escape') LIKE '%/uploads/%'")
    assert.deepEqual(
      chunks.map(({ value }) => value.includes(bytes)),
      [false],
      'the upload is encrypted',
    )
    rmSync(join(incoming, name))
    writeFileSync(join(incoming, `${randomUUID()}.same`), 'restored by another replica')
    await migrateToSqlite(options)
    assert.deepEqual(readdirSync(incoming), [name])
    assert.deepEqual(readFileSync(join(incoming, name)), bytes)
  })

  it('keeps only the source usable after an interruption, and completes when it is repeated', async () => {
    const { url, dataDir, options, failAfter, original } = await prepare()
    for (const count of [1, 4]) {
      await assert.rejects(migrateToPostgres(failAfter(count)), /interrupted/)
      await assert.rejects(readPostgres(dataDir, url), /is incomplete/)
      assert.deepEqual(await readSqlite(dataDir), original)
    }
    // The manager continues with SQLite for a while.
    const store = await openStore({ store: 'sqlite', dataDir })
    await Promise.all([store.drop('virtual/empty'), fill(store, 'virtual/b', 2)])
    await (await store.open('manager')).write([del('core/secrets/d/1')])
    await store.close()
    const changed = await readSqlite(dataDir)
    await migrateToPostgres(options)
    assert.deepEqual(await readPostgres(dataDir, url), changed)

    // An interruption between the marker and the last statement.
    await query(url, "UPDATE tenantry.installation SET state = 'importing'")
    await assert.rejects(readSqlite(dataDir), /was moved to PostgreSQL/)
    assert.equal(await migrateToPostgres(options), true)
    assert.deepEqual(await readPostgres(dataDir, url), changed)
  })

  it('completes or reverts an interrupted move to SQLite, without the clusters that were deleted meanwhile', async () => {
    const { url, dataDir, options, failAfter } = await prepare()
    await migrateToPostgres(options)
    {
      await using database = await openDatabase(dataDir, options.database)
      await Promise.all([database.store.drop('virtual/a'), database.store.drop(`dedicated/${DEDICATED}`)])
      await fill(database.store, 'virtual/b', 2)
      await assert.rejects(migrateToSqlite(options), /is in use by another process/)
    }
    const current = await readPostgres(dataDir, url)
    await assert.rejects(migrateToSqlite(failAfter(1)), /interrupted/)
    await assert.rejects(readSqlite(dataDir), /was moved to PostgreSQL/)
    await migrateToPostgres(options)
    assert.deepEqual(await readPostgres(dataDir, url), current)
    await assert.rejects(migrateToSqlite(failAfter(2)), /interrupted/)
    await migrateToSqlite(options)
    assert.deepEqual(await readSqlite(dataDir), current)
    await assert.rejects(readPostgres(dataDir, url), /was moved to SQLite/)
  })

  it('fences a manager that still runs elsewhere, and copies several pages into an empty directory', async () => {
    const { dataDir, options, original } = await prepare(1200)
    await migrateToPostgres(options)
    await using running = await openDatabase(dataDir, { ...options.database, onError: () => undefined })
    const range = await running.store.open('virtual/a')
    await migrateToSqlite({ ...options, dataDir: `${dataDir}-new` })
    await assert.rejects(range.write([put('core/pods/d/late', '')]), { code: 'fenced' })
    await assert.rejects(running.store.open('virtual/a'), { code: 'fenced' })
    assert.deepEqual(await readSqlite(`${dataDir}-new`), original)
    await running[Symbol.asyncDispose]()
    await assert.rejects(migrateToPostgres(options), /is in another data directory/)
  })

  it('changes nothing if the URL, the privileges, the key or the installation is wrong', async () => {
    const [own, other] = [await prepare(), await prepare()]
    const stale = `${other.dataDir}-stale`
    cpSync(other.dataDir, stale, { recursive: true })
    await migrateToPostgres(other.options)
    const forbidden = await server.createDatabase()
    await server.query(`ALTER DATABASE ${forbidden.split('/').at(-1)} OWNER TO postgres`)
    using closed = await closedPort()
    const missing = join(cli.home, 'missing')
    const snapshot = async () => [
      [own.dataDir, other.dataDir, stale].map(hashFiles),
      await query(other.url, 'SELECT * FROM tenantry.installation, tenantry.ranges ORDER BY id'),
      await query(own.url, "SELECT to_regnamespace('tenantry')"),
      existsSync(missing),
    ]
    const before = await snapshot()
    for (const [migrate, dataDir, url, message] of [
      [migrateToPostgres, own.dataDir, withPort(own.url, closed.port), /ECONNREFUSED/],
      [migrateToPostgres, own.dataDir, own.url.replace(PASSWORD, 'wrong'), /check the user and the password/],
      [migrateToPostgres, own.dataDir, forbidden, /needs the privilege CREATE/],
      [migrateToPostgres, own.dataDir, other.url, /belongs to another installation/],
      [migrateToPostgres, stale, other.url, /has an older copy/],
      [migrateToPostgres, missing, own.url, /has no data of "tenantry manager"/],
      [migrateToPostgres, other.dataDir, own.url, /has no data of Tenantry/],
      [migrateToSqlite, own.dataDir, other.url, /belongs to another installation/],
      [migrateToSqlite, missing, own.url, /has no data of Tenantry/],
    ] as const)
      await assert.rejects(migrate({ ...own.options, dataDir, database: { url, encryptionKeys } }), message)
    await assert.rejects(
      migrateToSqlite({ ...other.options, database: { url: other.url } }),
      /key that is not configured/,
    )
    assert.deepEqual(await snapshot(), before)
  })
})
