/** Wires the syncer's caches, fair queues and workers together. One syncer serves all tenants of a manager. */
import type { ServiceHost } from '../apiserver/registry/services/host.ts'
import { systemClock, type Clock } from '../client/clock.ts'
import type { Client } from '../client/contract.ts'
import type { FairQueue } from '../client/queue.ts'
import { TimeBudget } from '../client/time-budget.ts'
import type { KubeObject, StringMap } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import type { RecordWarning, EventReason } from './work/warning-events.ts'
import type { Tenant } from './types.ts'
import { ToHostReconciler } from './engine/to-host.ts'
import { HostWatch } from './engine/host-watch.ts'
import { Host } from './host/host.ts'
import { annotations, identityOf, labels } from './identity.ts'
import { ConcurrencyLimiter } from './throttle/concurrency-limiter.ts'
import { HostContext } from './lifecycle/host-context.ts'
import { HostNamespaces } from './host/namespaces.ts'
import { isSimulated } from '../controllers/simulation/annotations.ts'
import { isSimulatedAt, mayBeSimulated } from '../controllers/simulation/network.ts'
import { NodeWriter } from './lifecycle/node-writer.ts'
import type { Blocker } from './work/blocker.ts'
import { EventRecorder } from './engine/pending/recorder.ts'
import { describeFailure, findSubjects, isTracked, type TrackedWork } from './engine/pending/subjects.ts'
import { PendingTracker, type Outcome } from './work/tracker.ts'
import { Purger } from './engine/purge.ts'
import { syncServiceCidrs } from './from-host/service-cidrs.ts'
import { ServiceRanges } from './from-host/service-ranges.ts'
import { Queues, type Direction, type Work } from './work/queues.ts'
import { defaultRules, type HostRules } from './policy/host-rules.ts'
import { PeriodicResync } from './engine/resync.ts'
import { ServiceRequests } from './lifecycle/service/requests.ts'
import { ServiceWriter } from './lifecycle/service/writer.ts'
import { Session, type SessionEvents } from './tenant/session.ts'
import { checkTenantVolume } from './resources/storage/tenant-volumes.ts'
import { Retention } from './lifecycle/storage/retention.ts'
import { Certificates } from './lifecycle/projected/certificates.ts'
import type { Projected } from './lifecycle/projected/projected.ts'
import { Tokens } from './lifecycle/projected/tokens.ts'
import { TrustBundles } from './lifecycle/projected/trust-bundles.ts'
import { ToTenantReconciler } from './engine/to-tenant.ts'
import type { HookContext, HooksOf } from './lifecycle/hooks.ts'
import { LegacyPods } from './lifecycle/pod/legacy-pods.ts'
import { withdrawPods } from './lifecycle/pod/shutdown.ts'
import { createHooks } from './lifecycle/registry.ts'

export interface SyncerOptions {
  readonly host: Client
  newQueue(): FairQueue<Work>
  /** @default the system clock */
  readonly clock?: Clock
  /** The host rules, which limit what tenants may sync to the host. @default `defaultRules` */
  readonly rules?: Partial<HostRules>
  /** Called when work fails. The work is retried. */
  onError?(message: string, fields: Record<string, unknown>): void
  /** Called with the time (milliseconds) that work of a tenant waited in a queue. */
  onWait?(direction: Direction, tenant: Tenant, milliseconds: number): void
  /** Called when {@link Syncer.overheads} may have changed. */
  onOverheads?(): void
  /** Called when a virtual cluster is no longer synced. */
  onRemove?(tenant: Tenant): void
  /**
   * Waits for the tenant's fair share of the event loop before each work item, as its API requests do. Returns
   * undefined if the item may start at once.
   *
   * @param inFlight the tenant's work items in flight, including this one
   * @default no waiting
   */
  turn?(tenant: Tenant, inFlight: number): Promise<void> | undefined
  /** Workers per queue. The concurrency limiter restricts `down` further. @default 256, 256, 8 and 32 */
  readonly workers?: Partial<Record<Direction, number>>
  /** Milliseconds between periodic resyncs. 0 disables them. @default 60000 */
  readonly scanInterval?: number
}

