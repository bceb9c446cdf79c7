/** A log that writes one JSON line for each message. */
import type { Log } from '../controllers/contract.ts'

const LEVELS = ['debug', 'info', 'warn', 'error'] as const
export type Level = (typeof LEVELS)[number]

/** @param least the minimum level that is written */
export function createJsonLog(write: (line: string) => void, least: Level = 'info', now: () => number = Date.now): Log {
  const at = (level: Level) => {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(least)) return () => {}
    return (msg: string, fields?: Record<string, unknown>) =>
      write(`${JSON.stringify({ time: new Date(now()).toISOString(), level, msg, ...fields })}\n`)
  }
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

/** A log that discards all messages. */
export const silentLog: Log = { debug() {}, info() {}, warn() {}, error() {} }
