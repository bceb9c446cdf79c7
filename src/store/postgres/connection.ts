/**
 * One connection to PostgreSQL, and the only file that uses the `postgres` package.
 *
 * Every statement is its own transaction, so a pooler in transaction mode may stand in between. A statement is never
 * cancelled: PostgreSQL reports a commit as successful if its wait for a standby is cancelled.
 */
import { connect } from 'node:net'
import postgres from 'postgres'
import { Semaphore } from '../../machinery/semaphore.ts'
import { FIND_STANDBY, READ_SERVER_FACTS, type ServerFacts } from './server-facts.ts'
import type { TargetSource } from './source.ts'
import type { DatabaseServer, DatabaseTarget } from './url.ts'

export type Parameter = string | Buffer

/** A statement failed. The message contains neither the URL nor a parameter. */
export class StatementError extends Error {
  /** The SQLSTATE, or the code of a system or driver error. */
  readonly code: string
  /** Whether the statement may have taken effect, or may still do so. */
  readonly isInDoubt: boolean

  constructor(message: string, code: string, isInDoubt: boolean) {
    super(message)
    this.code = code
    this.isInDoubt = isInDoubt
  }

  /** Whether a retry may succeed without an administrator's help. */
  get isTransient(): boolean {
    return this.isInDoubt || TRANSIENT_CODES.test(this.code)
  }
}

/** Network errors, and the SQLSTATEs of connection failures, conflicts, shutdowns, lock timeouts and standbys. */
const TRANSIENT_CODES = /^(E(CONN|HOST|NET|PIPE|TIMEDOUT|NOTFOUND|AI_|ADDR)|CONNECT|08|40|57|53300$|55P03$|25006$)/
/** The SQLSTATE classes that a server or pooler may report after the commit. */
const IN_DOUBT_CODES = /^(08|57|58|XX)/

const [TEXT_OID, BYTEA_OID] = [25, 17]
/** The slowest transfer that a statement's timeout allows for. */
const MIN_BYTES_PER_MS = 1000

type Result = postgres.RowList<postgres.Row[]>

/** A client of the driver, which is replaced after any failure. */
interface Session {
  readonly sql: postgres.Sql
  isConnected: boolean
  /** Whether statements are prepared, which saves planning them. A pooler may not support that. */
  prepares: boolean
  warning: string | undefined
}

/** Called for each new connection. Throws a StatementError to move on to the next server. */
export type ServerCheck = (facts: ServerFacts) => void

export class Connection {
  readonly #source: TargetSource
  readonly #checkServer: ServerCheck | undefined
  /** The index of the server that was accepted last, which is tried first. */
  #preferred = 0
  readonly #timeoutMs: number
  readonly #statements = new Semaphore(1)
  #session: Session | undefined
  #closed = false

  /** @param timeoutMs the time after which an unanswered statement closes the connection */
  constructor(source: TargetSource, timeoutMs: number, checkServer?: ServerCheck) {
    this.#source = source
    this.#checkServer = checkServer
    this.#timeoutMs = timeoutMs
  }

