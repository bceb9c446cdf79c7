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
}

export class Session extends CachedTenantView {
  readonly outdatedPods = new OutdatedPods()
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
  #stopped = false

  constructor(tenant: Tenant, host: HostSide) {
    super(tenant, host)
    this.bundles = new TrustBundleWatch(tenant.client, (use) => this.events?.trust(use))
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
    const { uses } = this.kinds.of(kind)
    if (uses === undefined) return
    const keys = new Set(gone ? [] : uses(object, this))
    const user = `${kind}/${object.metadata.namespace ?? ''}/${object.metadata.name!}`
    for (const key of this.references.set(user, keys)) {
      const [used, namespace, name] = key.split('/') as [SyncedKind, string, string]
      events.down(used, namespace, name)
    }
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
