/** Faults that consist of many moderate steps, and the stall of a worker. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { listStrikes } from '../../src/manager/api/quarantine.ts'
import { nameBlamed } from '../../src/manager/quarantine/blame.ts'
import { reportFindings } from '../../src/manager/quarantine/findings.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { FaultyManager, hasExited, readCondition, sendFault, waitForReason } from '../support/quarantine.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { runWorker } from '../support/watched-worker.ts'

test('a manager whose heap a tenant has filled slowly names it first, and gives it a strike when that recurs', async () => {
  await using manager = await FaultyManager.start('--lease-duration 40')
  const [guilty, innocent] = await Promise.all([manager.create('guilty'), manager.create('innocent')])
  const readQuarantine = async (name) => (await manager.host.get(name)).status!.quarantine
  const heap = '--max-old-space-size=512 --max-semi-space-size=4'
  const fillHeap = async () => {
    await eventually('the tenant is served', () => sendFault(guilty, 'none'))
    while (!hasExited(manager.child)) await sendFault(guilty, 'leak')
    assert.equal(manager.child.signalCode, 'SIGABRT')
  }
  await end(manager.child, 'SIGTERM')
  assert.deepEqual(
    readdirSync(manager.host.path('data')).filter((name) => name.startsWith('evidence')),
    [],
  )
  await manager.restart(heap)
  await eventually('the neighbour is served', () => sendFault(innocent, 'none'))
  await fillHeap()
  await manager.restart(heap)
  assert.match(manager.log, /did not stop cleanly","suspects":\["tenantry\/guilty"/)
  await waitForReason(manager.host, 'guilty', 'Suspected', 'Ready')
  await eventually('the neighbour is served', () => sendFault(innocent, 'none'))
  assert.equal((await readQuarantine('guilty'))!.strikes, undefined)

  await fillHeap()
  await manager.restart()
  assert.partialDeepStrictEqual(listStrikes(await readQuarantine('guilty')), [{ cause: 'OutOfMemory' }])
  assert.equal((await readQuarantine('innocent'))?.strikes, undefined)
})

test('a manager gives a strike for repeated blocks, and keeps running', async () => {
  await using manager = await FaultyManager.start('--local-calls')
  const [guilty, innocent] = await Promise.all([manager.create('guilty'), manager.create('innocent')])
  for (let i = 0; i < 4; i++) await Promise.all([sendFault(guilty, 'block'), sendFault(innocent, 'none')])
  await waitForReason(manager.host, 'guilty', 'FirstStrike')
  using cli = new Tenantry()
  const { stdout } = await cli.run(`status guilty --kubeconfig ${manager.host.path('kubeconfig')}`)
  assert.match(stdout, /FirstStrike .*control plane blocked the manager \d times for over a second/)
  assert.match(manager.log, /blocked repeatedly","strike":"tenantry\/guilty"/)
  assert.equal(await readCondition(manager.host, 'innocent'), undefined)
  assert.equal(hasExited(manager.child), false)
})

test('the watchdog of a worker ends a stall after three seconds, whatever the lease duration', async () => {
  const { ended, cause, findings } = await runWorker('stall')
  // SIGKILL follows if the main thread gets no CPU to exit.
  assert.ok(ended === 70 || ended === 'SIGKILL', String(ended))
  assert.deepEqual([cause, nameBlamed(findings)], ['Stall', { strike: 'n/guilty', suspects: [] }])
})

test('the host stores the worker and the blocks of a finding, and a new suspicion replaces the earlier one', async () => {
  await using host = await ManagedHost.start()
  await host.create('a')
  const { uid } = (await host.client.get(resources.virtualclusters, 'a', at)).metadata
  const series = { time: '2026-01-01T00:00:00.000Z', worker: '1', blocks: 3 }
  const strikes = { a: { ...series, cause: 'Stall', work: 'Sync' } }
  for (const suspicion of [
    { ...series, delayed: true },
    { time: series.time, delayed: false },
  ]) {
    await reportFindings(host.client, [{ ...at, name: 'a', uid, patch: { strikes, suspicion } }])
    assert.deepEqual((await host.get('a')).status!.quarantine, { strikes, suspicion })
  }
})
