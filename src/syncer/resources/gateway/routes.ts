/** Syncs routes that attach to the tenant's Gateways or to Gateways that the host administrator offers. */
import type { Resource } from '../../../client/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { Descriptor, TenantView, Translation } from '../../types.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import { publishAnnotations } from '../publishing/annotations.ts'
import { checkPublishedHostNames, claimHosts } from '../publishing/host-names.ts'
import { matches, type HostRules } from '../../policy/host-rules.ts'
import { getGatewayClassOwner, listAcceptingListeners, type Gateway } from './gateways.ts'
import {
  translateBackendRef,
  copyField,
  allowFields,
  GATEWAY_API_GROUP,
  rejectField,
  SpecTranslation,
} from './field-allowlist.ts'
import { translateConditions, type Condition } from './status.ts'
import type { PartialObject } from '../../policy/partial-object.ts'
import { createLookup } from '../../../machinery/lookups.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'
import { ITEM_STEPS } from '../../translate/budget.ts'

const PARENTS_COST: Cost = {
  cause: 'adding an entry to spec.parentRefs for each listener that accepts the route',
  fix: 'use fewer parents, or set sectionName',
}

interface ParentRef {
  readonly group?: string
  readonly kind?: string
  readonly namespace?: string
  readonly name: string
  readonly sectionName?: string
  readonly port?: number
}

export type Route = PartialObject<{
  kind: string
  spec: { parentRefs?: readonly ParentRef[]; hostnames?: readonly string[] }
}>

interface Parent {
  readonly parentRef: ParentRef
  readonly controllerName: string
  readonly conditions?: readonly Condition[]
}

const filters = allowFields({
  type: copyField,
  requestHeaderModifier: copyField,
  responseHeaderModifier: copyField,
  requestRedirect: copyField,
  urlRewrite: copyField,
  cors: copyField,
  requestMirror: allowFields({ backendRef: translateBackendRef(), percent: copyField, fraction: copyField }),
  externalAuth: allowFields({
    protocol: copyField,
    backendRef: translateBackendRef(),
    grpc: copyField,
    http: copyField,
    forwardBody: copyField,
  }),
  extensionRef: rejectField('would refer to an object on the host: use another filter type'),
})

const rules = allowFields({
  name: copyField,
  matches: copyField,
  filters,
  backendRefs: translateBackendRef({ filters }),
  timeouts: copyField,
  retry: copyField,
  sessionPersistence: copyField,
})

const spec = allowFields({ hostnames: copyField, rules })

interface ResolvedParents {
  /** The tenant's parent references, each with its translation. */
  readonly parents: readonly { readonly own: ParentRef; readonly host: ParentRef }[]
  /** Whether a parent is a Gateway that the host administrator offers. */
  readonly shared: boolean
  readonly walk: SpecTranslation
}

/** Resolves the parents of a route. Gateways that a controller in the virtual cluster serves are skipped. */
function resolveParents(route: Route, view: TenantView): ResolvedParents {
  const { placement } = view.tenant
  const namespace = route.metadata.namespace!
  const walk = new SpecTranslation(view, { kind: route.kind!, namespace })
  const parents: { own: ParentRef; host: ParentRef }[] = []
  let shared = false
  for (const [i, own] of (route.spec!.parentRefs ?? []).entries()) {
    const { group = GATEWAY_API_GROUP, kind = 'Gateway', namespace: parentNamespace = namespace, name, ...place } = own
    const path = `spec.parentRefs[${i}]`
    if (group !== GATEWAY_API_GROUP || kind !== 'Gateway') {
      walk.errors.push(`${path} is a ${kind}: only a Gateway can be the parent of a synced route`)
      continue
    }
    const gateway: Gateway | undefined = view.gateway(parentNamespace, name)
    if (gateway === undefined) {
      const sources = view.gatewaySources(parentNamespace, name)
      // Of several entries that mirror one name, the last wins.
      const source = (sources ?? [parentNamespace]).findLast((one) => matches(view.rules.gateways, `${one}/${name}`))
      if (source === undefined) {
        const problem =
          sources === undefined
            ? `there is no Gateway ${parentNamespace}/${name}, and the host offers none of that name`
            : `Gateway ${parentNamespace}/${name} mirrors a Gateway that the host does not offer`
        walk.warnings.push(`${path}: ${problem}; offered: ${view.rules.gateways.join(', ') || 'none'}`)
        continue
      }
      shared = true
      walk.renames.push({ host: { namespace: source, name }, own: { namespace: parentNamespace, name } })
      parents.push({ own, host: { group, kind, namespace: source, name, ...place } })
      continue
    }
    if (getGatewayClassOwner(gateway, view) === 'own') continue
    const host = view.hostName('Gateway', parentNamespace, name)
    // The route is reconciled again when the Gateway is on the host.
    if (host === undefined) continue
    walk.renames.push({
      host: { namespace: placement.namespace(parentNamespace), name: host },
      own: { namespace: parentNamespace, name },
    })
    const open = listAcceptingListeners(gateway, namespace, view)
    const sections = place.sectionName === undefined ? open : open.filter((one) => one === place.sectionName)
    if (sections.length === 0)
      walk.warnings.push(
        `${path}: no listener of Gateway ${parentNamespace}/${name} allows routes of namespace ${namespace}`,
      )
    chargeWork((1 + sections.length) * (ITEM_STEPS + JSON.stringify(place).length), PARENTS_COST)
    const all = open.length === (gateway.spec!.listeners ?? []).length
    const otherNamespace = placement.mode === 'namespaces' &&
      parentNamespace !== namespace && { namespace: placement.namespace(parentNamespace) }
    const target = { group, kind, ...otherNamespace, name: host }
    if (all) parents.push({ own, host: { ...target, ...place } })
    else for (const sectionName of sections) parents.push({ own, host: { ...target, ...place, sectionName } })
  }
  return { parents, shared, walk }
}

