/** A single manager on SQLite quarantines the tenant that crashes it. test/replicas/quarantine.test.ts has the slow cases. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { after, before, describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, running } from '../support/managers.ts'
import { freePort } from '../support/processes.ts'
import {
  FaultyManager,
  hasExited,
  liftQuarantine,
  readCondition,
  sendFault,
  waitForReason,
} from '../support/quarantine.ts'

describe('a manager on SQLite', () => {
  let manager: FaultyManager
  let guilty: Client
  let innocent: Client
  let metricsPort: number
  before(async () => {
    metricsPort = await freePort()
    manager = await FaultyManager.start(`--metrics-port ${metricsPort}`)
    ;[guilty, innocent] = await Promise.all([manager.create('guilty'), manager.create('innocent')])
    await Promise.all([deploy(guilty), deploy(innocent)])
  })
  after(() => manager[Symbol.asyncDispose]())

  const scrape = async () => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
  const waitForEvent = (reason: string) =>
    eventually(`the event ${reason} exists`, async () => {
      const { items } = await manager.host.client.list(resources.events, at)
      return items.some((event) => event['reason'] === reason && event['involvedObject'].name === 'guilty')
    })

  it('does not wake its watchdog while it is idle', { skip: !existsSync('/proc/self/task') }, async () => {
    const tasks = `/proc/${manager.child.pid}/task`
    const thread = readdirSync(tasks).find((id) => readFileSync(`${tasks}/${id}/comm`, 'utf8') === 'watchdog\n')
    const countWakeUps = () =>
      /^voluntary_ctxt_switches:.*/m.exec(readFileSync(`${tasks}/${thread!}/status`, 'utf8'))![0]
    await eventually('the watchdog sleeps for many poll intervals', async () => {
      const earlier = countWakeUps()
      await delay(1000)
      return countWakeUps() === earlier
    })
  })

  it('names suspects of SIGKILL, but delays no start and gives no strike, even during the turn of a tenant', async () => {
    await manager.failWith(innocent, 'kill')
    await manager.restart()
    const statuses = await Promise.all(
      ['guilty', 'innocent'].map(async (name) => (await manager.host.get(name)).status!),
    )
    const blamed = statuses.flatMap(({ quarantine }) => quarantine ?? [])
    assert.notEqual(blamed.length, 0)
    for (const { strikes, suspicion } of blamed) assert.deepEqual([strikes, suspicion!.delayed], [undefined, false])
    await running(innocent, 2)
    await Promise.all(['guilty', 'innocent'].map((name) => liftQuarantine(manager.host, name)))
  })

  it('moves the tenant that has crashed it twice to a dedicated control plane', async () => {
    const synced = await manager.host.listSyncedObjects()
    for (const reason of ['FirstStrike', 'Isolated']) {
      await Promise.all([running(guilty, 2), running(innocent, 2)])
      await manager.failWith(guilty, 'crash')
      assert.equal(manager.child.exitCode, 1)
      await eventually('the log names the tenant', () =>
        /"strike":"tenantry\/guilty"[^]*injected fault/.test(manager.log),
      )
      await manager.restart()
      await waitForReason(manager.host, 'guilty', reason)
    }
    await eventually('the request succeeds', () => sendFault(guilty, 'crash'))
    await Promise.all([running(guilty, 2), running(innocent, 2)])
    assert.equal(hasExited(manager.child), false)
    assert.deepEqual(await manager.host.listSyncedObjects(), synced)
    assert.equal((await manager.host.get('guilty')).spec.engine, 'packed')
    assert.equal((await readCondition(manager.host, 'guilty'))!.status, 'True')
    assert.equal(await readCondition(manager.host, 'innocent'), undefined)
    assert.deepEqual((await scrape()).match(/^tenantry_quarantine.*/gm)!.toSorted(), [
      'tenantry_quarantine_strikes{virtual_cluster="tenantry/guilty"} 2',
      'tenantry_quarantined{virtual_cluster="tenantry/guilty"} 1',
    ])
    await waitForEvent('Quarantined')
  })

  it('packs the control plane again when the administrator lifts the quarantine', async () => {
    await liftQuarantine(manager.host, 'guilty')
    await waitForReason(manager.host, 'guilty', undefined)
    await waitForEvent('QuarantineLifted')
    await running(guilty, 2)
    assert.doesNotMatch(await scrape(), /^tenantry_quarantine/m)
    await manager.failWith(guilty, 'crash')
  })
})
