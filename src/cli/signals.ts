/** Signal handling for commands. */
import { constants } from 'node:os'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Returns the exit code that a shell reports for a process that the signal has terminated. */
const toExitCode = (signal: (typeof SIGNALS)[number]): number => 128 + constants.signals[signal]

/**
 * Exits on termination signals while no other listener handles them. The kernel does not deliver unhandled signals to
 * process 1 of a container. Call it before any slow work.
 */
export function exitOnSignalAsInit(): void {
  if (process.pid !== 1) return
  for (const signal of SIGNALS)
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(toExitCode(signal))
    })
}

/** Prints a line about unfinished work if a signal terminates this process. Returns a function that cancels this. */
export const printOnSignal = (line: () => string): (() => void) =>
  runOnSignal(() => process.stderr.write(`\n${line()}\n`))

/** Runs synchronous work before a signal terminates this process. Returns a function that cancels this. */
export function runOnSignal(work: () => void): () => void {
  const stops = SIGNALS.map((signal) => {
    const end = (): void => {
      work()
      process.exit(toExitCode(signal))
    }
    process.on(signal, end)
    return () => process.off(signal, end)
  })
  return () => stops.forEach((stop) => stop())
}

/** Resolves when the IPC channel to the parent process closes. */
export function waitForParentExit(): Promise<void> {
  if (process.connected === false) return Promise.resolve()
  return new Promise((resolve) => process.once('disconnect', () => resolve()))
}

/**
 * Resolves on the first signal. A second signal exits immediately. Call it before starting anything that needs a
 * graceful shutdown.
 */
export function waitForSignal(): Promise<void> {
  return new Promise((resolve) => {
    let isStopping = false
    for (const signal of SIGNALS) {
      process.on(signal, () => {
        if (isStopping) process.exit(toExitCode(signal))
        isStopping = true
        resolve()
      })
    }
  })
}
