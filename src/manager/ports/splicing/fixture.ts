/** A pool of real relay processes for tests. */
import type { TestContext } from 'node:test'
import { Registry } from '../../../apiserver/metrics/registry.ts'
import { JumpingClock } from '../../../client/clock-fixture.ts'
import { silentLog } from '../../../cluster/log.ts'
import { RelayPool, type RelayPoolOptions } from './relay-pool.ts'

export function createRelayPool(t: TestContext, options: Partial<RelayPoolOptions> = {}) {
  const clock = new JumpingClock(Date.now())
  const metrics = new Registry()
  const warnings: string[] = []
  const memory = { relays: 0 }
  const pool = new RelayPool({
    clock,
    metrics,
    log: { ...silentLog, warn: (message) => void warnings.push(message) },
    reserveMemory: () => (memory.relays++, () => void memory.relays--),
    ...options,
  })
  t.after(() => pool.close())
  const readMetric = (series: string): number =>
    Number(metrics.render().split(`\ntenantry_relay_${series} `)[1]!.split('\n')[0])
  return { pool, clock, warnings, memory, readMetric }
}
