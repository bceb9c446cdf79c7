/** The tenant hooks of each synced kind. A kind that is not listed here is queued only when one of its objects changes. */
import type { KubeObject } from '../../machinery/object.ts'
import { serviceOf } from '../resources/endpoint-slice.ts'
import type { ObjectOf, SyncedKind } from '../resources/registry.ts'
import type { Session } from '../tenant/session.ts'
import type { TenantView } from '../types.ts'
import { waitsFor, type Blocker } from '../work/blocker.ts'
import type { TenantHooks } from './hooks.ts'
import { networkPolicyHooks } from './network-policy.ts'
import { podHooks } from './pod/tenant-watch.ts'
import { routingHooks } from './routing.ts'
import { claimHooks, snapshotHooks } from './volume-watch.ts'

const NO_HOOKS: TenantHooks = {}

const HOOKS = new Map<string, TenantHooks>(
  Object.entries({
    ...routingHooks,
    Pod: podHooks,
    Service: requeueDependents('Service'),
    PersistentVolumeClaim: claimHooks,
    EndpointSlice: { findDependency: findService },
    NetworkPolicy: networkPolicyHooks,
    Gateway: { ...routingHooks.Gateway, ...requeueDependents('Gateway') },
    // A grant allows or rejects references, as a class does.
    ReferenceGrant: { afterChange: notifyClassesChange },
    VolumeSnapshot: snapshotHooks,
  } satisfies { [Kind in SyncedKind]?: TenantHooks<ObjectOf<Kind>> }),
)

export const tenantHooksOf = (kind: SyncedKind): TenantHooks => HOOKS.get(kind) ?? NO_HOOKS

/** Runs the `onClassesChange` hooks. Does nothing before the tenant's sync starts, which queues all objects. */
export function notifyClassesChange(session: Session): void {
  const { events } = session
  events?.coalesce('classes', () => {
    for (const kind of session.kinds.all) tenantHooksOf(kind).onClassesChange?.(session, events)
  })
}

/** Runs the `onAddressesChange` hooks. Does nothing before the tenant's sync starts. */
export function notifyAddressesChange(session: Session): void {
  const { events } = session
  if (events !== undefined)
    for (const kind of session.kinds.all) tenantHooksOf(kind).onAddressesChange?.(session, events)
}

function requeueDependents(kind: SyncedKind): TenantHooks {
  return {
    afterChange(session, { metadata: { namespace, name } }, events) {
      // The replay queues every dependent object itself.
      if (!session.isReplayDone) return
      events.coalesce(`${kind}/${namespace!}/${name!}`, () =>
        session.caches.forEachDependent(kind, namespace!, name!, (dependent, { metadata }) =>
          events.down(dependent, metadata.namespace!, metadata.name!),
        ),
      )
    },
  }
}

function findService(
  _view: TenantView,
  slice: KubeObject,
  hasService: (namespace: string, name: string) => boolean,
): Blocker | undefined {
  const [namespace = '', name = ''] = serviceOf(slice)?.split('/') ?? []
  // The virtual cluster's own API server has no copy on the host.
  if (!hasService(namespace, name) || (namespace === 'default' && name === 'kubernetes')) return undefined
  return waitsFor(`Service ${namespace}/${name}`)
}
