/**
 * Kills, freezes and partitions replicas and their database at random, while compare-and-swap writers and readers use every
 * replica. TENANTRY_FAULT_ROUNDS and TENANTRY_FAULT_SEED choose the faults; their timing is the machine's.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { running, web, type AuditEvent } from '../support/managers.ts'
import { PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'
import { freeze, listTree } from '../support/process-tree.ts'
import { PROCESSES, ReplicaSet, type ReplicaProcess } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'
import { checkHistory } from './linearizability.ts'
import { Register } from './register.ts'
import { Random } from '../e2e/storms/random.ts'
import { readSeed } from '../support/seed.ts'

const ROUNDS = Number(process.env['TENANTRY_FAULT_ROUNDS'] ?? 2)
const SEED = readSeed(1, 'TENANTRY_FAULT_SEED')
/** A busy machine needs a longer one, or the replicas evict each other without a fault. */
const LEASE_SECONDS = Number(process.env['TENANTRY_FAULT_LEASE_SECONDS'] ?? 6)
const FLAGS = `--lease-duration ${LEASE_SECONDS} --processes ${PROCESSES}`
const NUMBERS = [2, 3, 4]
const ADDRESSES = NUMBERS.map((n) => `127.0.0.${n}`)
const SETTINGS = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { count: '0' } }
const FENCE = 'r.holder = $1 AND r.epoch = fence.epoch AND r.revision = fence.previous'

interface Tenant {
  readonly name: string
  readonly uid: string
  readonly register: Register
}

/** Starts a fault, and returns the function that ends it. */
type Fault = (replica: ReplicaProcess, world: World) => (() => unknown) | Promise<() => unknown>

const stopWith =
  (signal: NodeJS.Signals): Fault =>
  async ({ child, address }, { set }) => {
    await end(child, signal)
    return () => eventually('the replica starts', () => set.start(Number(address.split('.')[3])))
  }

const FAULTS = {
  kill: stopWith('SIGKILL'),
  terminate: stopWith('SIGTERM'),
  // test/workers/faults.test.ts hits single processes.
  freeze: ({ child }) => freeze(listTree(child.pid!)),
  // The host has no fence, so its path loses what it held back. The database's path delivers it late.
  'cut from the host': ({ toHost }) => (toHost.cut(), () => toHost.heal(false)),
  'cut from the database': ({ toDatabase }) => (toDatabase.cut(), () => toDatabase.heal()),
  'cut from both': ({ toHost, toDatabase }) => (
    toHost.cut(),
    toDatabase.cut(),
    () => (toHost.heal(false), toDatabase.heal())
  ),
} satisfies Record<string, Fault>

/** Faults that affect all replicas, during which no write need succeed. */
const OUTAGES = {
  'crash the database': async (_, { server }) => (await server.crash(), () => server.resume()),
  'freeze the database': (_, { set }) => {
    for (const { toDatabase } of set.replicas.values()) toDatabase.cut()
    return () => set.replicas.forEach(({ toDatabase }) => toDatabase.heal())
  },
} satisfies Record<string, Fault>

class World {
  readonly tenants: Tenant[] = []
  readonly hostWrites: (AuditEvent & { sourceIPs?: string[] })[] = []
  readonly server: PostgresServer
  readonly set: ReplicaSet

  constructor(server: PostgresServer, set: ReplicaSet) {
    this.server = server
    this.set = set
  }

  async start(cleanup: AsyncDisposableStack): Promise<void> {
    const { set } = this
    await Promise.all(NUMBERS.map((n) => set.start(n)))
    await set.balanced(NUMBERS.length)
    for (const address of ADDRESSES) {
      const name = await set.findName(address, 'tenant')
      const { metadata } = await set.host.create(name)
      await set.host.phase(name, 'Running')
      const tenant = await set.connect(name, ADDRESSES[0]!)
      for (const [resource, body] of [
        [resources.configmaps, SETTINGS],
        [resources.deployments, web],
      ] as const)
        await eventually(`${body.kind} is written`, () =>
          tenant.patch(
            resource,
            body.metadata.name!,
            { type: 'apply', body },
            { namespace: 'default', fieldManager: 'test' },
          ),
        )
      await running(tenant, 2)
      const register = cleanup.use(new Register(await set.readKubeconfig(name, ADDRESSES[0]!), ADDRESSES))
      this.tenants.push({ name, uid: metadata.uid!, register })
    }
    set.host.audit((event) => {
      if (event.objectRef?.resource === 'configmaps' && event.responseObject?.['data']?.count)
        this.hostWrites.push(event)
    })
  }

  /** Waits until each tenant has acknowledged more writes than can have been in flight. */
  async progress(): Promise<void> {
    const goals = this.tenants.map(({ register }) => register.acknowledged + 2 * ADDRESSES.length)
    await eventually('all tenants accept writes', () =>
      this.tenants.every(({ register }, i) => register.acknowledged >= goals[i]!),
    )
  }

  async findHolder({ name }: Tenant): Promise<ReplicaProcess> {
    return this.set.replicas.get((await this.set.host.get(name)).status!.replica!)!
  }

