/** The manager runs a virtual cluster for each VirtualCluster on the host. This file starts, connects and stops its parts. */
import { randomUUID } from 'node:crypto'
import { dirname } from 'node:path'
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import type { ManagerOptions } from './options.ts'
import { startSingletons } from './singletons.ts'
import type { Client, Informer } from '../client/contract.ts'
import { createEventRecorder } from '../client/events.ts'
import { listAll } from '../client/list-all.ts'
import { resources } from '../client/resources.ts'
import { retryTransient } from '../client/retry.ts'
import type { Owner } from '../syncer/host/control-plane-services.ts'
import { listClusters } from '../syncer/host/inventory.ts'
import { Syncer } from '../syncer/syncer.ts'
import { startAuditLogCleanup } from './controller/audit-logs.ts'
import { ClassCatalog } from './controller/classes/catalog.ts'
import { HostHistory } from './controller/expiry/host-history.ts'
import { UptimeCounter } from './controller/expiry/uptime.ts'
import { ClusterOwnership } from './leader-election/ownership.ts'
import type { ControlPlane } from './engines/engine.ts'
import { installCrd, getInstallationNamespace } from './api/install-crd.ts'
import { preparePolicy, reconcilePolicy } from './escalation/host.ts'
import { FencedClient } from './leader-election/fenced-client.ts'
import { ControlPlaneServices } from './networking/host-services.ts'
import { KubeconfigExports } from './runtime/kubeconfigs/exports.ts'
import { watchKubeconfigs } from './runtime/kubeconfigs/secret.ts'
import { DnsReplication } from './networking/dns-replication.ts'
import { DnsServers } from './networking/dns-servers.ts'
import { readHostDomains } from './networking/resolv-conf.ts'
import { Trials } from './quarantine/trials.ts'
import { Reconciler } from './controller/reconciler.ts'
import { needsReconcile, ReconcileQueue, toOwner, type RunIfHeld } from './controller/queue.ts'
import {
  clearStaleEndpoints,
  reopenPort,
  finishDeletion,
  resumeDeletions,
  warnAboutOrphans,
} from './controller/startup.ts'
import { claimDataFormat } from './state/data-format.ts'
import { StateRegistry, REGISTRY_KEYSPACE } from './state/registry.ts'
import { ReferencedObjects } from './runtime/settings/referenced-objects.ts'
import type { Leadership } from './leader-election/elector.ts'
import type { Coordinator } from './replicas/coordinator.ts'
import { findStrayShards } from './replicas/host-caches.ts'
import { getShard, SHARD_COUNT } from './replicas/shards.ts'
import { RestoreMarkers } from './replicas/restore-markers.ts'
import { ShardWorkload } from './controller/workload.ts'
import type { BackupScheduler } from './backup/scheduled/scheduler.ts'
import { createBackupScheduler } from './controller/scheduled-backups.ts'
import { SharedUploads } from './backup/shared-uploads.ts'
import { CopyAdmission } from './backup/copy-admission.ts'
import { measureFreeBytes } from './backup/free-space.ts'
import { Transfers } from './backup/transfers.ts'
import { StatusWriter } from './runtime/status-writer.ts'
import { startLoadSampling } from './controller/load-sampling.ts'
import { startUsageUpdates } from './controller/usage-status.ts'
import { MANAGER_ANNOTATION, type VirtualCluster } from './api/virtual-cluster.ts'
import { getUid, toStateId } from './api/ids.ts'
import { readHostId } from './state/host-id.ts'
import { serveOrphanRequests } from './state/orphan-requests.ts'
import { explainOutdated } from './state/outdated.ts'
import { installWithJob } from './init/helm-job.ts'
import { createLocalInstaller } from './init/helm-local.ts'
import type { InstallChart } from './init/helm.ts'
import { Standby } from './ports/standby.ts'
import { RESTART_DELAY_MS } from './runtime/cluster-runtime.ts'
import { Runtimes } from './runtime/runtimes.ts'
import { ValidSpecs } from './state/valid-specs.ts'
import { createActivator, type RunningActivator } from './traffic/activator.ts'

