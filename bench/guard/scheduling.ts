/**
 * Counts what the scheduling of background work costs. Each tick with work takes a commit and a write to every watch, a
 * tick without work only uses CPU time, and each timer wakes the process.
 */
import { runTicks, spend } from './virtual-time.ts'
import { mock } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { FairShare } from '../../src/apiserver/fairshare/fairshare.ts'
import { systemClock } from '../../src/client/clock.ts'
import { TickLimit } from '../../src/store/tick-limit.ts'
import { setTickLimit } from '../../src/store/time-budget.ts'
import type { Costs } from './costs.ts'

/** About the duration of one write of a pod. */
const STEP_MS = 0.25
const BURST_WORKERS = 32
const STEPS_PER_WORKER = 16
/** The time in which a host responds to a light tenant's write. */
const HOST_LATENCY_MS = 5

async function count(scenario: (fairShare: FairShare) => Promise<unknown>): Promise<Record<string, number>> {
  // These are the settings of a manager's process.
  setTickLimit(new TickLimit(systemClock))
  const immediates = mock.method(globalThis, 'setImmediate')
  const timers = mock.method(globalThis, 'setTimeout')
  await runTicks(scenario(new FairShare()))
  const counts = { immediates: immediates.mock.callCount(), timers: timers.mock.callCount() }
  for (const counter of [immediates, timers]) counter.mock.restore()
  setTickLimit(undefined)
  return counts
}

async function runBurst(fairShare: FairShare, tenant: string): Promise<void> {
  const work = async (): Promise<void> => {
    for (let i = 0; i < STEPS_PER_WORKER; i++) {
      await fairShare.follow(tenant, BURST_WORKERS)
      spend(STEP_MS)
    }
  }
  await Promise.all(Array.from({ length: BURST_WORKERS }, work))
}

async function runLightSteps(fairShare: FairShare): Promise<void> {
  for (let i = 0; i < 100; i++) {
    await fairShare.follow('light', 1)
    spend(STEP_MS)
    await delay(HOST_LATENCY_MS)
  }
}

export async function countScheduling(): Promise<Costs> {
  return {
    'bursts of two tenants': await count((share) => Promise.all([runBurst(share, 'a'), runBurst(share, 'b')])),
    'the steps of a light tenant': await count(runLightSteps),
    'a burst beside a light tenant': await count((share) => Promise.all([runLightSteps(share), runBurst(share, 'a')])),
  }
}
