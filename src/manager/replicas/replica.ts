/**
 * One of the managers that share a database. It serves the virtual clusters of the shards that it holds, takes free shards,
 * and hands shards over until all replicas have equal shares. docs/development/internals.md#replicas explains the design.
 */
import type { Socket } from 'node:net'
import { every, pause, type Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import { toDialAddress } from '../../cluster/listener.ts'
import type { Log } from '../../controllers/contract.ts'
import { Coalesced } from '../../machinery/coalesced.ts'
import type { PostgresBackend } from '../../store/postgres.ts'
import type { Connection } from '../../store/postgres/connection.ts'
import { LeaseHeldError, type Candidate } from '../leader-election/elector.ts'
import { HeldShards, type Workload } from './held-shards.ts'
import type { Member, MemberView } from './member-table.ts'
import { Membership } from './membership.ts'
import { callPeer, PeerServer, type PeerRequest } from '../ports/peer-link.ts'
import { ApiPorts } from '../ports/api-ports.ts'
import type { CoordinatorCallbacks, PodCoordinator, Rights } from './coordinator.ts'
import type { Route, Router } from '../ports/router.ts'
import type { Splicer } from '../ports/splicing/splicer.ts'
import { getShard, planMoves, type Move } from './shards.ts'
import { SharedRegistry } from './shared-registry.ts'

const DEFAULT_LEASE_SECONDS = 10
/** A replica hands over shards until they add up to this many virtual clusters, and then waits for them to start. */
const HANDOVER_BATCH_CLUSTERS = 8
/** How long a replica waits for a peer to start the virtual clusters of a shard. */
const START_TIMEOUT_MS = 10_000
const PEER_TIMEOUT_MS = 2000
/** With the two waits below, a handover fits into a termination grace period of a minute. */
const LEAVE_TIMEOUT_MS = 40_000
/** The time for nodes and load balancers to apply the changed EndpointSlices. */
const ENDPOINT_SPREAD_MS = 5000
const FORWARDED_CLOSE_TIMEOUT_MS = 5000
const POLL_INTERVAL_MS = 100

export interface ReplicaOptions extends CoordinatorCallbacks {
  readonly host: Client
  readonly database: PostgresBackend
  /** The address to listen on. */
  readonly address: string
  /** The address at which other replicas reach this one. @default `address` */
  readonly advertised?: string | undefined
  readonly pod?: { readonly namespace: string; readonly name: string } | undefined
  /** @default 10 */
  readonly leaseSeconds?: number | undefined
  readonly clock: Clock
  readonly log: Log
  /** See RouterOptions. */
  readonly splicer?: Splicer | undefined
  /** Called when a replica has left or was evicted. */
  readonly onPeerGone?: (() => void) | undefined
}

export class Replica implements PodCoordinator {
  readonly name: string
  readonly membership: Membership
  readonly registry: SharedRegistry
  readonly ports: ApiPorts
  readonly shards: HeldShards
  readonly router: Router
  /** The addresses of replicas outside pods. Clients may connect to any of them, so every certificate names them. */
  readonly peerAddresses = new Set<string>()
  readonly #options: ReplicaOptions
  readonly #id: string
  readonly #host: string
  readonly #connection: Connection
  readonly #peers = new PeerServer((...request) => this.#handlePeerRequest(...request))
  readonly #handover = new Coalesced(() => this.#handOverBatch())
  readonly #announcement = new Coalesced(() => this.#callPeers({ type: 'sync' }))
  #members: MemberView['members'] = new Map()
  #workload: Workload | undefined
  #stopWatchdog: (() => void) | undefined
  #isHandingOver = false
  #released: Promise<void> | undefined

  constructor(options: ReplicaOptions) {
    const { host, database, address, advertised = address, pod, clock, log } = options
    const leaseDurationMs = (options.leaseSeconds ?? DEFAULT_LEASE_SECONDS) * 1000
    const id = database.holder
    this.#options = options
    this.#id = id
    this.#host = toDialAddress(advertised)
    this.name = pod?.name ?? this.#host
    database.requireMembership()
    this.#connection = database.connect(Math.ceil(leaseDurationMs / 3))
    this.membership = new Membership({
      host,
      connection: this.#connection,
      id,
      leaseDurationMs,
      clock,
      log,
      onView: (view) => this.#onView(view),
      onReturn: () => options.onReturn(),
      onEnd: (reason) => this.#onEnd(reason),
    })
    this.registry = new SharedRegistry(this.#connection, id)
    this.ports = new ApiPorts({
      id,
      log,
      isShared: true,
      splicer: options.splicer,
      registry: this.registry,
      announce: () => this.#announcement.run(),
      address,
      route: (cluster) => this.#route(cluster),
      refresh: () => this.membership.sync().catch(() => undefined),
      mayServe: () => this.membership.mayServe,
      readServeMs: () => this.readRights().serveMs,
    })
    this.shards = new HeldShards({ clock, log, signal: this.membership.signal })
    this.router = this.ports.router
  }

  get leadership(): Membership {
    return this.membership
  }

  readRights(): Rights {
    return this.membership.readValidity()
  }

  /** Becomes a member that holds no shard yet. @throws LeaseHeldError */
  async join(candidate: Candidate, signal: AbortSignal): Promise<void> {
    const { address, pod, clock } = this.#options
    const peer = await this.#peers.listen(address, this.#host)
    const own = { name: this.name, peer, place: candidate.place, pod, startedAt: clock.now() }
    await this.membership.join(candidate, own, signal)
    this.#stopWatchdog = every(clock, this.membership.leaseDurationMs / 10, () => {
      // Clients with open watches must connect again, because another replica may have taken over.
      if (!this.membership.mayServe) this.router.destroyConnections()
    })
    await this.#waitForConflictingMembers(AbortSignal.any([signal, this.membership.signal]))
  }

  async activate(workload: Workload): Promise<void> {
    this.#workload = workload
    this.shards.workload = workload
    // The holders first add this replica's address to their certificates.
    if (this.#options.pod === undefined) await this.#callPeers({ type: 'sync', waitsFor: 'all' })
    this.membership.state = 'active'
    // The first read finds the free shards, and the second confirms that they were taken.
    for (let i = 0; i < 2; i++) await this.membership.sync().catch(() => undefined)
    await this.shards.started()
    void this.#announcement.run()
  }

  async leave(isInEndpoints: boolean): Promise<void> {
    const { membership } = this
    if (membership.state !== 'active') return
    membership.state = 'leaving'
    await membership.sync().catch(() => undefined)
    const hasSuccessor = (): boolean => membership.isHealthy && this.#listAvailable().length > 0
    if (!hasSuccessor()) return
    const deadline = membership.steady() + LEAVE_TIMEOUT_MS
    await this.#waitUntil(() => !hasSuccessor() || !membership.view.holders.includes(this.#id), LEAVE_TIMEOUT_MS)
    await this.#waitUntil(() => !this.#isHandingOver, START_TIMEOUT_MS)
    if (isInEndpoints) await this.#waitUntil(() => !hasSuccessor(), ENDPOINT_SPREAD_MS)
    await this.router.closePorts()
    // A successor may still be starting the clusters for which connections wait here.
    await this.#waitUntil(() => !hasSuccessor() || this.router.pendingConnections === 0, deadline - membership.steady())
    let draining: Promise<void> | undefined
    await this.#waitUntil(() => {
      if (this.router.forwardedConnections === 0) return true
      draining ??= this.#callPeers({ type: 'drain', from: this.#id }).finally(() => (draining = undefined))
      return false
    }, FORWARDED_CLOSE_TIMEOUT_MS)
  }

  async close(): Promise<void> {
    this.#stopWatchdog?.()
    void this.router.closePorts()
    this.router.destroyConnections()
    this.#peers.close()
    await this.#release()
    await this.#connection.close()
  }

  evict(reason: string): void {
    this.membership.end(reason)
  }

  async abandonStart(): Promise<'retry' | 'exit'> {
    if (this.membership.signal.aborted) return 'retry'
    // The ports and the heartbeats would keep the process alive.
    await this.close()
    return 'exit'
  }

  #release(): Promise<void> {
    return (this.#released ??= this.membership.release().then(() => this.#callPeers({ type: 'sync' })))
  }

  #onEnd(reason: string): void {
    void this.router.closePorts()
    this.router.destroyConnections()
    // Writes to the host may still be in flight.
    this.#released ??= new Promise((resolve) => setTimeout(resolve, this.membership.leaseDurationMs / 6)).then(() =>
      this.membership.release(),
    )
    this.#options.onEnd(reason)
  }

  /** Two replicas cannot share an address, and all must use the same Lease. A member that has crashed is evicted meanwhile. */
  async #waitForConflictingMembers(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options
    const since = clock.steady()
    for (let logged = false; ; await pause(clock, POLL_INTERVAL_MS, signal)) {
      const { members } = this.membership.view
      const earlier = [...members.values()].filter(({ id, state }) => state !== 'starting' || id < this.#id)
      const foreign = earlier.find(({ lease }) => lease !== members.get(this.#id)?.lease)
      const sameAddress = earlier.find(({ peer }) => peer.host === this.#host)
      if (foreign === undefined && sameAddress === undefined) return this.router.open()
      if (foreign !== undefined && clock.steady() - since > 2 * foreign.leaseDurationMs)
        throw new LeaseHeldError(
          `the replica ${foreign.name} uses the same database with another host cluster or another first --namespace; give each installation its own database`,
        )
      if (sameAddress === undefined || logged || clock.steady() - since < sameAddress.leaseDurationMs / 5) continue
      log.info(
        `another replica has the address ${this.#host}; waiting until it stops. To run both, give each its own --address`,
      )
      logged = true
    }
  }

  async #onView(view: MemberView): Promise<void> {
    const { membership, router, shards } = this
    await this.registry.refresh(view.registryRevision)
    if (shards.list().some((shard) => view.holders[shard] !== this.#id))
      return membership.end('the database has lost writes: it names another holder for a shard of this replica')
    this.#observeMembers(view.members)
    router.retryUnboundPorts()
    router.wake()
    if (this.#workload === undefined) return
    const own = view.holders.keys().filter((shard) => view.holders[shard] === this.#id)
    shards.add(own.filter((shard) => !membership.isMoving(shard)).toArray())
    const moves = this.#plan()
    const takes = moves.filter(({ from, to }) => to === this.#id && !view.members.has(from ?? ''))
    if (takes.length > 0)
      void membership.sync(takes).then(
        () => this.#announcement.run(),
        () => undefined,
      )
    if (moves.some(({ from }) => from === this.#id)) void this.#handover.run()
  }

  #observeMembers(members: MemberView['members']): void {
    const gone = [...this.#members.values()].filter(({ id }) => !members.has(id))
    this.#members = members
    for (const { peer } of gone) this.router.disconnectPeer(peer)
    if (gone.length > 0) {
      // The other replicas take their parts of the free shards.
      void this.#announcement.run()
      this.#options.onPeerGone?.()
    }
    const known = this.peerAddresses.size
    for (const { pod, peer } of members.values()) if (pod === undefined) this.peerAddresses.add(peer.host)
    if (this.peerAddresses.size > known) this.shards.enqueueAll()
  }

  #listAvailable(): Member[] {
    return [...this.membership.view.members.values()].filter(
      (member) => member.state === 'active' && member.reachesHost && this.membership.isResponsive(member),
    )
  }

  #plan(): Move[] {
    if (!this.membership.isHealthy) return []
    const { holders, members } = this.membership.view
    const isMovable = (holder: string): boolean => (members.get(holder)?.state ?? 'leaving') === 'leaving'
    return planMoves({ holders, available: this.#listAvailable().map(({ id }) => id), isMovable })
  }

  /** Never rejects. */
  async #handOverBatch(): Promise<void> {
    await this.#workload!.refreshPins?.()
    const batch: Move[] = []
    let clusters = 0
    for (const move of this.#plan()) {
      if (move.from !== this.#id || !this.shards.isMovable(move.shard) || clusters >= HANDOVER_BATCH_CLUSTERS) continue
      batch.push(move)
      clusters += this.#workload!.listClusters(move.shard).length
    }
    if (batch.length === 0) return
    this.#isHandingOver = true
    await Promise.all(
      Array.from(
        Map.groupBy(batch, ({ to }) => to),
        ([to, moves]) => this.#handOverTo(to, moves),
      ),
    )
    this.#isHandingOver = false
    await this.membership.sync().catch(() => undefined)
  }

  async #handOverTo(id: string, moves: readonly Move[]): Promise<void> {
    const { membership } = this
    const target = membership.view.members.get(id)!
    // A target that has just crashed would leave the clusters unserved until it is evicted.
    if (!(await this.#call(target, { type: 'sync' }))) return
    const unconfirmed: number[] = []
    const handOver = async (move: Move): Promise<void> => {
      try {
        await this.shards.remove(move.shard, () => void membership.sync([move]).catch(() => undefined))
      } catch (error) {
        return membership.end(`the handover of shard ${move.shard} has failed: ${String(error)}`)
      }
      await membership.sync().catch(() => undefined)
      void this.#announcement.run()
      if (!(await this.#call(target, { type: 'sync', waitsFor: move.shard }))) unconfirmed.push(move.shard)
    }
    await Promise.all(moves.map(handOver))
    const clusters = unconfirmed.flatMap((shard) => this.#workload!.listClusters(shard))
    if (clusters.length > 0)
      this.#options.log.warn(
        `the replica ${target.name} has not confirmed the start of the virtual clusters that it takes over, so their requests may fail; check its log`,
        { clusters: clusters.join() },
      )
  }

  #route(cluster: string): Route {
    const { membership, shards } = this
    const shard = getShard(cluster)
    if (membership.signal.aborted) return { to: 'nowhere', isEvicted: true }
    if (shards.isServing(shard)) return membership.mayServe ? this.#workload!.route(cluster) : { to: 'wait' }
    const holder = membership.view.members.get(membership.view.holders[shard] ?? '')
    return holder === undefined || holder.id === this.#id ? { to: 'wait' } : { to: 'peer', peer: holder.peer }
  }

  async #handlePeerRequest(request: PeerRequest, socket: Socket, accept: () => void): Promise<boolean> {
    switch (request.type) {
      case 'forward':
        return this.router.acceptForwarded(socket, request, accept)
      case 'drain':
        await Promise.all([
          this.router.drainForwardedBy(request.from),
          this.#workload?.drainForwardedBy?.(request.from),
        ])
        return true
      case 'sync':
        await this.membership.sync()
        if (request.waitsFor !== undefined)
          await this.shards.settled(request.waitsFor === 'all' ? this.shards.list() : [request.waitsFor])
        return true
      default:
        // The sender is of a later release.
        return false
    }
  }

  async #call({ peer }: Member, request: PeerRequest): Promise<boolean> {
    const responseMs = request.type === 'sync' && request.waitsFor === undefined ? PEER_TIMEOUT_MS : START_TIMEOUT_MS
    const socket = await callPeer(peer, request, { connectMs: PEER_TIMEOUT_MS, responseMs })
    socket?.destroy()
    return socket !== undefined
  }

  /** A request only speeds up what a replica would find out by itself, so failures are ignored. */
  async #callPeers(request: PeerRequest): Promise<void> {
    const { membership } = this
    const peers = membership.view.members
      .values()
      .filter((one) => one.peer.host !== this.#host && membership.isResponsive(one))
    await Promise.all(peers.map((peer) => this.#call(peer, request)))
  }

  async #waitUntil(isDone: () => boolean, timeoutMs: number): Promise<void> {
    const { clock } = this.#options
    const { signal } = this.membership
    for (const deadline = clock.steady() + timeoutMs; !signal.aborted && !isDone() && clock.steady() < deadline;)
      await pause(clock, POLL_INTERVAL_MS, signal).catch(() => undefined)
  }
}
