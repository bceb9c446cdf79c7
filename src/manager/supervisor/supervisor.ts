/**
 * A manager whose virtual clusters run in worker processes. This process owns the Lease, the store and the ports. It decodes no
 * object of a tenant, so that no tenant can end it. docs/development/internals.md#workers explains the design.
 */
import { join } from 'node:path'
import type { Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { endWithParent } from '../../cluster/jobs/orphans.ts'
import type { Backend } from '../../store/backend.ts'
import { KeyspaceBroker } from '../../store/broker.ts'
import { serveBackend } from '../../store/remote.ts'
import { INCOMING_DIRECTORY, removePartialUploads } from '../backup/pending-restores.ts'
import type { SupervisorCalls, Surroundings } from '../link/protocol.ts'
import { decideProposal, RegistryCopy } from '../link/registry-copy.ts'
import { mayBeEndpoint } from '../networking/host-service-identity.ts'
import { RelayPool } from '../ports/splicing/relay-pool.ts'
import { getEvidenceFile } from '../quarantine/evidence.ts'
import { blameEarlierExits } from '../quarantine/exits.ts'
import type { Member, PodCoordinator } from '../replicas/coordinator.ts'
import { getShard } from '../replicas/shards.ts'
import { Shutdown } from '../shutdown.ts'
import { ExitReports } from './exit-reports.ts'
import { HostNameClaims } from './host-name-claims.ts'
import { createHostMember, type JoinOptions } from './join.ts'
import { startMemoryGuard } from './memory-guard.ts'
import { MemoryLedger } from './memory-ledger.ts'
import { keepPlacement, type PlacedCluster, type PlacementFacts } from './placement.ts'
import { WorkerPool } from './pool.ts'
import { WorkerMetrics } from './worker-metrics.ts'
import { WorkerProcess, type WorkerProgram } from './worker-process.ts'
import { WorkerSlot, type StartReports } from './worker-slot.ts'

const SHARD_INDEX = 'shard'

export interface SupervisorOptions extends JoinOptions {
  /** The backend of `data`, which the workers share. */
  readonly backend: Backend
  readonly sharedWorkers: number
  /** The memory of all processes together. */
  readonly memoryLimitBytes: number
  readonly program: WorkerProgram
  /** See `WorkerStart.settings`. */
  readonly workerSettings: unknown
  /** Called when leadership is lost. The workers are dead by then, and the supervisor should be stopped. */
  onLost(reason: string): void
}

const toKey = ({ metadata }: PlacedCluster): string => `${metadata.namespace!}/${metadata.name!}`

export class Supervisor {
  readonly coordinator: PodCoordinator
  readonly #options: SupervisorOptions
  readonly #member: Member<PodCoordinator>
  readonly #shutdown = new Shutdown()
  readonly #broker: KeyspaceBroker
  readonly #ledger: MemoryLedger
  readonly #metrics: WorkerMetrics
  readonly #exits: ExitReports
  readonly #hostNames = new HostNameClaims(() => this.#options.clock.steady())
  /** Only read, for the start of a worker. */
  readonly #entries = new RegistryCopy(() => Promise.reject(new Error('the supervisor writes the registry itself')))
  /** Rejects if a shared worker cannot start before the supervisor is ready. */
  readonly #startFailure = Promise.withResolvers<never>()
  /** The surroundings that were last sent to each process, so that only changes are sent. */
  readonly #sent = new WeakMap<WorkerProcess, string>()
  #pool: WorkerPool | undefined
  #returns = 0

  constructor(options: SupervisorOptions) {
    const { clock, log } = options
    this.#options = options
    const splicer = new RelayPool({ clock, log, metrics: options.metrics, reserveMemory: () => this.#reserveRelay() })
    this.#member = createHostMember(
      { ...options, splicer, hasWorkers: true },
      {
        onReturn: async () => void this.#returns++,
        onEnd: (reason) => {
          // The rights of the workers would outlast an eviction by seconds.
          for (const slot of this.#listWorkers()) void slot.kill()
          options.onLost(reason)
        },
      },
    )
    const coordinator = (this.coordinator = this.#member.coordinator)
    this.#broker = new KeyspaceBroker(options.backend)
    this.#ledger = new MemoryLedger(options.memoryLimitBytes, () => this.#listWorkers().map(({ name }) => name))
    this.#metrics = new WorkerMetrics({
      registry: options.metrics,
      clock,
      listWorkers: () => this.#listWorkers(),
      listUnplaced: () => this.#pool?.unplaced ?? [],
    })
    this.#exits = new ExitReports({
      host: options.host,
      dataDir: options.dataDir,
      clock,
      log,
      signal: this.#shutdown.signal,
      getLeaseNamespace: () => coordinator.leadership.namespace,
      onChange: (cluster) => this.#pool?.place(cluster),
    })
    coordinator.registry.follow((key, value) => {
      this.#entries.apply([[key, value]])
      for (const { process } of this.#listWorkers()) process?.link.notify('applyEntries', [[key, value]])
    })
    this.#startFailure.promise.catch(() => undefined)
    this.#shutdown.add('handover', () => coordinator.leave(options.advertised.some(mayBeEndpoint)))
    this.#shutdown.add('intake', () => coordinator.ports.router.closePorts())
    this.#shutdown.add(
      'resources',
      () => splicer.close(),
      () => coordinator.close(),
    )
  }

  /** Resolves when the shared workers serve their clusters. @throws LeaseHeldError */
  async start(): Promise<void> {
    const { host, dataDir, memoryLimitBytes: limitBytes, clock, log } = this.#options
    const shutdown = this.#shutdown
    await this.#member.join(shutdown, async () => this.#exits.reportEarlier())
    removePartialUploads(join(dataDir, INCOMING_DIRECTORY))
    const clusters = host.informer<PlacedCluster>(resources.virtualclusters, { transform: keepPlacement })
    await shutdown.step(clusters.ready())
    clusters.addIndex(SHARD_INDEX, (object) => [String(getShard(toKey(object)))])
    const pool = (this.#pool = this.#createPool(clusters))
    const listWorkers = () =>
      pool
        .list()
        .flatMap(({ name, process }) => (process ? [{ process, grantBytes: this.#ledger.getGrantBytes(name) }] : []))
    shutdown.add(
      'intake',
      clusters.onEvent(({ object }) => pool.place(toKey(object))),
    )
    shutdown.add('work', startMemoryGuard({ limitBytes, clock, log, listWorkers }), () => this.#stopWorkers())
    // A replica takes shards from others as soon as it is active, and their clients would wait for the workers.
    const started = Promise.all(pool.list().map((slot) => slot.waitUntilServing()))
    await shutdown.step(Promise.race([started, this.#startFailure.promise]))
    await this.coordinator.activate(pool)
  }

  /** Stops the workers, or hands their clusters to other replicas. */
  stop(): Promise<void> {
    return this.#shutdown.run()
  }

  /** Returns the pieces of a scrape, with the metrics of all workers. */
  renderMetrics(): Promise<Iterable<string>> {
    return this.#metrics.render()
  }

  #listWorkers(): WorkerSlot[] {
    return this.#pool?.list() ?? []
  }

  /** The supervisor's relay starts whatever the workers hold, because the supervisor must copy no client bytes. */
  #reserveRelay(): () => void {
    const count = (change: number): void => {
      this.#ledger.ownRelays += change
      this.#onChange()
    }
    count(1)
    return () => count(-1)
  }

  /** One worker stops last and withdraws the pod's addresses, when no other can write them again. */
  async #stopWorkers(): Promise<void> {
    const { dataDir, clock } = this.#options
    const last = this.#listWorkers().find(({ kind, live }) => kind === 'shared' && live !== undefined)
    await Promise.all(this.#listWorkers().map(async (slot) => (slot === last ? undefined : slot.stop())))
    await last?.stop(true)
    // The workers that the supervisor has killed leave evidence, but no tenant is to blame.
    blameEarlierExits(dataDir, clock.now())
  }

  #createPool(clusters: Informer<PlacedCluster>): WorkerPool {
    const { sharedWorkers, clock, log } = this.#options
    const describe = (cluster: string): PlacementFacts | undefined => {
      const object = clusters.get(...(cluster.split('/') as [string, string]))
      return object && { ...object, quarantine: this.#exits.readQuarantine(object) }
    }
    const onChange = (): void => this.#onChange()
    return new WorkerPool({
      sharedCount: sharedWorkers,
      clock,
      signal: this.#shutdown.signal,
      listClusters: (shard) => clusters.byIndex(SHARD_INDEX, String(shard)).map(toKey),
      describe,
      hasRoom: (workers) => this.#ledger.hasRoom(workers),
      countPeerAddresses: () => this.coordinator.peerAddresses.size,
      onChange,
      onRetired: ({ name, kind }) => {
        this.#ledger.forget(name)
        if (kind === 'dedicated') this.#metrics.removeWorker(name)
      },
      createWorker: (identity) => {
        this.#metrics.addWorker(identity.name)
        return new WorkerSlot(identity, {
          clock,
          onChange,
          launch: (slot, reports) => this.#launch(slot, reports),
          onExit: (slot, exit) => this.#metrics.countExit(slot.name, this.#exits.report(slot, exit)),
          onStartFailure: ({ name, kind }, message) => {
            log.error(`worker ${name} of the manager cannot start: ${message}`)
            if (kind === 'shared') this.#startFailure.reject(new Error(message))
          },
        })
      },
    })
  }

  #launch(slot: WorkerSlot, reports: StartReports): WorkerProcess {
    const { program, dataDir, clock, log, workerSettings: settings } = this.#options
    const { coordinator } = this
    const worker = new WorkerProcess(slot.name, program, clock)
    // A frozen worker would not notice that its supervisor is killed, and its dedicated control planes would serve outdated
    // data beside the next manager. No tenant is to blame for such an exit, so the evidence goes too.
    const watcher = endWithParent(-worker.pid, getEvidenceFile(dataDir, slot.name))
    const backend = this.#broker.connect(({ message }) => worker.kill(`was killed, because ${message}`))
    serveBackend(backend, worker.link)
    worker.link.serve<SupervisorCalls>({ ...reports, ...this.#createCalls(slot, worker) })
    worker.exited
      .then(async () => {
        watcher[Symbol.dispose]()
        await backend.close()
        removePartialUploads(join(dataDir, INCOMING_DIRECTORY), worker.pid)
      })
      .catch((error: unknown) =>
        log.warn(`cannot remove the partial uploads of worker ${slot.name}`, { error: String(error) }),
      )
    this.#metrics.follow(worker)
    const { namespace, leaseDurationMs } = coordinator.leadership
    worker.link.notify('start', {
      name: slot.name,
      kind: slot.kind,
      supervisorPid: process.pid,
      replica: coordinator.name,
      namespace,
      leaseDurationMs,
      entries: this.#entries.list(),
      surroundings: this.#describeSurroundings(slot),
      settings,
    })
    return worker
  }

  #createCalls(slot: WorkerSlot, worker: WorkerProcess): Omit<SupervisorCalls, keyof StartReports> {
    const { coordinator } = this
    const binder = coordinator.ports.lendBinder((cluster) => this.#pool!.find(cluster) === slot)
    return {
      renew: async (isUrgent) => {
        if (isUrgent) await coordinator.leadership.runAsLeader(() => Promise.resolve())
        return { ...coordinator.readRights(), returns: this.#returns }
      },
      reportMemory: (report) => {
        worker.noteHeartbeat()
        if (!this.#ledger.record(slot.name, report)) return
        this.#onChange()
        this.#pool!.retryUnplaced()
      },
      propose: (proposal) => decideProposal(coordinator.registry, proposal),
      listen: ({ port, cluster }) => binder.listen(port, cluster),
      closePort: ({ port, cluster }) => binder.closePort(port, cluster),
      claimHostNames: (claim) => this.#hostNames.claim(slot.name, claim),
      announce: () => coordinator.ports.announce(),
    }
  }

  #describeSurroundings({ name }: WorkerSlot): Surroundings {
    return {
      peerAddresses: [...this.coordinator.peerAddresses],
      unplaced: [...this.#pool!.unplaced],
      others: this.#ledger.describeOthers(name),
    }
  }

  #onChange(): void {
    this.coordinator.ports.router.wake()
    for (const slot of this.#listWorkers()) {
      if (slot.process === undefined) continue
      const surroundings = this.#describeSurroundings(slot)
      const text = JSON.stringify(surroundings)
      if (this.#sent.get(slot.process) !== text) slot.process.link.notify('setSurroundings', surroundings)
      this.#sent.set(slot.process, text)
    }
  }
}
