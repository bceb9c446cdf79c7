/**
 * Listens on the API server port of every virtual cluster, and passes each connection to the cluster's control plane: in
 * this process, in a worker, or through the replica that holds it. While a cluster moves, its new connections wait.
 *
 * No byte of a connection is read before a control plane has accepted it, so any number of attempts is safe.
 */
import { createServer, type Server, type Socket } from 'node:net'
import { defaultLimits } from '../../apiserver/transport/limits.ts'
import { forEachInBatches } from '../../client/batches.ts'
import { TimeBudget } from '../../store/time-budget.ts'
import type { ProxiedConnections } from '../../cluster/contract.ts'
import type { Log } from '../../controllers/contract.ts'
import { callPeer, TCP_OPTIONS, type PeerAddress, type PeerRequest } from './peer-link.ts'
import { inProcessSplicer, type Splicer } from './splicing/splicer.ts'

/** A control plane, or the endpoint of a sleeping one. */
export interface RouteTarget {
  readonly endpoint: { readonly host: string; readonly port: number }
  /** Whether a connection would start the control plane or load its data. @default false */
  readonly isDormant?: boolean
  /** Moves an unread connection to another process, out of the router's control. */
  readonly adopt?: ((socket: Socket) => void) | undefined
  readonly connections: Pick<ProxiedConnections, 'accept'> & Partial<ProxiedConnections>
}

/** A connection that another replica forwards. */
export interface ForwardedConnection {
  readonly cluster: string
  /** The address of the client. */
  readonly client: string
  /** The id of the replica. */
  readonly from: string
}

/** A worker process. Connections wait in the supervisor, so that they survive the exit of the worker. */
export interface RouteWorker {
  /** Resolves with true once the worker would serve or fail a connection at once, and with false if it cannot tell yet. */
  admit(cluster: string): Promise<boolean>
  /** Moves an unread connection to the worker, which also responds to the replica. Resolves with false if it was not sent. */
  pass(socket: Socket, cluster: string, forwarded?: ForwardedConnection): Promise<boolean>
}

export type Route =
  | { readonly to: 'worker'; readonly worker: RouteWorker }
  | { readonly to: 'local'; readonly plane: RouteTarget }
  | { readonly to: 'peer'; readonly peer: PeerAddress }
  /** The cluster is starting or moving. */
  | { readonly to: 'wait' }
  /** The cluster does not run. If this replica is evicted, another one may run it. */
  | { readonly to: 'nowhere'; readonly isEvicted?: boolean }

export interface RouterOptions {
  /** The id of this replica. */
  readonly id: string
  readonly address: string
  readonly log: Log
  /** Whether other replicas may take a cluster over. */
  readonly isShared: boolean
  /** Copies the connections to other replicas. @default this process copies them */
  readonly splicer?: Splicer | undefined
  /** @param cluster `namespace/name` */
  route(cluster: string): Route
  /** Reads the holders again. Never rejects. */
  refresh(): Promise<void>
}

/** Covers the takeover from a frozen replica. */
const MAX_WAIT_MS = 30_000
/** A waiting connection checks its route at least this often. */
const RETRY_INTERVAL_MS = 250
/** The part of each event-loop tick for first connections. Their handshakes and requests take several times as long. */
const TICK_BUDGET_MS = 4
const PEER_TIMEOUTS = { connectMs: 1000, responseMs: 3000 } as const
/** The holder refuses before the sender's timeout, and the sender asks again. */
const MAX_PEER_WAIT_MS = 2000

interface Port {
  readonly cluster: string
  readonly server: Server
  /** Resolves with whether the port is bound. */
  readonly bound: Promise<boolean>
}

export class Router {
  readonly #options: RouterOptions
  readonly #ports = new Map<number, Port>()
  /** Claimed ports that could not be bound yet, with their clusters. */
  readonly #unbound = new Map<number, string>()
  /** The unbound ports whose retry has failed too. Each is logged once. */
  readonly #blocked = new Set<number>()
  readonly #sockets = new Set<Socket>()
  /** The client connections that no control plane has accepted yet. */
  readonly #pending = new Set<Socket>()
  /** The client connections that this replica forwards, each with its peer once that has accepted it. */
  readonly #forwarded = new Map<Socket, PeerAddress | undefined>()
  /** The connections that other replicas forward to this one. */
  readonly #incoming = new Map<Socket, ForwardedConnection>()
  readonly #waiting = new Set<() => void>()
  readonly #budget = new TimeBudget(TICK_BUDGET_MS, () => performance.now())
  #state: 'new' | 'open' | 'closed' = 'new'