  /** Ends a fault while nobody writes, so that no later write hides what a late commit has overwritten. */
  async recover(endFault: () => unknown): Promise<void> {
    for (const { register } of this.tenants) register.isWriting = false
    await endFault()
    await this.set.balanced(NUMBERS.length)
    for (const { uid, register } of this.tenants) {
      const start = performance.now()
      const text = `SELECT value FROM tenantry.entries JOIN tenantry.ranges ON number = range
        WHERE id = 'virtual/${uid}' AND key = 'core/configmaps/default/settings'`
      const { value } = (await query(this.set.url, text))[0]!
      // The database is ahead of a holder that has not received the response to its commit yet, so only older values count.
      const stored = JSON.parse(String(value))
      const newest = register.history.findLast(({ outcome, end }) => outcome === 'ok' && end < start)!
      if (Number(stored.data.count ?? 0) <= newest.count) register.recordRead('the database', start, stored)
      register.isWriting = true
    }
  }

  listViolations(): string[] {
    return this.tenants.flatMap(({ name, register }) =>
      checkHistory(register.history).map((text) => `${name}: ${text}`),
    )
  }

  /** A second writer would write an older value, or write while another replica does. */
  listHostViolations(): string[] {
    const byObject = Map.groupBy(this.hostWrites, ({ responseObject }) => responseObject!.metadata.uid)
    return [...byObject.values()].flatMap((writes) =>
      writes
        .toSorted(
          (a, b) =>
            Number(a.responseObject!.metadata.resourceVersion) - Number(b.responseObject!.metadata.resourceVersion),
        )
        .flatMap((write, i, all) => {
          const previous = all[i - 1]
          if (previous === undefined || previous.sourceIPs![0] === write.sourceIPs![0]) return []
          const [before, now] = [previous, write].map(({ responseObject }) => Number(responseObject!['data'].count))
          const isWrong = now! < before! || write.requestReceivedTimestamp < previous.stageTimestamp
          return isWrong ? [`${write.sourceIPs![0]} wrote ${now} after ${previous.sourceIPs![0]} wrote ${before}`] : []
        }),
    )
  }
}

describe('three replicas under faults', { skip: skipWithoutPostgres() }, () => {
  let server: PostgresServer
  before(async () => void (server = await PostgresServer.start()))
  after(() => server[Symbol.asyncDispose]())

  async function createWorld(cleanup: AsyncDisposableStack, removedSql?: string): Promise<World> {
    const world = new World(server, cleanup.use(await ReplicaSet.create(server, FLAGS)))
    world.set.removedCondition = removedSql
    await world.start(cleanup)
    return world
  }

  it(`stay linearizable with one writer on the host for ${ROUNDS} rounds of seed ${SEED}`, async (t) => {
    await using cleanup = new AsyncDisposableStack()
    const world = await createWorld(cleanup)
    const synced = await world.set.host.listSyncedObjects()
    const random = new Random(SEED)
    for (let round = 1; round <= ROUNDS; round++) {
      const [name, fault] = random.of(Object.entries<Fault>({ ...FAULTS, ...OUTAGES }))
      // A short fault ends at any point of the takeover, or before it.
      const durationMs = name in OUTAGES || random.next() < 0.3 ? random.next() * 2 * LEASE_SECONDS * 1000 : undefined
      const tenant = random.of(world.tenants)
      await t.test(
        `round ${round}: ${name}, ${durationMs === undefined ? 'until the takeover' : `${durationMs.toFixed(0)} ms`}`,
        async () => {
          await world.progress()
          const victim = await world.findHolder(tenant)
          const endFault = await fault(victim, world)
          if (durationMs !== undefined) await delay(durationMs)
          else {
            await eventually(
              "the victim's shards have moved",
              async () => !(await world.set.readHolders()).includes(victim.address),
            )
            await world.progress()
          }
          await world.recover(endFault)
          assert.deepEqual([...world.listViolations(), ...world.listHostViolations()].slice(0, 5), [])
        },
      )
    }
    await world.progress()
    for (const { register } of world.tenants) register.isWriting = false
    await eventually('the host has the last values', async () => {
      const { items } = await world.set.host.client.list(resources.configmaps)
      const onHost = items.flatMap((item) => item['data']?.count ?? []).map(Number)
      const latest = world.tenants.map(
        ({ register }) => register.history.findLast(({ type }) => type === 'read')!.count,
      )
      return latest.every((count) => onHost.includes(count))
    })
    assert.deepEqual(world.listViolations(), [])
    assert.deepEqual(await world.set.host.listSyncedObjects(), synced)
    assert.ok(new Set(world.hostWrites.map(({ sourceIPs }) => sourceIPs![0])).size > 1)
    t.diagnostic(`${world.tenants.reduce((sum, { register }) => sum + register.history.length, 0)} operations`)
  })

  const skip =
    process.env['TENANTRY_CONTROLS'] !== 'all' && 'a control: TENANTRY_CONTROLS=all runs it, as .ci/long does'
  it('lose an acknowledged write if commits do not check the epoch', { skip }, async (t) => {
    await using cleanup = new AsyncDisposableStack()
    const world = await createWorld(cleanup, FENCE)
    for (let round = 0; round < 10 && world.listViolations().length === 0; round++) {
      await world.progress()
      const victim = await world.findHolder(world.tenants[0]!)
      const endFault = FAULTS['cut from the database'](victim)
      await eventually(
        "the victim's shards have moved",
        async () => !(await world.set.readHolders()).includes(victim.address),
      )
      await world.progress()
      await world.recover(endFault)
    }
    assert.match(world.listViolations()[0] ?? 'no violation', /stale|lost write/)
    t.diagnostic(world.listViolations()[0]!)
  })
})
