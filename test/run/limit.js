/**
 * Stops a test process that does not exit, and prints what keeps it alive. Such a process would otherwise block the run
 * silently. The timer itself does not keep a process alive.
 */
import { subscribe } from 'node:diagnostics_channel'
import { writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

/** Several times what the longest test takes on two busy cores. */
const MINUTES = Number(process.env['TENANTRY_TEST_MINUTES'] || 15)

function report() {
  const kept = new Map()
  for (const kind of process.getActiveResourcesInfo()) kept.set(kind, (kept.get(kind) ?? 0) + 1)
  const summary = [...kept].map(([kind, count]) => `${count} ${kind}`).join(', ')
  writeSync(2, `not over after ${MINUTES} minutes; what keeps it: ${summary}\n`)
  process.exit(1)
}

// The runner also loads this module, and has no time limit.
if (isMainThread && process.env['NODE_TEST_CONTEXT'] !== undefined) {
  const timer = setTimeout(report, MINUTES * 60_000).unref()
  subscribe('tracing:node.test:end', () => timer.refresh())
  // A long test or build emits this event after each step, so that only a lack of progress stops it.
  process.on('test:progress', () => timer.refresh())
}