const WORKERS: Record<Direction, number> = { down: 256, up: 256, events: 8, requests: 32 }

/** Time budget for starting work in one event-loop tick. */
const WORK_BUDGET_MS = 4
/** The same budget for objects that existed before the tenant's sync started. */
const INITIAL_SYNC_BUDGET_MS = 1

export class Syncer {
  readonly #options: SyncerOptions
  readonly #rules: HostRules
  readonly #host: Host
  readonly #hostContext: HostContext
  readonly #namespaces: HostNamespaces
  readonly #hooksOf: HooksOf
  readonly #toHost: ToHostReconciler
  readonly #toTenant: ToTenantReconciler
  readonly #retention: Retention
  readonly #nodes: NodeWriter
  readonly #limiter: ConcurrencyLimiter
  readonly #projected: Projected
  readonly #queues: Queues
  readonly #pending: PendingTracker<TrackedWork>
  readonly #recorder: EventRecorder
  readonly #purger: Purger
  readonly #requests: ServiceRequests
  readonly #ranges: ServiceRanges
  readonly #watch: HostWatch
  readonly #resync: PeriodicResync
  readonly #sessions = new Map<string, Session>()
  readonly #workers: Promise<void>[] = []
  readonly #workBudget = new TimeBudget(WORK_BUDGET_MS, () => performance.now())
  readonly #initialSyncBudget = new TimeBudget(INITIAL_SYNC_BUDGET_MS, () => performance.now())
  readonly #clock: Clock
  #stopped = false

