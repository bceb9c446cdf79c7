/** `spec.engine: auto` with real load and child processes. Only the manager's clock skips time. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { createVirtualCluster, resources } from '../../src/index.ts'
import { getShownEngine } from '../../src/manager/api/engine-name.ts'
import { ChildLauncher } from '../../src/manager/engines/launchers/child/launcher.ts'
import { AUTO_ENGINE } from '../../src/manager/lifecycle/auto-engine.ts'
import { MemoryBudget } from '../../src/manager/memory/budget.ts'
import { keepBusy } from '../support/busy-tenant.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, type RunningManager } from '../support/managers.ts'
import { findChildByTitle } from '../support/process-title.ts'
import { readConnection } from '../support/sleep.ts'

suite('spec.engine: auto', () => {
  const clock = new JumpingClock(Date.now())
  let host: ManagedHost
  let manager: RunningManager
  let tenant: HttpsClient
  let synced: string[]
  const restart = async (more = {}) => {
    await manager?.[Symbol.asyncDispose]()
    manager = await host.manager('state', { clock, leaseSeconds: 2_000_000, ...more })
    await manager.manager.settled(at.namespace, 'own')
  }
  const hasProcess = () => findChildByTitle(`tenantry cluster ${at.namespace}/own`) !== undefined
  const readCondition = async () =>
    (await host.get('own')).status!.conditions!.find(({ type }) => type === 'EngineChosen')
  const takeSample = async (stepMs: number = AUTO_ENGINE.sampleIntervalMs) => {
    await delay(30)
    clock.jump(stepMs)
    await manager.manager.settled(at.namespace, 'own')
  }
  const sampleUntil = (reason: string, stepMs?: number) =>
    eventually(`EngineChosen has the reason ${reason}`, async () => {
      const condition = await readCondition()
      return condition?.reason === reason ? condition : takeSample(stepMs).then(() => false)
    })
  const waitForEvent = (reason: string, message: RegExp) =>
    eventually(`the event ${reason} is recorded`, async () => {
      const { items } = await host.client.list(resources.events, at)
      return items.some((event) => event.reason === reason && message.test(event.message))
    })
  const readMetrics = () =>
    manager.runtime.registry
      .render()
      .match(/^tenantry_auto_engine.*/gm)
      .sort()
  const patch = (spec: object) =>
    host.client.patch(resources.virtualclusters, 'own', { type: 'merge', body: { spec } }, at)

  before(async () => {
    host = await ManagedHost.start()
    // One child process would exceed the budget of this limit.
    await restart({ memoryLimitBytes: 256 << 20 })
  })
  after(async () => {
    await tenant?.close()
    await manager?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
  })

  test('a class makes it the default, and a quiet cluster stays packed', async () => {
    const spec = { defaults: { engine: 'auto' } }
    await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'elastic' }, spec })
    await host.create('own', { spec: { className: 'elastic' } })
    await host.phase('own', 'Running')
    tenant = new HttpsClient(await readConnection(host, 'own'))
    await deploy(tenant)
    synced = await host.listSyncedObjects()
    for (let i = 0; i <= AUTO_ENGINE.heavySamples; i++) await takeSample()
    const object = await host.get('own')
    assert.deepEqual(
      [getShownEngine(object), object.status!.engine],
      ['auto/packed', { name: 'packed', reason: 'Quiet' }],
    )
    assert.equal((await readCondition()).status, 'True')
  })

  test('a busy cluster stays packed if a process would exceed the memory budget', async () => {
    const { status, message } = await keepBusy(tenant, () => sampleUntil('InsufficientMemory'))
    assert.equal(status, 'False')
    assert.match(message, /stays packed.*Raise the manager's memory limit, which is 256/)
    await waitForEvent('EngineNotChanged', /memory budget/)
    assert.deepEqual(readMetrics(), ['tenantry_auto_engine_pending_moves 1'])
    assert.deepEqual((await host.get('own')).status!.engine, { name: 'packed', reason: 'InsufficientMemory' })
  })

  test('a pause ends the pending move', async () => {
    await patch({ paused: true })
    await host.phase('own', 'Paused')
    await patch({ paused: false })
    await host.phase('own', 'Running')
    assert.equal((await readCondition()).reason, 'Quiet')
    assert.deepEqual(readMetrics(), ['tenantry_auto_engine_pending_moves 0'])
    await eventually('the pod is synced again', async () => (await host.listSyncedObjects()).length === synced.length)
    synced = await host.listSyncedObjects()
  })

  test('a change to dedicated leaves the packed engine serving if the process does not fit', async () => {
    const { uid } = (await host.get('own')).metadata
    const plane = manager.manager.controlPlane(uid!)
    await patch({ engine: 'dedicated' })
    await waitForEvent('EngineNotChanged', /stays packed until a dedicated one fits.*Raise/)
    assert.equal((await readCondition()).reason, 'InsufficientMemory')
    assert.equal(manager.manager.controlPlane(uid!), plane)
    await patch({ engine: 'auto' })
    await eventually('the move is withdrawn', async () => (await readCondition())?.reason === 'Quiet')
  })

  test('the packed engine serves again after a failed start, and the next attempt waits', async (t) => {
    await restart()
    const connect = t.mock.method(ChildLauncher.prototype, 'connect', () => Promise.reject(new Error('spawn EAGAIN')))
    await keepBusy(tenant, async () => {
      assert.match((await sampleUntil('StartFailed')).message, /stays packed.*spawn EAGAIN/)
      for (let i = 0; i < 2 * AUTO_ENGINE.heavySamples; i++) await takeSample()
    })
    assert.equal(connect.mock.callCount(), 1)
    assert.equal((await host.get('own')).status!.phase, 'Running')
  })

  test('a busy cluster moves to a dedicated control plane without a failed request or a new pod', async () => {
    await keepBusy(tenant, () => sampleUntil('Busy', AUTO_ENGINE.retryMs))
    assert.ok(hasProcess())
    assert.deepEqual(await host.listSyncedObjects(), synced)
    await waitForEvent('EngineChanging', /from the packed to the dedicated engine/)
    await waitForEvent('EngineChanged', /is dedicated because .* busy/)
    assert.deepEqual(readMetrics(), [
      'tenantry_auto_engine_moves_total{engine="dedicated"} 1',
      'tenantry_auto_engine_pending_moves 0',
    ])
  })

  test('the next manager starts it dedicated', async () => {
    await restart()
    await eventually('the process runs', hasProcess)
    await tenant.list(resources.namespaces)
    await manager.manager.settled(at.namespace, 'own')
    assert.deepEqual((await host.get('own')).status!.engine, { name: 'dedicated', reason: 'Busy' })
    assert.deepEqual(readMetrics(), ['tenantry_auto_engine_pending_moves 0'])
  })

  test('a crash of its process is recorded as an event and counted', async () => {
    assert.match(manager.runtime.registry.render(), /^tenantry_control_plane_exits_total\{engine="dedicated"\} 0$/m)
    process.kill(findChildByTitle(`tenantry cluster ${at.namespace}/own`), 'SIGKILL')
    await waitForEvent('ControlPlaneExited', /the dedicated control plane is restarting: .* exited with SIGKILL/)
    await manager.manager.settled(at.namespace, 'own')
    assert.match(manager.runtime.registry.render(), /^tenantry_control_plane_exits_total\{engine="dedicated"\} 1$/m)
    await tenant.list(resources.namespaces)
  })

  test('a quiet cluster returns to the packed engine', async () => {
    const since = clock.steady()
    await sampleUntil('Quiet', AUTO_ENGINE.quietMs / 10)
    assert.ok(clock.steady() - since >= AUTO_ENGINE.quietMs)
    await eventually('the process has exited', () => !hasProcess())
    assert.deepEqual(await host.listSyncedObjects(), synced)
    await waitForEvent('EngineChanging', /from the dedicated to the packed engine/)
    await waitForEvent('EngineChanged', /is packed because/)
  })

  test('a change from dedicated moves nothing, and a resume starts packed', async () => {
    await patch({ engine: 'dedicated' })
    await eventually('status.engine is gone', async () => (await host.get('own')).status!.engine === undefined)
    const plane = manager.manager.controlPlane((await host.get('own')).metadata.uid!)
    await patch({ engine: 'auto' })
    await eventually('the engine is kept', async () => (await readCondition())?.reason === 'Kept')
    assert.equal(manager.manager.controlPlane((await host.get('own')).metadata.uid!), plane)
    await patch({ paused: true })
    assert.equal(getShownEngine(await host.phase('own', 'Paused')), 'auto')
    await patch({ paused: false })
    assert.equal(getShownEngine(await host.phase('own', 'Running')), 'auto/packed')
  })

  test('the next manager starts it packed if its process would exceed the memory budget', async (t) => {
    await keepBusy(tenant, () => sampleUntil('Busy'))
    t.mock.getter(MemoryBudget.prototype, 'isShort', () => true)
    await restart()
    await eventually('the API serves', () => tenant.list(resources.namespaces))
    await manager.manager.settled(at.namespace, 'own')
    assert.equal((await readCondition()).reason, 'InsufficientMemory')
    assert.equal(getShownEngine(await host.phase('own', 'Running')), 'auto/packed')
  })
})

