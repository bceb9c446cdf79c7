import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { silentLog } from '../../../cluster/log.ts'
import { BackupScheduler } from './scheduler.ts'
import { hashSettings } from './settings.ts'

const HOUR_MS = 3_600_000
const DAILY = { schedule: '0 3 * * *', storage: { type: 'volume' } }

/** A host with VirtualClusters, and a clock that the test advances. */
class World {
  now = Date.parse('2026-03-10T12:00:00Z')
  timers = new Set()
  objects = new Map()
  attempts = []
  beforeStore = async () => undefined
  scheduler = this.createScheduler()

  createScheduler() {
    const after = (delay, run) => {
      const timer = { at: this.now + delay, run }
      this.timers.add(timer)
      return () => this.timers.delete(timer)
    }
    return new BackupScheduler({
      clock: { now: () => this.now, steady: () => this.now, after },
      log: silentLog,
      isOwn: ({ status }) => status.replica === undefined,
      takeBackup: async ({ metadata }, backup) => {
        const lastSuccessTime = new Date(this.now).toISOString()
        this.attempts.push(`${metadata.uid} ${lastSuccessTime.slice(5, 19)}`)
        if ((await this.beforeStore(metadata)) === 'postpone') return undefined
        return { status: { lastSuccessTime, location: '/x', sizeBytes: 1, settingsHash: hashSettings(backup) } }
      },
      writeStatus: async ({ metadata }, { backup, condition = [] }) => {
        await Promise.resolve()
        const [type, status, reason, message] = condition
        this.update(metadata.uid, { status: { backup, conditions: type ? [{ type, status, reason, message }] : [] } })
      },
    })
  }

  update(uid, { spec, status }) {
    const [namespace, name] = uid.split('/')
    const old = this.objects.get(uid)
    const object = {
      metadata: { uid, namespace, name, annotations: { 'tenantry.dev/state': uid } },
      spec: spec ?? old.spec,
      status: { phase: 'Running', endpoint: 'https://a', ...old?.status, ...status },
    }
    this.objects.set(uid, object)
    this.scheduler.observe({ type: 'update', object })
  }

  async advance(ms) {
    const end = this.now + ms
    for (let timer; await settle(true), (timer = [...this.timers].find(({ at }) => at <= end)); timer.run()) {
      this.timers.delete(timer)
      this.now = Math.max(this.now, timer.at)
    }
    this.now = end
  }

  getCondition = (uid) => this.objects.get(uid).status.conditions[0]
}

test('BackupScheduler backs up at once and then on schedule, with one timer, and none without a schedule', async () => {
  const world = new World()
  world.update('a/plain', { spec: {} })
  world.update('a/elsewhere', { spec: { backup: DAILY }, status: { replica: 'other' } })
  world.update('a/unseen', { spec: { backup: DAILY }, status: { phase: undefined, observedGeneration: 0 } })
  assert.equal(world.timers.size, 0)
  world.update('a/utc', { spec: { backup: DAILY } })
  world.update('b/tokyo', {
    spec: { backup: { timeZone: 'Asia/Tokyo' } },
    status: { class: { defaults: { backup: DAILY } } },
  })
  await world.advance(16 * HOUR_MS)
  assert.deepEqual(world.attempts, [
    'a/utc 03-10T12:00:00',
    'b/tokyo 03-10T12:00:00',
    'b/tokyo 03-10T18:00:00',
    'a/utc 03-11T03:00:00',
  ])
  assert.equal(world.timers.size, 1)
  for (const uid of ['a/utc', 'b/tokyo']) world.update(uid, { spec: { backup: { schedule: '' } } })
  await world.advance(HOUR_MS)
  assert.deepEqual([world.timers.size, world.getCondition('a/utc')], [0, undefined])
})

test('BackupScheduler takes one backup after a restart if any were missed, and else none', async () => {
  const world = new World()
  world.update('a/a', { spec: { backup: DAILY } })
  await world.advance(0)
  for (const downHours of [1, 72]) {
    await world.scheduler.stop()
    await world.advance(downHours * HOUR_MS)
    world.scheduler = world.createScheduler()
    world.update('a/a', {})
    await world.advance(HOUR_MS)
  }
  assert.deepEqual(world.attempts, ['a/a 03-10T12:00:00', 'a/a 03-13T14:00:00'])
})

