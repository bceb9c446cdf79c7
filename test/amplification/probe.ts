/**
 * Preloaded into the manager under test. It collects garbage on request, and records how long the event loop was blocked.
 * A block is counted in CPU time of the main thread, so other load on the machine does not lengthen it.
 */
import { appendFileSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

/** Also the resolution: shorter blocks in a row count as one of up to this length. */
const TICK_MS = 25
/** An idle manager writes few lines. */
const MIN_RECORDED_MS = 5

function readCpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

if (isMainThread) {
  let [tickMs, recordedMs] = [readCpuMs(), 0]
  const record = () => {
    const nowMs = readCpuMs()
    if (nowMs - recordedMs >= MIN_RECORDED_MS) {
      appendFileSync(process.env['TENANTRY_TEST_BLOCKS'], `${nowMs} ${nowMs - tickMs}\n`)
      recordedMs = nowMs
    }
    tickMs = nowMs
  }
  setInterval(record, TICK_MS).unref()
  process.on('disconnect', () => process.exit())
  process.on('message', () => {
    gc({ type: 'major', flavor: 'last-resort' })
    record()
    process.send('')
  })
}
