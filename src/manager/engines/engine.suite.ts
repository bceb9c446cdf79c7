/** The guarantees of engine.ts. test/manager/engines.test.ts runs them on every engine and launcher. */
import assert from 'node:assert/strict'
import { on, once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { get } from 'node:https'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { setImmediate } from 'node:timers/promises'
import { connect } from 'node:tls'
import { defaultLimits } from '../../apiserver/transport/limits.ts'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import { silentLog } from '../../cluster/log.ts'
import { Runtime } from '../../cluster/runtime/runtime.ts'
import { StaleStateError } from '../../cluster/storage/revision-check.ts'
import { openStore } from '../../cluster/storage/store.ts'
import { defaultRules } from '../../syncer/policy/host-rules.ts'
import type { EngineName } from '../api/auto-engine.ts'
import { toStateId } from '../api/ids.ts'
import { RelayPool } from '../ports/splicing/relay-pool.ts'
import { createBudget } from '../memory/setup.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'
import type { ControlPlane, ControlPlaneSpec, Engine } from './engine.ts'
import type { EngineOptions } from './options.ts'
import { PackedEngine } from './packed/engine.ts'
import { StoredStates } from './stored-states.ts'

export interface Subject {
  readonly engine: Engine
  /** Settings that the engine can start now. */
  readonly spec: ControlPlaneSpec
  /** Ends a control plane without the engine's knowledge. */
  crash(plane: ControlPlane): unknown
}

const STATE = toStateId('0b5e3a52-6f0e-4c1b-9d6a-3f1f4f6f7a10')
const ABOUT = {
  id: STATE,
  taken: '2026-01-01T00:00:00Z',
  virtualCluster: { namespace: 'teams', name: 'red', uid: STATE, spec: {} },
}
const AUDIT = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata', verbs: ['create'] }] }
const NEVER = new AbortController().signal

export function buildSpec(engine: EngineName): ControlPlaneSpec {
  const pods = { isolation: { podSecurity: 'baseline' }, rules: defaultRules }
  return {
    stateId: STATE,
    namespace: 'teams',
    name: 'red',
    engine,
    names: ['red.teams.svc'],
    serviceIp: '10.96.0.10',
    pods,
  }
}

export async function createEngineOptions(cleanup: AsyncDisposableStack): Promise<EngineOptions> {
  const dataDir = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-engine-'))).path
  const store = await openStore({ store: 'sqlite', dataDir, loopCommits: Infinity })
  const runtime = cleanup.adopt(new Runtime({ log: silentLog, store }), (one) => one.close())
  const budget = cleanup.adopt(
    createBudget(runtime, { memoryLimitBytes: 4 * 2 ** 30 }, () => undefined),
    (one) => one.close(),
  )
  // No stopped cluster stays in the memory of a shared store.
  const states = new StoredStates({ store, kind: 'shared', dataDir, budget, serviceRange: () => undefined })
  return { runtime, budget, states, settings: {}, auditDir: dataDir, getHostAccess: () => ({ connections: {} }) }
}

/** Returns connections that no control plane has yet, and for each `secure` or the error code of its TLS handshake. */
export async function holdConnections(count: number) {
  await using cleanup = new AsyncDisposableStack()
  const server = cleanup.adopt(createServer({ pauseOnConnect: true }), (one) => void one.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const handshakes = Array.from({ length: count }, () => {
    const client = connect({ host: '127.0.0.1', port: server.address().port, rejectUnauthorized: false })
    return once(client, 'secureConnect', { signal: AbortSignal.timeout(60_000) })
      .then(
        () => 'secure',
        ({ code }) => code,
      )
      .finally(() => client.destroy())
  })
  const sockets = []
  for await (const [socket] of on(server, 'connection'))
    if (sockets.push(socket.on('error', () => undefined)) === count) break
  return { sockets, outcomes: Promise.all(handshakes) }
}

export function testEngine(
  name: string,
  create: (options: EngineOptions, cleanup: AsyncDisposableStack) => Promise<Subject>,
): void {
  test(`the ${name} meets the contract of an engine`, async (t) => {
    await using cleanup = new AsyncDisposableStack()
    const options = await createEngineOptions(cleanup)
    const { budget, states } = options
    const { clock, log, registry: metrics } = options.runtime
    const splicer = new RelayPool({ clock, log, metrics, reserveMemory: (isShared) => budget.reserveRelay(isShared) })
    cleanup.defer(() => splicer.close())
    const { engine, spec, crash } = await create({ ...options, splicer }, cleanup)
    cleanup.defer(() => engine.close())
    let plane: ControlPlane
    let accept = (socket) => plane.connections.accept(socket)
    const server = cleanup.adopt(
      createServer({ pauseOnConnect: true }, (socket) => accept(socket.on('error', () => undefined))),
      (one) => void one.close(),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const proxy = { port: server.address().port, mayServe: () => true }
    const start = async (change = {}, signal = NEVER) =>
      cleanup.use(await engine.start({ ...spec, proxy, ...change }, signal))
    plane = await start()
    const connection = parseKubeconfig(plane.kubeconfig)
    /** Each request has a new connection, with the kubeconfig of the first start. */
    const request = (send, more = {}) => {
      const client = new HttpsClient({ ...connection, ...more }, { retries: 0 })
      return send(client).finally(() => client.close())
    }
    const write = (key, more) =>
      request((client) => client.create(resources.configmaps, { metadata: { name: key, namespace: 'default' } }), more)
    const read = (key) => request((client) => client.get(resources.configmaps, key, { namespace: 'default' }))

    await t.test('activity counts the requests of clients, and not those of the syncer', async () => {
      const { metadata } = await write('first')
      await plane.client.list(resources.namespaces)
      const { requests, revision, idleMs } = await plane.activity()
      assert.equal(requests, 1)
      assert.ok(revision >= Number(metadata.resourceVersion) && idleMs > 0)
    })

    await t.test('the requests of an ignored client do not reset the idle time', async () => {
      for (const [ignoredClients, isReset] of [
        [{ users: ['kubernetes-*'] }, false],
        [{ userAgents: ['tenantry'] }, false],
        [{ users: ['other'], userAgents: ['argocd*'] }, true],
      ]) {
        assert.equal(await plane.configure({ ...spec, ignoredClients }), 'applied')
        const before = performance.now()
        await sleep(50)
        await read('first')
        // The idle time is read at some moment of the call, so each case compares with the bound that a delay cannot break.
        const earliestMs = performance.now() - before
        const { idleMs } = await plane.activity()
        const isInRange = isReset ? idleMs < performance.now() - before : idleMs >= earliestMs
        assert.ok(isInRange, `${idleMs} ms with ${JSON.stringify(ignoredClients)}`)
      }
    })

    await t.test('readQuotaUsage reports the usage of a changed quota at once', async () => {
      const isolation = { ...spec.pods.isolation, quota: { 'count/namespaces': '9' } }
      assert.equal(await plane.configure({ ...spec, pods: { ...spec.pods, isolation } }), 'applied')
      assert.deepEqual(await plane.readQuotaUsage(), { 'count/namespaces': '4' })
      assert.equal(await plane.configure(spec), 'applied')
    })

    await t.test('sampleLoad reports the stored data, and the busy share since the previous sample', async () => {
      assert.equal((await plane.sampleLoad()).busyShare, undefined)
      await read('first')
      await read('first')
      const { busyShare, storedBytes } = await plane.sampleLoad()
      assert.ok(busyShare > 0 && busyShare < 1 && storedBytes > 0, `${busyShare} and ${storedBytes}`)
    })

    await t.test('configure applies names, the audit policy and the store limit', async () => {
      const named = { tlsServerName: 'red.example' }
      await assert.rejects(write('audited', named), /red\.example/)
      assert.equal(
        await plane.configure({ ...spec, names: ['red.example'], audit: AUDIT, storeLimit: '8Mi' }),
        'applied',
      )
      await write('audited', named)
      assert.equal(plane.describeStore().store.limit, '8Mi')
    })

    await t.test('configure requests a restart for a setting that applies only at a start', async () => {
      const other = spec.engine === 'packed' ? 'dedicated' : 'packed'
      for (const change of [{ engine: other }, { pod: 'other' }, { ownNodes: 'here' }, { credentialsVersion: '2' }])
        assert.equal(await plane.configure({ ...spec, ...change }), 'restart')
    })

    await t.test('StoredStates takes neither the keyspace nor the account from a control plane', async () => {
      assert.equal(await states.scanBackup(STATE, ABOUT), undefined)
      assert.ok((await buffer(await states.backup(STATE, ABOUT))).length > 0)
      await states.release(STATE)
      await write('last')
      assert.equal(budget.accounts.size, 1)
    })

    await t.test(
      'handOver ends the writes, and the disposal frees the account and the metrics without an exit',
      async () => {
        options.runtime.metrics.recordStall(getKeyspaceId(STATE), 1)
        await plane.handOver()
        await assert.rejects(write('late'))
        await plane[Symbol.asyncDispose]()
        assert.deepEqual([budget.accounts.size, budget.totalBytes, budget.processes], [0, 0, 0])
        assert.ok(!options.runtime.registry.render().includes(STATE))
        assert.equal(await Promise.race([plane.exited, setImmediate()]), undefined)
      },
    )

    await t.test('activity still reports the last request after the disposal', async () => {
      const first = await plane.activity()
      await sleep(5)
      assert.ok(first.requests > 0 && first.idleMs < (await plane.activity()).idleMs, JSON.stringify(first))
    })

    await t.test('a start that is rejected or cancelled holds nothing', async () => {
      await assert.rejects(start({ seen: { revision: 1e6, older: 'refuse' } }), StaleStateError)
      assert.equal(budget.accounts.size, 0)
      const cancel = new AbortController()
      const starting = start({}, cancel.signal)
      cancel.abort(new Error('the shard has moved'))
      await assert.rejects(starting, /the shard has moved/)
      assert.equal(budget.accounts.size, 0)
    })

    await t.test('the next start has the same data, CA and audit log', async () => {
      plane = await start()
      accept = (socket) => (plane.adopt === undefined ? plane.connections.accept(socket) : plane.adopt(socket))
      await read('last')
      await assert.rejects(read('late'), /not found/)
      assert.match(readFileSync(join(options.auditDir, 'teams.red.log'), 'utf8'), /"name":"audited"/)
    })

    await t.test('the disposal lets a client finish a large list', async (step) => {
      step.after(async () => (plane = await plane[Symbol.asyncDispose]().then(() => start())))
      const data = { text: 'x'.repeat(1e6) }
      await request(async (client) => {
        for (let i = 0; i < 12; i++)
          await client.create(resources.configmaps, { metadata: { name: `large-${i}`, namespace: 'default' }, data })
      })
      const { server: url, ca, clientCertificate: cert, clientKey: key } = connection
      const listDuringDisposal = async () => {
        const [response] = await once(get(`${url}/api/v1/configmaps`, { ca, cert, key, agent: false }), 'response')
        const deadline = performance.now() + defaultLimits.close
        // The client is slower than the drain and the flush of watches, and the kernel cannot buffer the whole list.
        const reading = sleep(2000)
          .then(() => buffer(response))
          .catch((error) => (performance.now() < deadline ? Promise.reject(error) : undefined))
        return (await Promise.all([reading, plane[Symbol.asyncDispose]()]))[0]
      }
      // On a busy machine the transfer can outlast the grace period. Only such an attempt is repeated.
      let body = await listDuringDisposal()
      for (let attempts = 1; body === undefined; attempts++) {
        assert.ok(attempts < 4, 'no list has finished within the grace period')
        plane = await start()
        body = await listDuringDisposal()
      }
      assert.equal(JSON.parse(body).items.filter((one) => one.data?.text === data.text).length, 12)
    })

    await t.test('the disposal resets no connection that was passed before it', async (step) => {
      step.after(async () => (plane = await start()))
      await read('last')
      const { sockets, outcomes } = await holdConnections(16)
      for (const socket of sockets) accept(socket)
      await plane[Symbol.asyncDispose]()
      assert.deepEqual(new Set(await outcomes), new Set(['secure']))
    })

    await t.test('a control plane that has crashed reports its exit and counts as busy', async () => {
      await crash(plane)
      assert.match(await plane.exited, /cannot be loaded|exited with SIGKILL|the pod no longer exists/)
      assert.equal((await plane.activity()).workDelayMs, 0)
      await plane[Symbol.asyncDispose]()
      assert.equal(budget.accounts.size, 0)
    })

    await t.test('the packed engine serves the data after vacate', async () => {
      await engine.vacate(STATE)
      plane = cleanup.use(await new PackedEngine(options).start({ ...buildSpec('packed'), proxy }, NEVER))
      await read('last')
    })
  })
}
