import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JumpingClock } from '../../client/clock-fixture.ts'
import { Unloader } from '../memory/unloader.ts'
import { IdleProcess } from './idle.ts'

const MINUTE_MS = 60_000

/** Returns the minute in which a control plane that changes as `step` does is first unloadable, or undefined. */
async function findIdleMinute(step) {
  const clock = new JumpingClock(0)
  const state = { requests: 0, revision: 1, workDelayMs: 60 * MINUTE_MS, isSyncIdle: true, isReachable: true }
  const plane = { activity: async () => (state.isReachable ? state : { requests: 0, revision: 0, workDelayMs: 0 }) }
  const budget = { totalBytes: 0, budgetBytes: 1, isShort: false, onSharesChange: () => () => undefined }
  const unloader = new Unloader({ clock, budget })
  const callbacks = { isSyncIdle: () => state.isSyncIdle, isUnloaded: () => false, enqueue: () => undefined }
  using idle = new IdleProcess({ plane, unloader, clock, leadMs: 90_000, ...callbacks })
  try {
    for (let minute = 1; minute <= 30; minute++) {
      step(state, minute)
      clock.jump(MINUTE_MS + 1)
      await new Promise(setImmediate)
      if (await idle.confirmUnload()) return minute
    }
    return undefined
  } finally {
    unloader.close()
  }
}

test('IdleProcess counts the idle time from the last request or write', async () => {
  assert.equal(await findIdleMinute(() => undefined), 11)
  assert.equal(await findIdleMinute((state, minute) => minute === 5 && state.requests++), 15)
  assert.equal(await findIdleMinute((state, minute) => minute === 7 && state.revision++), 17)
  assert.equal(await findIdleMinute((state, minute) => minute === 11 && state.requests++), 21)
})

test('IdleProcess keeps a control plane that has work soon, has syncing to do, or sends no report', async () => {
  for (const change of [{ workDelayMs: 2 * MINUTE_MS }, { isSyncIdle: false }, { isReachable: false }])
    assert.equal(await findIdleMinute((state) => Object.assign(state, change)), undefined)
})
