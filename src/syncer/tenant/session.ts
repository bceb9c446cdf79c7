/** Turns the events of one tenant's informers into work for the syncer. */
import type { Informer, InformerEvent } from '../../client/contract.ts'
import { isTerminal } from '../../controllers/pods.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { equalJson } from '../../machinery/equality.ts'
import { TrustBundleWatch } from '../resources/projected/bundle-watch.ts'
import type { Tenant, ClassKind } from '../types.ts'
import { CLASS_KINDS } from '../from-host/classes.ts'
import { ROUTING_KINDS, type SyncedKind } from '../resources/registry.ts'
import { isCopiedFromHost } from '../identity.ts'
import { ISOLATION_POLICIES } from '../resources/network-policy.ts'
import { isBoundByTenant, wasOnHost } from '../resources/pod/binding.ts'
import { validateNewPod } from '../resources/pod/validation.ts'
import { NODE_RETENTION_MS } from '../from-host/nodes/tenant-nodes.ts'
import { getReferences } from '../resources/pod/references.ts'
import { listAnnotatedData } from '../resources/publishing/pod-annotations.ts'
import { copiesCrds } from '../policy/host-rules.ts'
import { CertificateRequests } from '../resources/projected/certificate-requests.ts'
import {
  certificateKey,
  certificateUses,
  parseCertificateKey,
  type CertificateUse,
} from '../resources/projected/certificate-use.ts'
import { findTenantVolume } from '../resources/storage/tenant-volumes.ts'
import { contentName, getDefaultVolumeName } from '../resources/storage/mirrored-volume.ts'
import { parseTokenKey, tokenKey, tokenUses, type TokenUse } from '../resources/projected/token-use.ts'
import { parseTrustKey, trustKey, trustUses, type TrustUse } from '../resources/projected/trust-use.ts'
import { OutdatedPods } from '../resources/pod/outdated.ts'
import { isOnlyBound, specChanged } from './changes.ts'
import { RUNTIME_CLASS_INDEX, UNSCHEDULED, CachedTenantView, type HostSide } from './view.ts'
import { isMirrored } from '../resources/classes.ts'

/** The work that a session can queue. */
export interface SessionEvents {
  down(kind: SyncedKind, namespace: string, name: string): void
  up(kind: SyncedKind, namespace: string, name: string): void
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
  /** Whether the initial sync is complete. */
  isInitialSyncDone = false
  /** The number of the tenant's work items in flight. */
  inFlight = 0
  readonly #stops: (() => void)[] = []
  #stopped = false
  /** False while the informers replay the existing objects. */
  #started = false
  /** Set once the caches are filled. */
  #events: SessionEvents | undefined