/** Events are delayed so that they do not compete with the writes that a user is waiting for. */
const EVENT_DELAY_MS = 100
/** How long a stopping manager tries to remove its addresses from the EndpointSlices. */
const WITHDRAW_TIMEOUT_MS = 10_000

export class Manager {
  readonly #options: ManagerOptions
  readonly #coordinator: Coordinator
  readonly #leadership: Leadership
  readonly #runIfHeld: RunIfHeld
  /** Writes only while this process is the leader. */
  readonly #host: Client
  readonly #queue: ReconcileQueue
  #reconciler: Reconciler | undefined
  readonly #services: ControlPlaneServices
  readonly #dns: DnsServers
  readonly #activator: RunningActivator
  readonly #replication: DnsReplication | undefined
  readonly #transfers: Transfers
  readonly #classes: ClassCatalog
  #stopRunningSingletons: (() => Promise<void>) | undefined
  readonly syncer: Syncer
  readonly trials: Trials
  readonly copies: CopyAdmission
  /** Set by `start`. */
  backups: BackupScheduler | undefined
  states: StateRegistry | undefined
  #informer: Informer<VirtualCluster> | undefined
  readonly #unsubscribe: (() => void)[] = []
  readonly #runtimes = new Runtimes()
  readonly #stopping = new AbortController()