/** Whether a host route attaches to a Gateway that the host administrator offers. */
export function hasSharedParent({ spec: own }: Route, { gateways }: HostRules): boolean {
  const parents: readonly ParentRef[] = own?.parentRefs ?? []
  return parents.some(({ namespace, name }) => namespace !== undefined && matches(gateways, `${namespace}/${name}`))
}

/** Returns the Gateways and Services that a route refers to, at any depth. */
function findReferences(value: unknown, namespace: string, found = new Set<string>()): Set<string> {
  if (typeof value !== 'object' || value === null) return found
  for (const [field, inner] of Object.entries(value)) {
    const kind = field === 'parentRefs' ? 'Gateway' : field.startsWith('backendRef') ? 'Service' : undefined
    for (const one of kind === undefined ? [] : [inner].flat())
      found.add(`${kind}/${(one as ParentRef).namespace ?? namespace}/${(one as ParentRef).name}`)
    findReferences(inner, namespace, found)
  }
  return found
}

function createRouteDescriptor(kind: string, versions: readonly string[]): Descriptor {
  const resource: Resource = {
    group: GATEWAY_API_GROUP,
    version: versions[0]!,
    resource: `${kind.toLowerCase()}s`,
    kind,
    namespaced: true,
  }
  return {
    kind,
    resource,
    versions,

    references: ({ metadata, spec: own }) => [...findReferences(own, metadata.namespace!)],

    toHost(route, view, host): Translation {
      const { placement } = view.tenant
      const namespace = route.metadata.namespace!
      const { parents, shared, walk } = resolveParents(route, view)
      const { parentRefs: _, ...own } = route['spec'] as Record<string, unknown>
      const translated = spec(own, 'spec', walk)
      if (walk.errors.length > 0) return { absent: walk.errors.join('; ') }
      if (parents.length === 0) return { absent: walk.warnings.length === 0 ? undefined : walk.warnings.join('; ') }
      const published = publishAnnotations(view, route, { host, backends: [...findReferences(own, namespace)] })
      if ('absent' in published) return published
      // A route without host names has those of the listeners, which are checked on the tenant's own Gateways.
      const hasNames = ((route as Route).spec!.hostnames?.length ?? 0) > 0
      const forbidden = !shared && hasNames ? checkPublishedHostNames(view, route) : undefined
      if (forbidden !== undefined) return { absent: forbidden }
      const claimed = shared ? claimHosts(view, route, host) : { object: route, annotations: {}, warnings: [] }
      if ('absent' in claimed) return claimed
      const narrowed = claimed.object !== route && { hostnames: (claimed.object as Route).spec!.hostnames }
      return {
        object: {
          kind,
          metadata: {
            name: placement.name(namespace, route.metadata.name!),
            namespace: placement.namespace(namespace),
          },
          spec: { parentRefs: parents.map((parent) => parent.host), ...(translated as object), ...narrowed },
        },
        annotations: { ...published.annotations, ...claimed.annotations },
        warnings: [...walk.warnings, ...claimed.warnings],
      }
    },

    buildPatch(desired, host) {
      const change = mergeDiff(host['spec'], desired['spec'])
      return change === undefined ? undefined : { type: 'merge', body: { spec: change } }
    },

    toTenant(route, host, view) {
      const hostParents = (host['status'] as { parents?: readonly Parent[] } | undefined)?.parents ?? []
      const before = (route['status'] as { parents?: readonly Parent[] } | undefined)?.parents ?? []
      const { parents, walk } = resolveParents(route, view)
      const { parentRefs: _, ...rest } = route['spec'] as Record<string, unknown>
      spec(rest, 'spec', walk)
      const parentNamespace = host.metadata.namespace!
      const found: Parent[] = []
      const findParent = createLookup(parents, (parent) => keyOf(parent.host, parentNamespace))
      const seen = new Set<ParentRef>()
      for (const one of hostParents) {
        const own = findParent(keyOf(one.parentRef, parentNamespace))?.own
        if (own === undefined || seen.has(own)) continue
        seen.add(own)
        found.push({
          ...one,
          parentRef: own,
          conditions: translateConditions(one.conditions, host, route, view.tenant, walk.renames),
        })
      }
      const namespace = route.metadata.namespace!
      const ours = new Set(parents.map(({ own }) => keyOf(own, namespace)))
      // Controllers in the virtual cluster own the remaining entries.
      const others = before.filter(({ parentRef }) => !ours.has(keyOf(parentRef, namespace)))
      const status = { parents: [...others, ...found] }
      return equalJson(status.parents, before) ? {} : { status, exact: others.length > 0 }
    },
  }
}

/** Returns a key that is equal for equivalent references, whether or not they spell out the defaults. */
function keyOf(
  { group = GATEWAY_API_GROUP, kind = 'Gateway', namespace, name, sectionName, port }: ParentRef,
  own: string,
): string {
  return JSON.stringify([group, kind, namespace ?? own, name, sectionName, port])
}

export const httpRoutes: Descriptor = createRouteDescriptor('HTTPRoute', ['v1', 'v1beta1'])
export const grpcRoutes: Descriptor = createRouteDescriptor('GRPCRoute', ['v1', 'v1alpha2'])
export const tlsRoutes: Descriptor = createRouteDescriptor('TLSRoute', ['v1', 'v1alpha3', 'v1alpha2'])
export const tcpRoutes: Descriptor = createRouteDescriptor('TCPRoute', ['v1', 'v1alpha2'])
