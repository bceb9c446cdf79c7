/**
 * Kills and freezes workers and supervisors at random, while virtual clusters move between workers and have compare-and-swap
 * writers and readers. TENANTRY_FAULT_ROUNDS and TENANTRY_FAULT_SEED choose the faults; their timing is the machine's.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { Random } from '../e2e/storms/random.ts'
import { checkHistory } from '../replicas/linearizability.ts'
import { Register } from '../replicas/register.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, running } from '../support/managers.ts'
import { skipWithoutPostgres } from '../support/postgres.ts'
import { freeze, isAlive, listTree, readTitle, signalAll, type KnownProcess } from '../support/process-tree.ts'
import { readSeed } from '../support/seed.ts'
import { end } from '../support/tenantry.ts'
import { findNameInWorker, listWorkers } from '../support/workers.ts'
import { findHolder, installOnPostgres, installOnSqlite, readKubeconfig } from './installations.ts'
import type { Holder, Installation, Supervisor } from './installations.ts'

/** The first rounds have each fault once. */
const ROUNDS = Number(process.env['TENANTRY_FAULT_ROUNDS'] ?? 7)
const SEED = readSeed(1, 'TENANTRY_FAULT_SEED')
/** A busy machine needs a longer one, or the replicas evict each other without a fault. */
const LEASE_SECONDS = Number(process.env['TENANTRY_FAULT_LEASE_SECONDS'] ?? 6)
const FLAGS = `--processes 2 --lease-duration ${LEASE_SECONDS}`
const PAUSE_MS = 150
const DEDICATED = findNameInWorker(0, 'dedicated')
const TENANTS = {
  [DEDICATED]: 'dedicated',
  [findNameInWorker(0, 'red')]: 'packed',
  [findNameInWorker(1, 'blue')]: 'packed',
}
/** The suspicion that moves a cluster to each kind of worker. */
const MOVES = { shared: null, isolated: { delayed: false }, own: { delayed: true } }

/** Resolves when the fault has ended. @param share between 0 and 1, for the duration of a short freeze */
type Fault = (holder: Holder, world: World, share: number) => Promise<unknown>

const findProcess = (pid: number): KnownProcess[] => listTree(pid).slice(0, 1)

const FAULTS = {
  'kill the worker': async ({ pid }) => signalAll(findProcess(pid), 'SIGKILL'),
  // The supervisor kills a worker that is silent for 5 s.
  async 'freeze the worker'({ pid }, _, share) {
    const resume = freeze(findProcess(pid))
    await delay(share * 7000)
    resume()
  },
  async 'freeze the worker until it is replaced'({ pid }, world) {
    const resume = freeze(findProcess(pid))
    await world.progressOnNewConnections()
    resume()
  },
  'kill the supervisor': ({ supervisor }, world) => world.replace(supervisor),
  async 'freeze the supervisor'({ supervisor }, _, share) {
    const resume = freeze(findProcess(supervisor.child.pid!))
    await delay(share * 1.5 * LEASE_SECONDS * 1000)
    resume()
  },
  async 'freeze the supervisor beyond its Lease'({ supervisor }, world) {
    const resume = freeze(findProcess(supervisor.child.pid!))
    const { supervisors, waitForTakeover } = world.installation
    if (supervisors.size === 1) await delay(LEASE_SECONDS * 1000)
    else await waitForTakeover(supervisor.address).then(() => world.progressOnNewConnections())
    resume()
  },
  async 'freeze the worker and kill the supervisor'({ pid, supervisor }, world) {
    const resume = freeze(findProcess(pid))
    await world.replace(supervisor)
    await world.progressOnNewConnections()
    resume()
  },
} satisfies Record<string, Fault>

class World {
  readonly installation: Installation
  readonly tenants: { name: string; client: HttpsClient; register: Register }[] = []
  /** The processes that have descended from a supervisor, and were alive at the last check. */
  #known: KnownProcess[] = []

  private constructor(installation: Installation) {
    this.installation = installation
  }

