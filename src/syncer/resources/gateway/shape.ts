/**
 * Specs of the Gateway API, which no type table has: every field that is known to mean the same on the host is in a shape. One that is
 * in none keeps the object from the host, because a filter or a limit that is left out would let through what it should not.
 *
 * Whether a listener takes a route, and whether one namespace may name another's Service, is decided by the tenant's
 * own Gateways and grants: all namespaces of a tenant may be one on the host.
 */
import type { TenantView } from '../../types.ts'

export const GROUP = 'gateway.networking.k8s.io'

/** What a tenant's object is, for references to other namespaces. */
export interface Own {
  /** @default that of the Gateway API */
  readonly group?: string
  readonly kind: string
  readonly namespace: string
}

/** One translation of a spec. */
export class Walk {
  readonly view: TenantView
  readonly own: Own
  /** Why the object cannot go to the host. */
  readonly refused: string[] = []
  /** What the host does not get of it. */
  readonly told: string[] = []
  /** ConfigMaps and Secrets that it names: `Secret/namespace/name`. */
  readonly uses = new Set<string>()

  constructor(view: TenantView, own: Own) {
    this.view = view
    this.own = own
  }
}

/** What becomes of one field; `undefined`: the host does not get it. */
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

/** An object of known fields, or a list of such. */
export function fields(shape: Shape): Part {
  const part: Part = (value, path, walk) => {
    if (Array.isArray(value)) return value.map((one, i) => part(one, `${path}[${i}]`, walk))
    const out: Record<string, unknown> = {}
    for (const [field, inner] of Object.entries(value as object)) {
      const known = Object.hasOwn(shape, field) ? shape[field] : undefined
      if (known === undefined)
        walk.refused.push(`${path}.${field} is not known to mean the same on the host: leave it out`)
      const made = known?.(inner, `${path}.${field}`, walk)
      if (made !== undefined) out[field] = made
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

/** A Service to which something is sent, with fields beside its name. */
export function backend(more: Shape = {}): Part {
  const rest = fields({ port: carried, weight: carried, ...more })
  const part: Part = (value, path, walk) => {
    if (Array.isArray(value)) return value.map((one, i) => part(one, `${path}[${i}]`, walk))
    const { group = '', kind = 'Service', name, namespace, ...others } = value as Reference
    if (group !== '' || kind !== 'Service') return refused(`names a ${kind}: name a Service`)(value, path, walk)
    const there = place(walk, path, { kind, name, namespace: namespace ?? walk.own.namespace })
    return { group, kind, ...there, ...(rest(others, path, walk) as object) }
  }
  return part
}

/** Certificates and their authorities. */
export const data: Part = (value, path, walk) => {
  if (Array.isArray(value)) return value.map((one, i) => data(one, `${path}[${i}]`, walk))
  const { group = '', kind = 'Secret', name, namespace } = value as Reference
  if (group !== '' || (kind !== 'Secret' && kind !== 'ConfigMap'))
    return refused(`names a ${kind}: name a Secret or ConfigMap`)(value, path, walk)
  return { group, kind, ...place(walk, path, { kind, name, namespace: namespace ?? walk.own.namespace }) }
}

export interface Target {
  /** @default '' */
  readonly group?: string
  readonly kind: string
  readonly namespace: string
  readonly name: string
}

/** Where the host has what is named. What may not be, or is not there, has a name that nobody else's object has. */
function place(walk: Walk, path: string, target: Target): { readonly name: string; readonly namespace?: string } {
  const { own, view } = walk
  const { placement } = view.tenant
  const { kind, namespace, name } = target
  const elsewhere = namespace !== own.namespace
  if (elsewhere && !view.granted(own, target)) {
    walk.told.push(`${path} leads nowhere: no ReferenceGrant in namespace ${namespace} lets a ${own.kind} of ${own.namespace} name ${kind} ${name}`) // prettier-ignore
    return { name: placement.sealed(own.namespace, `${namespace}.${name}`, 63) }
  }
  if (kind !== 'Service') walk.uses.add(`${kind}/${namespace}/${name}`)
  const host = kind === 'Service' ? serviceName(view, namespace, name) : placement.sealed(namespace, name)
  return {
    name: host,
    ...(elsewhere && placement.mode === 'namespaces' && { namespace: placement.namespace(namespace) }),
  }
}

export const serviceName = (view: TenantView, namespace: string, name: string): string =>
  view.hostName('Service', namespace, name) ?? view.tenant.placement.sealed(namespace, name, 63)
