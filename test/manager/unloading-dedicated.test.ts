/** An idle dedicated control plane has no process, and its users do not notice. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import type { Connection } from '../../src/client/connection.ts'
import { resources } from '../../src/index.ts'
import { IDLE_MS } from '../../src/manager/memory/unloader.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost, type RunningManager } from '../support/managers.ts'
import { findChildByTitle } from '../support/process-title.ts'
import { openResponse, readConnection, send } from '../support/sleep.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const HOUR_MS = 3_600_000

suite('unloading a dedicated control plane', () => {
  const clock = new JumpingClock(Date.now())
  let host: ManagedHost
  let manager: RunningManager
  let uid: string
  let admin: Connection
  const getPlane = () => manager.manager.controlPlane(uid)
  const findProcess = () => findChildByTitle(`tenantry cluster ${at.namespace}/own`)
  const readWork = async () => JSON.parse(await getPlane()!.client.raw('GET', '/tenantry/work'))
  const leave = async () => {
    await eventually('the control plane runs', getPlane)
    assert.notEqual(findProcess(), undefined)
    await eventually('the control plane has stopped', async () => {
      await manager.manager.settled(at.namespace, 'own')
      return getPlane() === undefined || (clock.jump(IDLE_MS), false)
    })
    await manager.manager.settled(at.namespace, 'own')
    await eventually('the process has exited', () => findProcess() === undefined)
  }

  before(async () => {
    host = await ManagedHost.start()
    manager = await host.manager('state', { clock, leaseSeconds: 2_000_000 })
    uid = (await host.create('own', { spec: { engine: 'dedicated' } })).metadata.uid!
    await host.phase('own', 'Running')
    admin = await readConnection(host, 'own')
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
  })

  test('an open watch counts as work, and only the syncer can read that', async () => {
    assert.equal((await send(admin, '/tenantry/work')).code, 404)
    await eventually('the cluster is idle', async () => (await readWork()).workDelayMs > HOUR_MS)
    const watching = await openResponse(admin, `${MAPS}?watch=true`)
    assert.equal((await readWork()).workDelayMs, 0)
    watching.destroy()
  })

  test('the process ends, and concurrent requests start a new one at the same endpoint', async () => {
    const created = JSON.parse((await send(admin, MAPS, { metadata: { name: 'kept' } })).body)
    await leave()
    const { status } = await host.get('own')
    assert.deepEqual([status!.phase, status!.endpoint], ['Running', admin.server])
    const responses = await Promise.all([send(admin, `${MAPS}/kept`), send(admin, `${MAPS}/kept`)])
    for (const { body } of responses) assert.deepEqual(JSON.parse(body), created)
    assert.deepEqual(await readConnection(host, 'own'), admin)
  })

  test('a scheduled backup needs no process, and a CronJob starts one ahead of its time', async () => {
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'busybox' }] } }
    const spec = { schedule: '@every 5h', jobTemplate: { spec: { template } } }
    const path = '/apis/batch/v1/namespaces/default/cronjobs'
    assert.equal((await send(admin, path, { metadata: { name: 'report' }, spec })).code, 201)
    const backup = { schedule: '0 * * * *', storage: { type: 'volume' } }
    await host.client.patch(resources.virtualclusters, 'own', { type: 'merge', body: { spec: { backup } } }, at)
    await leave()
    // The clock of the process has not jumped, so the Job is due five hours after the stop.
    const stoppedAt = clock.now()
    clock.jump(4 * HOUR_MS)
    await eventually('a backup is taken', async () => {
      const time = (await host.get('own')).status!.backup?.lastSuccessTime
      return Date.parse(time ?? '') > stoppedAt + 3 * HOUR_MS || (clock.jump(10_000), false)
    })
    assert.equal(getPlane(), undefined)
    clock.jump(stoppedAt + 5 * HOUR_MS - 60_000 - clock.now())
    await eventually('the control plane runs', getPlane)
  })

  test('an unloaded cluster is deleted with its state and its port', async () => {
    await leave()
    await host.client.delete(resources.virtualclusters, 'own', at)
    await eventually('the state is gone', async () => !(await manager.runtime.store.ids()).includes(`virtual/${uid}`))
    await eventually('the port is closed', () =>
      send(admin, '/livez').then(
        () => false,
        () => true,
      ),
    )
  })
})
