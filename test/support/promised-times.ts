/** The times that Tenantry promises, most of them in docs/operations/high-availability.md. They hold only on an idle machine. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

const LIMITS_MS = {
  'the pause of a handover': 1000,
  'the takeover from a killed replica': 5000,
  'the takeover after the loss of a node': 15_000,
  "the return of a worker's other tenants": 10_000,
  'the propagation of a change to the DNS pods': 100,
  'the wake by a request, beyond the start of its pod,': 1000,
}

export const IS_MACHINE_IDLE = process.env['TENANTRY_TIMES'] === 'assert'

/** Reports the measured times. With TENANTRY_TIMES=assert, the slowest must meet the limit. */
export function checkPromisedTime(t: TestContext, event: keyof typeof LIMITS_MS, timesMs: readonly number[]): void {
  const mode = process.env['TENANTRY_TIMES']
  assert.ok(!mode || mode === 'assert', `TENANTRY_TIMES is "${mode}"; set it to "assert" or unset it`)
  assert.notEqual(timesMs.length, 0, `${event} was not measured`)
  const sorted = timesMs.map(Math.ceil).toSorted((a, b) => a - b)
  const message = `${event} took up to ${sorted.at(-1)} ms (median of ${sorted.length}: ${sorted[sorted.length >> 1]} ms); the limit is ${LIMITS_MS[event]} ms`
  t.diagnostic(message)
  if (mode === 'assert') assert.ok(sorted.at(-1)! <= LIMITS_MS[event], message)
}