  constructor(options: RouterOptions) {
    this.#options = options
  }

  get forwardedConnections(): number {
    return this.#forwarded.size
  }

  get pendingConnections(): number {
    return this.#pending.size
  }

  get blockedPorts(): number {
    return this.#blocked.size
  }

  /** Binds the ports that are known so far. Until then the address may belong to another replica. */
  open(): void {
    if (this.#state === 'new') this.#state = 'open'
    this.retryUnboundPorts()
  }

  /** Resolves with whether this replica listens on the port. */
  listen(port: number, cluster: string): Promise<boolean> {
    if (this.#state === 'new') this.#unbound.set(port, cluster)
    if (this.#state !== 'open') return Promise.resolve(false)
    const known = this.#ports.get(port)
    if (known?.cluster === cluster) return known.bound
    known?.server.close()
    const isRetry = this.#unbound.delete(port)
    const server = createServer({ ...TCP_OPTIONS, pauseOnConnect: true }, (socket) => this.accept(socket, cluster))
    // The control plane explains its own, lower limit to the client.
    server.maxConnections = 2 * defaultLimits.connections
    const bound = new Promise<boolean>((resolve) => {
      server.on('error', (error) => {
        // Accepting may fail for want of file descriptors; the next one may succeed.
        if (server.listening) return
        resolve(false)
        if (this.#ports.get(port)?.server !== server) return
        this.#ports.delete(port)
        this.#unbound.set(port, cluster)
        // A single manager moves the cluster to another port instead.
        if (isRetry && this.#options.isShared) this.#reportBlocked(port, cluster, error)
      })
      server.once('close', () => resolve(false))
      server.listen({ host: this.#options.address, port }, () => {
        this.#blocked.delete(port)
        resolve(true)
      })
    })
    this.#ports.set(port, { cluster, server, bound })
    return bound
  }

  /** Serves an unread connection of a client. */
  accept(socket: Socket, cluster: string): void {
    this.#pending.add(socket)
    void this.#serve(socket, cluster).finally(() => this.#pending.delete(socket))
  }

  /** The worker's side of `RouteWorker.admit`. */
  async admit(cluster: string): Promise<boolean> {
    for (const deadline = performance.now() + MAX_PEER_WAIT_MS; performance.now() < deadline;) {
      const route = this.#options.route(cluster)
      if (route.to !== 'wait') return route.to === 'local' || (route.to === 'nowhere' && route.isEvicted !== true)
      await this.#waitForChange()
    }
    return false
  }

  /** Returns the cluster for which the port is bound or being bound. */
  getCluster(port: number): string | undefined {
    return this.#ports.get(port)?.cluster
  }

  closePort(port: number): void {
    this.#ports.get(port)?.server.close()
    this.#ports.delete(port)
    this.#unbound.delete(port)
    this.#blocked.delete(port)
  }

  /** Stops listening. Open connections continue. */
  closePorts(): Promise<void> {
    this.#state = 'closed'
    return forEachInBatches(this.#ports.keys(), (port) => this.closePort(port))
  }

  retryUnboundPorts(): void {
    void forEachInBatches(
      [...this.#unbound],
      ([port, cluster]) => this.#unbound.get(port) === cluster && this.listen(port, cluster),
    )
  }

  /** Makes the waiting connections check their routes. */
  wake(): void {
    for (const resume of this.#waiting) resume()
  }

  destroyConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
    this.wake()
  }

  /** Closes the connections to a replica that is gone. A frozen one would never close them. */
  disconnectPeer({ key }: PeerAddress): void {
    for (const [socket, peer] of this.#forwarded) if (peer?.key === key) socket.destroy()
  }

  /** Serves a connection that another replica forwards. It is never forwarded again. Resolves with false to refuse it. */
  async acceptForwarded(socket: Socket, incoming: ForwardedConnection, accept: () => void): Promise<boolean> {
    this.#track(socket)
    // The sender may know of a move that this replica has not read yet.
    if (this.#options.route(incoming.cluster).to === 'peer') await this.#options.refresh()
    for (const deadline = performance.now() + MAX_PEER_WAIT_MS; !socket.destroyed && performance.now() < deadline;) {
      const route = this.#options.route(incoming.cluster)
      if (route.to === 'peer' || (route.to === 'nowhere' && route.isEvicted === true)) break
      if (route.to === 'nowhere') {
        // The sender would retry a refusal until its deadline.
        accept()
        socket.resume().end()
        return true
      }
      if (route.to === 'local') {
        const full = this.#waitIfFirst(route.plane)
        if (full !== undefined) {
          await full
          continue
        }
        accept()
        route.plane.connections.accept(socket, incoming.client)
        this.#incoming.set(socket, incoming)
        return true
      }
      if (route.to === 'worker' && (await this.#passToWorker(route.worker, socket, incoming.cluster, incoming)))
        return true
      await this.#waitForChange()
    }
    return false
  }

  /** Asks the clients whose connections a replica forwards to connect again, and waits for their running requests. */
  async drainForwardedBy(replica: string): Promise<void> {
    const fromReplica = [...this.#incoming].filter(([, { from }]) => from === replica)
    const drains = Array.from(
      Map.groupBy(fromReplica, ([, { cluster }]) => cluster),
      async ([cluster, entries]) => {
        const route = this.#options.route(cluster)
        if (route.to === 'local') await route.plane.connections.redirect?.(entries.map(([socket]) => socket))
      },
    )
    await Promise.all(drains)
  }

  #reportBlocked(port: number, cluster: string, { message }: Error): void {
    if (this.#blocked.has(port)) return
    this.#blocked.add(port)
    this.#options.log.warn(
      `virtual cluster ${cluster} is unreachable through this replica: ${message}; free port ${port}, or the cluster gets another port when it moves here`,
    )
  }

  #track(socket: Socket): void {
    if (socket.destroyed) return
    this.#sockets.add(socket.on('error', () => undefined))
    socket.once('close', () => {
      this.#sockets.delete(socket)
      this.#forwarded.delete(socket)
      this.#incoming.delete(socket)
    })
  }

  async #serve(socket: Socket, cluster: string): Promise<void> {
    this.#track(socket)
    const request = { type: 'forward', cluster, client: socket.remoteAddress ?? '', from: this.#options.id } as const
    for (const deadline = performance.now() + MAX_WAIT_MS; !socket.destroyed && performance.now() < deadline;) {
      const route = this.#options.route(cluster)
      if (route.to === 'nowhere') break
      if (route.to === 'local') {
        const full = this.#waitIfFirst(route.plane)
        if (full === undefined) return this.#serveLocally(socket, route.plane)
        await full
        continue
      }
      if (route.to === 'worker' && (await this.#passToWorker(route.worker, socket, cluster))) return
      if (route.to === 'peer' && (await this.#forwardToPeer(route.peer, socket, request))) return
      await this.#waitForChange()
    }
    socket.destroy()
  }

  #forwardToPeer(peer: PeerAddress, socket: Socket, request: PeerRequest & ForwardedConnection): Promise<boolean> {
    const { splicer = inProcessSplicer } = this.#options
    this.#forwarded.set(socket, undefined)
    return splicer.forward(socket, { id: `replica ${request.cluster}` }, async () => {
      const upstream = await callPeer(peer, request, PEER_TIMEOUTS)
      if (upstream === undefined || socket.destroyed) this.#forwarded.delete(socket)
      else this.#forwarded.set(socket, peer)
      return upstream
    })
  }

  async #passToWorker(
    worker: RouteWorker,
    socket: Socket,
    cluster: string,
    forwarded?: ForwardedConnection,
  ): Promise<boolean> {
    if (!(await worker.admit(cluster)) || socket.destroyed) return false
    const route = this.#options.route(cluster)
    return route.to === 'worker' && route.worker === worker && worker.pass(socket, cluster, forwarded)
  }

  /**
   * The first connection of a cluster is expensive, and the clients of all clusters return at once after a restart or a move.
   * Returns undefined if the control plane may accept a connection in this tick, and otherwise a promise for the next tick.
   */
  #waitIfFirst({ isDormant = false, connections }: RouteTarget): Promise<void> | undefined {
    return isDormant || connections.needsTlsContext === true ? this.#budget.waitIfExhausted() : undefined
  }

  #serveLocally(socket: Socket, plane: RouteTarget): void {
    // The traffic then bypasses this event loop. A replica must stay able to end it.
    if (plane.adopt !== undefined && !this.#options.isShared) plane.adopt(socket)
    else plane.connections.accept(socket)
  }

  #waitForChange(): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        clearTimeout(timer)
        this.#waiting.delete(resume)
        resolve()
      }
      const timer = setTimeout(resume, RETRY_INTERVAL_MS)
      this.#waiting.add(resume)
    })
  }
}
