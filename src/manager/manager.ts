/** The manager runs a virtual cluster for each VirtualCluster on the host. This file starts, connects and stops its parts. */
import type { ReachOptions } from '../apiserver/dial/reach.ts'
import { every, type Clock } from '../client/clock.ts'
import type { Client, Informer } from '../client/contract.ts'
import { createEventRecorder } from '../client/events.ts'
import type { FairQueue, Taken } from '../client/queue.ts'
import { resources } from '../client/resources.ts'
import { insist } from '../client/retry.ts'
import type { Log } from '../controllers/contract.ts'
import { equalJson } from '../machinery/equality.ts'
import type { Store } from '../store/contract.ts'
import type { SyncerOptions } from '../syncer/syncer.ts'
import { labels } from '../syncer/identity.ts'
import { Syncer } from '../syncer/syncer.ts'
import { forgetLogs } from './controller/audit-logs.ts'
import { Claims } from './leader-election/ownership.ts'
import { Provider } from './cluster-api/provider.ts'
import type { ControlPlane, Engine } from './engines/engine.ts'
import { installDefinition, installedIn } from './api/install-crd.ts'
import { preparePolicy, reconcilePolicy, type EscalationOptions } from './escalation/host.ts'
import { FencedClient } from './leader-election/fenced-client.ts'
import type { PortRange } from './networking/dns-ports.ts'
import { Fronts } from './networking/host-services.ts'
import type { IsolationDefaults } from './isolation/profiles.ts'
import { followKubeconfigs } from './controller/kubeconfig-secret.ts'
import type { MemoryBudget } from './memory/budget.ts'
import { Names } from './networking/dns-servers.ts'
import { readHostDomains } from './networking/resolv-conf.ts'
import { Reconciler } from './controller/reconciler.ts'
import { keyOf, States, STATES } from './state/registry.ts'
import { References } from './controller/config-references.ts'
import { Tenure } from './leader-election/elector.ts'
import { Transfers } from './backup/transfers.ts'
import { Notes } from './controller/status-writer.ts'
import { tellStanding, type InUse } from './controller/usage-status.ts'
import { Waits } from './controller/sync-latency.ts'
import {
  CLUSTER_NAME,
  LOST_STATE,
  MANAGER,
  STATE,
  TRANSFER,
  type VirtualCluster,
  type VirtualClusterSpec,
} from './api/virtual-cluster.ts'
import { getUid, toStateId, type ObjectUid, type StateId } from './api/ids.ts'

/** The interval at which expired audit logs are removed. */
const DAY = 86_400_000
/** The delay before a control plane that has exited is restarted. */
const RESTART_PAUSE = 1000
/** Events are delayed so that they do not compete with the writes that a user is waiting for. */
const EVENT_PAUSE = 100
/** The interval of usage updates in the status. */
const STANDING = 10_000

export interface ManagerOptions extends EscalationOptions {
  readonly host: Client
  readonly engines: Readonly<Record<VirtualClusterSpec['engine'], Engine>>
  /** Holds the state registry. */
  readonly store: Store
  readonly budget: MemoryBudget
  /** Directory of uploaded backups that are waiting to be restored. */
  readonly incoming: string
  /** The pod that this process runs in. @default none */
  readonly pod?: { readonly namespace: string; readonly name: string }
  /** Whether states are kept only in memory and are lost when this process exits. */
  readonly volatile: boolean
  /** Directory of the audit logs of virtual clusters. */
  readonly auditDir: string
  /** Identifies the data directory and the current boot of its machine. See `Candidate.place`. */
  readonly place?: string
  /** The namespace of the leader election Lease. @default the installation's namespace, or 'default' without one */
  readonly namespace?: string
  /** The lease duration. @default see LeaderElectorOptions */
  readonly leaseSeconds?: number
  /** Called when leadership is lost. The manager can no longer write and should be stopped. */
  readonly onLost?: (reason: string) => void
  newQueue<T>(): FairQueue<T>
  readonly clock: Clock
  readonly log: Log
  /** The addresses at which host pods reach this process, one per IP family. @default none */
  readonly advertised?: readonly string[]
  /** The address that DNS servers listen on. @default '127.0.0.1' */
  readonly address?: string
  /** Addresses at which the manager may check external endpoints. @default see ReachOptions */
  readonly reach?: ReachOptions | undefined
  /** Ports for DNS servers. @default see DnsServersOptions */
  readonly dnsPortRange?: PortRange | undefined
  /** Concurrent reconciliations. Their writes are batched into shared commits. @default 64 */
  readonly workers?: number
  /** See SyncerOptions. */
  readonly rules?: SyncerOptions['rules']
  /** Defaults for `spec.isolation`. */
  readonly isolation?: IsolationDefaults
  readonly turn?: SyncerOptions['turn']
  readonly onWait?: SyncerOptions['onWait']
  readonly onRemove?: SyncerOptions['onRemove']
}

