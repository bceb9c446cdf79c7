import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import { isUnavailable } from '../../client/errors.ts'
import { LentLeadership } from './lent-leadership.ts'

function createLeadership() {
  const world = { time: 0, isSupervised: true, returns: 0, delayMs: 0, isHostDown: false, onReturn: async () => {} }
  const leadership = new LentLeadership({
    namespace: 'tenantry',
    leaseDurationMs: 10_000,
    clock: { now: () => world.time, steady: () => world.time, after: assert.fail },
    isSupervised: () => world.isSupervised,
    onReturn: () => world.onReturn(),
    async renew(isUrgent) {
      if (isUrgent && world.isHostDown) throw new Error('no route')
      world.time += world.delayMs
      return { leaderMs: 3000, serveMs: 8000, returns: world.returns }
    },
  })
  const beat = () => leadership.sendHeartbeat().then(() => nextTick())
  return { world, leadership, beat, read: () => [leadership.isLeader, leadership.mayServe] }
}

test('LentLeadership counts its rights from the request, so that a late reply extends none', async () => {
  const { world, beat, read } = createLeadership()
  assert.deepEqual(read(), [false, false])
  world.delayMs = 2000
  await beat()
  assert.deepEqual(
    [2999, 3000, 8000].map((time) => ((world.time = time), read())),
    [
      [true, true],
      [false, true],
      [false, false],
    ],
  )
})

test('LentLeadership has no right once the supervisor has exited', async () => {
  const { world, beat, read } = createLeadership()
  await beat()
  world.isSupervised = false
  assert.deepEqual(read(), [false, false])
})

test('LentLeadership writes after a lapse only when the clusters of other managers are released', async () => {
  const { world, leadership, beat } = createLeadership()
  await beat()
  const steps: string[] = []
  Object.assign(world, {
    time: 60_000,
    returns: 1,
    onReturn: () =>
      nextTick()
        .then(() => nextTick())
        .then(() => void steps.push('released')),
  })
  await Promise.all([beat(), leadership.runAsLeader(async () => steps.push('written'))])
  assert.deepEqual(steps, ['released', 'written'])
})

test('LentLeadership fails a write as unavailable while the Lease cannot be renewed', async () => {
  const { world, leadership } = createLeadership()
  world.isHostDown = true
  await assert.rejects(leadership.runAsLeader(assert.fail), isUnavailable)
})
