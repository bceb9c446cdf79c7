/** Moves the clients of a cluster behind a proxy to another server without failing their requests. */
import type { Socket } from 'node:net'
import type { Exchange } from '../apiserver/exchange.ts'
import type { Listener } from '../apiserver/transport/listen.ts'
import { errors } from '../machinery/status.ts'
import type { ProxiedConnections } from './contract.ts'

/** New connections wait meanwhile, so a slow request must not prolong the pause. Its write then gets 503 and is retried. */
const DRAIN_TIMEOUT_MS = 500
/** The time for watches to send their last events. */
const FLUSH_TIMEOUT_MS = 1000

export class ProxiedListener implements ProxiedConnections {
  readonly #listener: Listener
  readonly #finishWatches: () => void
  #draining: Promise<void> | undefined
  #isDrained = false

  constructor(listener: Listener, finishWatches: () => void) {
    this.#listener = listener
    this.#finishWatches = finishWatches
  }

  /** Whether another server may have taken over, so that no further request may be served. */
  get isDrained(): boolean {
    return this.#isDrained
  }

  get needsTlsContext(): boolean {
    return this.#listener.needsTlsContext
  }

  accept(socket: Socket, clientAddress?: string): void {
    this.#listener.adopt(socket, clientAddress)
  }

  drain(): Promise<void> {
    return (this.#draining ??= this.#listener.drain(DRAIN_TIMEOUT_MS).then(() => void (this.#isDrained = true)))
  }

  async redirect(sockets: readonly Socket[]): Promise<void> {
    await this.#listener.drain(DRAIN_TIMEOUT_MS, sockets)
    await this.endWatches(sockets)
  }

  /** Ends the watches with a bookmark, and waits for the connections to close. */
  endWatches(sockets?: readonly Socket[]): Promise<void> {
    this.#finishWatches()
    return this.#listener.waitForClose(FLUSH_TIMEOUT_MS, sockets)
  }
}

export function rejectMoved(exchange: Exchange): Promise<void> {
  return rejectUnavailable(exchange, 'the API server is stopping or moving to another engine or replica; try again')
}

/** Clients repeat a request that gets a Retry-After. */
export async function rejectUnavailable(exchange: Exchange, message: string): Promise<void> {
  const { status } = errors.serviceUnavailable(message, 1)
  exchange.respond(503, { 'content-type': 'application/json', 'retry-after': '1' }, JSON.stringify(status))
}
