/** The connections to one database, with retries and with errors for an administrator. */
import { setTimeout as delay } from 'node:timers/promises'
import { StoreError } from '../error.ts'
import { Connection, StatementError, type Parameter } from './connection.ts'
import { listDurabilityWarnings } from './server-facts.ts'
import type { TargetSource } from './source.ts'

const RETRY_DELAY_MS = 200
const DISK_FULL = '53100'
const READ_ONLY = '25006'

/** What to do about an error, by its code. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [/^28/, 'check the user and the password in the URL'],
  [/^3D000$/, 'create the database, or correct its name in the URL'],
  [/^42501$/, 'the user needs the privilege CREATE on the database, or must own the schema "tenantry" and its tables'],
  [/^42704$/, 'check the parameters of the URL'],
  [/^42P07$/, 'the schema "tenantry" has tables of another program; use another database'],
  [/^25006$/, 'the URL must lead to the primary'],
  [/^SSL_NOT_SUPPORTED$/, 'enable TLS on the server, or add sslmode=disable to the URL'],
  [/CERT|^UNABLE_TO_/, "the server's certificate must have its host name and be signed by the configured CA"],
]

export class DatabaseClient {
  /** Runs the commits. */
  readonly writer: Connection
  /** Loads keyspaces and does maintenance, so that neither delays a commit. */
  readonly reader: Connection
  readonly #source: TargetSource
  readonly #warn: (warning: string) => void
  /** How long callers wait for an unavailable database. */
  readonly patienceMs: number
  readonly #closing = new AbortController()
  /** When the current outage was noticed, on the monotonic clock. */
  #failingSince: number | undefined
  #failedAt = 0

  constructor(source: TargetSource, patienceMs: number, warn: (warning: string) => void) {
    this.#source = source
    this.#warn = warn
    this.patienceMs = patienceMs
    // A statement that gets no response leaves time to settle it on a new connection.
    this.writer = this.connect(patienceMs / 2)
    this.reader = this.connect(patienceMs * 2)
  }

  get label(): string {
    return `PostgreSQL at ${this.#source.latest.label}`
  }

  /** Returns a connection that accepts only the primary. A read from a standby could miss acknowledged writes. */
  connect(timeoutMs: number): Connection {
    return new Connection(this.#source, timeoutMs, (facts) => {
      if (facts.isReadOnly) throw new StatementError('the server is a standby or read-only', READ_ONLY, false)
      for (const warning of listDurabilityWarnings(this.label, facts)) this.#warn(warning)
    })
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  /** Runs a statement that is safe to repeat. @throws StoreError */
  run<Row>(connection: Connection, text: string, parameters?: readonly Parameter[]): Promise<readonly Row[]> {
    return this.retry(() => connection.run<Row>(text, parameters))
  }

  /**
   * Repeats work until it succeeds, or until the outage has lasted for `patienceMs`. After that, each call makes one
   * attempt, so callers fail quickly and the first call after the outage succeeds.
   *
   * @param mustFinish while this returns true, no error ends the retries
   * @throws StoreError
   */
  async retry<T>(work: () => Promise<T>, mustFinish?: () => boolean): Promise<T> {
    for (;;) {
      const started = performance.now()
      try {
        const result = await work()
        this.#failingSince = undefined
        return result
      } catch (error) {
        if (this.isClosed) throw new StoreError('closed', 'the store is closed')
        if (!(error instanceof StatementError)) throw error
        const isOverdue = error.isTransient && this.#noteFailure(started) >= this.patienceMs
        if ((isOverdue || !error.isTransient) && mustFinish?.() !== true) throw this.toStoreError(error)
      }
      await this.pause()
    }
  }

  /** Waits between two attempts. */
  async pause(): Promise<void> {
    await delay(RETRY_DELAY_MS, undefined, { signal: this.#closing.signal }).catch(() => undefined)
  }

  /** Returns the duration of the outage. An outage that nothing has confirmed for a while may have ended. */
  #noteFailure(started: number): number {
    if (this.#failingSince === undefined || started - this.#failedAt > this.patienceMs) this.#failingSince = started
    this.#failedAt = performance.now()
    return this.#failedAt - this.#failingSince
  }

  toStoreError({ code, message, isTransient }: StatementError): StoreError {
    const hint = HINTS.find(([pattern]) => pattern.test(code))?.[1]
    const text = `${this.label}: ${message}${hint === undefined ? '' : `; ${hint}`}`
    return new StoreError(isTransient ? 'unavailable' : code === DISK_FULL ? 'full' : 'rejected', text)
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await Promise.all([this.writer.close(), this.reader.close()])
  }
}
