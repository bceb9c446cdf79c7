/** The lifecycle hooks of each synced kind, and the stateful parts behind them. A kind that is not listed needs only its translation. */
import { EXEMPT_ACTOR, exemptIf, toControllerActor } from '../../client/actors.ts'
import type { InformerEvent } from '../../client/contract.ts'
import type { Clock } from '../../client/clock.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { PersistentVolumeClaim } from '../../machinery/types/generated/kinds.ts'
import type { ServiceRanges } from '../from-host/service-ranges.ts'
import { identityOf, type Identity } from '../identity.ts'
import type { EndpointAddressPolicy } from '../policy/endpoint-addresses.ts'
import { checkClaimLimits } from '../resources/pod/outdated.ts'
import type { ObjectOf, SyncedKind } from '../resources/registry.ts'
import { checkTenantVolume } from '../resources/storage/tenant-volumes.ts'
import type { Session } from '../tenant/session.ts'
import type { StorageKind } from '../types.ts'
import type { Blocker, Subject } from '../work/blocker.ts'
import type { ProjectedWork, Work } from '../work/queues.ts'
import type { RecordWarning } from '../work/warning-events.ts'
import type { HookContext, HooksOf, LifecycleHooks } from './hooks.ts'
import { NodeWriter } from './node-writer.ts'
import { createPodHooks } from './pod/hooks.ts'
import { LegacyPods } from './pod/legacy-pods.ts'
import { findVolumeUsers } from './pod/volume-users.ts'
import { requeueEndpointSlices } from './pod/watch.ts'
import { Certificates } from './projected/certificates.ts'
import { createAuxiliaryHooks, type Projected } from './projected/projected.ts'
import { Tokens } from './projected/tokens.ts'
import { TrustBundles } from './projected/trust-bundles.ts'
import { createServiceHooks } from './service/hooks.ts'
import { ServiceRequests } from './service/requests.ts'
import { ServiceWriter } from './service/writer.ts'
import { SharedServices } from './shared-services/shared-services.ts'
import { Retention } from './storage/retention.ts'
import { applyMirroredVolume } from './storage/volumes.ts'
import { createUnlessBindingInTenant } from './storage/tenant-binding.ts'
import { UnsyncedEndpoints } from './unsynced-endpoints.ts'

const NO_HOOKS: LifecycleHooks = {}

/** Work that hooks queue for objects which are not synced themselves. */
export type LifecycleWork = ProjectedWork | Extract<Work, { what: 'node' | 'volume' | 'sharedServices' }>

export class Lifecycle {
  readonly hooksOf: HooksOf
  readonly serviceRequests: ServiceRequests
  readonly sharedServices: SharedServices
  readonly unsyncedEndpoints: UnsyncedEndpoints
  readonly #context: HookContext
  readonly #nodes: NodeWriter
  readonly #retention: Retention
  readonly #projected: Projected
  #stopPodWatch: (() => void) | undefined