  static async start(cleanup: AsyncDisposableStack, install: typeof installOnSqlite): Promise<World> {
    const world = new World(await install(cleanup.use(new AsyncDisposableStack()), FLAGS))
    cleanup.defer(() => signalAll([...world.#known, ...world.listSupervised()], 'SIGKILL'))
    const { host, supervisors } = world.installation
    for (const [name, engine] of Object.entries(TENANTS)) {
      await host.create(name, { spec: { engine } })
      await host.phase(name, 'Running')
      const kubeconfig = await readKubeconfig(host, name)
      const client = cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
      await deploy(client)
      world.tenants.push({
        name,
        client,
        register: cleanup.use(new Register(kubeconfig, [...supervisors.keys()], PAUSE_MS * supervisors.size)),
      })
    }
    await world.progress()
    return world
  }

  listSupervised(): KnownProcess[] {
    return [...this.installation.supervisors.values()].flatMap(({ child }) => listTree(child.pid!))
  }

  /** Returns the titles of the processes that have outlived their worker or their supervisor. */
  listOrphans(): string[] {
    const supervised = this.listSupervised()
    const orphans = this.#known.filter((one) => isAlive(one) && !supervised.some(({ pid }) => pid === one.pid))
    this.#known = [...orphans, ...supervised]
    return orphans.map(readTitle)
  }

  async replace({ address, child }: Supervisor): Promise<void> {
    this.listOrphans()
    child.kill('SIGKILL')
    // The output stays open for as long as a worker is left.
    await once(child, 'exit')
    await this.installation.start(address)
  }

  move(name: string, to: keyof typeof MOVES): Promise<unknown> {
    const suspicion = MOVES[to] && { ...MOVES[to], time: new Date().toISOString() }
    const patch = { type: 'merge', body: { status: { quarantine: { suspicion } } } } as const
    return this.installation.host.client.patch(resources.virtualclusters, name, patch, { ...at, subresource: 'status' })
  }

  /** Waits until each tenant has acknowledged more writes than can have been in flight. */
  async progress(): Promise<void> {
    const goals = this.tenants.map(({ register }) => register.acknowledged + this.installation.supervisors.size + 2)
    await eventually('all tenants accept writes', () =>
      this.tenants.every(({ register }, i) => register.acknowledged >= goals[i]!),
    )
  }

  /** Afterwards, the earlier connections have had reads that began after a successor's writes. */
  async progressOnNewConnections(): Promise<void> {
    for (const { register } of this.tenants) register.reconnect()
    await this.progress()
    await this.progress()
  }

  listViolations(): string[] {
    return this.tenants.flatMap(({ name, register }) =>
      checkHistory(register.history).map((text) => `${name}: ${text}`),
    )
  }

  async listPods(): Promise<string[]> {
    const lists = await Promise.all(this.tenants.map(({ client }) => running(client, 2)))
    return lists.flat().map(({ metadata }) => metadata.uid!)
  }

  async check(synced: readonly string[]): Promise<void> {
    const { host } = this.installation
    assert.deepEqual(this.listViolations().slice(0, 5), [])
    assert.deepEqual(await host.listSyncedObjects(), synced)
    for (const { name } of this.tenants)
      assert.equal((await host.get(name)).status!.quarantine?.strikes, undefined, `${name} has a strike`)
    await eventually('no process is left behind', () => (assert.deepEqual(this.listOrphans(), []), true), 20_000)
  }
}

for (const [store, install, skip] of [
  ['SQLite', installOnSqlite, false],
  ['PostgreSQL', installOnPostgres, skipWithoutPostgres()],
] as const)
  describe(`workers on ${store}`, { skip: process.platform !== 'linux' ? 'needs /proc' : skip }, () => {
    it(`lose no write, pod or process and serve no stale read for ${ROUNDS} rounds of seed ${SEED}`, async (t) => {
      await using cleanup = new AsyncDisposableStack()
      const world = await World.start(cleanup, install)
      const { installation, tenants } = world
      const [synced, pods] = [await installation.host.listSyncedObjects(), await world.listPods()]
      const [random, faults] = [new Random(SEED), Object.entries<Fault>(FAULTS)]
      for (let round = 1; round <= ROUNDS; round++) {
        const [title, fault] = faults[round - 1] ?? random.of(faults)
        const [{ name }, moved] = [random.of(tenants), random.of(tenants).name]
        // Each exit moves its suspects to the isolated worker, so most moves lead back.
        const to = random.of(['shared', 'shared', 'shared', 'isolated', 'own'] as const)
        const [leadMs, share] = [random.next() ** 2 * 1000, random.next()]
        const holder = await findHolder(installation, name)
        const step = `round ${round}: ${title} of ${name} (worker ${holder.worker}), while ${moved} moves to ${to}`
        try {
          await world.move(moved, to)
          await delay(leadMs)
          world.listOrphans()
          await fault(holder, world, share)
          await installation.waitForBalance()
          await world.progress()
          await world.check(synced)
        } catch (cause) {
          throw new Error(`${step} has failed`, { cause })
        }
        if (process.env['TENANTRY_TEST_LOG']) console.error(step)
      }

      await eventually('only the shared workers and one dedicated control plane run', async () => {
        for (const { name } of tenants) await world.move(name, 'shared')
        const workers = [...installation.supervisors.values()].map(({ child }) => listWorkers(child.pid!).size)
        const planes = world.listSupervised().filter((one) => readTitle(one).startsWith('tenantry cluster'))
        return workers.every((count) => count === 2) && planes.length === 1
      })
      await world.progress()
      assert.deepEqual(await world.listPods(), pods)
      await world.check(synced)
      const exits = [...installation.supervisors.values()].map(({ child }) => end(child, 'SIGTERM'))
      for (const exit of exits) assert.equal(await exit, 0)
      await world.check(synced)
      const writes = tenants.reduce((sum, { register }) => sum + register.acknowledged, 0)
      const operations = tenants.reduce((sum, { register }) => sum + register.history.length, 0)
      t.diagnostic(`${operations} operations, of which ${writes} are acknowledged writes`)
    })
  })

const skip = process.env['TENANTRY_CONTROLS'] !== 'all' && 'a control: TENANTRY_CONTROLS=all runs it, as .ci/long does'
it(
  'a dedicated control plane serves stale reads if nothing ends its worker with the supervisor',
  { skip },
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const world = await World.start(cleanup, installOnSqlite)
    const holder = await findHolder(world.installation, DEDICATED)
    const watchers = world.listSupervised().filter((one) => readTitle(one).startsWith('/bin/sh'))
    signalAll(watchers, 'SIGKILL')
    await FAULTS['freeze the worker and kill the supervisor'](holder, world)
    assert.match(world.listViolations()[0] ?? 'no violation', new RegExp(`^${DEDICATED}: stale`))
  },
)
