import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { rootCertificates } from 'node:tls'
import { inspect } from 'node:util'
import { base, contractSuite, del, put } from '../../src/store/contract.suite.ts'
import type { Range } from '../../src/store/contract.ts'
import { durableStore } from '../../src/store/durable.ts'
import type { StoreOptions } from '../../src/store/memory.ts'
import { PostgresBackend, type PostgresOptions } from '../../src/store/postgres.ts'
import { Connection } from '../../src/store/postgres/connection.ts'
import { MIGRATIONS, migrateSchema } from '../../src/store/postgres/schema.ts'
import { TargetSource } from '../../src/store/postgres/source.ts'
import { scopeBackend } from '../../src/store/scoped.ts'
import { eventually } from '../support/eventually.ts'
import { PASSWORD, PostgresServer, query, skipWithoutPostgres, withPort } from '../support/postgres.ts'
import { closedPort } from '../support/processes.ts'
import { Relay } from '../support/relay.ts'

const createKey = () => randomBytes(32).toString('base64')
const dump = (range: Range) =>
  range.list('').entries.map((e) => `${e.key}=${e.bytes.toString()} ${e.revision}/${e.created}`)
const KEY = 'core/configmaps/d/a'
const SECRET = 'core/secrets/d/a'
/** Parts of the statements that commit and drop. */
const [COMMIT, DROP] = ['INSERT INTO tenantry.entries', 'INSERT INTO tenantry.dropped']

function createCertificate(): string {
  const args =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=db -addext subjectAltName=DNS:localhost'
  return execFileSync('openssl', args.split(' '), { encoding: 'utf8', stdio: 'pipe' })
}

async function open(url: string | undefined, options: Partial<PostgresOptions> & StoreOptions = {}) {
  const quiet = { onError: () => undefined, ...options }
  const backend = await PostgresBackend.open({ url, ...quiet })
  const store = durableStore(backend, quiet)
  return Object.assign(store, { backend, [Symbol.asyncDispose]: () => store.close() })
}

async function readStored(url: string, options?: Partial<PostgresOptions>): Promise<string[]> {
  await using store = await open(url, options)
  return dump(await store.open('one'))
}

