/** The lifecycle hooks of each synced kind. A kind that is not listed here needs only its translation. */
import type { InformerEvent } from '../../client/contract.ts'
import type { NodeWriter } from './node-writer.ts'
import { identityOf, type Identity } from '../identity.ts'
import { isIsolationPolicyName } from '../resources/network-policy.ts'
import { checkClaimLimits } from '../resources/pod/outdated.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { Retention } from './storage/retention.ts'
import type { Session } from '../tenant/session.ts'
import type { HookContext, HooksOf, LifecycleHooks } from './hooks.ts'
import { createPodHooks } from './pod/hooks.ts'
import type { LegacyPods } from './pod/legacy-pods.ts'
import { createServiceHooks } from './service/hooks.ts'
import type { ServiceRequests } from './service/requests.ts'
import type { StorageKind } from '../types.ts'

/** The stateful parts that only some kinds use. */
export interface KindServices {
  readonly legacyPods: LegacyPods
  readonly nodes: NodeWriter
  readonly requests: ServiceRequests
  readonly retention: Retention
}

const NO_HOOKS: LifecycleHooks = {}

export function createHooks(context: HookContext, { legacyPods, nodes, requests, retention }: KindServices): HooksOf {
  const retain = (kind: StorageKind): LifecycleHooks => ({
    interceptSync: (session, namespace, name) => retention.syncOwner(session, kind, namespace, name),
  })
  // Pods get renamed labels before a policy or budget selects by them, so that none is unprotected in between.
  const selectsPods: LifecycleHooks = { beforePatch: ({ session }) => legacyPods.relabelAll(session) }
  const hooks = new Map<string, LifecycleHooks>(
    Object.entries({
      Pod: createPodHooks(context, nodes),
      Service: { ...requeueDependents(context, 'Service'), ...createServiceHooks(context, legacyPods, requests) },
      Gateway: requeueDependents(context, 'Gateway'),
      // An isolation policy is the syncer's own, and any rule added to it would open the network.
      NetworkPolicy: { ...selectsPods, isGenerated: isIsolationPolicyName },
      PodDisruptionBudget: selectsPods,
      PersistentVolumeClaim: {
        ...retain('PersistentVolumeClaim'),
        beforeUpdate(session, claim) {
          const exceeded = checkClaimLimits(claim, session.isolation)
          if (exceeded !== undefined) void context.recordWarning(session, claim, 'Outdated', exceeded)
        },
      },
      VolumeSnapshot: retain('VolumeSnapshot'),
    } satisfies Partial<Record<SyncedKind, LifecycleHooks>>),
  )
  return (kind) => hooks.get(kind) ?? NO_HOOKS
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