  constructor(tenant: Tenant, host: HostSide) {
    super(tenant, host)
    this.bundles = new TrustBundleWatch(tenant.client, (use) => this.#events?.trust(use))
    this.certificates = new CertificateRequests(tenant.client, (use) => this.#events?.certificate(use))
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

  /** Reports all existing objects, and then every change. The caches must be filled. */
  start(events: SessionEvents): void {
    this.#events = events
    this.#watchPods(events)
    this.#watchVolumes(events)
    for (const kind of this.kinds.all) {
      if (kind === 'Pod') continue
      this.#on(this.informers[kind], (object, old) => {
        if (old !== undefined && old !== object && !specChanged(kind, old, object)) return
        if (isCopiedFromHost(object) || (old !== undefined && isCopiedFromHost(old))) events.classes()
        this.#updateReferences(kind, object, old === object, events)
        if (!this.shouldSync(kind, object) && (old === undefined || !this.shouldSync(kind, old))) return
        events.down(kind, object.metadata.namespace ?? '', object.metadata.name!)
        if (kind === 'NetworkPolicy' && this.isolation.networkPolicy !== undefined && this.#started)
          for (const { metadata } of this.informers.Pod.list(object.metadata.namespace!))
            events.down('Pod', metadata.namespace!, metadata.name!)
        if (kind === 'ReferenceGrant') this.enqueueClassUsers()
        if (kind === 'Gateway' || kind === 'Service')
          this.caches.forEachDependent(kind, object.metadata.namespace!, object.metadata.name!, (one, { metadata }) =>
            events.down(one, metadata.namespace!, metadata.name!),
          )
      })
    }
    const { classes } = this.caches
    const shown = (kind: ClassKind): boolean => this.offered(kind).length + classes[kind].list().length > 0
    if (copiesCrds(this.rules) || CLASS_KINDS.some(shown)) events.classes()
    for (const kind of CLASS_KINDS) {
      this.#stops.push(
        classes[kind].onEvent(({ type }) => {
          if (type === 'add' && !this.#started) return
          events.classes()
          this.enqueueClassUsers()
        }),
      )
    }
    this.#started = true
    this.#stops.push(
      this.namespaces.onEvent((event) => {
        if (event.type === 'delete') {
          this.#enqueueIsolationPolicies(events, event.object.metadata.name!)
          events.namespace(event.object.metadata.name!)
        }
        if (event.type === 'add' && this.#started && this.rules.fromHost.length > 0) events.classes()
        if (event.type === 'update' && equalJson(event.old.metadata.labels, event.object.metadata.labels)) return
        this.caches.forEachSelectingNamespaces((kind, { metadata }) =>
          events.down(kind, metadata.namespace!, metadata.name!),
        )
      }),
      this.nodes.watch({
        node: (name, delay) => {
          events.node(name, delay)
          // PodCertificateRequests name the node.
          if (!this.certificates.any) return
          for (const pod of this.informers.Pod.byIndex('node', name)) certificateUses(pod).forEach(events.certificate)
        },
        all: events.nodes,
        // Unscheduled pods may now be allowed on other nodes.
        choice: () => {
          for (const { metadata } of this.informers.Pod.byIndex('node', UNSCHEDULED))
            events.down('Pod', metadata.namespace!, metadata.name!)
        },
      }),
    )
  }

  /** Queues the isolation policies of a namespace. */
  #enqueueIsolationPolicies(events: SessionEvents, namespace: string): void {
    if (this.isolation.networkPolicy === undefined) return
    for (const name of Object.keys(ISOLATION_POLICIES)) events.down('NetworkPolicy', namespace, name)
  }

  /** Queues the isolation policies of all namespaces that have pods, and the tenant's own NetworkPolicies. */
  updateIsolation(): void {
    if (this.isolation.networkPolicy === undefined || this.#events === undefined) return
    const namespaces = new Set(this.informers.Pod.list().map(({ metadata }) => metadata.namespace!))
    for (const namespace of namespaces) this.#enqueueIsolationPolicies(this.#events, namespace)
    for (const { metadata } of this.informers.NetworkPolicy.list())
      this.#events.down('NetworkPolicy', metadata.namespace!, metadata.name!)
  }

  /** Queues the pods that use a claim, which wait until it is bound to a tenant-created volume. */
  #enqueueClaimUsers({ metadata: { namespace, name } }: KubeObject, events: SessionEvents): void {
    for (const { metadata, spec } of this.informers.Pod.list(namespace!))
      if ((spec.volumes ?? []).some((volume: KubeObject) => volume['persistentVolumeClaim']?.claimName === name))
        events.down('Pod', namespace!, metadata.name!)
  }

  /** Mirrored volumes are created and deleted with their claims. */
  #watchVolumes(events: SessionEvents): void {
    const { PersistentVolumeClaim: claims, VolumeSnapshot: snapshots } = this.informers
    const changed = ({ type, object }: InformerEvent): void => {
      if (type === 'add' && !isMirrored(object)) events.ownVolume(object)
      events.volume(object.metadata.name!)
    }
    this.#stops.push(
      claims.onEvent((event) => {
        const { type, object } = event
        const { volumeName } = object['spec']
        if (type === 'delete' || (type === 'update' && event.old['spec'].volumeName !== volumeName))
          events.volume(volumeName ?? getDefaultVolumeName(object))
        if (
          type === 'update' &&
          findTenantVolume(event.old, this) === undefined &&
          findTenantVolume(object, this) !== undefined
        )
          this.#enqueueClaimUsers(object, events)
      }),
      snapshots.onEvent(({ type, object }) => {
        if (type === 'delete') events.volume(object['status']?.boundVolumeSnapshotContentName ?? contentName(object))
      }),
      this.volumes.onEvent(changed),
      this.caches.contents.onEvent(changed),
    )
  }

  #watchPods(events: SessionEvents): void {
    this.#stops.push(
      this.informers.Pod.onEvent((event) => {
        const pod = event.object
        const namespace = pod.metadata.namespace!
        const name = pod.metadata.name!
        const gone = event.type === 'delete'
        if (gone) this.outdatedPods.forget(pod)
        if (event.type !== 'update' || !isOnlyBound(event.old, pod))
          this.#updatePodReferences(namespace, pod, gone, events)
        const over =
          this.isolation.quota !== undefined && event.type === 'update' && !isTerminal(event.old) && isTerminal(pod)
        if (over || event.type !== 'update' || specChanged('Pod', event.old, pod)) events.down('Pod', namespace, name)
        const node = pod['spec'].nodeName as string | undefined
        // Pod-bound tokens and certificates name the pod's node.
        if (event.type === 'update' && node !== event.old['spec'].nodeName) {
          for (const use of tokenUses(pod)) if (use.pod !== undefined) events.token(use)
          certificateUses(pod).forEach(events.certificate)
        }
        if (node !== undefined && gone) events.node(node, NODE_RETENTION_MS)
        else if (node !== undefined && this.nodes.get(node) === undefined) events.node(node, 0)
      }),
    )
  }

  /** Updates the references of a pod, and queues the objects that became needed or unneeded. */
  #updatePodReferences(namespace: string, pod: KubeObject, gone: boolean, events: SessionEvents): void {
    const keys = new Set<string>()
    const hasUnknownNode = isBoundByTenant(pod) && this.hostNode(pod['spec'].nodeName as string) === undefined
    // A pod that cannot be synced refers to nothing. A pod that is already on the host keeps its references.
    const stays = hasUnknownNode || (!wasOnHost(pod) && validateNewPod(pod, this) !== undefined)
    if (!gone && !stays) {
      const references = getReferences(pod)
      for (const name of references.configMaps) keys.add(`ConfigMap/${namespace}/${name}`)
      for (const name of references.secrets) keys.add(`Secret/${namespace}/${name}`)
      for (const key of listAnnotatedData(this, pod)) keys.add(key)
      for (const use of trustUses(pod)) keys.add(`Trust/${namespace}/${trustKey(use)}`)
      for (const use of tokenUses(pod)) keys.add(`Token/${namespace}/${tokenKey(use)}`)
      for (const use of certificateUses(pod)) keys.add(`Certificate/${namespace}/${certificateKey(use)}`)
    }
    for (const key of this.references.set(`${namespace}/${pod.metadata.name!}`, keys)) {
      const slash = key.indexOf('/', key.indexOf('/') + 1)
      const rest = key.slice(slash + 1)
      if (key.startsWith('Token/')) events.token(parseTokenKey(namespace, rest))
      else if (key.startsWith('Certificate/')) {
        const use = parseCertificateKey(namespace, rest)
        this.certificates.want(use, this.references.has(key))
        events.certificate(use)
      } else if (key.startsWith('Trust/')) {
        const use = parseTrustKey(rest)
        this.bundles.want(use, this.references.has(key))
        events.trust(use)
      } else events.down(key.startsWith('ConfigMap/') ? 'ConfigMap' : 'Secret', namespace, rest)
    }
  }

  /** Updates the references of an object that is not a pod. */
  #updateReferences(kind: SyncedKind, object: KubeObject, gone: boolean, events: SessionEvents): void {
    const { uses } = this.kinds.of(kind)
    if (uses === undefined) return
    const keys = new Set(gone ? [] : uses(object, this))
    const user = `${kind}/${object.metadata.namespace ?? ''}/${object.metadata.name!}`
    for (const key of this.references.set(user, keys)) {
      const [used, namespace, name] = key.split('/') as ['ConfigMap' | 'Secret', string, string]
      events.down(used, namespace, name)
    }
  }

  /** Queues the objects that name a class, after classes have changed: they may be newly allowed or rejected. */
  enqueueClassUsers(): void {
    const events = this.#events
    if (events === undefined) return
    for (const kind of ROUTING_KINDS)
      for (const object of this.informers[kind].list()) {
        this.#updateReferences(kind, object, false, events)
        events.down(kind, object.metadata.namespace!, object.metadata.name!)
      }
    for (const pod of this.informers.Pod.byIndex(RUNTIME_CLASS_INDEX, 'yes')) {
      this.#updatePodReferences(pod.metadata.namespace!, pod, false, events)
      events.down('Pod', pod.metadata.namespace!, pod.metadata.name!)
    }
    for (const { metadata, ...claim } of this.informers.PersistentVolumeClaim.list())
      if (claim['spec'].volumeName === undefined)
        events.down('PersistentVolumeClaim', metadata.namespace!, metadata.name!)
    for (const { metadata, status } of this.informers.VolumeSnapshot.list())
      if (status?.boundVolumeSnapshotContentName === undefined)
        events.down('VolumeSnapshot', metadata.namespace!, metadata.name!)
  }

  #on(informer: Informer, handler: (object: KubeObject, old: KubeObject | undefined) => void): void {
    this.#stops.push(
      informer.onEvent((event) =>
        handler(event.object, event.type === 'add' ? undefined : event.type === 'update' ? event.old : event.object),
      ),
    )
  }

  stop(): void {
    this.#stopped = true
    this.bundles.stop()
    this.certificates.stop()
    for (const stop of this.#stops.splice(0)) stop()
  }
}
