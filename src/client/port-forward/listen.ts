/**
 * A local port whose connections are forwarded to a pod's port. The listener survives API server restarts, connections
 * that a load balancer closes, and the replacement of the pod.
 */
import { once } from 'node:events'
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { computeBackoffMs } from '../../machinery/backoff.ts'
import { StatusError } from '../../machinery/status.ts'
import type { Connection } from '../connection.ts'
import { Streams } from '../streams/streams.ts'
import { Relay } from './relay.ts'
import { Forwarder, type ForwardTarget } from './forward.ts'

export interface ListenOptions {
  readonly connection: Connection
  /** Returns the current target. Called for the first connection, and again after a failure. */
  readonly resolve: () => Promise<ForwardTarget>
  /** @default '127.0.0.1' */
  readonly address?: string
  /** @default a free port */
  readonly port?: number
  /** Receives a line of text when connecting takes long or fails, and when it works again. */
  readonly notify?: (line: string) => void
  /**
   * In milliseconds: the wait before it is reported, the wait before a connection is dropped, and the ping interval.
   */
  readonly times?: { readonly notice?: number; readonly giveUp?: number; readonly ping?: number }
}

export interface ForwardListener extends AsyncDisposable {
  readonly port: number
}

/** The maximum number of concurrent connections. Further connections are closed immediately. */
export const MAX_CONNECTIONS = 1000
/** The timeout of one attempt. */
const ATTEMPT_TIMEOUT_MS = 15_000
/** The initial and the maximum pause between attempts. */
const BACKOFF_MS = [100, 2000] as const

/** Resolves when the port is open. @throws Error if the port is in use */
export async function listenForward(options: ListenOptions): Promise<ForwardListener> {
  const { address = '127.0.0.1', port = 0 } = options
  const listener = new Listener(options)
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => void listener.accept(socket))
  server.maxConnections = MAX_CONNECTIONS
  server.on('drop', () => listener.reportOverflow())
  server.listen(port, address)
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: () => listener.close(server),
  }
}

class Listener {
  readonly #options: ListenOptions
  readonly #times: Required<NonNullable<ListenOptions['times']>>
  readonly #streams: Streams
  readonly #forwarder: Forwarder
  readonly #closed = new AbortController()
  readonly #clients = new Set<Socket>()
  /** Shared by all connections until one fails. */
  #target: Promise<ForwardTarget> | undefined
  /** The kinds of messages that were reported since the last successful connection. */
  readonly #reported = new Set<string>()
  /** The time of the last successful connection, from `performance.now()`. */
  #last = -Infinity

  constructor(options: ListenOptions) {
    this.#options = options
    this.#times = { notice: 3000, giveUp: 60_000, ping: 10_000, ...options.times }
    this.#streams = new Streams(options.connection)
    this.#forwarder = new Forwarder(this.#streams)
  }

  async accept(socket: Socket): Promise<void> {
    this.#clients.add(socket)
    socket.once('close', () => this.#clients.delete(socket))
    const relay = new Relay(socket)
    const { notice: noticeMs, giveUp } = this.#times
    const startedAt = performance.now()
    let reason = 'no response yet'
    for (let retries = 0; !relay.isClosed; retries++) {
      const pause = computeBackoffMs(retries, BACKOFF_MS[0], BACKOFF_MS[1])
      const target = (this.#target ??= this.#options.resolve())
      try {
        const stream = await this.#open(
          await target,
          relay.signal,
          () => this.#reportWait(reason),
          startedAt + noticeMs,
        )
        await relay.relayOver(stream, () => this.#onConnected())
      } catch (error) {
        if (this.#target === target) this.#target = undefined
        if (relay.isClosed) return
        reason = error instanceof Error ? error.message : String(error)
        const waited = performance.now() - startedAt
        if (isPermanent(error) || waited + pause > giveUp) {
          this.#report(reason, `dropped a connection: ${reason}`)
          relay.reset()
          return
        }
        if (waited > noticeMs) this.#reportWait(reason)
        await sleep(pause, undefined, { signal: relay.signal }).catch(() => undefined)
      }
    }
  }

  reportOverflow(): void {
    this.#report('full', `more than ${MAX_CONNECTIONS} concurrent connections: further connections are closed`)
  }

  async close(server: Server): Promise<void> {
    this.#closed.abort(new Error('the listener is closed'))
    const closed = once(server, 'close')
    server.close()
    for (const client of this.#clients) client.destroy()
    this.#streams.close()
    await closed
  }

  /** Calls `onSlow` if there is no response at the time `until`. */
  async #open(target: ForwardTarget, clientClosed: AbortSignal, onSlow: () => void, until: number): Promise<Duplex> {
    const attempt = new AbortController()
    const timers = [
      setTimeout(
        () => attempt.abort(new Error(`no response within ${ATTEMPT_TIMEOUT_MS / 1000} s`)),
        ATTEMPT_TIMEOUT_MS,
      ),
      setTimeout(onSlow, Math.max(0, until - performance.now())),
    ]
    try {
      const signal = AbortSignal.any([this.#closed.signal, clientClosed, attempt.signal])
      return await this.#forwarder.open(target, { signal, ping: this.#times.ping })
    } catch (error) {
      throw attempt.signal.aborted ? attempt.signal.reason : error
    } finally {
      timers.forEach(clearTimeout)
    }
  }

  /** Does not report a wait shortly after another connection has succeeded, because its reason may be outdated. */
  #reportWait(reason: string): void {
    if (performance.now() - this.#last < this.#times.notice) return
    this.#report('wait', `waiting for ${this.#options.connection.server}: ${reason}`)
  }

  #onConnected(): void {
    this.#last = performance.now()
    if (this.#reported.delete('wait')) this.#options.notify?.('port forwarding works again')
    this.#reported.clear()
  }

  /** Reports one message of each kind until a connection succeeds. */
  #report(kind: string, line: string): void {
    if (this.#reported.has(kind) || this.#closed.signal.aborted) return
    this.#reported.add(kind)
    this.#options.notify?.(line)
  }
}

/** Whether a retry cannot succeed. */
function isPermanent(error: unknown): boolean {
  return error instanceof StatusError && [400, 401, 403, 405, 422].includes(error.code)
}
