/** Runs a command in the background. */
import { spawn } from 'node:child_process'
import { closeSync, copyFileSync, mkdirSync, openSync, readFileSync, statSync, truncateSync } from 'node:fs'
import { dirname } from 'node:path'
import { every, type Clock } from '../client/clock.ts'
import { CliError } from '../operations/errors.ts'

/**
 * Runs this program again with other arguments, in a new session. Resolves with the child's readiness message.
 * @param log receives the child's output after that of earlier runs, which may explain a crash
 * @throws CliError with the child's error message if it exits before it is ready
 */
export async function runInBackground(words: readonly string[], log: string): Promise<string> {
  mkdirSync(dirname(log), { recursive: true, mode: 0o700 })
  rotateIfFull(log)
  const earlierBytes = measureLog(log)
  // Append mode keeps writes at the end of the file after `rotateLog` has truncated it.
  const output = openSync(log, 'a', 0o600)
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...words], {
    detached: true,
    stdio: ['ignore', output, output, 'ipc'],
  })
  closeSync(output)
  const result = await new Promise<string | number>((resolve, reject) => {
    child.once('message', (message) => resolve(message as string))
    child.once('error', reject)
    child.once('exit', (status) => resolve(status ?? 1))
  })
  if (typeof result === 'number')
    throw new CliError(
      readFileSync(log)
        .toString('utf8', earlierBytes)
        .trim()
        .replace(/^[^]*^tenantry: /m, ''),
      result,
    )
  child.disconnect()
  child.unref()
  return result
}

/** Sends the readiness message to the process that started this one in the background, if any. */
export function announceReady(message: string): void {
  process.send?.(message)
}

/** The size in bytes above which a log is rotated. */
const MAX_LOG_BYTES = 8 << 20
/** Milliseconds between size checks. */
const CHECK_INTERVAL_MS = 60_000

/** Rotates an open log by copying it to `LOG.1` and truncating it. The returned function stops the rotation. */
export function rotateLog(log: string, clock: Clock): () => void {
  return every(clock, CHECK_INTERVAL_MS, () => rotateIfFull(log))
}

function rotateIfFull(log: string): void {
  if (measureLog(log) <= MAX_LOG_BYTES) return
  copyFileSync(log, `${log}.1`)
  truncateSync(log)
}

function measureLog(log: string): number {
  return statSync(log, { throwIfNoEntry: false })?.size ?? 0
}
