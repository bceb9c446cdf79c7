/** The state of one tenant while it is synced. */
import type { KubeObject } from '../../machinery/object.ts'
import type { WriteLocks } from '../throttle/write-locks.ts'
import { TrustBundleWatch } from '../resources/projected/bundle-watch.ts'
import type { Tenant } from '../types.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { CertificateRequests } from '../resources/projected/certificate-requests.ts'
import type { CertificateUse } from '../resources/projected/certificate-use.ts'
import type { TokenUse } from '../resources/projected/token-use.ts'
import type { TrustUse } from '../resources/projected/trust-use.ts'
import { OutdatedPods } from '../resources/pod/outdated.ts'
import type { HostUsage } from '../throttle/host-usage.ts'
import { CachedTenantView, type HostSide } from './view.ts'
import { Pacer } from '../throttle/pacer.ts'
import { tryTranslation } from '../translate/budget.ts'
import { WorkBudgetError } from '../../machinery/work-budget.ts'

/** The work that a session can queue. */
export interface SessionEvents {
  down(kind: SyncedKind, namespace: string, name: string): void
  token(use: TokenUse): void
  trust(use: TrustUse): void
  certificate(use: CertificateUse): void
  node(name: string, delay: number): void
  /** Queues all nodes of the host. */
  nodes(delay: number): void
  namespace(name: string): void
  /** The tenant has created a PersistentVolume itself. */
  ownVolume(volume: KubeObject): void
  /** A mirrored volume may no longer be needed. */
  volume(name: string): void
  /** Classes or other mirrored objects have changed in the virtual cluster. */
  classes(): void
  /** Runs `run` later, once for all calls with this key until then. A burst of changes then passes over many objects once. */
  coalesce(key: string, run: () => void): void
}

/** Informers report many objects in one tick, so an object whose references need more steps is left to its sync. */
const MAX_HANDLER_STEPS = 5000

const getUserKey = (kind: SyncedKind, namespace: string, name: string): string => `${kind}/${namespace}/${name}`

export class Session extends CachedTenantView {
  readonly outdatedPods = new OutdatedPods()
  readonly pacer: Pacer
  readonly bundles: TrustBundleWatch
  readonly certificates: CertificateRequests
  /** Queues work for the tenant. Undefined until its caches are filled and watched. */
  events: SessionEvents | undefined
  /** The usage of each kind that the quota or the limits bound, from its first write on. */
  hostUsage: Map<SyncedKind, HostUsage> | undefined
  /** The Services that API requests are writing, from the first such request on. */
  serviceLocks: WriteLocks | undefined
  /** False while the informers replay the existing objects. */
  isReplayDone = false
  /** Whether the initial sync is complete. */
  isInitialSyncDone = false
  /** The number of the tenant's work items in flight. */
  inFlight = 0
  readonly #stops: (() => void)[] = []
  /** The objects whose `uses` has exceeded its budget. They keep the references that they had. */
  readonly #unknownUsers = new Set<string>()
  #stopped = false

  constructor(tenant: Tenant, host: HostSide) {
    super(tenant, host)
    this.pacer = new Pacer(host.beginTurn)
    this.bundles = new TrustBundleWatch(tenant.client, () =>
      this.events?.coalesce('trust', () => this.bundles.uses().forEach((use) => this.events?.trust(use))),
    )
    this.certificates = new CertificateRequests(tenant.client, (use) => this.events?.certificate(use))
  }

  /** True after `stop`. Work that is still in flight must not write any more. */
  get stopped(): boolean {
    return this.#stopped
  }

  /** Resolves when the caches are filled. */
  async ready(): Promise<void> {
    const { caches, nodes, namespaces, volumes } = this
    await Promise.all([caches, ...nodes.informers, namespaces, volumes].map((cache) => cache.ready()))
  }

  /** Records what the `uses` of an object's descriptor names, and queues the objects that became needed or unneeded. */
  updateUses(kind: SyncedKind, object: KubeObject, gone: boolean, events: SessionEvents): void {
    const { namespace = '', name = '' } = object.metadata
    if (this.kinds.of(kind).uses === undefined) return
    if (!this.#setUses(kind, namespace, name, gone ? undefined : object, MAX_HANDLER_STEPS))
      events.down(kind, namespace, name)
  }

  hasUnknownUses(kind: SyncedKind, namespace: string, name: string): boolean {
    return this.#unknownUsers.size > 0 && this.#unknownUsers.has(getUserKey(kind, namespace, name))
  }

  /** Repeats `updateUses` with the whole budget of a translation. */
  completeUses(kind: SyncedKind, namespace: string, name: string): void {
    this.#setUses(kind, namespace, name, this.get(kind, namespace, name))
  }

  completeAllUses(): void {
    for (const key of this.#unknownUsers) this.completeUses(...(key.split('/') as [SyncedKind, string, string]))
  }

  /** Whether ConfigMaps and Secrets may have users that `references` lacks. */
  async mayHaveUnknownUsers(): Promise<boolean> {
    return this.#unknownUsers.size > 0 || this.caches.mayHaveUnknownUsers()
  }

  /** Returns false if the budget is exceeded. */
  #setUses(kind: SyncedKind, namespace: string, name: string, object?: KubeObject, maxSteps?: number): boolean {
    const user = getUserKey(kind, namespace, name)
    const keys = object === undefined ? [] : tryTranslation(() => this.kinds.of(kind).uses!(object, this), maxSteps)
    if (keys instanceof WorkBudgetError) {
      this.#unknownUsers.add(user)
      return false
    }
    this.#unknownUsers.delete(user)
    for (const key of this.references.set(user, new Set(keys)))
      this.events?.down(...(key.split('/') as [SyncedKind, string, string]))
    return true
  }

  /** Registers functions that `stop` calls. */
  onStop(...stops: (() => void)[]): void {
    this.#stops.push(...stops)
  }

  stop(): void {
    this.#stopped = true
    this.caches.stop()
    this.bundles.stop()
    this.certificates.stop()
    for (const stop of this.#stops.splice(0)) stop()
  }
}

/** Queues the sync of objects to the host. */
export function queueObjects(events: SessionEvents, kind: SyncedKind, objects: readonly KubeObject[]): void {
  for (const { metadata } of objects) events.down(kind, metadata.namespace!, metadata.name!)
}
