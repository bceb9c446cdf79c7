/** Runs a program as a child process that is restarted when it exits and that never outlives this process. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { basename } from 'node:path'
import type { Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import { computeBackoffMs } from '../../machinery/backoff.ts'
import { FlagsRejectedError, REJECTED_FLAGS_EXIT_CODE } from '../startup/errors.ts'

export interface ProgramOptions {
  readonly path: string
  /** Called before each start. */
  buildFlags(): readonly string[] | Promise<readonly string[]>
  /** Called after each exit that `stop` has not caused. Returns whether a restart can help. @default it can */
  onExit?(logTail: string): boolean
  /** Called once, when the program is not restarted again. */
  onFailure(error: Error): void
  readonly clock: Clock
  readonly log: Pick<Log, 'warn'>
}

/** A program has failed after this many exits without a run of STABLE_MS in between. */
const MAX_EXITS = 5
const STABLE_MS = 60_000
const RESTART_DELAY_MS = 100
const TAIL_CHARACTERS = 1500
const TAIL_LINES = 5
/** Every start logs the deprecated flags. The time and the process id would make each repetition of an error look new. */
const LOG_NOISE = /^Flag --\S+ has been deprecated.*\n?|^[IWEF]\d{4} [\d:.]+ +\d+ \S+\] /gm

/**
 * The shell becomes the program, and leaves a watcher in its process group. The watcher's input closes when this process
 * ends, even by SIGKILL, and the watcher then kills the group.
 */
const RUN_SCRIPT = 'exec 3<&0; (read _ <&3; kill -KILL 0) 2>/dev/null & exec "$@" 3<&- </dev/null'
const REMOVE_SCRIPT = 'read _; exec rm -rf -- "$1"'
/** Other variables could set a proxy or a feature gate. */
const INHERITED_VARIABLES = ['PATH', 'SSL_CERT_FILE', 'SSL_CERT_DIR']

function spawnShell(script: string, parameters: readonly string[], stderr: 'pipe' | 'ignore'): ChildProcess {
  const env = Object.fromEntries(INHERITED_VARIABLES.map((name) => [name, process.env[name]]))
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...parameters], {
    stdio: ['pipe', 'ignore', stderr],
    detached: true,
    env,
  })
  child.stdin?.on('error', () => undefined)
  return child
}

/** Removes a folder when the result is disposed, or when this process ends before that. */
export function removeOnExit(folder: string): AsyncDisposable {
  const child = spawnShell(REMOVE_SCRIPT, [folder], 'ignore')
  const closed = once(child, 'close').catch(() => undefined)
  return {
    async [Symbol.asyncDispose]() {
      child.stdin?.destroy()
      await closed
    },
  }
}

export class Program implements AsyncDisposable {
  readonly #options: ProgramOptions
  readonly #running: Promise<void>
  #child: ChildProcess | undefined
  #endDelay: (() => void) | undefined
  #isStopped = false
  #output = ''

  constructor(options: ProgramOptions) {
    this.#options = options
    this.#running = this.#supervise().catch((error: unknown) => options.onFailure(error as Error))
  }

  /** The last lines that the current or last process has logged. */
  get logTail(): string {
    return this.#output.replaceAll(LOG_NOISE, '').trim().split('\n').slice(-TAIL_LINES).join('\n')
  }

  /** The programs keep no state, so they need no graceful shutdown. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    this.#child?.kill('SIGKILL')
    this.#endDelay?.()
    await this.#running
  }

  async #supervise(): Promise<void> {
    const { path, clock, log } = this.#options
    const name = basename(path)
    for (let exits = 1; ; exits++) {
      const flags = await this.#options.buildFlags()
      if (this.#isStopped) return
      const startedAt = clock.steady()
      const { code, cause } = await this.#run(flags)
      if (this.#isStopped) return
      if (clock.steady() - startedAt >= STABLE_MS) exits = 1
      const { logTail } = this
      if (this.#options.onExit?.(logTail) === false || exits >= MAX_EXITS) {
        const repeated = exits > 1 ? ` (${exits} exits in a row)` : ''
        const message = `${name} ${cause}${repeated}; its log ends with: ${logTail}`
        throw code === REJECTED_FLAGS_EXIT_CODE ? new FlagsRejectedError(message) : new Error(message)
      }
      log.warn(`${name} ${cause} and is restarted`, { log: logTail })
      await this.#delay(computeBackoffMs(exits - 1, RESTART_DELAY_MS))
    }
  }

  /** Returns how the process has ended. */
  async #run(flags: readonly string[]): Promise<{ readonly code: number | null; readonly cause: string }> {
    const child = (this.#child = spawnShell(RUN_SCRIPT, [this.#options.path, ...flags], 'pipe'))
    this.#output = ''
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#output = (this.#output + text).slice(-TAIL_CHARACTERS)
    })
    child.once('exit', () => child.stdin?.destroy())
    const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
    return { code, cause: signal === null ? `exited with code ${code}` : `was killed by ${signal}` }
  }

  #delay(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.clock.after(milliseconds, resolve)
      this.#endDelay = () => {
        cancel()
        resolve()
      }
    })
  }
}
