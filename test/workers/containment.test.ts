/** One of 100 tenants spins or fills the memory of a manager that has the default limit of an installation. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { Semaphore } from '../../src/machinery/semaphore.ts'
import { eventually } from '../support/eventually.ts'
import { at } from '../support/managers.ts'
import { MemoryCgroup, skipWithoutCgroups } from '../support/memory-cgroup.ts'
import { checkPromisedTime } from '../support/promised-times.ts'
import { hasExited, liftQuarantine, sendFault } from '../support/quarantine.ts'
import { findNameInWorker, SupervisedManager } from '../support/workers.ts'

const TENANTS_PER_WORKER = 50
const where = { namespace: 'default' }
const CAUSES = { stall: 'Stall', allocate: 'OutOfMemory', 'fill-buffers': 'OutOfMemory' }

/** Writes to tenants in turn and watches each of them, without ever repeating a request. */
class Witness {
  readonly problems: string[] = []
  readonly #done: Promise<unknown>
  readonly #stopping = new AbortController()
  readonly #id = crypto.randomUUID()
  #isWriting = true
  #unseen = 0

  constructor(tenants: readonly Client[]) {
    this.#done = Promise.all([...tenants.map((tenant) => this.#watch(tenant)), this.#write(tenants)])
  }

  async stop(): Promise<void> {
    this.#isWriting = false
    await eventually('every write was watched', () => this.problems.length > 0 || this.#unseen === 0)
    this.#stopping.abort()
    await this.#done
  }

  async #watch(tenant: Client): Promise<void> {
    const { signal } = this.#stopping
    const query = { ...where, labelSelector: `witness=${this.#id}`, signal }
    try {
      for await (const { type } of tenant.watch(resources.configmaps, query)) if (type === 'ADDED') this.#unseen--
    } catch {}
    if (!signal.aborted) this.problems.push('a watch has ended')
  }

  async #write(tenants: readonly Client[]): Promise<void> {
    for (let i = 0; ; i++, await delay(50)) {
      if (!this.#isWriting) return
      this.#unseen++
      await tenants[i % tenants.length]!.create(
        resources.configmaps,
        { metadata: { generateName: 'w-', labels: { witness: this.#id } } },
        where,
      ).catch((error) => this.problems.push(String(error)))
    }
  }
}

describe('a fault of one tenant in a cgroup of 2 GiB', { skip: skipWithoutCgroups() }, () => {
  const cleanup = new AsyncDisposableStack()
  let cgroup: MemoryCgroup
  let manager: SupervisedManager
  let mates: Map<string, Client>
  let others: Map<string, Client>

  before(async () => {
    cgroup = cleanup.use(new MemoryCgroup(2 * 2 ** 30))
    manager = cleanup.use(await SupervisedManager.start('', cgroup))
    const turns = new Semaphore(8)
    const create = async (worker: number) => {
      const names = Array.from({ length: TENANTS_PER_WORKER }, (_, i) => findNameInWorker(worker, `w${worker}-${i}`))
      return new Map(
        await Promise.all(names.map((name) => turns.take(async () => [name, await manager.create(name)] as const))),
      )
    }
    ;[mates, others] = await Promise.all([create(0), create(1)])
  })
  after(() => cleanup.disposeAsync())

  const listBlamed = async () =>
    (await manager.host.client.list(resources.virtualclusters, at)).items.filter((one) => one['status']?.quarantine)

  for (const [fault, cause] of Object.entries(CAUSES))
    for (const work of ['ControlPlane', 'Sync'])
      test(`${fault} in ${work === 'Sync' ? 'its syncer' : 'its API server'} stays in its worker`, async (t) => {
        const name = findNameInWorker(0, `${fault}-${work.toLowerCase()}`)
        const culprit = await manager.create(name)
        await eventually('pods have an account', () => culprit.get(resources.serviceaccounts, 'default', where))
        t.after(async () => {
          await manager.host.client.delete(resources.virtualclusters, name, at)
          for (const one of await listBlamed())
            await liftQuarantine(manager.host, one.metadata.name!).catch(() => undefined)
          await manager.waitForWorkers('0', '1')
        })
        const first = await manager.waitForWorkers('0', '1')
        const witness = new Witness([...others.values()])
        await Promise.all(
          mates.values().map((mate) => mate.create(resources.configmaps, { metadata: { name } }, where)),
        )

        const startedAt = performance.now()
        const container = { name: 'main', image: 'nginx', args: [`fault.test/host-${fault}`] }
        if (work === 'ControlPlane') await sendFault(culprit, fault)
        else
          await culprit
            .create(resources.pods, { metadata: { name: 'a' }, spec: { containers: [container] } }, where)
            .catch(() => undefined)
        await eventually('the worker has exited', () => manager.listWorkers().get('0') !== first.get('0'))
        await Promise.all(
          mates
            .values()
            .map((mate) => eventually('a mate has its write', () => mate.get(resources.configmaps, name, where))),
        )
        checkPromisedTime(t, "the return of a worker's other tenants", [performance.now() - startedAt])

        const suspects = await eventually('the culprit is a suspect', async () => {
          const names = (await listBlamed()).map((one) => one.metadata.name!)
          return names.includes(name) && names
        })
        const shared = manager.listWorkers()
        const mateWitness = new Witness([...mates].filter(([mate]) => !suspects.includes(mate)).map(([, mate]) => mate))
        // A pod repeats its fault by itself.
        await eventually('the culprit has its own worker', async () => {
          if (manager.listWorkers().has(`${at.namespace}/${name}`)) return true
          if (work === 'ControlPlane') await sendFault(culprit, fault)
        })
        await Promise.all([witness.stop(), mateWitness.stop()])
        assert.deepEqual([witness.problems, mateWitness.problems], [[], []])
        const last = manager.listWorkers()
        assert.deepEqual([last.get('0'), last.get('1')], [shared.get('0'), first.get('1')])
        assert.deepEqual([hasExited(manager.child), cgroup.oomKills], [false, 0])
        const struck = (await listBlamed()).filter((one) => one['status'].quarantine.strikes)
        assert.deepEqual(
          struck.map((one) => one.metadata.name),
          [name],
        )
        // A slow machine may reach the limit for a stall before the memory is full.
        assert.match(
          await manager.scrape(),
          new RegExp(`^tenantry_worker_exits_total\\{worker="0",cause="(${cause}|Stall)"\\} [1-9]`, 'm'),
        )
      })
})