  constructor(options: SyncerOptions) {
    this.#options = options
    this.#rules = { ...defaultRules, ...options.rules }
    this.#clock = options.clock ?? systemClock
    const now = () => this.#clock.now()
    const steady = () => this.#clock.steady()
    this.#limiter = new ConcurrencyLimiter({ steady })
    const host = new Host({
      client: options.host,
      limiter: this.#limiter,
      clock: this.#clock,
      rules: this.#rules,
    })
    this.#recorder = new EventRecorder(this.#clock, (error) => {
      options.onError?.('event was not written', { error: String(error) })
    })
    this.#pending = new PendingTracker({ clock: this.#clock, report: (...blocked) => this.#report(...blocked) })
    const queues = new Queues(
      () => options.newQueue(),
      (key, work) => {
        if (isTracked(work) && !work.session.stopped) this.#pending.noteQueued(work.session.tenant.uid, key, work)
      },
    )
    const complain: RecordWarning = (...about) => void this.#recordWarning(...about)
    const projected = {
      tokens: new Tokens(host, now),
      trust: new TrustBundles(host),
      certificates: new Certificates(host, this.#clock, complain),
    }
    const sessions = this.#sessions
    const namespaces = new HostNamespaces(host, steady)
    const context: HookContext = {
      host,
      namespaces,
      queues,
      sessions,
      now,
      steady,
      recordWarning: (...about) => this.#recordWarning(...about),
      sync: (...key) => this.#toHost.sync(...key),
      getPending: ({ tenant }, kind, namespace, name) => this.#pending.get(tenant.uid, `${kind}/${namespace}/${name}`),
    }
    const legacyPods = new LegacyPods(context)
    this.#nodes = new NodeWriter(host)
    this.#retention = new Retention({ host, namespaces, queues, sessions, complain })
    this.#ranges = new ServiceRanges(options.host, () => {
      for (const session of sessions.values()) queues.addServiceCidrs(session)
    })
    const writer = new ServiceWriter(host, legacyPods, namespaces, steady)
    this.#requests = new ServiceRequests({ writer, ranges: this.#ranges, queues, sessions, steady })
    const hooksOf = createHooks(context, {
      legacyPods,
      nodes: this.#nodes,
      requests: this.#requests,
      retention: this.#retention,
    })
    const purges = new Purger(host, hooksOf)
    const onChange = (object: KubeObject, gone: boolean): void => {
      purges.notifyChange(object)
      if (!gone) return
      this.#namespaces.forgetHostObject(object)
      this.#toHost.forgetHostObject(object)
    }
    const watch = new HostWatch({ client: options.host, host, projected, queues, sessions, hooksOf, onChange })
    const onError = (error: unknown): void => options.onError?.('periodic resync failed', { error: String(error) })
    this.#host = host
    this.#hostContext = new HostContext({
      client: options.host,
      host,
      rules: this.#rules,
      queues,
      sessions,
      ranges: () => this.#ranges.known.flat(),
      onClasses: () => options.onOverheads?.(),
      warn: (message) => options.onError?.(message, {}),
      steady,
    })
    this.#namespaces = namespaces
    this.#hooksOf = hooksOf
    this.#queues = queues
    this.#projected = projected
    this.#purger = purges
    this.#watch = watch
    this.#resync = new PeriodicResync({
      host,
      hooksOf,
      hostContext: this.#hostContext,
      watch,
      projected,
      queues,
      sessions,
      onError,
    })
    this.#toHost = new ToHostReconciler({
      host,
      namespaces,
      hooksOf,
      recordWarning: complain,
      resolveAddresses: ({ tenant }, addresses) => this.#hostContext.resolveAddresses(tenant, addresses),
      beforeWithdraw: ({ tenant }, object, current) => this.#hostContext.keepHostNames(tenant, object, current),
    })
    this.#toTenant = new ToTenantReconciler(host, hooksOf, complain)
  }

  /** Fills the host caches and starts the workers. */
  async start(): Promise<void> {
    await Promise.all([this.#host.ready(), this.#hostContext.ready()])
    await this.#ranges.start().catch((error: unknown) => {
      this.#options.onError?.("cannot determine the host's Service CIDRs yet", { error: String(error) })
    })
    this.#watch.start()
    this.#retention.start()
    this.#hostContext.start()
    for (const direction of Object.keys(WORKERS) as Direction[]) {
      const width = this.#options.workers?.[direction] ?? WORKERS[direction]
      for (let i = 0; i < width; i++) this.#workers.push(this.#runWorker(direction, i))
    }
    const interval = this.#options.scanInterval ?? 60_000
    if (interval > 0) this.#resync.start(interval, this.#clock.after.bind(this.#clock))
  }

  /**
   * Starts syncing a virtual cluster. Resolves when its caches are filled and all its objects are queued.
   *
   * @param isNew whether the cluster has never been used. Existing objects of other clusters are queued behind the new
   * work of all tenants.
   */
  async add(tenant: Tenant, isNew = false): Promise<void> {
    this.remove(tenant.uid)
    const queues = this.#queues
    const session = new Session(tenant, {
      rules: this.#rules,
      nodes: this.#host.nodes,
      taints: () => this.#host.taints(),
      resources: () => this.#host.resources(),
      linkedServices: (namespace) => this.#host.renamedServices(tenant.uid, namespace),
      secretVersion: (namespace, name) => this.#host.informers.Secret.get(namespace, name)?.metadata.resourceVersion,
      ...this.#hostContext.lookupsFor(tenant),
    })
    this.#sessions.set(tenant.uid, session)
    queues.setWeight(tenant.uid, tenant.weight)
    this.#requests.notifyStarted(tenant.uid)
    await session.ready()
    if (session.stopped) return
    const startSync = (): void => {
      session.start(this.#eventsOf(session))
      this.#watch.enqueueAll(session)
      session.updateIsolation()
      if (this.#ranges.known.length > 0) queues.addServiceCidrs(session)
      queues.addInitialSyncMarker(session)
    }
    if (isNew) startSync()
    else queues.withLowPriority(startSync)
  }

  #eventsOf(session: Session): SessionEvents {
    const queues = this.#queues
    return {
      down: (kind, namespace, name) => queues.addObject('down', session, kind, namespace, name),
      up: (kind, namespace, name) => queues.addObject('up', session, kind, namespace, name),
      token: (use) => queues.addToken(session, use),
      trust: (use) => queues.addTrustBundle(session, use),
      certificate: (use) => queues.addCertificate(session, use),
      node: (name, delay) => queues.addNodeAfter(session, name, delay),
      nodes: (delay) => {
        for (const { metadata } of this.#host.nodes.list()) queues.addNodeAfter(session, metadata.name!, delay)
      },
      namespace: (name) => queues.addNamespace(session, name),
      volume: (name) => queues.addVolume(session, name),
      ownVolume: (volume) => {
        const why = checkTenantVolume(volume, session)
        if (why !== undefined) void this.#recordWarning(session, volume, 'NotSynced', why)
      },
      classes: () => queues.addClasses(session),
    }
  }

  /** Resolves when the objects that are mirrored from the host have been written to a virtual cluster, or tried once. */
  shown(uid: string): Promise<void> {
    return this.#queues.of('up').settled(uid)
  }

  /** Resolves when no work for a virtual cluster is due or in progress. Delayed work does not count. */
  async settled(uid: string): Promise<void> {
    for (const direction of ['down', 'up'] as const) await this.#queues.of(direction).settled(uid)
  }

  /** Stops syncing a virtual cluster. Its host objects stay. */
  remove(uid: string): void {
    const session = this.#sessions.get(uid)
    session?.stop()
    this.#sessions.delete(uid)
    this.#hostContext.forget(uid)
    if (session !== undefined) this.#options.onRemove?.(session.tenant)
    this.#queues.remove(uid)
    this.#pending.removeTenant(uid)
  }

  setWeight(uid: string, weight: number): void {
    this.#queues.setWeight(uid, weight)
  }

  /**
   * Maps each state id that has objects on the host to the virtual clusters (`namespace/name`) that these objects
   * name. A name counts only on a cluster-scoped object or on one in the VirtualCluster's own namespace, so forging it
   * requires permission to create those.
   */
  clustersOnHost(): Map<string, Set<string>> {
    const out = new Map<string, Set<string>>()
    for (const informer of Object.values(this.#host.informers)) {
      for (const { metadata } of informer.list()) {
        const uid = metadata.labels![labels.cluster] ?? ''
        if (uid === '') continue
        let of = out.get(uid)
        if (of === undefined) out.set(uid, (of = new Set()))
        const claimed = metadata.annotations?.[annotations.cluster]
        if (claimed === undefined) continue
        if (metadata.namespace === undefined || claimed.startsWith(`${metadata.namespace}/`)) of.add(claimed)
      }
    }
    return out
  }

  /** Returns the highest revision of a virtual cluster that its host objects were synced from, or 0 if there are none. */
  newestOnHost(uid: string): number {
    let newest = 0
    for (const kind of this.#host.kinds.all) {
      for (const { metadata } of this.#host.listByTenant(kind, uid)) {
        const revision = Number(metadata.annotations?.[annotations.revision])
        if (revision > newest) newest = revision
      }
    }
    return newest
  }

  /** Deletes everything of a cluster from the host and waits until it is gone. The cluster must have been removed. */
  purge(uid: string, signal?: AbortSignal): Promise<void> {
    return this.#purger.purge(uid, signal)
  }

  /** Deletes the unfinished host pods of a removed cluster. Returns those that are still terminating. */
  withdraw(uid: string): Promise<readonly KubeObject[]> {
    return withdrawPods(this.#host, uid)
  }

  /** Runs a resync now, which finds the changes that watch events have missed. */
  scan(): Promise<void> {
    return this.#resync.run()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#resync.stop()
    this.#watch.stop()
    this.#retention.stop()
    this.#hostContext.stop()
    this.#ranges.stop()
    for (const session of this.#sessions.values()) session.stop()
    this.#queues.close()
    this.#pending.stop()
    this.#limiter.close()
    await Promise.all(this.#workers)
  }

  /** Looks up the host pod of a tenant pod, and its node. The match is by identity, not only by name. */
  hostPod(
    uid: string,
    namespace: string,
    name: string,
  ): { readonly pod: KubeObject; readonly node: KubeObject | undefined } | undefined {
    const pod = this.#findHostObject('Pod', uid, namespace, name)
    return pod && { pod, node: this.#host.nodes.get('', pod['spec'].nodeName ?? '') }
  }

  /** Whether an address belongs to a simulated host node or one of its pods, so that nothing listens on it. */
  isVacant(address: string): boolean {
    return mayBeSimulated(address) && this.#host.nodes.list().some((node) => isSimulatedAt(node, address))
  }

  /** Whether all host nodes are simulated, in which case nothing routes cluster IPs to pods. */
  get onSimulation(): boolean {
    const nodes = this.#host.nodes.list()
    return nodes.length > 0 && nodes.every(isSimulated)
  }

  /** Yields the virtual clusters whose initial sync is complete. Clusters that have not been used yet are left out. */
  *known(): Generator<Tenant> {
    for (const { isInitialSyncDone: reviewed, tenant } of this.#sessions.values()) if (reviewed) yield tenant
  }

  /** Returns the number of a virtual cluster's running pods that the current rules would reject. */
  outdatedPods(uid: string): number {
    return this.#sessions.get(uid)?.outdatedPods.size ?? 0
  }

  /** The pod overhead of each RuntimeClass of the host. */
  get overheads(): Readonly<Record<string, StringMap>> {
    return this.#hostContext.overheads
  }

  /** The host rules in effect. */
  get rules(): HostRules {
    return this.#rules
  }

  /** The host's Service CIDR, or one per IP family separated by a comma. Undefined while it is unknown. */
  get serviceRange(): string | undefined {
    return this.#ranges.known[0]?.join()
  }

  /** Returns the interface through which a virtual cluster's API server gets Service addresses from the host. */
  services(uid: string): ServiceHost {
    return this.#requests.forTenant(uid)
  }

  /** Looks up the host Service of a tenant Service. The match is by identity, not only by name. */
  hostService(uid: string, namespace: string, name: string): KubeObject | undefined {
    return this.#findHostObject('Service', uid, namespace, name)
  }

  #findHostObject(kind: 'Pod' | 'Service', uid: string, namespace: string, name: string): KubeObject | undefined {
    const session = this.#sessions.get(uid)
    const object = session && this.#host.find(kind, session.tenant, namespace, name)
    const own = session?.get(kind, namespace, name)
    return object !== undefined && identityOf(object)!.uid === own?.metadata.uid ? object : undefined
  }

  /** Returns the length of a queue, for one tenant or for all. */
  waiting(direction: Direction, uid?: string): number {
    return this.#queues.of(direction).length(uid)
  }

  async #runWorker(direction: Direction, worker: number): Promise<void> {
    const queue = this.#queues.of(direction)
    for (;;) {
      if (direction === 'down') await this.#limiter.admitWorker(worker)
      for (let full = this.#workBudget.waitIfExhausted(); full !== undefined; full = this.#workBudget.waitIfExhausted())
        await full
      const taken = await queue.take()
      if (taken === undefined) return
      const { flow, key, item, waited, old } = taken
      const { session } = item
      // A start queues many existing objects. Most are in sync and finish without I/O, so they get a smaller budget.
      if (old)
        for (
          let full = this.#initialSyncBudget.waitIfExhausted();
          full !== undefined;
          full = this.#initialSyncBudget.waitIfExhausted()
        )
          await full
      // Cleanup work delays no tenant, so its wait time is not reported.
      else if (item.what !== 'namespace' && item.what !== 'reviewed')
        this.#options.onWait?.(direction, session.tenant, waited)
      const tracked = direction === 'down' && isTracked(item) && !session.stopped ? item : undefined
      let outcome: Outcome
      try {
        session.inFlight++
        const turn = old ? undefined : this.#options.turn?.(session.tenant, session.inFlight)
        if (turn !== undefined) await turn
        if (this.#sessions.get(flow) === session) {
          if (tracked !== undefined) this.#pending.noteStarted(flow, key, tracked)
          outcome = (await this.#dispatch(direction, item)) ?? undefined
        }
        queue.forget(flow, key)
      } catch (error) {
        if (this.#sessions.get(flow) === session && !this.#stopped) {
          // A conflict means only that the host cache was behind.
          if (tracked === undefined || !isReason(error, 'Conflict'))
            this.#options.onError?.(`sync ${direction} of ${key} failed`, {
              tenant: flow,
              error: error instanceof Error ? error.message : String(error),
            })
          queue.retry(flow, key, item)
          if (tracked !== undefined) outcome = describeFailure(tracked, error, this.#hostNameOf(tracked))
        }
      } finally {
        if (tracked !== undefined && !session.stopped) this.#pending.noteFinished(flow, key, outcome)
        session.inFlight--
        taken.done()
      }
    }
  }

  async #dispatch(direction: Direction, work: Work): Promise<Outcome | void> {
    const { session } = work
    switch (work.what) {
      case 'object': {
        const delay = this.#hooksOf(work.kind).getSyncDelay?.(session, work.namespace, work.name) ?? 0
        if (Number.isFinite(delay) && delay > 0) this.#queues.addAfter(direction, work, delay)
        if (delay > 0) return
        if (direction === 'down') return this.#toHost.sync(session, work.kind, work.namespace, work.name)
        if ((await this.#toTenant.sync(session, work.kind, work.namespace, work.name)) === 'down') {
          this.#queues.addObject('down', session, work.kind, work.namespace, work.name)
        }
        return
      }
      case 'ranges':
        return syncServiceCidrs(session.tenant.client, this.#ranges.known)
      case 'classes':
        return this.#hostContext.syncClasses(session)
      case 'reviewed':
        session.isInitialSyncDone = true
        return
      case 'volume':
        return this.#retention.syncVolume(session, work.name)
      case 'request':
        return work.run()
      case 'node':
        return this.#nodes.sync(session, work.name)
      case 'namespace': {
        const later = await this.#namespaces.deleteIfUnused(session, work.name)
        if (later !== undefined) this.#queues.addNamespace(session, work.name, later)
        return
      }
      case 'token':
        return this.#projected.tokens.sync(session, work.use, (namespace) =>
          this.#namespaces.ensure(session, namespace),
        )
      case 'trust':
        return this.#projected.trust.sync(session, work.use, (namespace) => this.#namespaces.ensure(session, namespace))
      case 'certificate':
        return this.#projected.certificates.sync(session, work.use, (namespace) =>
          this.#namespaces.ensure(session, namespace),
        )
      case 'event':
        return this.#toTenant.syncEvent(session, work.event, work.about, work.kind)
    }
  }

  #hostNameOf(work: TrackedWork): string | undefined {
    if (work.what !== 'object') return undefined
    const { session, kind, namespace, name } = work
    return this.#host.listHostNames(kind, session.tenant, namespace, name)[0]
  }

  /** Records a blocker on the tenant objects that it affects. */
  async #report(work: TrackedWork, blocker: Blocker, repeated: boolean): Promise<void> {
    const { client, uid } = work.session.tenant
    try {
      for (const { object, reason, message } of findSubjects(this.#host, this.#hooksOf, work, blocker))
        await this.#recorder.record(client, object, reason, message, !repeated)
    } catch (error) {
      this.#options.onError?.('event was not written', { tenant: uid, error: String(error) })
    }
  }

  /** Records an event on a tenant object. */
  #recordWarning(session: Session, object: KubeObject, reason: EventReason, message: string): Promise<void> {
    return this.#recorder.record(session.tenant.client, object, reason, message)
  }
}
