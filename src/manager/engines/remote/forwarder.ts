/** Passes the connections of a virtual cluster's clients to its pod or child process, without decrypting them. */
import { randomUUID } from 'node:crypto'
import type { Socket } from 'node:net'
import type { ApiProxy, ProxiedConnections } from '../../../cluster/contract.ts'
import { callPeer, type PeerAddress } from '../../ports/peer-link.ts'
import { destroyAfterGracePeriod } from '../../ports/splicing/splice.ts'
import { inProcessSplicer, type Flow, type Splicer } from '../../ports/splicing/splicer.ts'
import type { Link } from './link.ts'
import type { PodCalls } from './protocol.ts'

const TIMEOUTS = { connectMs: 15_000, responseMs: 15_000 } as const
/** A pod that does not respond must not hold up the handover of the other clusters in its shard. */
const DRAIN_TIMEOUT_MS = 5000

export interface ForwarderOptions extends Pick<Flow, 'busyCluster' | 'yieldIfDue'> {
  /** @default this process copies the bytes */
  readonly splicer?: Splicer | undefined
}

export class Forwarder implements ProxiedConnections {
  readonly #link: Link<PodCalls>
  readonly #pod: PeerAddress
  readonly #proxy: ApiProxy
  readonly #splicer: Splicer
  readonly #flow: Flow
  readonly #ids = new Map<Socket, string>()
  /** The connections that have not reached the pod yet. */
  readonly #arrivals = new Set<Promise<unknown>>()
  #lastId = 0
  #isStopped = false
  #isProbing = false

  constructor(link: Link<PodCalls>, pod: PeerAddress, proxy: ApiProxy, options: ForwarderOptions = {}) {
    const { splicer = inProcessSplicer, ...flow } = options
    this.#splicer = splicer
    this.#flow = { ...flow, id: randomUUID(), readServeMs: () => this.#readServeMs() }
    this.#link = link
    this.#pod = pod
    this.#proxy = proxy
    link.once('disconnect', () => {
      for (const socket of this.#ids.keys()) {
        // Without its link, a pod that still serves may have stale data.
        if (this.#isStopped) destroyAfterGracePeriod(socket)
        else socket.destroySoon()
      }
    })
  }

  /** Records that the pod has confirmed its stop. It serves no further request, so its last responses may finish. */
  markStopped(): void {
    this.#isStopped = true
  }

  accept(socket: Socket, client = socket.remoteAddress ?? ''): void {
    if (socket.destroyed || !this.#link.connected) return void socket.destroy()
    const from = String(++this.#lastId)
    this.#ids.set(socket, from)
    socket.once('close', () => this.#ids.delete(socket))
    const call = () => callPeer(this.#pod, { type: 'forward', cluster: '', client, from }, TIMEOUTS)
    const arrival = this.#splicer.forward(socket, this.#flow, call)
    this.#arrivals.add(arrival)
    void arrival.then((isAccepted) => {
      this.#arrivals.delete(arrival)
      if (isAccepted) return
      this.probe()
      socket.destroy()
    })
  }

  /** For a pod that has not confirmed its stop, and may still serve. Resolves when no further request can reach it. */
  waitForFence(): Promise<void> {
    return this.#splicer.waitForFence(this.#flow)
  }

  /** Closes the link unless the process responds in time. A pipe has no heartbeats, and not every cluster is polled for idleness. */
  probe(): void {
    if (this.#isProbing) return
    this.#isProbing = true
    void this.#link
      .call('getRevision', undefined)
      .catch(() => undefined)
      .then(() => (this.#isProbing = false))
  }

  /** Resolves when the pod has accepted or refused each connection that is on its way. */
  async waitForArrivals(): Promise<void> {
    await Promise.all(this.#arrivals)
  }

  /** A failure means that the link has closed, and with it all connections. */
  async drain(): Promise<void> {
    await this.#link.call('drain', undefined, DRAIN_TIMEOUT_MS).catch(() => undefined)
  }

  async redirect(sockets: readonly Socket[]): Promise<void> {
    const ids = sockets.flatMap((socket) => this.#ids.get(socket) ?? [])
    await this.#link.call('redirect', ids).catch(() => undefined)
  }

  /** The pod cannot know that this replica was evicted, so the limit applies to each piece of a request. */
  #readServeMs(): number {
    if (this.#isStopped) return Infinity
    return this.#link.connected && this.#proxy.mayServe() ? (this.#proxy.readServeMs?.() ?? Infinity) : 0
  }
}
