/** A manager on a real PostgreSQL, with both engines. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { readFileSync, writeFileSync } from 'node:fs'
import { after, before, describe, it } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { createManager } from '../../src/manager/setup.ts'
import { openDatabase } from '../../src/manager/state/database.ts'
import { takeRange } from '../../src/store/copy.ts'
import { PostgresBackend } from '../../src/store/postgres.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running } from '../support/managers.ts'
import { PASSWORD, PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'
import { freePort } from '../support/processes.ts'
import { createRawSender } from '../support/raw-request.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const ENGINES = ['packed', 'dedicated'] as const
const inDefault = { namespace: 'default' }
const createKey = () => randomBytes(32).toString('base64')

/** Creates a virtual cluster that is named after its engine, and returns a kubeconfig that works on this machine. */
async function createTenant(host: ManagedHost, engine: string, getPort?: (slice: string) => Promise<number>) {
  await host.create(engine, { spec: { engine } })
  await host.phase(engine, 'Running')
  const { data } = await host.client.get(resources.secrets, `${engine}-kubeconfig`, at)
  const text = Buffer.from(data.kubeconfig, 'base64').toString()
  return getPort ? text.replace(/server: .*/, `server: https://127.0.0.1:${await getPort(`${engine}-ipv4`)}`) : text
}

