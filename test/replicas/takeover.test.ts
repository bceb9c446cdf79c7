/** Replicas share the virtual clusters, and take them over from one that fails. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { getShard } from '../../src/manager/replicas/shards.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, running } from '../support/managers.ts'
import { PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'
import { ReplicaSet, type ReplicaProcess } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'

const inDefault = { namespace: 'default' }
const [FIRST, SECOND] = ['127.0.0.2', '127.0.0.3']
const setMode = (tenant: Client, mode: string) =>
  eventually(`the mode is ${mode}`, () =>
    tenant.patch(resources.configmaps, 'settings', { type: 'merge', body: { data: { mode } } }, inDefault),
  )
const readMode = async (tenant: Client) => (await tenant.get(resources.configmaps, 'settings', inDefault))['data'].mode

describe('two replicas', { skip: skipWithoutPostgres() }, () => {
  let server: PostgresServer
  let set: ReplicaSet
  let first: ReplicaProcess
  let second: ReplicaProcess
  let synced: string[]
  let tenants: { name: string; viaFirst: Client; viaSecond: Client }[]
  before(async () => {
    server = await PostgresServer.start()
    set = await ReplicaSet.create(server, '--lease-duration 6')
    first = await set.start(2)
    second = await set.start(3)
    await set.balanced(2)
    tenants = await Promise.all(
      ['packed', 'dedicated'].map(async (engine) => {
        const name = await set.findName(SECOND, engine)
        await set.host.create(name, { spec: { engine } })
        await set.host.phase(name, 'Running')
        return { name, viaFirst: await set.connect(name, FIRST), viaSecond: await set.connect(name, SECOND) }
      }),
    )
  })
  after(async () => {
    await set?.[Symbol.asyncDispose]()
    await server[Symbol.asyncDispose]()
  })

  /** Checks that the first replica alone serves the clusters, with all their data and their pods. */
  async function checkTakeover(mode: string): Promise<void> {
    for (const { status } of await set.balanced(1)) assert.equal(status!.replica, FIRST)
    for (const { viaFirst } of tenants) await running(viaFirst, 2).then(() => setMode(viaFirst, mode))
    assert.deepEqual(await set.host.listSyncedObjects(), synced)
  }

  /** Every response through the second replica must be current, from its first one on. */
  async function checkReturn(mode: string): Promise<void> {
    const readEach = () =>
      Promise.all(tenants.map(({ viaSecond }) => eventually('a read succeeds', () => readMode(viaSecond))))
    assert.deepEqual(await readEach(), [mode, mode])
    await set.balanced(2)
    assert.deepEqual(await readEach(), [mode, mode])
  }

  it('name the holder in the status, and forward connections to it', async () => {
    for (const { name, viaFirst, viaSecond } of tenants) {
      assert.equal((await set.host.get(name)).status!.replica, SECOND)
      await deploy(viaFirst)
      assert.equal(await readMode(viaSecond), 'fast')
    }
    synced = await set.host.listSyncedObjects()
    const { items } = await set.host.client.list(resources.pods)
    assert.deepEqual(
      new Set(items.map(({ metadata }) => metadata.labels!['tenantry.dev/shard'])),
      new Set(tenants.map(({ name }) => String(getShard(`${at.namespace}/${name}`)))),
    )
  })

  it('take over from a frozen one, which serves no stale read when it resumes', async () => {
    second.child.kill('SIGSTOP')
    await checkTakeover('frozen')
    // The requests wait in the frozen process's sockets, ahead of its timers.
    const reads = tenants.map(({ viaSecond }) => readMode(viaSecond).catch(() => 'frozen'))
    await set.readHolders()
    second.child.kill('SIGCONT')
    assert.deepEqual(await Promise.all(reads), ['frozen', 'frozen'])
    await checkReturn('frozen')
    assert.match(second.log, /joining the replicas again/)
  })

  for (const [place, path] of [
    ['host', 'toHost'],
    ['database', 'toDatabase'],
  ] as const)
    it(`take over from one that is cut off from the ${place}`, async () => {
      second[path].cut()
      await checkTakeover(place)
      second[path].heal()
      await checkReturn(place)
    })

  it('log the end of an earlier process on their own address as such', async () => {
    await Promise.all([first, second].map(({ child }) => end(child, 'SIGKILL')))
    first = await set.start(2)
    await eventually('the eviction is logged', () =>
      (first.startLog + first.log).includes(`earlier process of the replica ${FIRST}`),
    )
    await checkTakeover('restarted')
    second = await set.start(3)
    await checkReturn('restarted')
  })

  it('take over from a killed one, and delete what it held', async () => {
    await end(second.child, 'SIGKILL')
    await checkTakeover('killed')
    assert.match(first.log, /127\.0\.0\.3 has missed heartbeats.* 6 s[^]*127\.0\.0\.3 is not responding/)
    for (const { name } of tenants) await set.host.client.delete(resources.virtualclusters, name, at)
    await eventually('no port claim remains', async () => {
      const ports = await query(
        set.url,
        "SELECT FROM tenantry.entries WHERE convert_from(key, 'UTF8') LIKE '%/ports//%'",
      )
      const ranges = await query(set.url, 'SELECT FROM tenantry.ranges')
      return ports.length === 0 && ranges.length === 1 && (await set.host.listSyncedObjects()).length === 0
    })
  })
})
