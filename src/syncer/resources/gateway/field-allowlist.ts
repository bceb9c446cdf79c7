/**
 * Field allowlists for Gateway API specs, which the type table does not cover. A shape lists the fields that are known
 * to have the same meaning on the host. An unlisted field keeps the object off the host, because dropping a filter or a
 * limit could allow traffic that the tenant meant to block.
 *
 * The tenant's own Gateways and ReferenceGrants decide whether a listener accepts a route and whether a cross-namespace
 * reference is allowed. The host cannot decide this, because all of a tenant's namespaces may share one host namespace.
 */
import type { TenantView, ReferenceSource, ReferenceTarget } from '../../types.ts'
import type { Rename } from './status.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'
import { ITEM_STEPS } from '../../translate/budget.ts'

const FIELDS_COST: Cost = {
  cause: 'translating the fields of spec',
  fix: 'use fewer rules, listeners or references, or split the object',
}

export const GATEWAY_API_GROUP = 'gateway.networking.k8s.io'

/** A message repeats the path, which a tenant's own CRD lets grow with the nesting of lists. */
const chargeField = (path: string): void => chargeWork(ITEM_STEPS + path.length, FIELDS_COST)

/** The state of one translation of a spec. */
export class SpecTranslation {
  readonly view: TenantView
  readonly source: ReferenceSource
  /** The reasons why the object cannot be synced. */
  readonly errors: string[] = []
  /** Warnings about the parts that are not synced. */
  readonly warnings: string[] = []
  /** The ConfigMaps and Secrets that the object refers to, as `Secret/namespace/name`. */
  readonly uses = new Set<string>()
  /** Every object that the spec refers to. */
  readonly renames: Rename[] = []

  constructor(view: TenantView, own: ReferenceSource) {
    this.view = view
    this.source = own
  }
}

/** Translates one field. Returns undefined to drop it. */
export type FieldTranslator = (value: unknown, path: string, walk: SpecTranslation) => unknown
export type Shape = Readonly<Record<string, FieldTranslator>>

export const copyField: FieldTranslator = (value) => value

export const rejectField =
  (why: string): FieldTranslator =>
  (_, path, walk) =>
    void walk.errors.push(`${path} ${why}`)

export const dropField =
  (why: string): FieldTranslator =>
  (_, path, walk) =>
    void walk.warnings.push(`${path} ${why}`)

/** Translates an object, or a list of objects, whose fields are listed in `shape`. */
export function allowFields(shape: Shape): FieldTranslator {
  const part: FieldTranslator = (value, path, walk) => {
    chargeField(path)
    if (Array.isArray(value)) return value.map((one, i) => part(one, `${path}[${i}]`, walk))
    const out: Record<string, unknown> = {}
    for (const [field, inner] of Object.entries(value as object)) {
      chargeWork(path.length, FIELDS_COST)
      const known = Object.hasOwn(shape, field) ? shape[field] : undefined
      if (known === undefined)
        walk.errors.push(`${path}.${field} is not supported for syncing to the host: remove the field`)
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
export function translateBackendRef(more: Shape = {}): FieldTranslator {
  const rest = allowFields({ port: copyField, weight: copyField, ...more })
  const part: FieldTranslator = (value, path, walk) => {
    chargeField(path)
    if (Array.isArray(value)) return value.map((one, i) => part(one, `${path}[${i}]`, walk))
    const { group = '', kind = 'Service', name, namespace, ...others } = value as Reference
    if (group !== '' || kind !== 'Service')
      return rejectField(`refers to a ${kind}: only a Service is supported`)(value, path, walk)
    const resolved = resolveTarget(walk, path, { kind, name, namespace: namespace ?? walk.source.namespace })
    return { group, kind, ...resolved, ...(rest(others, path, walk) as object) }
  }
  return part
}

/** Translates a reference to a Secret or ConfigMap with a certificate or CA. */
export const translateCertificateRef: FieldTranslator = (value, path, walk) => {
  chargeField(path)
  if (Array.isArray(value)) return value.map((one, i) => translateCertificateRef(one, `${path}[${i}]`, walk))
  const { group = '', kind = 'Secret', name, namespace } = value as Reference
  if (group !== '' || (kind !== 'Secret' && kind !== 'ConfigMap'))
    return rejectField(`refers to a ${kind}: only a Secret or ConfigMap is supported`)(value, path, walk)
  return { group, kind, ...resolveTarget(walk, path, { kind, name, namespace: namespace ?? walk.source.namespace }) }
}

/** Returns the host name of a target. A forbidden or missing target gets a name that no foreign object has. */
function resolveTarget(
  walk: SpecTranslation,
  path: string,
  target: ReferenceTarget,
): { readonly name: string; readonly namespace?: string } {
  const { source: own, view } = walk
  const { placement } = view.tenant
  const { kind, namespace, name } = target
  const isCrossNamespace = namespace !== own.namespace
  if (isCrossNamespace && !view.isGranted(own, target)) {
    walk.warnings.push(
      `${path} is not resolved: no ReferenceGrant in namespace ${namespace} allows a ${own.kind} in ${own.namespace} to refer to ${kind} ${name}`,
    )
    const unresolved = placement.sealedName(own.namespace, `${namespace}.${name}`, 63)
    walk.renames.push({ host: { namespace: placement.namespace(own.namespace), name: unresolved }, own: target })
    return { name: unresolved }
  }
  if (kind !== 'Service') walk.uses.add(`${kind}/${namespace}/${name}`)
  const host = kind === 'Service' ? getServiceHostName(view, namespace, name) : placement.sealedName(namespace, name)
  walk.renames.push({ host: { namespace: placement.namespace(namespace), name: host }, own: target })
  return {
    name: host,
    ...(isCrossNamespace && placement.mode === 'namespaces' && { namespace: placement.namespace(namespace) }),
  }
}

export const getServiceHostName = (view: TenantView, namespace: string, name: string): string =>
  view.hostName('Service', namespace, name) ?? view.tenant.placement.sealedName(namespace, name, 63)
