/** HTTPS towards one cluster: calls with an answer, and streams. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Dispatcher } from 'undici'
import type { Connection } from './connection.ts'
import type { Guard } from './contract.ts'
import { systemClock, type Clock } from './clock.ts'
import { Credentials } from './credentials/credentials.ts'
import type { Credential } from './credentials/credentials.ts'
import { exchange, MESSAGE, NotSent, textOf, Withheld } from './exchange.ts'
import type { Answer } from './exchange.ts'
import { ConnectionError, failureOf, secondsOf } from './errors.ts'
import { Pools } from './pools.ts'
import type { PoolOptions } from './pools.ts'

export interface TransportOptions {
  /** Connections for short calls, at most. @default 32 */
  readonly connections?: number
  /**
   * Whether streams share a connection of HTTP/2. For a server on this machine: a handshake costs more than a watch that has
   * nothing to tell, and no network can lose all of them at once. @default false: each has its own
   */
  readonly multiplex?: boolean
  /** Milliseconds until a short call must have answered. @default 60000 */
  readonly timeout?: number
  /** How often a call is repeated that the server asked to repeat, or whose answer was lost on the way. @default 3 */
  readonly retries?: number
  /** @default 'tenantry' */
  readonly userAgent?: string
  /** @default the process's */
  readonly clock?: Pick<Clock, 'now' | 'steady'>
  /** Waits some milliseconds; rejects when the signal fires. @default a timer */
  readonly sleep?: (milliseconds: number, signal: AbortSignal) => Promise<void>
  /** Whom to act as, if who connects may. @default nobody else */
  readonly actAs?: { readonly name: string; readonly groups: readonly string[] }
  /** The Authorization header where the connection's own credential has none. */
  readonly authorization?: string
}

export interface Call {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** From the root of the server, with its query. */
  readonly path: string
  /** Bytes are protobuf. */
  readonly body?: string | Uint8Array
  /** @default 'application/json' */
  readonly contentType?: string
  /** @default 'application/json' */
  readonly accept?: string
  /** Whether it does no harm to do it twice. @default true for GET */
  readonly repeatable?: boolean
  readonly signal?: AbortSignal | undefined
  readonly guard?: Guard | undefined
}

/** A server that wants a longer pause than this, in seconds, is not waited for: its answer is the error. */
const MAX_WAIT = 10
/** Methods that are repeated after a failure when the server names a time for it. */
const ASKED: ReadonlySet<string> = new Set(['GET', 'PUT', 'DELETE'])
/** Answers of what stands before a server that is away, or of a server that cannot answer now. */
const PASSING = new Set([502, 503, 504])
/** Milliseconds before a second repetition that nobody named a time for; tripled for each further one. */
const PAUSE = 200
/** What is answered for an object that is gone. */
const DONE = '{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Success"}'

/** What a server says of a failure, in JSON if it can. */
async function readable(text: string): Promise<string> {
  if (!text.startsWith(MESSAGE)) return text
  const { decodeObject } = await import('./protobuf.ts')
  return JSON.stringify(decodeObject(Buffer.from(text, 'latin1')))
}

/** How calls reach a server: over HTTPS, or straight to its handler in this process. */
export interface Wire {
  /** Named in errors. */
  readonly server: string
  /** @throws StatusError, ConnectionError, or the reason of the call's signal */
  call(call: Call): Promise<string>
  /** @throws StatusError, ConnectionError */
  open(call: Call): Promise<AsyncIterable<Uint8Array>>
  close(): Promise<void>
}

export class Transport implements Wire {
  readonly server: string
  readonly #prefix: string
  readonly #connection: Connection
  readonly #credentials: Credentials
  readonly #options: PoolOptions
  readonly #retries: number
  readonly #authorization: string | undefined
  /** Of every request: name, value, name … */
  readonly #headers: readonly string[]
  readonly #closed = new AbortController()
  readonly #clock: Pick<Clock, 'now' | 'steady'>
  readonly #sleep: NonNullable<TransportOptions['sleep']>
  /** The connections of the present certificate, and those of earlier ones whose last calls are under way. */
  #pools: Pools | undefined
  #identity: Credential | undefined
  readonly #retired = new Set<Pools>()