interface Item {
  readonly namespace: string
  readonly name: string
}

export class Manager {
  readonly #options: ManagerOptions
  readonly #tenure: Tenure
  /** Writes only while this process is the leader. */
  readonly #host: Client
  readonly #queue: FairQueue<Item>
  #reconciler: Reconciler | undefined
  readonly #references: References
  readonly #fronts: Fronts
  readonly #names: Names
  readonly #transfers: Transfers
  readonly #provider: Provider
  readonly syncer: Syncer
  #informer: Informer<VirtualCluster> | undefined
  readonly #unsubscribe: (() => void)[] = []
  #workers: Promise<void>[] = []
  /** Deletions in progress. They wait for pods to terminate, so they run outside the workers. */
  readonly #deletions = new Set<Promise<void>>()
  readonly #waits = new Waits()
  readonly #ending = new AbortController()

  constructor(options: ManagerOptions) {
    this.#options = options
    this.#queue = options.newQueue()
    this.#tenure = new Tenure({
      host: options.host,
      clock: options.clock,
      ...(options.leaseSeconds !== undefined && { seconds: options.leaseSeconds }),
      log: options.log,
      onReturn: () => this.#returned(),
      onLost: (reason) => this.#lost(reason),
    })
    this.#host = new FencedClient(options.host, this.#tenure)
    const now = () => options.clock.now()
    this.syncer = new Syncer({
      host: this.#host,
      newQueue: () => options.newQueue(),
      clock: options.clock,
      onError: (message, fields) => options.log.warn(message, fields),
      rules: { clusterDomain: readHostDomains().cluster[0] ?? 'cluster.local', ...options.rules },
      ...(options.turn !== undefined && { turn: options.turn }),
      onWait: (direction, tenant, milliseconds) => {
        if (direction === 'down') this.#waits.add(tenant.uid, milliseconds)
        options.onWait?.(direction, tenant, milliseconds)
      },
      onRemove: (tenant) => {
        this.#waits.forget(tenant.uid)
        options.onRemove?.(tenant)
      },
      onOverheads: () => {
        for (const object of this.#informer?.list() ?? [])
          if (object.status?.isolation?.quota !== undefined) this.#again(getUid(object))
      },
    })
    this.#references = new References(this.#host, (uid) => this.#again(uid))
    this.#fronts = new Fronts(this.#host, options.advertised, { pod: options.pod, clock: options.clock })
    this.#names = new Names({
      services: this.#fronts,
      portRange: options.dnsPortRange,
      log: options.log,
      now,
      ...(options.address !== undefined && { address: options.address }),
    })
    this.#transfers = new Transfers({
      host: this.#host,
      dir: options.incoming,
      ...(options.pod !== undefined && { pod: options.pod }),
      now,
      log: options.log,
      engines: options.engines,
      budget: options.budget,
      plane: (id) => this.#reconciler?.tracker.running.get(id)?.plane,
      again: (object) => this.#again(getUid(object)),
    })
    this.#provider = new Provider({
      client: this.#host,
      fenced: (client) => new FencedClient(client, this.#tenure),
      newQueue: () => options.newQueue(),
      clock: options.clock,
      log: options.log,
    })
  }

  /**
   * Installs the VirtualCluster CRD, acquires leadership, fills the caches and starts the workers.
   * @throws LeaseHeldError if a manager with a different data directory holds the Lease
   */
  async start(): Promise<void> {
    const { engines, store, place } = this.#options
    const { host, log } = this.#options
    await insist(() => installDefinition(host, log, () => preparePolicy(this.#options)))
    const { seed: data } = (await store.open(STATES)).identity
    // Other managers look for the Lease there, so a host has one manager unless each is given its own namespace.
    const namespace = this.#options.namespace ?? (await insist(() => installedIn(host))) ?? 'default'
    await this.#tenure.take({ namespace, data, ...(place !== undefined && { place }) }, this.#ending.signal)
    await insist(() => reconcilePolicy(this.#options))
    await this.syncer.start()
    const informer = this.#host.informer<VirtualCluster>(resources.virtualclusters)
    this.#informer = informer
    await Promise.all([informer.ready(), this.#fronts.ready()])
    const onHost = this.syncer.clustersOnHost()
    const states = await States.open({
      store,
      listStoredIds: (engine) => engines[engine].kept(),
      virtualClusters: informer,
      onHost,
      arrived: (id) => this.#transfers.incoming(id) !== undefined,
    })
    const ownership = new Claims(this.#options.host, this.#tenure)
    const statusWriter = new Notes({
      host: this.#host,
      ownership,
      virtualClusters: informer,
      now: () => this.#options.clock.now(),
    })
    const reconciler = this.#createReconciler(states, ownership, statusWriter)
    this.#reconciler = reconciler
    this.#finishDeletions(informer, states, reconciler)
    this.#tellStrangers(informer, states, onHost)
    const enqueue = ({ namespace, name }: Item) => this.#queue.add(`${namespace}/${name}`, 'virtualcluster', { namespace, name }) // prettier-ignore
    const changes = informer.onEvent((event) => {
      statusWriter.heard(event.object)
      const { namespace, name } = event.object.metadata
      const own = {
        [STATE]: reconciler.tracker.getStateId(getUid(event.object)),
        [MANAGER]: this.#tenure.namespace,
        [LOST_STATE]: undefined,
        [TRANSFER]: undefined,
      }
      if (event.type === 'update' && !asksForWork(event.old, event.object, own)) return
      enqueue({ namespace: namespace!, name: name! })
    })
    this.#unsubscribe.push(
      changes,
      this.#fronts.onChange((owner) => {
        if (informer.get(owner.namespace, owner.name) !== undefined) enqueue(owner)
      }),
      followKubeconfigs(this.#host, (owner, text) => {
        const object = informer.get(owner.namespace, owner.name)
        if (object !== undefined && !reconciler.isKubeconfigCurrent(object, text)) enqueue(owner)
      }),
    )
    this.#unsubscribe.push(every(this.#options.clock, DAY, () => void this.#forgetLogs(informer)))
    void this.#forgetLogs(informer)
    for (let i = 0; i < (this.#options.workers ?? 64); i++) this.#workers.push(this.#work(reconciler))
    this.#unsubscribe.push(this.#tellStanding(informer, reconciler, statusWriter))
    this.#provider.start()
  }

  /** One timer for all virtual clusters. */
  #tellStanding(informer: Informer<VirtualCluster>, reconciler: Reconciler, statusWriter: Notes): () => void {
    const { clock, log } = this.#options
    let updating = false
    return every(clock, STANDING, () => {
      if (updating) return
      updating = true
      tellStanding({
        statusWriter,
        inUse: () => this.#inUse(informer, reconciler),
        outdatedPods: (id) => this.syncer.outdatedPods(id),
        wait: (id, reported) => this.#waits.of(id, reported),
        onTold: (id) => this.#waits.forget(id),
      })
        .catch((error: unknown) =>
          log.debug('cannot update the usage in the status of virtual clusters', { error: String(error) }),
        )
        .finally(() => (updating = false))
    })
  }

  /**
   * Yields only the virtual clusters that are being synced. Most clusters are idle, and reading their objects would
   * keep the decoded copies in memory.
   */
  *#inUse(informer: Informer<VirtualCluster>, reconciler: Reconciler): Generator<InUse> {
    for (const { uid, namespace, name, client } of this.syncer.known()) {
      const id = toStateId(uid)
      const object = informer.get(namespace, name)
      if (object !== undefined && reconciler.tracker.getStateId(getUid(object)) === id) yield { id, object, client }
    }
  }

  async #forgetLogs(informer: Informer<VirtualCluster>): Promise<void> {
    const { auditDir, clock, log } = this.#options
    const isThere = (namespace: string, name: string) => informer.get(namespace, name) !== undefined
    await forgetLogs(auditDir, isThere, clock.now()).catch((error: unknown) =>
      log.warn('cannot remove expired audit logs', { error: String(error) }),
    )
  }

  #createReconciler(states: States, ownership: Claims, statusWriter: Notes): Reconciler {
    const { engines, log, clock, volatile } = this.#options
    const now = () => clock.now()
    const host = this.#host
    const recorder = createEventRecorder(host, {
      component: 'tenantry-manager',
      now,
      onError: (error) => log.debug('cannot record an event', { error: String(error) }),
    })
    return new Reconciler({
      clock,
      reach: this.#options.reach,
      services: this.#fronts,
      ...(this.#options.isolation !== undefined && { isolation: this.#options.isolation }),
      dns: this.#names,
      references: this.#references,
      host,
      engines,
      states,
      ownership,
      statusWriter,
      transfers: this.#transfers,
      volatile,
      syncer: this.syncer,
      now,
      signal: this.#ending.signal,
      requeue: ({ metadata: { namespace = '', name = '' } }, delayMs) =>
        this.#queue.addAfter(`${namespace}/${name}`, 'virtualcluster', { namespace, name }, delayMs),
      event: (object, type, reason, message) =>
        void clock.after(EVENT_PAUSE, () => recorder.record(object, { type, reason, message })),
    })
  }

  /** Resolves when a VirtualCluster's reconciliation is neither due nor in progress. Delayed retries do not count. */
  settled(namespace: string, name: string): Promise<void> {
    return this.#queue.settled(`${namespace}/${name}`)
  }

  /** Stops the workers and the control planes. States and host objects are kept. */
  async stop(): Promise<void> {
    for (const stop of this.#unsubscribe) stop()
    this.#references.close()
    this.#options.budget.close()
    this.#queue.close()
    this.#ending.abort(new Error('the manager is stopping'))
    await this.#transfers.close()
    await this.#provider.stop()
    await Promise.all([...this.#workers, ...this.#deletions])
    await this.syncer.stop()
    await this.#names.closeAll()
    await Promise.all(Object.values(this.#options.engines).map((engine) => engine.close()))
    await this.#tenure.end()
  }

  /** Runs when leadership resumes after a lapse. Managers in other namespaces may have taken over clusters in the meantime. */
  async #returned(): Promise<void> {
    if (this.#reconciler === undefined) return
    const { items } = await this.#options.host.list<VirtualCluster>(resources.virtualclusters)
    for (const { metadata } of items) {
      const manager = metadata.annotations?.[MANAGER]
      if (manager !== undefined && manager !== this.#tenure.namespace)
        await this.#reconciler.tracker.release(metadata.namespace!, metadata.name!)
    }
  }

  #lost(reason: string): void {
    this.#options.log.error(`${reason}: this manager is no longer the leader and stops`)
    this.#options.onLost?.(reason)
  }

  /** The running control plane of a virtual cluster, by the uid of its object. */
  controlPlane(uid: string): ControlPlane | undefined {
    return this.#reconciler?.getControlPlane(uid as ObjectUid)
  }

  /** Reconciles a virtual cluster whose certificates, and therefore its kubeconfig, were renewed. `state` is its state id. */
  renewed(state: string): void {
    const object = this.#ofState(toStateId(state))
    if (object !== undefined) this.#again(getUid(object))
  }

  /** Reconciles a virtual cluster again. */
  enqueue({ namespace, name }: Item): void {
    this.#queue.add(`${namespace}/${name}`, 'virtualcluster', { namespace, name })
  }

  #ofState(state: StateId): VirtualCluster | undefined {
    return this.#informer?.list().find((vc) => this.#reconciler?.tracker.getStateId(getUid(vc)) === state)
  }

  /** Restarts a control plane that has exited unexpectedly, after a delay. `state` is its state id. */
  revisit(state: string): void {
    const object = this.#ofState(toStateId(state))
    if (object === undefined) return
    this.#reconciler!.tracker.detach(toStateId(state))
    const { namespace, name } = object.metadata
    this.#queue.addAfter(
      `${namespace!}/${name!}`,
      'virtualcluster',
      { namespace: namespace!, name: name! },
      RESTART_PAUSE,
    )
  }

  #again(uid: ObjectUid): void {
    const object = this.#informer?.list().find((vc) => vc.metadata.uid === uid)
    if (object === undefined) return
    const { namespace, name } = object.metadata
    this.#queue.add(`${namespace!}/${name!}`, 'virtualcluster', { namespace: namespace!, name: name! })
  }

  /** Resumes interrupted deletions whose VirtualCluster no longer exists. */
  #finishDeletions(informer: Informer<VirtualCluster>, states: States, reconciler: Reconciler): void {
    const { log } = this.#options
    const waiting = new Set(
      informer
        .list()
        .filter((vc) => vc.metadata.deletionTimestamp !== undefined)
        .map(keyOf),
    )
    for (const tombstone of states.tombstones) {
      if (waiting.has(tombstone.of)) continue
      const { id, of } = tombstone
      log.info(`resuming the deletion of virtual cluster ${of}`, { id })
      const [namespace, name] = of.split('/') as [string, string]
      const finish = async () => {
        await reconciler.finishDeletion(tombstone)
        // A new VirtualCluster with the same name reuses the Services.
        if (informer.get(namespace, name) === undefined) await this.#fronts.remove({ namespace, name })
      }
      const step = finish().catch((error: unknown) => {
        if (!this.#ending.signal.aborted) log.warn(`cannot finish the deletion of virtual cluster ${of}`, { id, error: String(error) }) // prettier-ignore
      })
      this.#deletions.add(step)
      void step.then(() => this.#deletions.delete(step))
    }
  }

  /** Warns about host objects of unknown states. They may be another manager's, so they are never deleted. */
  #tellStrangers(
    informer: Informer<VirtualCluster>,
    states: States,
    onHost: ReadonlyMap<string, ReadonlySet<string>>,
  ): void {
    const known = new Set(informer.list().flatMap((vc) => [keyOf(vc), vc.metadata.uid!, vc.metadata.annotations?.[STATE]])) // prettier-ignore
    for (const { id } of states.tombstones) known.add(id)
    for (const [id, owners] of onHost) {
      if (known.has(id) || [...owners].some((of) => known.has(of))) continue
      this.#options.log.warn(
        `the host has objects of a virtual cluster that does not exist: recreate the VirtualCluster to adopt them, or delete the objects with the label ${labels.cluster}=${id}`,
        { virtualCluster: [...owners].join() },
      )
    }
  }

  async #work(reconciler: Reconciler): Promise<void> {
    for (;;) {
      const taken = await this.#queue.take()
      if (taken === undefined) return
      const object = this.#informer!.get(taken.item.namespace, taken.item.name)
      const step = this.#step(reconciler, taken, object)
      if (object !== undefined && object.metadata.deletionTimestamp === undefined) await step
      else {
        this.#deletions.add(step)
        void step.then(() => this.#deletions.delete(step))
      }
    }
  }

  /** Never rejects. */
  async #step(reconciler: Reconciler, taken: Taken<Item>, object: VirtualCluster | undefined): Promise<void> {
    const { flow, key, item } = taken
    try {
      if (object === undefined) {
        const gone = await reconciler.tracker.release(item.namespace, item.name)
        if (gone !== undefined)
          this.#options.log.warn(
            `virtual cluster ${item.namespace}/${item.name} disappeared without being finalized: its state and its host objects are kept; recreate the VirtualCluster to adopt them, and then delete it to remove them`,
            { id: gone },
          )
      } else if ((await reconciler.reconcile(object)) === 'requeue-after-lease')
        this.#queue.addAfter(flow, key, item, this.#tenure.milliseconds)
      this.#queue.forget(flow, key)
    } catch (error) {
      if (this.#ending.signal.aborted) return
      this.#options.log.warn(`virtual cluster ${item.namespace}/${item.name} is not ready yet`, {
        error: error instanceof Error ? error.message : String(error),
      })
      this.#queue.retry(flow, key, item)
    } finally {
      taken.done()
    }
  }
}

/**
 * Whether an update needs a reconciliation. This manager's own writes and the status updates of other managers do not.
 *
 * @param own the values that the annotations have when this manager wrote them
 */
function asksForWork(
  old: VirtualCluster,
  now: VirtualCluster,
  own: Readonly<Record<string, string | undefined>>,
): boolean {
  const [before, after] = [old.metadata.annotations, now.metadata.annotations]
  return (
    !equalJson(old.spec, now.spec) ||
    old.metadata.labels?.[CLUSTER_NAME] !== now.metadata.labels?.[CLUSTER_NAME] ||
    old.metadata.deletionTimestamp !== now.metadata.deletionTimestamp ||
    Object.keys(own).some((key) => after?.[key] !== before?.[key] && after?.[key] !== own[key])
  )
}