test('a large cluster in a memory store moves, and the client of the library follows it', async () => {
  const clock = new JumpingClock(Date.now())
  using _ = clock.replaceSystemClock()
  await using cluster = await createVirtualCluster({ name: 'large', engine: 'auto' })
  const { host, client } = cluster
  const data = { text: 'x'.repeat(1_000_000) }
  for (let i = 0; i * data.text.length < AUTO_ENGINE.largeBytes; i++)
    await client.create(resources.configmaps, { metadata: { name: `map-${i}` }, data })
  await eventually('the cluster has moved', async () => {
    await (await host.manager()).settled(at.namespace, 'large')
    const { status } = await host.client.get(resources.virtualclusters, 'large', at)
    // The manager must renew its Lease between two jumps.
    return status.engine.reason === 'Large' || (clock.jump(2000), false)
  })
  await client.create(resources.configmaps, { metadata: { name: 'after' } })
  assert.deepEqual((await client.get(resources.configmaps, 'map-0')).data, data)

  const change = async (spec: object, isDone: (status) => boolean) => {
    await host.client.patch(resources.virtualclusters, 'large', { type: 'merge', body: { spec } }, at)
    return eventually(`${JSON.stringify(spec)} is applied`, async () => {
      const { status } = await host.client.get(resources.virtualclusters, 'large', at)
      return isDone(status) && status
    })
  }
  await change({ engine: 'dedicated' }, ({ engine }) => engine === undefined)
  await change({ engine: 'auto' }, ({ engine }) => engine !== undefined)
  await change({ paused: true }, ({ phase }) => phase === 'Paused')
  const { engine, conditions } = await change({ paused: false }, ({ phase }) => phase === 'Running')
  assert.deepEqual(engine, { name: 'dedicated', reason: 'Large' })
  assert.match(conditions.find(({ type }) => type === 'EngineChosen').message, /moves at 128Mi .* return below 64Mi/)
})