test('BackupScheduler reports a failure, keeps the last success, and retries with backoff', async () => {
  const world = new World()
  world.update('a/a', { spec: { backup: DAILY } })
  await world.advance(0)
  world.beforeStore = () => Promise.reject(new Error('disk full'))
  await world.advance(15 * HOUR_MS + 20_000)
  assert.deepEqual(world.attempts.slice(1), ['a/a 03-11T03:00:00', 'a/a 03-11T03:00:05', 'a/a 03-11T03:00:15'])
  // A reconciliation overwrites the conditions.
  world.update('a/a', { status: { conditions: [] } })
  await world.advance(0)
  assert.match(world.getCondition('a/a').message, /disk full/)
  const [{ last, isFailing }] = world.scheduler.listStates()
  assert.deepEqual([last.lastSuccessTime, isFailing], ['2026-03-10T12:00:00.000Z', true])
  world.beforeStore = async () => undefined
  await world.advance(20_000)
  assert.equal(world.getCondition('a/a').reason, 'Succeeded')
})

test('BackupScheduler names an invalid field, and starts nothing for it', async () => {
  for (const [change, field] of [
    [{ schedule: 'daily' }, 'schedule'],
    [{ schedule: '@every 1s' }, 'schedule'],
    [{ timeZone: 'Mars/Olympus' }, 'timeZone'],
    [{ storage: { type: 's3', bucket: 'one' } }, 'storage.credentialsSecret'],
    [{ storage: { type: 'volume', prefix: 'other' } }, 'storage.prefix'],
  ] as const) {
    const world = new World()
    world.update('a/a', { spec: { backup: { ...DAILY, ...change } } })
    await world.advance(60_000)
    const { reason, message } = world.getCondition('a/a')
    assert.deepEqual([reason, message.split(/:? /)[0], world.attempts], ['Invalid', `spec.backup.${field}`, []])
  }
})

test('BackupScheduler keeps the hanging backups of one namespace from delaying another', async () => {
  const world = new World()
  world.beforeStore = async ({ namespace }) => namespace === 'slow' && new Promise(() => undefined)
  for (let i = 0; i < 10; i++) world.update(`slow/${i}`, { spec: { backup: DAILY } })
  world.update('fast/a', { spec: { backup: DAILY } })
  await world.advance(0)
  assert.deepEqual(world.attempts, ['slow/0 03-10T12:00:00', 'fast/a 03-10T12:00:00'])
})

test('BackupScheduler reports a backup as overdue while it is postponed, hangs or waits for another', async () => {
  const world = new World()
  const uids = ['a/postponed', 'b/hanging', 'b/queued']
  const listReasons = () => uids.map((uid) => world.getCondition(uid)?.reason).join()
  for (const uid of uids) world.update(uid, { spec: { backup: DAILY } })
  await world.advance(0)
  const storage = Promise.withResolvers()
  world.beforeStore = async ({ namespace }) => (namespace === 'a' ? 'postpone' : storage.promise)
  await world.advance(15 * HOUR_MS)
  uids.push('a/first')
  world.update('a/first', { spec: { backup: DAILY }, status: { conditions: [] } })
  await world.advance(29_000)
  assert.equal(listReasons(), 'Succeeded,Succeeded,Succeeded,')
  await world.advance(1000)
  assert.equal(listReasons(), 'Overdue,Overdue,Overdue,Overdue')
  assert.ok(world.scheduler.listStates().every(({ isFailing }) => isFailing))
  world.beforeStore = async () => undefined
  storage.resolve()
  await world.advance(1000)
  assert.equal(listReasons(), 'Succeeded,Succeeded,Succeeded,Succeeded')
})

test('BackupScheduler reports no failure until a cluster has had data', async () => {
  const world = new World()
  const conditions = [{ type: 'BackedUp', status: 'False', reason: 'Failed', message: 'of an earlier release' }]
  for (const phase of ['Paused', 'Failed', 'Waiting'])
    world.update(`a/${phase}`, { spec: { backup: DAILY }, status: { phase, endpoint: undefined, conditions } })
  await world.advance(48 * HOUR_MS)
  assert.deepEqual(world.attempts, [])
  assert.deepEqual(
    world.scheduler.listStates().map(({ isFailing }) => isFailing),
    [false, false, false],
  )
  world.update('a/Paused', { status: { dataVersion: 'v1.37.0' } })
  world.update('a/Waiting', { status: { lifecycle: { incident: 'StateLost' } } })
  await world.advance(1000)
  assert.deepEqual(world.attempts, ['a/Paused 03-12T12:00:00', 'a/Waiting 03-12T12:00:00'])
})