describe('PostgresBackend', { skip: skipWithoutPostgres() }, () => {
  let server: PostgresServer
  before(async () => void (server = await PostgresServer.start()))
  after(() => server[Symbol.asyncDispose]())

  contractSuite('PostgreSQL', async (options) =>
    open(await server.createDatabase(), { ...options, encryptionKeys: createKey() }),
  )

  describe('behind PgBouncer in transaction mode', { skip: skipWithoutPostgres('pgbouncer') }, () => {
    let pooler: Awaited<ReturnType<PostgresServer['startPgBouncer']>>
    before(async () => void (pooler = await server.startPgBouncer()))
    after(() => pooler[Symbol.asyncDispose]())
    contractSuite('PostgreSQL', async (options) => open(withPort(await server.createDatabase(), pooler.port), options))
  })

  it('loads entries, tombstones and usage as they were written, across pages and with very long keys', async () => {
    const url = await server.createDatabase()
    const shared = base('core/roles//deleted', 'core/roles//kept')
    const encryptionKeys = createKey()
    await using first = await open(url, { encryptionKeys })
    const range = await first.open('one', { base: shared })
    await Promise.all([
      range.write(Array.from({ length: 2000 }, (_, i) => put(`core/pods/d/${i}`, `${i}`))),
      ...[1, 2, 3].map((i) => range.write([put(`core/secrets/d/${i}`, randomBytes(400_000).toString('hex'))])),
      range.write([put(`core/roles//${randomBytes(5000).toString('hex')}`, 'long'), put('core/pods/d/\0ü😀', '')]),
      range.write([del('core/roles//deleted'), del('core/pods/d/7'), put(KEY, '1'), del(KEY), put(KEY, '2')]),
    ])
    await range.write([del('core/pods/d/8')])
    await using second = await open(url, { encryptionKeys })
    assert.deepEqual({ ...(await second.measure('one')) }, { ...range.usage })
    const scanned: string[] = []
    for await (const { key, bytes } of (await second.scan('one'))!.rows) if (bytes !== undefined) scanned.push(key)
    assert.deepEqual(
      scanned,
      range.list('', { written: true }).entries.map(({ key }) => key),
    )
    const loaded = await second.open('one', { base: shared })
    assert.deepEqual([loaded.identity, loaded.revision, dump(loaded)], [range.identity, range.revision, dump(range)])
  })

  it('deletes the entries of a dropped keyspace, and no others', async () => {
    const url = await server.createDatabase()
    await using store = await open(url)
    await (await store.open('one')).write([put(KEY, 'kept')])
    await (await store.open('two')).write(Array.from({ length: 1200 }, (_, i) => put(`core/pods/d/${i}`, '')))
    await store.drop('two')
    await store.backend.collectGarbage()
    const counts =
      'SELECT (SELECT count(*) FROM tenantry.entries)::int AS entries, count(*)::int AS dropped FROM tenantry.dropped'
    assert.deepEqual(await query(url, counts), [{ entries: 1, dropped: 0 }])
  })

  describe('fencing', () => {
    it('rejects the writes of a previous holder, but not those of other keyspaces in the same commit', async () => {
      const url = await server.createDatabase()
      const fenced: string[] = []
      await using first = await open(url, { onFenced: ({ message }) => fenced.push(message) })
      await using second = await open(url)
      const [one, two] = [await first.open('one'), await first.open('two')]
      await one.write([put(KEY, 'first')])
      const taken = await second.open('one')
      const results = await Promise.allSettled([one.write([put(KEY, 'late')]), two.write([put(KEY, 'other')])])
      assert.deepEqual(
        results.map((result) => result.status === 'rejected' && result.reason.code),
        ['fenced', false],
      )
      assert.match(fenced.join(), /keyspace one is no longer held by this process/)
      await assert.rejects(one.write([put(KEY, 'later')]), { code: 'fenced' })
      await taken.write([put(KEY, 'second')])
      assert.deepEqual(dump(await first.open('one')), [`${KEY}=second 3/2`])
    })

    it('repeats a commit that the server rolls back because of a deadlock', async () => {
      const url = await server.createDatabase()
      await using store = await open(url)
      const ranges = [await store.open('one'), await store.open('two')]
      const other = store.backend.connect(60_000)
      const lock = (id: string) => other.run(`SELECT FROM tenantry.ranges WHERE id = '${id}' FOR UPDATE`)
      await other.run('BEGIN')
      await lock('two')
      const written = Promise.all(ranges.map((range) => range.write([put(KEY, 'once')])))
      await eventually(
        'the commit waits',
        async () => (await query(url, 'SELECT FROM pg_locks WHERE NOT granted')).length > 0,
      )
      // The server rolls back the commit, which has waited longer, unless this line comes over a second late.
      await lock('one').catch((error) => assert.equal(error.code, '40P01'))
      await other.close()
      await written
      assert.deepEqual(await readStored(url), [`${KEY}=once 2/2`])
    })

    it('confines a scoped backend to its keyspace', async () => {
      await using store = await open(await server.createDatabase())
      await store.open('other')
      const scoped = scopeBackend(store.backend, 'dedicated/a', 'cluster')
      await (await durableStore(scoped).open('cluster')).write([put(KEY, '1')])
      assert.deepEqual([await scoped.ids(), await store.ids()], [['cluster'], ['dedicated/a', 'other']])
      await assert.rejects(
        durableStore(scoped, { onError: () => undefined }).drop('other'),
        /only the keyspace cluster/,
      )
      await assert.rejects(scoped.page(1, new Uint8Array()), /does not belong to this store/)
    })
  })

  describe('after a lost connection', () => {
    it('acknowledges a commit whose response was lost, and applies it once', async () => {
      const url = await server.createDatabase()
      using relay = await Relay.start(server.port)
      await using store = await open(withPort(url, relay.port))
      const range = await store.open('one')
      const [held, write] = [relay.hold(COMMIT), range.write([put(KEY, '1')])]
      await (await held).deliver()
      ;(await held).cut()
      await write
      await range.write([put(KEY, '2')])
      assert.deepEqual(await readStored(url), [`${KEY}=2 3/2`])
    })

    it('sends a lost commit again, and ignores the original when it arrives late', async () => {
      const url = await server.createDatabase()
      using relay = await Relay.start(server.port)
      await using store = await open(withPort(url, relay.port))
      const range = await store.open('one')
      const [original, write] = [relay.hold(COMMIT), range.write([put(KEY, '1')])]
      const { cut, deliver } = await original
      const repeated = relay.hold(COMMIT)
      cut()
      // The outcome is settled as "not written" and the revision is unchanged, so only the epoch rejects the original.
      await repeated
      await deliver()
      assert.deepEqual(await query(url, 'SELECT key FROM tenantry.entries'), [])
      ;(await repeated).cut()
      await write
      assert.deepEqual(await readStored(url), [`${KEY}=1 2/2`])
    })

    it('does not let a late drop delete the next keyspace with the same id', async () => {
      const url = await server.createDatabase()
      using relay = await Relay.start(server.port)
      await using store = await open(withPort(url, relay.port))
      await store.open('one')
      const [held, dropped] = [relay.hold(DROP), store.drop('one')]
      ;(await held).cut()
      await dropped
      await (await store.open('one')).write([put(KEY, 'new')])
      await (await held).deliver()
      assert.deepEqual(await readStored(url), [`${KEY}=new 2/2`])
    })
  })

  describe('encryption', () => {
    const readRaw = async (url: string) =>
      (await query(url, 'SELECT value FROM tenantry.entries')).map(({ value }) => String(value)).join()

    it('encrypts Secrets and private keys, also those that were stored before there was a key', async () => {
      const url = await server.createDatabase()
      {
        await using store = await open(url)
        assert.match(store.backend.warnings.join(), /stored unencrypted/)
        await (await store.open('one')).write([put(SECRET, 'hidden-1'), put(KEY, 'public')])
      }
      await using store = await open(url, { encryptionKeys: createKey() })
      await (await store.open('one')).write([put('tenantry.internal/identity//cluster', 'hidden-2')])
      assert.deepEqual((await readRaw(url)).match(/hidden-\d/g), ['hidden-1'])
      assert.equal(await store.backend.reencrypt(), 1)
      assert.deepEqual((await readRaw(url)).match(/hidden|public/g), ['public'])
    })

    it('rotates the key under concurrent writes, and refuses to open without a key that is in use', async () => {
      const url = await server.createDatabase()
      const [old, next] = [createKey(), createKey()]
      {
        await using store = await open(url, { encryptionKeys: old })
        await (await store.open('one')).write(Array.from({ length: 450 }, (_, i) => put(SECRET + i, 'old')))
      }
      for (const encryptionKeys of [undefined, next])
        await assert.rejects(open(url, { encryptionKeys }), /encrypted with a key that is not configured/)
      await using store = await open(url, { encryptionKeys: `${next}\n${old}\n` })
      const range = await store.open('one')
      const rotated = store.backend.reencrypt()
      for (let i = 0; i < 450; i += 15) await range.write([put(SECRET + i, 'new')])
      await rotated
      assert.deepEqual(await readStored(url, { encryptionKeys: next }), dump(range))
    })

    it('rejects a value that was moved to another key', async () => {
      const url = await server.createDatabase()
      const encryptionKeys = createKey()
      await using store = await open(url, { encryptionKeys })
      await (await store.open('one')).write([put(SECRET, 'value')])
      await query(url, `UPDATE tenantry.entries SET key = '${SECRET}2'`)
      await assert.rejects(readStored(url, { encryptionKeys }), /cannot decrypt core\/secrets\/d\/a2/)
    })
  })

  describe('schema', () => {
    it('opens a database that schema 1 wrote', async () => {
      const url = await server.createDatabase()
      // Schema 1 has used lz4 only on servers that have it, which conda-forge's PostgreSQL 15 does not.
      const statements = readFileSync(join(import.meta.dirname, 'postgres-schema-1.sql'), 'utf8').replace(
        /^ALTER .* lz4;$/m,
        (statement) => `DO $$ BEGIN ${statement} EXCEPTION WHEN feature_not_supported THEN END $$;`,
      )
      await query(url, statements)
      await using store = await open(url, { encryptionKeys: Buffer.alloc(32, 1).toString('base64') })
      const range = await store.open('one', { base: base('core/roles//deleted') })
      assert.deepEqual(range.identity, {
        id: 'one',
        seed: '00112233445566778899aabbccddeeff',
        createdAt: 1_700_000_000_000,
      })
      await range.write([put(KEY, 'new')])
      assert.deepEqual(dump(range), [`${KEY}=new 5/2`, `${SECRET}=confidential 3/3`])
    })

    it('is created and upgraded once by concurrent processes, and rejected if it is newer', async () => {
      const url = await server.createDatabase()
      const connections = [1, 2, 3].map(() => new Connection(new TargetSource({ url }), 120_000))
      const later = [...MIGRATIONS, 'ALTER TABLE tenantry.ranges ADD later text']
      await Promise.all(connections.map((one) => migrateSchema(one, later)))
      await Promise.all(connections.map((one) => one.close()))
      await assert.rejects(open(url), { code: 'format', message: new RegExp(`has version ${later.length}, .*upgrade`) })
    })

    it('needs no privilege on the database if the user owns the schema', async () => {
      const url = await server.createDatabase()
      await server.query(`ALTER DATABASE ${url.split('/').at(-1)} OWNER TO postgres`)
      await assert.rejects(open(url), /permission denied for database .*needs the privilege CREATE/)
      await server.query(
        'CREATE SCHEMA tenantry AUTHORIZATION tenantry; REVOKE ALL ON pg_stat_replication FROM PUBLIC',
        url,
      )
      assert.deepEqual(await readStored(url), [])
      await server.query('REVOKE DELETE ON tenantry.entries FROM tenantry', url)
      await assert.rejects(open(url), /permission denied for tenantry\.entries/)
    })
  })

  it('explains a wrong URL without showing the password', async () => {
    const url = await server.createDatabase()
    using closed = await closedPort()
    for (const [wrong, message] of [
      [url.replace(PASSWORD, `${PASSWORD}x`), /password authentication failed.*check the user and the password/],
      [`${url}?sslmod=require`, /"sslmod"; check the parameters of the URL/],
      [`${url}x`, /does not exist; create the database/],
      [withPort(url, closed.port), /^PostgreSQL at 127\.0\.0\.1:\d+\/db\d+: connect ECONNREFUSED/],
      [`${url}?sslmode=require`, /enable TLS on the server/],
      [`${url}?sslrootcert=${server.dir}/missing.crt`, /ENOENT/],
    ] as const)
      await assert.rejects(open(wrong), (error: Error) => {
        assert.match(error.message, message)
        return !inspect(error, { showHidden: true, depth: null }).includes(PASSWORD)
      })
  })

  it("verifies the server's certificate and name", async () => {
    const url = await server.createDatabase()
    const ca = createCertificate()
    const file = server.writeFile('server.pem', ca)
    server.configure({ ssl: 'on', ssl_cert_file: file, ssl_key_file: file })
    await server.query('SELECT pg_reload_conf()')
    const named = url.replace('127.0.0.1', 'localhost')
    await eventually('the server offers TLS', () => readStored(named, { ca }))
    await readStored(`${named}?sslrootcert=${file}`)
    await readStored(`${url}?sslmode=verify-ca`, { ca })
    await assert.rejects(open(url, { ca }), /does not match certificate's altnames/)
    await assert.rejects(open(`${url}?sslrootcert=${file}`), /does not match certificate's altnames/)
    await assert.rejects(open(`${named}?sslmode=verify-full`), /self-signed certificate.*signed by the configured CA/)
    await assert.rejects(open(`${named}?sslmode=require`, { ca: createCertificate() }), /certificate/)
    await readStored(`${named}?hostaddr=127.0.0.1&sslsni=0&ssl_min_protocol_version=TLSv1.3`, { ca })
    await assert.rejects(open(`${url}?host=db.invalid&hostaddr=127.0.0.1&sslsni=0`, { ca }), /altnames/)
    await assert.rejects(open(`${named}?sslcrl=${file}`, { ca }), /CRL/)
  })

  it('takes the credentials and the client parameters of libpq', async () => {
    const url = await server.createDatabase()
    await server.query(`CREATE ROLE "me@db" LOGIN PASSWORD 'a+b?c#d' IN ROLE tenantry`)
    const location = url.split('@')[1]
    const passfile = server.writeFile('pgpass', `*:*:*:tenantry:${PASSWORD}\n`)
    for (const accepted of [
      `${url}?gssencmode=disable&keepalives=1&keepalives_idle=30&sslcertmode=allow&sslpassword=x&load_balance_hosts=random`,
      `${url}?target_session_attrs=any&client_encoding=auto&options=-c%20work_mem%3D8MB`,
      `${url}?host=db.invalid&hostaddr=127.0.0.1`,
      `postgres://tenantry@${location}?passfile=${passfile}`,
      `postgres://me%40db:a+b?c#d@${location}`,
      `postgres://${location}?user=me@db&password=a+b?c#d`,
    ])
      assert.deepEqual(await readStored(accepted), [])
  })

  it('reads a rotated password and a renewed, large CA bundle from their files', async () => {
    const url = (await server.createDatabase()).replace('127.0.0.1', 'localhost')
    await server.query('CREATE ROLE rotated LOGIN IN ROLE tenantry')
    const rotate = async (password: string) => {
      const [ca, next] = [createCertificate(), url.replace(`tenantry:${PASSWORD}`, `rotated:${password}`)]
      const file = server.writeFile('server.pem', ca)
      server.configure({ ssl: 'on', ssl_cert_file: file, ssl_key_file: file })
      await server.query(`ALTER ROLE rotated PASSWORD '${password}'; SELECT pg_reload_conf()`)
      await eventually('the server has the certificate', () => query(`${next}?sslrootcert=${file}`, 'SELECT 1'))
      await server.query("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'rotated'")
      return { url: `${next}\n`, 'ca.crt': [...rootCertificates, ca].join('\n') }
    }
    for (const [name, content] of Object.entries(await rotate('first'))) server.writeFile(name, content)
    await using store = await open(undefined, { secretDir: server.dir })
    const range = await store.open('one')
    const renewed = await rotate('second')
    await assert.rejects(store.ids(), { code: 'rejected', message: /^PostgreSQL .*certificate/ })
    server.writeFile('ca.crt', renewed['ca.crt'])
    await assert.rejects(store.ids(), { code: 'rejected', message: /password authentication failed/ })
    server.writeFile('url', renewed.url)
    await range.write([put(KEY, 'rotated')])

    const source = new TargetSource({ url: 'postgres://db.invalid/db?sslmode=require', secretDir: server.dir })
    rmSync(join(server.dir, 'ca.crt'))
    assert.throws(() => source.read(), /no longer verify/)
  })
})
