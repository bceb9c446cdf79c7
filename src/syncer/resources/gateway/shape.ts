/**
 * Field allowlists for Gateway API specs, which the type table does not cover. A shape lists the fields that are known
 * to have the same meaning on the host. An unlisted field keeps the object off the host, because dropping a filter or a
 * limit could allow traffic that the tenant meant to block.
 *
 * The tenant's own Gateways and ReferenceGrants decide whether a listener accepts a route and whether a cross-namespace
 * reference is allowed. The host cannot decide this, because all of a tenant's namespaces may share one host namespace.
 */
import type { TenantView, Own, Target } from '../../types.ts'

export const GROUP = 'gateway.networking.k8s.io'

/** The state of one translation of a spec. */
export class Walk {
  readonly view: TenantView
  readonly own: Own
  /** The reasons why the object cannot be synced. */
  readonly refused: string[] = []
  /** Warnings about the parts that are not synced. */
  readonly told: string[] = []
  /** The ConfigMaps and Secrets that the object refers to, as `Secret/namespace/name`. */
  readonly uses = new Set<string>()

  constructor(view: TenantView, own: Own) {
    this.view = view
    this.own = own
  }
}

/** Translates one field. Returns undefined to drop it. */
export type Part = (value: unknown, path: string, walk: Walk) => unknown
export type Shape = Readonly<Record<string, Part>>

export const carried: Part = (value) => value

export const refused =
  (why: string): Part =>
  (_, path, walk) =>
    void walk.refused.push(`${path} ${why}`)

export const left =
  (why: string): Part =>
  (_, path, walk) =>
    void walk.told.push(`${path} ${why}`)

/** Translates an object, or a list of objects, whose fields are listed in `shape`. */
export function fields(shape: Shape): Part {
  const part: Part = (value, path, walk) => {
    if (Array.isArray(value)) return value.map((one, i) => part(one, `${path}[${i}]`, walk))
    const out: Record<string, unknown> = {}
    for (const [field, inner] of Object.entries(value as object)) {
      const known = Object.hasOwn(shape, field) ? shape[field] : undefined
      if (known === undefined)
        walk.refused.push(`${path}.${field} is not supported for syncing to the host: remove the field`)
      const translated = known?.(inner, `${path}.${field}`, walk)
      if (translated !== undefined) out[field] = translated
    }
    return out
  }
  return part
}

interface Reference {
  readonly group?: string
  readonly kind?: string
  readonly name: string
  readonly namespace?: string
}

/** Translates a reference to a backend Service. @param more further fields of the reference */
export function backend(more: Shape = {}): Part {
  const rest = fields({ port: carried, weight: carried, ...more })
  const part: Part = (value, path, walk) => {
    if (Array.isArray(value)) return value.map((one, i) => part(one, `${path}[${i}]`, walk))
    const { group = '', kind = 'Service', name, namespace, ...others } = value as Reference
    if (group !== '' || kind !== 'Service')
      return refused(`refers to a ${kind}: only a Service is supported`)(value, path, walk)
    const resolved = place(walk, path, { kind, name, namespace: namespace ?? walk.own.namespace })
    return { group, kind, ...resolved, ...(rest(others, path, walk) as object) }
  }
  return part
}

/** Translates a reference to a Secret or ConfigMap with a certificate or CA. */
export const data: Part = (value, path, walk) => {
  if (Array.isArray(value)) return value.map((one, i) => data(one, `${path}[${i}]`, walk))
  const { group = '', kind = 'Secret', name, namespace } = value as Reference
  if (group !== '' || (kind !== 'Secret' && kind !== 'ConfigMap'))
    return refused(`refers to a ${kind}: only a Secret or ConfigMap is supported`)(value, path, walk)
  return { group, kind, ...place(walk, path, { kind, name, namespace: namespace ?? walk.own.namespace }) }
}

/** Returns the host name of a target. A forbidden or missing target gets a name that no foreign object has. */
function place(walk: Walk, path: string, target: Target): { readonly name: string; readonly namespace?: string } {
  const { own, view } = walk
  const { placement } = view.tenant
  const { kind, namespace, name } = target
  const isCrossNamespace = namespace !== own.namespace
  if (isCrossNamespace && !view.granted(own, target)) {
    walk.told.push(`${path} is not resolved: no ReferenceGrant in namespace ${namespace} allows a ${own.kind} in ${own.namespace} to refer to ${kind} ${name}`) // prettier-ignore
    return { name: placement.sealed(own.namespace, `${namespace}.${name}`, 63) }
  }
  if (kind !== 'Service') walk.uses.add(`${kind}/${namespace}/${name}`)
  const host = kind === 'Service' ? serviceName(view, namespace, name) : placement.sealed(namespace, name)
  return {
    name: host,
    ...(isCrossNamespace && placement.mode === 'namespaces' && { namespace: placement.namespace(namespace) }),
  }
}

export const serviceName = (view: TenantView, namespace: string, name: string): string =>
  view.hostName('Service', namespace, name) ?? view.tenant.placement.sealed(namespace, name, 63)
