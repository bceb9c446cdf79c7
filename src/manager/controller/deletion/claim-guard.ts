/**
 * Keeps a finalizer on the claims that the deletion of a namespace would destroy without the manager: the manager's own
 * claims while virtual clusters exist, and those of guarded clusters with the placement `single`. One replica runs it.
 */
import type { Client, Informer } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import type { FairQueue } from '../../../client/queue.ts'
import { resources } from '../../../client/resources.ts'
import type { Log } from '../../../controllers/contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import { annotations, MANAGED_SELECTOR } from '../../../syncer/identity.ts'
import { CLAIM_FINALIZER, isDeletionConfirmed, setClaimFinalizer } from '../../api/deletion.ts'
import { MANAGER_ANNOTATION, type VirtualCluster } from '../../api/virtual-cluster.ts'
import { keyOf } from '../../state/registry.ts'
import type { ClassCatalog } from '../classes/catalog.ts'
import { isInInstallationNamespace, isProtected } from './protection.ts'
import { wasNamespaceDeleted } from './review.ts'

export interface ClaimGuardOptions {
  readonly host: Client
  readonly virtualClusters: Informer<VirtualCluster>
  readonly classes: Pick<ClassCatalog, 'informer'>
  /** The value of MANAGER_ANNOTATION on the virtual clusters of this manager. */
  readonly identity: string
  /** The manager's pod. */
  readonly pod: { readonly namespace: string; readonly name: string } | undefined
  readonly queue: FairQueue<string>
  readonly log: Log
}

const { persistentvolumeclaims: CLAIMS } = resources
/** The item for the manager's claims. Every other item is the `namespace/name` of a VirtualCluster. */
const MANAGER_ITEM = 'the manager'

/** Returns the VirtualCluster of a claim, if both are in one namespace. */
function listOwners({ metadata }: KubeObject): string[] {
  const owner = metadata.annotations?.[annotations.cluster] ?? ''
  return owner.startsWith(`${metadata.namespace!}/`) ? [owner] : []
}

export class ClaimGuard {
  readonly #options: ClaimGuardOptions
  readonly #stopping = new AbortController()
  /** Started by the first cluster with the placement `single`. */
  #claims: Informer | undefined
  #areManagerClaimsGuarded: boolean | undefined
  #unsubscribe: (() => void) | undefined
  #working: Promise<void> | undefined

  constructor(options: ClaimGuardOptions) {
    this.#options = options
  }

  start(): void {
    this.#enqueue(MANAGER_ITEM)
    this.#unsubscribe = this.#options.virtualClusters.onEvent(({ type, object }) => {
      if (type !== 'update') this.#enqueue(MANAGER_ITEM)
      if (object.spec.placement === 'single') this.#enqueue(keyOf(object))
    })
    this.#working = this.#work()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#stopping.abort()
    this.#options.queue.close()
    await this.#working
  }

  #enqueue(item: string): void {
    this.#options.queue.add(item, item, item)
  }

  async #work(): Promise<void> {
    const { queue, log } = this.#options
    for (let taken = await queue.take(); taken !== undefined; taken = await queue.take()) {
      const { item } = taken
      try {
        await (item === MANAGER_ITEM ? this.#guardManager() : this.#guardCluster(item))
        queue.forget(item, item)
      } catch (error) {
        if (!isReason(error, 'Conflict') && !this.#stopping.signal.aborted)
          log.warn(`cannot update the finalizer ${CLAIM_FINALIZER} on the claims of ${item}`, { error: String(error) })
        queue.retry(item, item, item)
      } finally {
        taken.done()
      }
    }
  }

  async #guardManager(): Promise<void> {
    const { host, pod, virtualClusters } = this.#options
    if (pod === undefined || host.namespaces?.includes(pod.namespace) === false) return
    const isInUse = virtualClusters.list().length > 0
    if (isInUse === this.#areManagerClaimsGuarded) return
    this.#areManagerClaimsGuarded = undefined
    const query = { namespace: pod.namespace, signal: this.#stopping.signal }
    const own = await ignoreNotFound(host.get(resources.pods, pod.name, query))
    const volumes = (own?.['spec'].volumes ?? []) as readonly { persistentVolumeClaim?: { claimName: string } }[]
    for (const name of volumes.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])) {
      const claim = await ignoreNotFound(host.get(CLAIMS, name, query))
      // The rescue removes all VirtualClusters, so only an administrator releases a claim that is already deleted.
      if (claim !== undefined && claim.metadata.deletionTimestamp === undefined)
        await setClaimFinalizer(host, claim, isInUse)
    }
    this.#areManagerClaimsGuarded = isInUse
  }

  async #guardCluster(key: string): Promise<void> {
    const { host, virtualClusters, classes, identity } = this.#options
    const [namespace = '', name = ''] = key.split('/')
    const claims = await this.#watchClaims()
    const object = virtualClusters.get(namespace, name)
    if (object !== undefined && object.metadata.annotations?.[MANAGER_ANNOTATION] !== identity) return
    const isGuarded =
      object === undefined ||
      isProtected(object, classes) ||
      (isInInstallationNamespace(object) && !isDeletionConfirmed(object.metadata))
    for (const claim of claims.byIndex('owner', key)) {
      const { deletionTimestamp, finalizers = [] } = claim.metadata
      if (deletionTimestamp === undefined) {
        if (object !== undefined) await setClaimFinalizer(host, claim, isGuarded)
      } else if (
        finalizers.includes(CLAIM_FINALIZER) &&
        !(isGuarded && (await wasNamespaceDeleted(host, claim.metadata)))
      )
        await setClaimFinalizer(host, claim, false)
    }
  }

  async #watchClaims(): Promise<Informer> {
    if (this.#claims !== undefined) return this.#claims
    const { host } = this.#options
    const selection = { labelSelector: MANAGED_SELECTOR, signal: this.#stopping.signal }
    // An informer would not report a missing permission.
    await host.list(CLAIMS, { ...selection, limit: 1 })
    this.#claims = host.informer(CLAIMS, selection)
    this.#claims.addIndex('owner', listOwners)
    this.#claims.onEvent(({ object }) => listOwners(object).forEach((owner) => this.#enqueue(owner)))
    return this.#claims
  }
}