  constructor(options: ManagerOptions) {
    this.#options = options
    const coordinator = options.createCoordinator({
      onReturn: () => this.#releaseTakenOver(),
      onEnd: (reason) => options.onLost?.(reason),
    })
    this.#coordinator = coordinator
    this.#leadership = coordinator.leadership
    this.#runIfHeld = (cluster, work) => coordinator.shards.run(cluster, work)
    this.#queue = new ReconcileQueue({
      queue: options.newQueue(),
      clock: options.clock,
      log: options.log,
      runIfHeld: this.#runIfHeld,
    })
    this.#host = new FencedClient(options.host, this.#leadership)
    const now = () => options.clock.now()
    const { watchdog } = options
    const steady = () => options.clock.steady()
    this.trials = new Trials({ watchdog, delayMs: this.#leadership.leaseDurationMs, now, steady })
    this.syncer = new Syncer({
      host: this.#host,
      ...(options.installation !== undefined && { shards: { count: SHARD_COUNT, find: (id) => this.#findShard(id) } }),
      onTurn: watchdog?.beginTurn,
      newQueue: () => options.newQueue(),
      clock: options.clock,
      onError: (message, fields) => options.log.warn(message, fields),
      rules: { clusterDomain: readHostDomains().cluster[0] ?? 'cluster.local', ...options.rules },
      ...(options.waitForSeat !== undefined && { waitForSeat: options.waitForSeat }),
      onWait: (direction, tenant, milliseconds) => {
        if (direction === 'down') this.#runtimes.findById(tenant.uid)?.running?.syncing?.latency.add(milliseconds)
        options.onWait?.(direction, tenant, milliseconds)
      },
      onRemove: (tenant) => options.onRemove?.(tenant),
      onUnsyncedDeletion: (id) => {
        const runtime = this.#runtimes.findById(id)
        runtime?.plane?.markOutdated?.()
        runtime?.load()
      },
      onHostAddresses: () => {
        for (const owner of this.#dns.listOwnersWithServers()) this.enqueue(owner)
      },
      onSharedServices: (id) => this.#runtimes.findById(id)?.enqueue(),
      onNamedObject: (object) => this.#runtimes.list().forEach((runtime) => runtime.noticeHostObject(object)),
      onOverheads: () => {
        for (const object of this.#informer?.list() ?? [])
          if (object.status?.isolation?.quota !== undefined) this.enqueue(toOwner(object))
      },
    })
    this.#classes = new ClassCatalog({
      host: this.#host,
      log: options.log,
      isolation: options.isolation,
      rules: this.syncer.rules,
      requeue: (selects) => {
        for (const object of this.#informer?.list() ?? []) if (selects(object)) this.enqueue(toOwner(object))
      },
    })
    this.#services = new ControlPlaneServices(this.#host, options.advertised, {
      pod: options.pod,
      installation: options.dnsPodsNamespace,
      onRemove: (cluster) => coordinator.ports.claims.release(cluster),
      clock: options.clock,
      log: options.log,
    })
    this.#activator = createActivator({
      host: this.#host,
      syncer: this.syncer,
      services: this.#services,
      ports: coordinator.ports,
      address: options.address ?? '127.0.0.1',
      addresses: this.#services.endpoints,
      pod: options.pod,
      installation: options.dnsPodsNamespace,
      metrics: options.trafficMetrics,
      clock: options.clock,
      log: options.log,
      onChange: (id, what) => this.#runtimes.findById(id)?.traffic?.notify(what),
    })
    this.#replication = this.#createReplication()
    this.#dns = new DnsServers({
      services: this.#services,
      portRange: options.dnsPortRange,
      replication: this.#replication,
      claimPort: (cluster, port) => coordinator.ports.claims.claim('dns', cluster, port),
      log: options.log,
      now,
      ...(options.address !== undefined && { address: options.address }),
    })
    const isStoreOnVolume = !options.volatile && options.installation === undefined
    this.copies = new CopyAdmission({
      store: options.store,
      budget: options.budget,
      hasPods: options.hasControlPlanePods === true,
      signal: this.#stopping.signal,
      measureFreeBytes: async () => (isStoreOnVolume ? measureFreeBytes(dirname(options.incoming)) : Infinity),
      steady,
    })
    this.#transfers = new Transfers({
      host: this.#host,
      dir: options.incoming,
      getStates: () => this.states!,
      explainOutdated: (object, id) => explainOutdated({ ...options, syncer: this.syncer }, object, id),
      trials: this.trials,
      ...(options.installation !== undefined && {
        markers: new RestoreMarkers(coordinator.registry, options.place ?? randomUUID()),
        uploads: new SharedUploads(options.store),
      }),
      ...(options.pod !== undefined && { pod: options.pod }),
      now,
      log: options.log,
      storage: options.storage,
      copies: this.copies,
      plane: (id) => this.#runtimes.findById(id)?.plane,
      enqueue: (object) => this.enqueue(toOwner(object)),
    })
  }

  /** For the process that owns the store. */
  get coordinator(): Pick<Coordinator, 'evict' | 'abandonStart'> {
    return this.#coordinator
  }

  #findShard(stateId: string): number | undefined {
    const owner = this.states?.getOwner(toStateId(stateId))
    return owner === undefined ? undefined : getShard(owner)
  }

  #startSingletons(virtualClusters: Informer<VirtualCluster>, uptime: UptimeCounter, history?: HostHistory): void {
    if (this.#stopping.signal.aborted) return
    const parts = { host: this.#host, leadership: this.#leadership, classes: this.#classes, virtualClusters }
    const entries = this.#coordinator.registry
    this.#stopRunningSingletons = startSingletons({ ...this.#options, ...parts, entries, uptime, history })
  }

  async #stopSingletons(): Promise<void> {
    const stop = this.#stopRunningSingletons
    this.#stopRunningSingletons = undefined
    await stop?.()
  }

  #createReplication(): DnsReplication | undefined {
    const { dnsPodsNamespace: namespace, clock, log } = this.#options
    const [first, ...others] = this.#services.endpoints
    if (namespace === undefined || first === undefined) return undefined
    const onServersChange = (id: string): void => this.#runtimes.findById(id)?.enqueue()
    return new DnsReplication({
      host: this.#host,
      namespace,
      addresses: [first, ...others],
      clock,
      log,
      onServersChange,
    })
  }

  /**
   * Installs the VirtualCluster CRD, acquires leadership, fills the caches and starts the workers.
   * @throws LeaseHeldError if a manager with a different data directory holds the Lease
   */
  async start(): Promise<void> {
    const { engines, storage, store, place, host, log } = this.#options
    await retryTransient(() => installCrd(host, log, () => preparePolicy(this.#options)))
    await this.#options.watchdog?.start(this.#leadership.leaseDurationMs)
    const data = this.#options.installation ?? (await store.open(REGISTRY_KEYSPACE)).identity.seed
    // Other managers look for the Lease there, so a host has one manager unless each is given its own namespace.
    const namespace =
      this.#options.namespace ?? (await retryTransient(() => getInstallationNamespace(host))) ?? 'default'
    const coordinator = this.#coordinator
    const { signal } = this.#stopping
    const { version, isolation: { sandbox, gate } = {} } = this.#options
    const capabilities = {
      sandbox: sandbox !== undefined,
      nodeServices: gate !== undefined,
      namespaces: host.namespaces,
    }
    const candidate = { namespace, data, version, capabilities, ...(place !== undefined && { place }) }
    await coordinator.join(candidate, signal)
    claimDataFormat(coordinator.registry, log)
    await retryTransient(() => reconcilePolicy(this.#options))
    await this.#replication?.start(() => this.#dns.listOwners().forEach((owner) => this.enqueue(owner)))
    await Promise.all([
      this.syncer.start(),
      this.#classes.start(),
      ...Object.values(engines).map((engine) => engine.open(this.#host)),
    ])
    const informer = this.#host.informer<VirtualCluster>(resources.virtualclusters)
    this.#informer = informer
    await Promise.all([informer.ready(), this.#services.ready(), this.#activator.slices.ready()])
    const hostObjects = await this.syncer.listAllHostObjects()
    const onHost = listClusters(hostObjects)
    const entries = coordinator.registry
    const uptime = new UptimeCounter(entries, this.#options.clock)
    const history =
      this.#options.tracksHostHistory === true
        ? new HostHistory({ ...this.#options, host: this.#host, namespace, entries, virtualClusters: informer })
        : undefined
    // This and several later steps each read all virtual clusters.
    await yieldToOthers()
    const states = await StateRegistry.open({
      entries,
      listStoredIds: () => storage.listStoredIds(),
      virtualClusters: informer,
      onHost,
      hasHostObjects: (id) => this.syncer.hasHostObjects(id),
      hostId: await readHostId(host, namespace),
      namespaces: host.namespaces,
      hasService: (owner) => this.#services.has(owner, 'api'),
      arrived: (id) => this.#transfers.hasUpload(id),
    })
    this.states = states
    this.syncer.shards?.pin(findStrayShards(hostObjects, states))
    await this.syncer.holdShards([])
    const ownership = new ClusterOwnership(this.#options.host, this.#leadership)
    const statusWriter = new StatusWriter({
      host: this.#host,
      ownership,
      virtualClusters: informer,
      now: () => this.#options.clock.now(),
    })
    const reconciler = this.#createReconciler(states, ownership, statusWriter)
    this.#reconciler = reconciler
    const startup = { virtualClusters: informer, states, log }
    const resume = (selects: (cluster: string) => boolean): Promise<void> => {
      const runIfSelected: RunIfHeld = (cluster, work) =>
        selects(cluster) ? this.#runIfHeld(cluster, work) : undefined
      for (const deletion of resumeDeletions(startup, reconciler, this.#services, runIfSelected))
        this.#queue.trackDeletion(deletion)
      const isGone = (cluster: string): boolean =>
        selects(cluster) && !informer.get(...(cluster.split('/') as [string, string]))
      void this.#activator.deleteAbandoned(isGone, signal)
      return clearStaleEndpoints(startup, this.#services, namespace, signal, selects)
    }
    await yieldToOthers()
    warnAboutOrphans(startup, onHost)
    await yieldToOthers()
    this.#unsubscribe.push(
      serveOrphanRequests({
        host: this.#host,
        namespace,
        store,
        states,
        log,
        runIfHeld: this.#runIfHeld,
        finishDeletion: async (tombstone, moving) => {
          const deletion = finishDeletion(startup, reconciler, this.#services, tombstone, moving)
          this.#queue.trackDeletion(
            deletion.then(
              (owner) => this.enqueue(owner),
              () => undefined,
            ),
          )
          await deletion
        },
      }),
    )
    const backups = createBackupScheduler({
      store,
      host: this.#host,
      transfers: this.#transfers,
      backupDir: this.#options.backupDir,
      egress: this.#options.egress,
      runtimes: this.#runtimes,
      statusWriter,
      identity: this.#leadership.namespace,
      replica: coordinator.name,
      runIfHeld: this.#runIfHeld,
      clock: this.#options.clock,
      log,
    })
    this.backups = backups
    await yieldToOthers()
    let isReplaying = true
    const changes = informer.onEvent((event) => {
      statusWriter.observe(event.object)
      backups.observe(event)
      if (isReplaying) return
      const stateId = this.#runtimes.findByUid(getUid(event.object))?.id
      const writer = { stateId, identity: this.#leadership.namespace, replica: coordinator.name }
      if (needsReconcile(event, writer)) this.enqueue(toOwner(event.object))
    })
    isReplaying = false
    this.#unsubscribe.push(
      changes,
      this.#services.onChange((owner) => {
        if (informer.get(owner.namespace, owner.name) !== undefined) this.enqueue(owner)
      }),
      this.#activator.slices.onChange((cluster) => this.#runtimes.findByKey(cluster)?.enqueue()),
      watchKubeconfigs(this.#host, (owner, text) => {
        const object = informer.get(owner.namespace, owner.name)
        if (object !== undefined && !reconciler.isKubeconfigCurrent(object, text)) this.enqueue(owner)
      }),
    )
    this.#unsubscribe.push(startAuditLogCleanup({ ...this.#options, virtualClusters: informer }))
    const leaseDurationMs = this.#leadership.leaseDurationMs
    this.#queue.start(this.#options.workers ?? 64, { reconciler, virtualClusters: informer, leaseDurationMs })
    const usage = { virtualClusters: informer, runtimes: this.#runtimes, statusWriter, syncer: this.syncer }
    this.#unsubscribe.push(startUsageUpdates({ ...usage, clock: this.#options.clock, log }))
    this.#unsubscribe.push(startLoadSampling({ ...usage, clock: this.#options.clock, transfers: this.#transfers }))
    await yieldToOthers()
    await coordinator.activate(
      new ShardWorkload({
        virtualClusters: informer,
        queue: this.#queue,
        runtimes: this.#runtimes,
        states,
        services: this.#services,
        transfers: this.#transfers,
        syncer: this.syncer,
        reopenPort: (object) => reopenPort(object, this.#services, coordinator),
        resume,
        startSingletons: () => this.#startSingletons(informer, uptime, history),
        stopSingletons: () => this.#stopSingletons(),
      }),
    )
  }

  #createReconciler(states: StateRegistry, ownership: ClusterOwnership, statusWriter: StatusWriter): Reconciler {
    const { engines, storage, unloader, budget, egress, fairShare, log, clock, volatile } = this.#options
    let installLocally: InstallChart | undefined
    const now = () => clock.now()
    const host = this.#host
    const recorder = createEventRecorder(host, {
      component: 'tenantry-manager',
      now,
      // Frequent sleeps must not displace a warning.
      limitsPerReason: true,
      onDrop: ({ metadata: { namespace, name } }, event) =>
        log.info(`virtual cluster ${namespace!}/${name!} has too many events, so this one is only logged`, {
          ...event,
        }),
      onError: (error) => log.debug('cannot record an event', { error: String(error) }),
    })
    return new Reconciler({
      clock,
      log,
      egress,
      services: this.#services,
      isolation: this.#options.isolation,
      address: this.#options.address ?? '127.0.0.1',
      dns: this.#dns,
      activator: this.#activator,
      referenced: new ReferencedObjects(host, budget.charges),
      kubeconfigs: new KubeconfigExports({
        host,
        clock,
        signal: this.#stopping.signal,
        enqueue: (one) => this.enqueue(one),
      }),
      classes: this.#classes,
      trials: this.trials,
      copies: this.copies,
      store: this.#options.store,
      storePlace: this.#options.installation === undefined ? 'data directory' : 'database',
      budget,
      unloader,
      runtimes: this.#runtimes,
      host,
      engines,
      storage,
      states,
      specs: new ValidSpecs(this.#coordinator.registry),
      ownership,
      statusWriter,
      transfers: this.#transfers,
      volatile,
      syncer: this.syncer,
      now,
      signal: this.#stopping.signal,
      coordinator: this.#coordinator,
      // Helm runs in a Job if pods can reach the API servers, and on this machine otherwise.
      installChart: this.#services.reachable
        ? installWithJob
        : (...all) => (installLocally ??= createLocalInstaller(budget.memoryLimitBytes, egress))(...all),
      createStandby(id, settings, onWake) {
        const onError = (error: unknown): void =>
          log.error('a connection failed', { cluster: id, error: String(error) })
        return new Standby({ id, fairShare, clock, onWake, onError }, settings)
      },
      enqueue: (owner, delayMs) => (delayMs === undefined ? this.enqueue(owner) : this.#queue.addAfter(owner, delayMs)),
      requeue: (object, delayMs) => this.#queue.addAfter(toOwner(object), delayMs),
      countEngineMove: this.#options.countEngineMove,
      event: (object, type, reason, message) =>
        void clock.after(EVENT_DELAY_MS, () => recorder.record(object, { type, reason, message })),
    })
  }

  /** Resolves when a VirtualCluster's reconciliation is neither due nor in progress. Delayed retries do not count. */
  settled(namespace: string, name: string): Promise<void> {
    return this.#queue.settled({ namespace, name })
  }

  /** Stops the workers and the control planes, or hands them to other replicas. States and host objects are kept. */
  async stop(): Promise<void> {
    await this.#coordinator.leave(this.#services.reachable)
    await this.#options.watchdog?.stop()
    for (const stop of this.#unsubscribe) stop()
    this.#classes.close()
    this.#options.budget.close()
    this.#queue.close()
    this.#stopping.abort(new Error('the manager is stopping'))
    this.#coordinator.shards.abort(this.#stopping.signal.reason as Error)
    await Promise.all([this.#coordinator.ports.router.closePorts(), this.#transfers.close(), this.backups?.stop()])
    await this.#stopSingletons()
    await this.#queue.drained()
    await this.syncer.stop()
    // Another pod may get this pod's addresses. A process outside a pod keeps those of its machine.
    if (this.#options.pod !== undefined && this.#leadership.isLeader)
      await this.#services.withdrawEndpoints(AbortSignal.timeout(WITHDRAW_TIMEOUT_MS))
    if (this.#leadership.isLeader) await this.#activator.withdraw(AbortSignal.timeout(WITHDRAW_TIMEOUT_MS))
    await Promise.all([
      ...Object.values(this.#options.engines).map((engine) => engine.close()),
      this.#runtimes.closeAll(),
    ])
    this.#activator[Symbol.dispose]()
    await this.#dns.closeAll()
    this.#replication?.stop()
    await this.#coordinator.close()
  }

  /** Runs when leadership resumes after a lapse. Managers in other namespaces may have taken over clusters in the meantime. */
  async #releaseTakenOver(): Promise<void> {
    if (this.#reconciler === undefined) return
    for (const { metadata } of await listAll(this.#options.host, resources.virtualclusters)) {
      const manager = metadata.annotations?.[MANAGER_ANNOTATION]
      if (manager !== undefined && manager !== this.#leadership.namespace)
        await this.#reconciler.release(`${metadata.namespace!}/${metadata.name!}`)
    }
  }

  /** The running control plane of a virtual cluster, by the uid of its object. */
  controlPlane(uid: string): ControlPlane | undefined {
    // A state is named after its first VirtualCluster.
    return (this.#runtimes.findByUid(uid) ?? this.#runtimes.findById(uid))?.plane
  }

  /** Counts the virtual clusters that `spec.engine: auto` keeps packed because no dedicated control plane runs for them. */
  countPendingEngineMoves(): number {
    return this.#runtimes.list().filter((runtime) => runtime.awaitsDedicated).length
  }

  /** Reconciles a virtual cluster again. */
  enqueue(owner: Owner): void {
    this.#queue.add(owner)
  }

  /** For the library: reconciles a cluster as if its control plane had exited, but keeps the clients of that valid. */
  revisit(stateId: string): void {
    const runtime = this.#runtimes.findById(stateId)
    if (runtime?.state === 'Serving' && runtime.running !== undefined) {
      runtime.running.isOpen = false
      runtime.enter('Starting')
    }
    runtime?.enqueue(RESTART_DELAY_MS)
  }
}