  /**
   * Runs a statement after all earlier ones. Without parameters, the text may have several statements.
   *
   * @param onSend called once the connection is established, just before the statement is sent
   * @throws StatementError
   */
  run<Row>(text: string, parameters: readonly Parameter[] = [], onSend?: () => void): Promise<readonly Row[]> {
    return this.#statements.take(async () => {
      // Connecting separately tells a statement that was never sent from one whose outcome is unknown.
      const session = await this.#connect().catch((error: unknown) => this.#fail(error, false))
      onSend?.()
      session.warning = undefined
      const rows = await this.#send(session, text, parameters).catch((error: unknown) => this.#fail(error, true))
      if (session.warning !== undefined) throw new StatementError(session.warning, 'WARNING', true)
      return rows as readonly unknown[] as readonly Row[]
    })
  }

  async close(): Promise<void> {
    this.#closed = true
    await this.#disconnect()
  }

  async #connect(): Promise<Session> {
    if (this.#session?.isConnected === true) return this.#session
    const target = this.#readTarget()
    const { servers } = target
    const failures: StatementError[] = []
    for (const offset of servers.keys()) {
      if (this.#closed) throw new Error('the connection is closed')
      const index = (this.#preferred + offset) % servers.length
      try {
        const session = await this.#connectTo(target, servers[index]!)
        this.#preferred = index
        return session
      } catch (error) {
        const { code = '', message } = error as NodeJS.ErrnoException
        const prefix = servers.length > 1 ? `server ${index + 1}: ` : ''
        failures.push(new StatementError(prefix + (message || code), code, false))
      }
    }
    const { code } = failures.find(({ isTransient }) => isTransient) ?? failures[0]!
    throw new StatementError(failures.map(({ message }) => message).join('; '), code, false)
  }

  #readTarget(): DatabaseTarget {
    try {
      return this.#source.read()
    } catch (error) {
      // The code is a transient one, because the files may be in the middle of an update.
      throw new StatementError((error as Error).message, 'CONNECTION_SETTINGS', false)
    }
  }

  async #connectTo(target: DatabaseTarget, server: DatabaseServer): Promise<Session> {
    void this.#disconnect()
    const session = (this.#session = this.#createSession(target, server))
    const timeoutMs = Math.ceil(this.#timeoutMs / target.servers.length)
    const rows = await this.#send(session, READ_SERVER_FACTS, [], timeoutMs)
    const standbys = await this.#send(session, FIND_STANDBY, [], timeoutMs).catch((error: unknown) => {
      if (error instanceof postgres.PostgresError && error.severity === 'ERROR') return []
      throw error
    })
    const facts = { ...rows[0], replicates: standbys.length > 0 } as ServerFacts
    this.#checkServer?.(facts)
    // A pooler announces a process id of its own.
    session.prepares = facts.pid === rows.state.pid
    session.isConnected = true
    return session
  }

  #createSession(
    { url, tls, servers, passwordFile }: DatabaseTarget,
    { host, port, address }: DatabaseServer,
  ): Session {
    const session: Session = {
      isConnected: false,
      prepares: false,
      warning: undefined,
      sql: postgres(url, {
        host,
        ...(port !== undefined && { port }),
        ...(address !== undefined && {
          socket: (_options, _host, to) => connect({ host: address, port: to, noDelay: true }) as postgres.SocketLike,
        }),
        max: 1,
        fetch_types: false,
        ssl: tls,
        // Each host gets a share, so that an unresponsive first host does not use up the timeout.
        connect_timeout: this.#timeoutMs / 1000 / (servers.length > 1 ? 4 : 1),
        query_timeout: 0,
        max_lifetime: null,
        unref_sockets: true,
        connection: { application_name: 'tenantry' },
        onclose: () => void (session.isConnected = false),
        onnotice: (notice) => void (notice['severity'] === 'WARNING' && (session.warning = notice['message'])),
      }),
    }
    // The driver takes this option only from the environment.
    if (passwordFile) Object.assign(session.sql.options, { passfile: passwordFile })
    return session
  }

  async #send(
    { sql, prepares }: Session,
    text: string,
    parameters: readonly Parameter[],
    baseTimeoutMs = this.#timeoutMs,
  ): Promise<Result> {
    const bytes = parameters.reduce((sum, { length }) => sum + length, 0)
    const timeoutMs = baseTimeoutMs + Math.floor(bytes / MIN_BYTES_PER_MS)
    // With explicit types the driver needs no round trip to describe the statement.
    const typed = parameters.map((value) => sql.typed(value, typeof value === 'string' ? TEXT_OID : BYTEA_OID))
    const { promise, resolve, reject } = Promise.withResolvers<Result>()
    const timer = setTimeout(
      () => reject(Object.assign(new Error(`no response within ${timeoutMs} ms`), { code: 'ETIMEDOUT' })),
      timeoutMs,
    )
    sql.unsafe(text, typed, { prepare: prepares }).then(resolve, reject)
    return promise.finally(() => clearTimeout(timer))
  }

  #fail(error: unknown, wasSent: boolean): never {
    // The next connection may reach another server, such as a new primary.
    void this.#disconnect()
    const { code = '', message } = error as NodeJS.ErrnoException
    const wasRolledBack =
      error instanceof postgres.PostgresError && error.severity === 'ERROR' && !IN_DOUBT_CODES.test(code)
    // The driver's error holds the parameters, so it is not kept as the cause.
    throw new StatementError(message || code, code, wasSent && !wasRolledBack)
  }

  async #disconnect(): Promise<void> {
    const session = this.#session
    this.#session = undefined
    await session?.sql.end({ timeout: 0 })
  }
}
