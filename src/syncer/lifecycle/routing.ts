/** The tenant hooks of Ingresses, Gateways and routes, whose translations depend on classes, hostnames and grants. */
import { getHostNameKeys } from './ingress-hosts.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { queueObjects, type Session, type SessionEvents } from '../tenant/session.ts'
import type { TenantView } from '../types.ts'
import { waitsFor, type Blocker } from '../work/blocker.ts'
import type { TenantHooks } from './hooks.ts'
import { getGatewayClassOwner } from '../resources/gateway/gateways.ts'
import type { Route } from '../resources/gateway/routes.ts'

/** Index of objects by their hostnames: see {@link getHostNameKeys}. */
const HOSTNAME_INDEX = 'host'
const MAX_HOSTNAME_LOOKUPS = 200

const createHooks = (kind: SyncedKind): TenantHooks => ({
  indexes: { [HOSTNAME_INDEX]: getHostNameKeys },
  onClassesChange(session, events) {
    for (const object of session.informers[kind].list()) {
      session.updateUses(kind, object, false, events)
      events.down(kind, object.metadata.namespace!, object.metadata.name!)
    }
  },
})

const createRouteHooks = (kind: SyncedKind): TenantHooks => ({
  ...createHooks(kind),
  // A listener may select the namespaces of its routes by label.
  onNamespaceLabelsChange: (session, events) => queueObjects(events, kind, session.informers[kind].list()),
  findDependency: findGateway,
})

export const routingHooks = {
  Ingress: createHooks('Ingress'),
  Gateway: createHooks('Gateway'),
  HTTPRoute: createRouteHooks('HTTPRoute'),
  GRPCRoute: createRouteHooks('GRPCRoute'),
  TLSRoute: createRouteHooks('TLSRoute'),
  TCPRoute: createRouteHooks('TCPRoute'),
} as const

/** Queues the objects that have a hostname with one of these index keys. */
export function queueHostnameUsers(session: Session, keys: readonly string[], events: SessionEvents): void {
  const kinds = Object.keys(routingHooks) as SyncedKind[]
  // One object can have thousands of names, and the caller passes them to every tenant.
  if (keys.length > MAX_HOSTNAME_LOOKUPS)
    return events.coalesce('hostnames', () => {
      for (const kind of kinds) queueObjects(events, kind, session.informers[kind].list())
    })
  for (const key of keys)
    for (const kind of kinds) queueObjects(events, kind, session.informers[kind].byIndex(HOSTNAME_INDEX, key))
}

function findGateway(view: TenantView, route: Route): Blocker | undefined {
  for (const { namespace = route.metadata.namespace!, name } of route.spec?.parentRefs ?? []) {
    const gateway = view.gateway(namespace, name)
    if (gateway === undefined || getGatewayClassOwner(gateway, view) === 'own') continue
    if (view.hostName('Gateway', namespace, name) === undefined) return waitsFor(`Gateway ${namespace}/${name}`)
  }
  return undefined
}
