import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { JumpingClock } from '../../../client/clock-fixture.ts'
import { resources } from '../../../client/resources.ts'
import { silentLog } from '../../../cluster/log.ts'
import { Runtime } from '../../../cluster/runtime/runtime.ts'
import { memoryStore } from '../../../store/memory.ts'
import { installCrd } from '../../api/install-crd.ts'
import { MANAGER_ANNOTATION } from '../../api/virtual-cluster.ts'
import { startHost } from '../../setup.ts'
import { KeyspaceEntries } from '../../state/registry-entries.ts'
import { ExpiryController } from './expiry-controller.ts'
import { UptimeCounter } from './uptime.ts'

const HOUR = 3_600_000
const at = { namespace: 'default' }

test('ExpiryController follows jumps of both wall clocks, also while it is stopped, has one timer, and deletes only its own clusters', async () => {
  const time = new JumpingClock(Date.now())
  let error = 0
  const hostClock = { now: () => time.now() + error, steady: () => time.steady(), after: time.after.bind(time) }
  const timers = new Set()
  const after = (delay, run) => {
    const cancel = time.after(delay, () => timers.delete(cancel) && run())
    timers.add(cancel)
    return () => timers.delete(cancel) && cancel()
  }
  await using parts = new AsyncDisposableStack()
  const runtime = new Runtime({ log: silentLog, store: memoryStore(), clock: hostClock })
  parts.defer(() => runtime.close())
  const { client: host } = parts.use(await startHost(runtime, { controllers: 'none' }))
  await installCrd(host, silentLog)
  const virtualClusters = host.informer(resources.virtualclusters)
  const uptime = new UptimeCounter(new KeyspaceEntries(await runtime.store.open('registry')), hostClock)
  const createController = () =>
    new ExpiryController({
      host,
      virtualClusters,
      identity: 'own',
      uptime,
      classes: { informer: undefined },
      clock: { ...hostClock, after },
      log: silentLog,
    })
  let controller = createController()
  parts.defer(() => controller.stop())
  controller.start()
  for (const [name, manager, ttl] of [
    ['a', 'own', '72h'],
    ['b', 'own', '72h'],
    ['foreign', 'other', '1s'],
  ]) {
    await host.create(
      resources.virtualclusters,
      { metadata: { name, annotations: { [MANAGER_ANNOTATION]: manager } }, spec: { ttl } },
      at,
    )
    const body = { status: { phase: 'Running' } }
    await host.patch(resources.virtualclusters, name, { type: 'merge', body }, { ...at, subresource: 'status' })
  }
  const getHoursLeft = (name) =>
    Math.round((Date.parse(virtualClusters.get('default', name)?.status.expiry?.time) - hostClock.now()) / HOUR)
  const waitForHoursLeft = (hours) =>
    eventually(
      `${hours} hours are left`,
      async () => getHoursLeft('a') === hours && getHoursLeft('b') === hours && timers.size === 1,
    )
  await waitForHoursLeft(72)

  error = 1000 * HOUR
  time.jump(2 * HOUR)
  await waitForHoursLeft(70)

  await controller.stop()
  error += 1000 * HOUR
  controller = createController()
  controller.start()
  await waitForHoursLeft(70)

  time.jump(69.5 * HOUR)
  await eventually('both clusters have a warning', async () => {
    const { items } = await host.list(resources.events, at)
    return items.filter(({ reason }) => reason === 'Expiring').length === 2 && timers.size === 1
  })
  assert.equal(virtualClusters.list().length, 3)
  time.jump(0.6 * HOUR)
  await eventually('both are deleted', async () => virtualClusters.list().length === 1)
  assert.equal(virtualClusters.list()[0].metadata.name, 'foreign')
  time.jump(HOUR)
  await eventually('no timer is left', async () => timers.size === 0)
})

test('ExpiryController reads the other clusters only in its periodic scan, not for each new cluster', async () => {
  let now = 0
  let timer
  const after = (delay, run) => {
    timer = { delay, run }
    return () => (timer = undefined)
  }
  const runTimer = async () => {
    now += timer.delay
    timer.run()
    await new Promise(setImmediate)
  }
  let observe
  const controller = new ExpiryController({
    host: { create: async () => ({ metadata: { creationTimestamp: new Date(now).toISOString() } }), patch() {} },
    virtualClusters: { onEvent: (listener) => void (observe = listener) },
    identity: 'own',
    uptime: { advance: async () => ({ counter: 'one', offsetMs: 0 }) },
    classes: { informer: undefined },
    history: { verify() {}, isDoubtful: ({ metadata }) => void read.add(metadata.name) },
    clock: { now: () => now, steady: () => now, after },
    log: silentLog,
  })
  const read = new Set()
  controller.start()
  for (const name of ['a', 'b', 'c']) {
    read.clear()
    const annotations = { [MANAGER_ANNOTATION]: 'own' }
    const metadata = { ...at, name, uid: name, annotations, creationTimestamp: new Date(0).toISOString() }
    observe({ type: 'add', object: { metadata, spec: { ttl: '72h' }, status: { phase: 'Running' } } })
    await runTimer()
    assert.deepEqual([...read], [name])
  }
  read.clear()
  await runTimer()
  assert.deepEqual([now, ...read], [10_000, 'a', 'b', 'c'])
})
