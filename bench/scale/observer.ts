/**
 * Runs inside a manager's process (`--import`), and appends observations to the file in BENCH_OBSERVATIONS. It starts at
 * the first listening socket, because the process serves nothing while it loads its modules.
 */
import { channel } from 'node:diagnostics_channel'
import { appendFileSync, openSync, readSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

export type Observation = { readonly blockMs: number } | { readonly cpuMsAtExit: number }

/** A block appears up to this much longer than it was. */
const INTERVAL_MS = 10

const append = (observation: Observation): void =>
  appendFileSync(process.env['BENCH_OBSERVATIONS']!, `${JSON.stringify(observation)}\n`)

function observeBlocks(): void {
  const statistics = openSync('/proc/thread-self/schedstat', 'r')
  const buffer = Buffer.alloc(64)
  /** A clock that stands still while this thread waits for a core that another process has. */
  const readOwnMs = (): number => {
    const [, waitedNs] = buffer.toString('latin1', 0, readSync(statistics, buffer, 0, buffer.length, 0)).split(' ')
    return performance.now() - Number(waitedNs) / 1e6
  }
  let beforeMs = readOwnMs()
  const check = (): void => {
    const blockMs = readOwnMs() - beforeMs
    beforeMs += blockMs
    if (blockMs > 2 * INTERVAL_MS) append({ blockMs })
  }
  setInterval(check, INTERVAL_MS).unref()
  process.on('exit', () => {
    check()
    const { user, system } = process.cpuUsage()
    append({ cpuMsAtExit: (user + system) / 1000 })
  })
}

// Worker threads and child processes inherit the flag.
if (isMainThread && process.argv.includes('manager')) {
  const listens = channel('tracing:net.server.listen:asyncStart')
  const start = (): void => {
    listens.unsubscribe(start)
    observeBlocks()
  }
  listens.subscribe(start)
}