  constructor(connection: Connection, options: TransportOptions = {}) {
    const {
      connections = 32,
      multiplex = false,
      timeout = 60_000,
      retries = 3,
      userAgent = 'tenantry',
      clock = systemClock,
      actAs,
    } = options
    const url = new URL(connection.server)
    this.server = url.origin
    this.#prefix = url.pathname.replace(/\/+$/, '')
    this.#connection = connection
    this.#credentials = new Credentials(connection, clock, this.#closed.signal)
    this.#options = { connections, timeout, multiplex }
    this.#retries = retries
    this.#authorization = options.authorization
    this.#clock = clock
    this.#sleep = options.sleep ?? (async (milliseconds, signal) => delay(milliseconds, undefined, { signal }))
    this.#headers = ['user-agent', userAgent]
    if (actAs !== undefined)
      this.#headers = [
        ...this.#headers,
        'impersonate-user',
        actAs.name,
        ...actAs.groups.flatMap((group) => ['impersonate-group', group]),
      ]
  }

  /**
   * One call with its answer as text. It is repeated when the server names a time for it; when it got a 401 with a
   * credential that could be renewed; and, if that does no harm, when the connection broke or somebody on the way answered
   * that the server does not.
   *
   * @throws StatusError, ConnectionError, or the reason of `signal`
   */
  async call(call: Call): Promise<string> {
    const { method, signal } = call
    const repeatable = call.repeatable ?? method === 'GET'
    /** Whether it may have been done already. */
    let unclear = false
    let refused = false
    for (let repeated = 0; ; repeated++) {
      const credential = await this.#credentials.current()
      let answer: Answer
      try {
        answer = await exchange(this.#poolsFor(credential).calls, this.#request(call, credential), signal, call.guard)
      } catch (error) {
        if (error instanceof Withheld) throw error.cause
        signal?.throwIfAborted()
        this.#closed.signal.throwIfAborted()
        const sent = !(error instanceof NotSent)
        const failure = new ConnectionError(this.server, error)
        if (!failure.broken || (sent && !repeatable) || repeated >= this.#retries) throw failure
        unclear ||= sent
        // The first time it is most often a connection that the server closed while it was idle.
        if (repeated > 0) await this.#pause(PAUSE * 3 ** (repeated - 1), signal)
        continue
      }
      const { code, text, headers } = answer
      if (code >= 200 && code < 300) return text
      if (code === 404 && unclear && method === 'DELETE') return DONE
      if (code === 401 && !refused) {
        refused = true
        if (await this.#credentials.renewed(credential)) continue
      }
      const retryAfter = secondsOf(headers['retry-after'], this.#clock.now())
      const asked = retryAfter !== undefined && (code === 429 || (code >= 500 && (repeatable || ASKED.has(method))))
      const again = asked ? retryAfter <= MAX_WAIT : repeatable && PASSING.has(code)
      if (!again || repeated >= this.#retries) throw failureOf(code, await readable(text), retryAfter)
      unclear ||= code !== 429
      await this.#pause(asked ? retryAfter * 1000 : PAUSE * 3 ** repeated, signal)
    }
  }

  /**
   * Opens a stream; its body comes in chunks until either side ends it.
   *
   * @throws StatusError, ConnectionError
   */
  async open(call: Call): Promise<AsyncIterable<Uint8Array>> {
    for (let refused = false; ; refused = true) {
      const credential = await this.#credentials.current()
      let answer
      try {
        const options = { ...this.#request(call, credential), signal: call.signal ?? null }
        answer = await this.#poolsFor(credential).stream(options)
      } catch (error) {
        call.signal?.throwIfAborted()
        throw new ConnectionError(this.server, error)
      }
      const { statusCode, headers, body } = answer
      if (statusCode === 200) return body
      const text = await readable(textOf(Buffer.from(await body.arrayBuffer())))
      if (statusCode === 401 && !refused && (await this.#credentials.renewed(credential))) continue
      throw failureOf(statusCode, text, secondsOf(headers['retry-after'], this.#clock.now()))
    }
  }

  async close(): Promise<void> {
    this.#closed.abort(new Error('the client is closed'))
    const pools = this.#pools === undefined ? [] : [this.#pools]
    await Promise.all([...pools, ...this.#retired].map((each) => each.destroy()))
  }

  #request(
    { method, path, body, contentType, accept }: Call,
    { authorization = this.#authorization }: Credential,
  ): Dispatcher.RequestOptions {
    const headers = ['accept', accept ?? 'application/json', ...this.#headers]
    if (authorization !== undefined) headers.push('authorization', authorization)
    if (body !== undefined) headers.push('content-type', contentType ?? 'application/json')
    return { method, path: this.#prefix + path, headers, body: body ?? null }
  }

  #poolsFor(credential: Credential): Pools {
    this.#closed.signal.throwIfAborted()
    const [old, identity] = [this.#pools, this.#identity]
    if (old !== undefined && identity?.certificate === credential.certificate && identity?.ca === credential.ca)
      return old
    this.#pools = new Pools(this.#connection, credential, this.#options)
    this.#identity = credential
    if (old !== undefined) {
      this.#retired.add(old)
      void old.retire().finally(() => this.#retired.delete(old))
    }
    return this.#pools
  }

  async #pause(milliseconds: number, signal: AbortSignal | undefined): Promise<void> {
    const closed = this.#closed.signal
    const either = signal === undefined ? closed : AbortSignal.any([signal, closed])
    await this.#sleep(milliseconds, either).catch((error: unknown) => {
      either.throwIfAborted()
      throw error
    })
  }
}