  constructor(context: HookContext, ranges: ServiceRanges, endpointPolicy: EndpointAddressPolicy, clock: Clock) {
    const { host, namespaces, queues, sessions, now, steady } = context
    const recordWarning: RecordWarning = (...warning) => void context.recordWarning(...warning)
    const legacyPods = new LegacyPods(context)
    const writer = new ServiceWriter(context, legacyPods)
    this.#context = context
    this.#nodes = new NodeWriter(host)
    this.#retention = new Retention({ host, namespaces, queues, sessions, recordWarning })
    this.#projected = {
      tokens: new Tokens(context, this.#nodes, now),
      trust: new TrustBundles(context),
      certificates: new Certificates(context, clock, recordWarning),
    }
    this.serviceRequests = new ServiceRequests({ writer, ranges, queues, sessions, steady })
    this.sharedServices = new SharedServices(context)
    this.unsyncedEndpoints = new UnsyncedEndpoints(context, endpointPolicy)
    const hooks = new Map<string, LifecycleHooks>(Object.entries(this.#createHooks(legacyPods)))
    this.hooksOf = (kind) => hooks.get(kind) ?? NO_HOOKS
  }

  #createHooks(legacyPods: LegacyPods): { [Kind in SyncedKind]?: LifecycleHooks<ObjectOf<Kind>> } {
    const context = this.#context
    const storesData = (kind: StorageKind): LifecycleHooks => ({
      interceptSync: (session, namespace, name) => this.#retention.syncOwner(session, kind, namespace, name),
      afterCreate: (session, _, created) => this.#retention.noteCreated(session, created),
      onHostChange: (session, host) => this.#retention.observe(session, kind, host),
      applyVolume: applyMirroredVolume,
    })
    // Pods get renamed labels before a policy or budget selects by them, so that none is unprotected in between.
    const selectsPods: LifecycleHooks = { beforePatch: ({ session }) => legacyPods.relabelAll(session) }
    const auxiliary = createAuxiliaryHooks(this.#projected, context.queues)
    return {
      Pod: createPodHooks(context, this.#nodes, this.#projected),
      Service: {
        ...requeueDependents(context, 'Service'),
        ...createServiceHooks(context, legacyPods, this.serviceRequests),
      },
      ConfigMap: { auxiliary },
      Secret: { auxiliary },
      // The only write is the annotation that names the host account.
      ServiceAccount: { getActor: () => EXEMPT_ACTOR },
      // The status of a fork's Ingress has the addresses of the source.
      Ingress: { getActor: () => EXEMPT_ACTOR },
      Gateway: requeueDependents(context, 'Gateway'),
      NetworkPolicy: selectsPods,
      PodDisruptionBudget: selectsPods,
      PersistentVolumeClaim: {
        ...storesData('PersistentVolumeClaim'),
        aroundCreate: createUnlessBindingInTenant,
        // A fork or a restore unbinds claims, which then look like new ones.
        getActor: (claim) =>
          exemptIf(
            (claim as PersistentVolumeClaim).status?.phase !== 'Bound',
            toControllerActor('persistent-volume-binder'),
          ),
        beforeUpdate(session, claim) {
          const exceeded = checkClaimLimits(claim as PersistentVolumeClaim, session.isolation)
          if (exceeded !== undefined) void context.recordWarning(session, claim, 'Outdated', exceeded)
        },
      },
      VolumeSnapshot: storesData('VolumeSnapshot'),
    }
  }

  /** The host caches must be filled. */
  start(): void {
    this.#retention.start()
    this.#stopPodWatch = this.#context.host.allPods.onEvent((event) =>
      requeueEndpointSlices(this.#context, this.unsyncedEndpoints, event),
    )
  }

  stop(): void {
    this.#retention.stop()
    this.#stopPodWatch?.()
    this.sharedServices.stop()
  }

  run(work: LifecycleWork): Promise<void> {
    const { session } = work
    if (work.what === 'node') return this.#nodes.sync(session, work.name)
    if (work.what === 'sharedServices') return this.sharedServices.sync(session)
    if (work.what === 'volume') return this.#retention.syncVolume(session, work.name)
    const ensureNamespace = (namespace: string) => this.#context.namespaces.ensure(session, namespace)
    if (work.what === 'token') return this.#projected.tokens.sync(session, work.use, ensureNamespace)
    if (work.what === 'trust') return this.#projected.trust.sync(session, work.use, ensureNamespace)
    return this.#projected.certificates.sync(session, work.use, ensureNamespace)
  }

  /** Returns the tenant objects that wait for blocked work. */
  findUsers(work: ProjectedWork, blocker: Blocker): readonly Subject[] {
    return findVolumeUsers(work, blocker)
  }

  /** Records a warning on a volume that the tenant has created, if no pod can use it. */
  checkOwnVolume(session: Session, volume: KubeObject): void {
    const problem = checkTenantVolume(volume, session)
    if (problem !== undefined) void this.#context.recordWarning(session, volume, 'NotSynced', problem)
  }
}

/** Objects that refer to a Service or Gateway need its host name, so they are synced when its host object appears or goes. */
function requeueDependents({ queues, sessions }: HookContext, kind: 'Service' | 'Gateway'): LifecycleHooks {
  const requeue = (session: Session, { namespace, name }: Identity): void =>
    session.caches.forEachDependent(kind, namespace, name, (dependent, { metadata }) =>
      queues.addObject('down', session, dependent, metadata.namespace!, metadata.name!),
    )
  return {
    onHostChange(session, _, identity, lost) {
      if (lost) requeue(session, identity)
    },
    afterHostEvent({ type, object }: InformerEvent) {
      const identity = type === 'add' ? identityOf(object) : undefined
      const session = identity && sessions.get(identity.tenant)
      if (session !== undefined) requeue(session, identity!)
    },
  }
}