describe('a manager on PostgreSQL', { skip: skipWithoutPostgres() }, () => {
  let server: PostgresServer
  before(async () => void (server = await PostgresServer.start()))
  after(() => server[Symbol.asyncDispose]())

  it('moves in from SQLite, outlasts an outage, rotates its key and moves back, and restarts no pod', async () => {
    await using cleanup = new AsyncDisposableStack()
    const cli = cleanup.use(new Tenantry())
    const host = cleanup.use(await ManagedHost.start())
    const [url, probePort, oldKey, newKey] = [await server.createDatabase(), await freePort(), createKey(), createKey()]
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    let log = ''
    const startManager = async (directory: string, store: string) => {
      // The advertised address is never dialled: the test connects to the ports in the EndpointSlices.
      const addresses = `--address 127.0.0.1 --advertise-address 10.244.0.5 --probe-port ${probePort}`
      const { child } = await cli.start(
        `manager --kubeconfig ${host.path('kubeconfig')} --data-dir ${host.path(directory)} --store ${store} ${addresses}`,
      )
      child.stderr!.on('data', (piece) => (log += piece))
      return cleanup.adopt(child, async () => void (await end(child, 'SIGTERM')))
    }
    const migrate = (to: string, directory: string) =>
      cli.run(`migrate-store --to ${to} --data-dir ${host.path(directory)}`)
    const getPort = (slice: string) =>
      eventually(
        `${slice} has a port`,
        async () => (await host.client.get(resources.endpointslices, slice, at))['ports'][0].port as number,
      )

    let manager = await startManager('first', 'sqlite')
    const tenants = await Promise.all(
      ENGINES.map(async (engine) => {
        const client = new HttpsClient(parseKubeconfig(await createTenant(host, engine, getPort)))
        await deploy(cleanup.adopt(client, () => client.close()))
        return client
      }),
    )
    const [synced, written] = [await host.listSyncedObjects(), [] as string[]]
    const writeSecrets = async (name: string) => {
      const secret = { metadata: { name }, stringData: { value: 'confidential' } }
      await Promise.all(
        tenants.map((tenant) =>
          eventually(`${name} is written`, () =>
            tenant.patch(
              resources.secrets,
              name,
              { type: 'apply', body: { apiVersion: 'v1', kind: 'Secret', ...secret } },
              { ...inDefault, fieldManager: 'test' },
            ),
          ),
        ),
      )
      written.push(name)
    }
    /** The clients keep their first kubeconfigs throughout. */
    const checkTenants = async () => {
      for (const tenant of tenants) {
        await running(tenant, 2)
        const { items } = await tenant.list(resources.secrets, inDefault)
        assert.deepEqual(
          items.map(({ metadata }) => metadata.name),
          written.toSorted(),
        )
      }
      assert.deepEqual(await host.listSyncedObjects(), synced)
    }
    await writeSecrets('on-sqlite')

    Object.assign(cli.env, { TENANTRY_DATABASE_URL: url, TENANTRY_ENCRYPTION_KEYS: oldKey })
    assert.match((await migrate('postgres', 'first')).stderr, /in use by another process\nStop the manager first/)
    await end(manager, 'SIGTERM')
    await assert.rejects(startManager('first', 'postgres'), /run "tenantry migrate-store --to postgres" first/)
    assert.match((await migrate('postgres', 'first')).stderr, /the data is now in PostgreSQL/)
    await assert.rejects(startManager('first', 'sqlite'), /was moved to PostgreSQL/)

    // An empty data directory stands for another node.
    manager = await startManager('second', 'postgres')
    await checkTenants()
    await writeSecrets('on-postgres')
    const stored = (await query(url, 'SELECT value FROM tenantry.entries')).map(({ value }) => String(value)).join()
    assert.match(stored, /nginx:1\.27/)
    for (const text of ['PRIVATE KEY', btoa('confidential')]) assert.ok(!stored.includes(text), `${text} is readable`)
    const children = readFileSync(`/proc/${manager.pid}/task/${manager.pid}/children`, 'utf8').match(/\d+/g)!
    for (const file of children.flatMap((pid) => [`/proc/${pid}/environ`, `/proc/${pid}/cmdline`]))
      for (const text of [PASSWORD, oldKey]) assert.ok(!readFileSync(file, 'utf8').includes(text), file)

    const watches = tenants.map(async (tenant) => {
      for await (const { type, object } of tenant.watch(resources.secrets, inDefault))
        if (type === 'ADDED' && object.metadata.name === 'during-the-outage') return 'seen'
      return 'ended'
    })
    await server.crash()
    await checkTenants()
    const writing = writeSecrets('during-the-outage')
    for (const engine of ENGINES) {
      const resolver = new Resolver()
      resolver.setServers([`127.0.0.1:${await getPort(`${engine}-dns-ipv4`)}`])
      await eventually('names resolve', () => resolver.resolve4('kubernetes.default.svc.cluster.local'))
    }
    for (const path of ['livez', 'readyz'])
      await eventually(`${path} passes`, async () => (await fetch(`http://127.0.0.1:${probePort}/${path}`)).ok)
    await server.resume()
    await writing
    assert.deepEqual(await Promise.all(watches), ['seen', 'seen'])

    await end(manager, 'SIGKILL')
    cli.env['TENANTRY_ENCRYPTION_KEYS'] = `${newKey},${oldKey}`
    manager = await startManager('second', 'postgres')
    await eventually('the old key is unused', async () =>
      (await PostgresBackend.open({ url, encryptionKeys: newKey })).close().then(() => true),
    )
    await checkTenants()
    await end(manager, 'SIGTERM')

    cli.env['TENANTRY_ENCRYPTION_KEYS'] = newKey
    assert.match((await migrate('sqlite', 'first')).stderr, /the data is now in SQLite/)
    await assert.rejects(startManager('second', 'postgres'), /was moved to SQLite/)
    await startManager('first', 'sqlite')
    await checkTenants()
    assert.ok(!log.includes(PASSWORD))
  })

  it('waits while another manager has its address, and loads its data again when it is fenced', async () => {
    using cli = new Tenantry()
    await using host = await ManagedHost.start()
    const url = await server.createDatabase()
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    const { child } = await cli.start(
      `manager --kubeconfig ${host.path('kubeconfig')} --data-dir ${host.path('first')} --store postgres --database-url ${url}`,
    )
    await using _ = { [Symbol.asyncDispose]: async () => void (await end(child, 'SIGKILL')) }
    let log = ''
    child.stderr!.on('data', (piece) => (log += piece))

    await using second = await openDatabase(host.path('second'), { url })
    const waiting = Promise.withResolvers<void>()
    const runtime = new Runtime({ log: silentLog, store: second.store })
    const candidate = createManager({
      store: second,
      dataDir: host.path('second'),
      host: host.client,
      connection: parseKubeconfig(host.kubeconfig),
      runtime,
      log: { ...silentLog, info: (message) => message.includes('give each its own --address') && waiting.resolve() },
    })
    const started = candidate.start().catch(() => undefined)
    await waiting.promise
    const tenant = new HttpsClient(parseKubeconfig(await createTenant(host, 'packed')))
    await Promise.all([candidate.stop(), started])

    const thief = await PostgresBackend.open({ url })
    await takeRange(thief, `virtual/${(await host.get('packed')).metadata.uid!}`)
    await eventually('a write succeeds', () =>
      tenant.create(resources.configmaps, { metadata: { generateName: 'x' } }, inDefault),
    )
    assert.match(log, /is no longer held by this process; joining the replicas again/)
    await Promise.all([thief.close(), tenant.close()])
    await runtime.close()
  })

  it('answers an unconfirmed write with 504 and no Retry-After, and later writes with 503', async () => {
    await using cleanup = new AsyncDisposableStack()
    const host = cleanup.use(await ManagedHost.start())
    const url = await server.createDatabase()
    const open = () => openDatabase(host.path('data'), { url, patienceMs: 4000, onError: () => undefined })
    const store = cleanup.use(await eventually('the database opens', open))
    const runtime = cleanup.adopt(new Runtime({ log: silentLog, store: store.store }), (one) => one.close())
    cleanup.use(await host.manager('unused', { store, runtime, dataDir: host.path('data') }))
    const setStandbys = async (names: string) => {
      server.configure({ synchronous_standby_names: names })
      await server.query('SELECT pg_reload_conf()')
    }
    cleanup.defer(() => setStandbys(''))

    for (const engine of ENGINES) {
      using send = createRawSender(await createTenant(host, engine))
      const path = '/api/v1/namespaces/default/configmaps'
      const create = (name: string) =>
        send(path, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ metadata: { name } }),
        })
      let attempts = 0
      // A controller's write may be the one that is sent, and then the request gets 503.
      const unconfirmed = await eventually('a write is unconfirmed', async () => {
        await setStandbys('')
        await eventually('a write succeeds', async () => (await create(`before-${attempts++}`)).status === 201)
        await setStandbys('missing')
        for (;;) {
          const name = `write-${attempts++}`
          const response = await create(name)
          if (response.status !== 201) return response.status === 504 && { name, ...response }
        }
      })
      assert.equal(unconfirmed.headers['retry-after'], undefined)
      const { status, headers } = await create('refused')
      assert.deepEqual([status, headers['retry-after'], (await send(path)).status], [503, '1', 200])

      await setStandbys('')
      await eventually('the write takes effect', async () => (await send(`${path}/${unconfirmed.name}`)).status === 200)
      assert.equal((await send(`${path}/refused`)).status, 404)
      await host.client.delete(resources.virtualclusters, engine, at)
    }
    await eventually('the keyspaces are dropped', async () => (await store.backend.ids()).join() === 'manager')
  })
})
