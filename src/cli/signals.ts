/** How a command ends that somebody asks to. */
import { constants } from 'node:os'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** As a shell tells of a process that a signal has ended. */
const codeOf = (signal: (typeof SIGNALS)[number]): number => 128 + constants.signals[signal]

/**
 * The kernel keeps from process 1 of a container what it does not handle. Until somebody else does, each of these signals
 * ends it, as it ends every other process. To be called before anything that takes time.
 */
export function endWhenAsked(): void {
  if (process.pid !== 1) return
  for (const signal of SIGNALS)
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(codeOf(signal))
    })
}

/** Says a line before a signal ends this process: what it leaves behind. Returns the way to take that back. */
export function lastWords(line: () => string): () => void {
  const stops = SIGNALS.map((signal) => {
    const end = (): void => {
      process.stderr.write(`\n${line()}\n`)
      process.exit(codeOf(signal))
    }
    process.on(signal, end)
    return () => process.off(signal, end)
  })
  return () => stops.forEach((stop) => stop())
}

/** Resolves when the process that started this one with a channel is gone. */
export function parentEnded(): Promise<void> {
  if (process.connected === false) return Promise.resolve()
  return new Promise((resolve) => process.once('disconnect', () => resolve()))
}

/**
 * Resolves at the first signal; a second one ends the process at once. To be called before a command starts what it must
 * stop in order.
 */
export function interrupted(): Promise<void> {
  return new Promise((resolve) => {
    let asked = false
    for (const signal of SIGNALS) {
      process.on(signal, () => {
        if (asked) process.exit(codeOf(signal))
        asked = true
        resolve()
      })
    }
  })
}
