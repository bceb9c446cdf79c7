/** The coordinator of a worker process. The supervisor assigns its clusters, and owns the Lease, the registry and the ports. */
import type { Socket } from 'node:net'
import { every, type Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Link } from '../engines/remote/link.ts'
import { ApiPorts } from '../ports/api-ports.ts'
import { respondToPeer } from '../ports/peer-link.ts'
import type { Route } from '../ports/router.ts'
import type { Coordinator, CoordinatorCallbacks, Member, Rights, WorkerIdentity } from '../replicas/coordinator.ts'
import { HeldShards, type Unit, type Workload } from '../replicas/held-shards.ts'
import { LentLeadership } from './lent-leadership.ts'
import {
  HEARTBEAT_INTERVAL_MS,
  type AssignmentCalls,
  type PassedConnection,
  type SupervisorCalls,
  type Surroundings,
  type WorkerStart,
} from './protocol.ts'
import { RegistryCopy } from './registry-copy.ts'

export interface WorkerCoordinatorOptions {
  readonly link: Link<SupervisorCalls>
  readonly start: WorkerStart
  /** The address that the supervisor listens on. */
  readonly address: string
  readonly clock: Clock
  readonly log: Log
  /** See LentLeadershipOptions. */
  isSupervised(): boolean
  /** Called before each heartbeat. */
  onHeartbeat(): void
}

export class WorkerCoordinator implements Coordinator {
  readonly worker: WorkerIdentity
  readonly name: string | undefined
  readonly leadership: LentLeadership
  readonly registry: RegistryCopy
  readonly ports: ApiPorts
  readonly shards: HeldShards
  peerAddresses: ReadonlySet<string>
  /** See `Surroundings.unplaced`. */
  unplaced: ReadonlySet<string>
  #callbacks!: CoordinatorCallbacks
  readonly #options: WorkerCoordinatorOptions
  readonly #closed = new AbortController()

  constructor(options: WorkerCoordinatorOptions) {
    const { link, start, address, clock, log, isSupervised } = options
    this.#options = options
    this.worker = { name: start.name, kind: start.kind }
    this.name = start.replica
    this.peerAddresses = new Set(start.surroundings.peerAddresses)
    this.unplaced = new Set(start.surroundings.unplaced)
    // A supervisor that does not respond is frozen, and it ends the link when it exits.
    const renew = (isUrgent: boolean) => link.call('renew', isUrgent, Infinity)
    const { namespace, leaseDurationMs } = start
    const onReturn = (): Promise<void> => this.#callbacks.onReturn()
    this.leadership = new LentLeadership({ namespace, leaseDurationMs, clock, renew, isSupervised, onReturn })
    this.registry = new RegistryCopy((proposal) => link.call('propose', proposal, Infinity))
    this.registry.apply(start.entries)
    this.shards = new HeldShards({ clock, log, signal: this.#closed.signal })
    this.ports = new ApiPorts({
      id: '',
      address,
      log,
      isShared: start.replica !== undefined,
      registry: this.registry,
      binder: {
        listen: (port, cluster) => link.call('listen', { port, cluster }, Infinity),
        closePort: (port, cluster) => link.notify('closePort', { port, cluster }),
      },
      route: (cluster) => this.#route(cluster),
      mayServe: () => this.leadership.mayServe,
      readServeMs: () => this.readRights().serveMs,
      refresh: () => Promise.resolve(),
      announce: () => link.call('announce', undefined, Infinity),
    })
  }

  readonly calls: AssignmentCalls = {
    take: ({ units, elsewhere }) => {
      this.shards.add(units, elsewhere)
      return this.shards.started()
    },
    rejoin: (cluster) => {
      this.shards.rejoin(cluster)
      return this.shards.started()
    },
    release: (unit) => this.#release(unit),
    listPinned: (shards) => shards.filter((shard) => this.shards.workload.isPinned(shard)),
    admit: (cluster) => this.ports.router.admit(cluster),
    enqueue: (cluster) => this.shards.workload.enqueue(cluster),
    settled: (cluster) => this.shards.started().then(() => this.shards.workload.settled(cluster)),
    drainForwardedBy: (replica) => this.ports.router.drainForwardedBy(replica),
    applyEntries: (changes) => this.registry.apply(changes),
  }

  setSurroundings({ peerAddresses, unplaced }: Surroundings): void {
    this.peerAddresses = new Set(peerAddresses)
    const changed = this.unplaced.symmetricDifference((this.unplaced = new Set(unplaced)))
    // Unset until the worker is ready.
    for (const cluster of changed) (this.shards.workload as Workload | undefined)?.enqueue(cluster)
  }

  readonly claimHostNames: NonNullable<Coordinator['claimHostNames']> = (tenant, patterns) =>
    this.#options.link.call('claimHostNames', { tenant, patterns }, Infinity)

  readRights(): Rights {
    return this.leadership.readRights()
  }

  /** Connects the worker's manager. The supervisor has joined the host for it. */
  attach(callbacks: CoordinatorCallbacks): Member {
    this.#callbacks = callbacks
    return { coordinator: this, join: async ({ step }, reportExits) => void (await step(reportExits())) }
  }

  /** Gets the first rights, and keeps renewing them. */
  async startHeartbeats(): Promise<void> {
    const { clock, start, onHeartbeat } = this.#options
    const stop = every(clock, Math.min(HEARTBEAT_INTERVAL_MS, start.leaseDurationMs / 10), () => {
      // Clients with open watches must connect again, because another replica may have taken over.
      if (!this.leadership.mayServe) this.ports.router.destroyConnections()
      onHeartbeat()
      this.leadership.sendHeartbeat().catch(() => undefined)
    })
    this.#closed.signal.addEventListener('abort', stop)
    await this.leadership.sendHeartbeat()
  }

  async activate(workload: Workload): Promise<void> {
    this.shards.workload = workload
    this.#options.link.notify('reportReady', undefined)
  }

  /** Serves a connection from the supervisor. */
  accept(socket: Socket, { cluster, forwarded }: PassedConnection): void {
    const { router } = this.ports
    if (forwarded === undefined) return router.accept(socket, cluster)
    respondToPeer(socket, (accept) => router.acceptForwarded(socket, forwarded, accept)).catch(() => socket.destroy())
  }

  async leave(): Promise<void> {}

  async close(): Promise<void> {
    this.#closed.abort()
    this.ports.router.destroyConnections()
  }

  evict(reason: string): void {
    this.#callbacks.onEnd(reason)
  }

  async abandonStart(): Promise<'exit'> {
    return 'exit'
  }

  async #release(unit: Unit): Promise<boolean> {
    const { shards } = this
    await shards.started()
    if (typeof unit === 'string') {
      if (shards.workload.isPinned(unit)) return false
      shards.separate(unit)
    }
    await shards.forceRemoval(unit, () => this.ports.router.wake())
    return true
  }

  #route(cluster: string): Route {
    const { shards } = this
    if (!shards.isServing(shards.getUnit(cluster))) return { to: 'nowhere', isEvicted: true }
    return this.leadership.mayServe ? shards.workload.route(cluster) : { to: 'wait' }
  }
}
