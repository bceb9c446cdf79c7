/** Listens on the ports of the activator, and bounds its connections. */
import { createServer, type Server, type Socket } from 'node:net'
import type { Clock } from '../../client/clock.ts'
import { TCP_OPTIONS } from '../ports/peer-link.ts'
import { dial, serveConnection } from './connection.ts'
import { TRAFFIC_LIMITS, type Backend, type Destination, type Listeners } from './contract.ts'
import type { TrafficMetrics } from './metrics.ts'

export interface TcpListenersOptions {
  readonly address: string
  readonly clock: Clock
  readonly metrics: TrafficMetrics
}

/** Covers the time in which nodes and ingress controllers learn that a slice is gone or names another replica. */
const LINGER_MS = 10_000
const POLL_INTERVAL_MS = 25
/** A held connection stops reading once it has this much. */
const BUFFER_BYTES = 4096

interface Port {
  readonly server: Server
  destination: Destination
  cancelClose?: (() => void) | undefined
}

/** Counts connections by cluster and in total. */
class Quota {
  readonly #counts = new Map<string, number>()
  readonly #perCluster: number
  #free: number

  constructor(perCluster: number, perProcess: number) {
    this.#perCluster = perCluster
    this.#free = perProcess
  }

  take(cluster: string): boolean {
    const count = this.#counts.get(cluster) ?? 0
    if (count === this.#perCluster || this.#free === 0) return false
    this.#counts.set(cluster, count + 1)
    this.#free--
    return true
  }

  release(cluster: string): void {
    const count = this.#counts.get(cluster)! - 1
    if (count === 0) this.#counts.delete(cluster)
    else this.#counts.set(cluster, count)
    this.#free++
  }
}

export class TcpListeners implements Listeners, Disposable {
  readonly #options: TcpListenersOptions
  readonly #ports = new Map<number, Port>()
  readonly #sockets = new Set<Socket>()
  readonly #polls = new Map<Destination, Promise<Backend[]>>()
  readonly #open = new Quota(TRAFFIC_LIMITS.openPerCluster, TRAFFIC_LIMITS.openPerProcess)
  readonly #held = new Quota(TRAFFIC_LIMITS.heldPerCluster, TRAFFIC_LIMITS.heldPerProcess)

  constructor(options: TcpListenersOptions) {
    this.#options = options
  }

  async open(number: number, destination: Destination): Promise<boolean> {
    const known = this.#ports.get(number)
    if (known !== undefined) {
      if (known.destination.cluster !== destination.cluster) return false
      known.cancelClose?.()
      known.destination = destination
      return true
    }
    const options = { ...TCP_OPTIONS, pauseOnConnect: true, allowHalfOpen: true, highWaterMark: BUFFER_BYTES }
    const port: Port = { destination, server: createServer(options, (socket) => this.#accept(socket, port)) }
    const isBound = await new Promise<boolean>((resolve) => {
      // A later error is a failed accept, after which the next one may succeed.
      port.server.on('error', () => resolve(false))
      port.server.listen({ host: this.#options.address, port: number }, () => resolve(true))
    })
    if (isBound) this.#ports.set(number, port)
    return isBound
  }

  release(number: number, destination: Destination): void {
    const port = this.#ports.get(number)
    if (port?.destination !== destination) return
    port.cancelClose?.()
    port.cancelClose = this.#options.clock.after(LINGER_MS, () => {
      port.server.close()
      this.#ports.delete(number)
    })
  }

  async probe(backend: Backend): Promise<boolean> {
    return (await dial(backend, this.#options.clock))?.destroy() !== undefined
  }

  [Symbol.dispose](): void {
    for (const { server, cancelClose } of this.#ports.values()) {
      cancelClose?.()
      server.close()
    }
    this.#ports.clear()
    for (const socket of this.#sockets) socket.destroy()
  }

  #accept(socket: Socket, port: Port): void {
    const { clock, metrics } = this.#options
    const { destination } = port
    const { cluster } = destination
    socket.on('error', () => undefined)
    if (!this.#open.take(cluster)) {
      metrics.countRejected('limit')
      destination.recordOverflow()
      return void socket.destroy()
    }
    this.#sockets.add(socket)
    socket.once('close', () => {
      this.#sockets.delete(socket)
      this.#open.release(cluster)
    })
    void serveConnection(socket, {
      destination,
      clock,
      metrics,
      reserveHold: () => this.#reserveHold(cluster),
      pollBackends: () => this.#poll(destination),
    })
  }

  #reserveHold(cluster: string): Disposable | undefined {
    const { metrics } = this.#options
    if (!this.#held.take(cluster)) return undefined
    metrics.countHeld(1)
    return {
      [Symbol.dispose]: () => {
        this.#held.release(cluster)
        metrics.countHeld(-1)
      },
    }
  }

  #poll(destination: Destination): Promise<Backend[]> {
    let poll = this.#polls.get(destination)
    if (poll === undefined) {
      poll = new Promise((resolve) => {
        this.#options.clock.after(POLL_INTERVAL_MS, () => {
          this.#polls.delete(destination)
          resolve(destination.listBackends())
        })
      })
      this.#polls.set(destination, poll)
    }
    return poll
  }
}
