/** Combines a VirtualCluster's own spec with the defaults of its class. escalation/class-expressions.ts does the same in CEL. */
import { parseJson } from '../../machinery/codec/json.ts'
import { equalJson } from '../../machinery/equality.ts'
import { isObject } from '../../machinery/json-value.ts'
import { virtualClusterCrd } from './crd.ts'
import { listFields, selectFields } from './fields.ts'
import {
  CLUSTER_NAME_LABEL,
  type ClassDefaults,
  type VirtualCluster,
  type VirtualClusterSpec,
} from './virtual-cluster.ts'

export interface FieldSchema {
  readonly [keyword: string]: unknown
  readonly properties?: Readonly<Record<string, FieldSchema>>
  readonly items?: FieldSchema
  readonly additionalProperties?: FieldSchema
  readonly 'x-kubernetes-validations'?: readonly { readonly rule: string }[]
}

type Fields = Readonly<Record<string, unknown>>

/** The schemas of the fields of a VirtualCluster's spec. */
export const SPEC_FIELDS: Readonly<Record<string, FieldSchema>> =
  virtualClusterCrd['spec'].versions[0].schema.openAPIV3Schema.properties.spec.properties

/** The fields that are merged key by key. An own value replaces any other field of the class as a whole. */
export const SECTIONS: readonly string[] = Object.keys(selectFields(SPEC_FIELDS, 'class', 'merge', 'suggest'))

const CREATION_FIELDS = listFields('class', 'creation')
const UNINHERITED_FIELDS = listFields('class', 'creation', 'suggest')

export const EXPOSE_METHODS: readonly string[] = ['loadBalancer', 'nodePort', 'ingress', 'gateway']
export const AUTHENTICATION_FIELDS: readonly string[] = ['authentication', 'authenticationFrom']

/** Lists the fields, separated by commas, that take precedence over the class although they have the CRD's default value. */
export const OWN_FIELDS_ANNOTATION = 'tenantry.dev/own-fields'
const LAST_APPLIED_ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration'

/** Returns the spec that is in force. @param defaults @default those of the class version in the status */
export function getEffectiveSpec(
  object: VirtualCluster,
  defaults: ClassDefaults | undefined = object.status?.class?.defaults,
): VirtualClusterSpec {
  if (defaults === undefined) return object.spec
  const spec: Record<string, unknown> = { ...object.spec }
  for (const [field, value] of Object.entries(selectInherited(object, substituteNames(object, defaults)))) {
    if (!isOwn(object, field)) spec[field] = value
    else if (SECTIONS.includes(field)) spec[field] = { ...(value as Fields), ...(spec[field] as Fields) }
  }
  return spec as unknown as VirtualClusterSpec
}

/** Lists the fields, and the keys of sections, that do not follow the class because the spec has another value. */
export function listOverrides(object: VirtualCluster, defaults: ClassDefaults): string[] {
  const spec: Fields = { ...getEffectiveSpec(object, defaults) }
  const wanted: Fields = omit(substituteNames(object, defaults), CREATION_FIELDS)
  return Object.entries(wanted).flatMap(([field, value]) => {
    const own = spec[field]
    if (!SECTIONS.includes(field) || !isObject(own)) return equalJson(own, value) ? [] : [field]
    return Object.entries(value as Fields).flatMap(([key, one]) =>
      equalJson(own[key], one) ? [] : [`${field}.${key}`],
    )
  })
}

/** Returns the values that a new virtual cluster takes from its class once and that its spec does not have yet. */
export function selectCreationFields(object: VirtualCluster, defaults: ClassDefaults): Fields {
  const spec: Fields = { ...object.spec }
  const applicable = omit(defaults, [
    ...(object.metadata.labels?.[CLUSTER_NAME_LABEL] === undefined ? [] : listFields('clusterApi', false)),
    // The range needs the node agent, which runs only on the nodes of the host.
    ...(object.spec.nodes === 'own' ? ['serviceCIDR'] : []),
  ])
  return Object.fromEntries(
    Object.entries(applicable).filter(
      ([field, value]) => CREATION_FIELDS.includes(field) && value !== spec[field] && !isOwn(object, field),
    ),
  )
}

/** Returns the spec without the fields that follow the class although the CRD's default has given them a value. */
export function selectOwnSpec(object: VirtualCluster): Fields {
  const followers = Object.keys(object.spec).filter(
    (field) => !CREATION_FIELDS.includes(field) && !isOwn(object, field),
  )
  return omit(object.spec, followers)
}

/** These fields neither confine a tenant nor weaken what a class confines. */
const INDEPENDENT_FIELDS = [...CREATION_FIELDS, ...listFields('escalation', 'free', 'granted')].filter(
  (field) => field !== 'className',
)

/** Returns the class name and the fields that the escalation policy admits only together with that class. */
export function selectClassBoundFields(spec: Partial<VirtualClusterSpec>): Fields {
  return omit(spec, spec.className === '' ? [...INDEPENDENT_FIELDS, 'className'] : INDEPENDENT_FIELDS)
}

/** Returns a manifest in which no class replaces the fields that it sets. */
export function markOwnFields<T extends Pick<VirtualCluster, 'metadata'> & { readonly spec: object }>(manifest: T): T {
  const fields = Object.entries(manifest.spec).flatMap(([field, value]) => (isCrdDefault(field, value) ? [field] : []))
  if (fields.length === 0) return manifest
  const annotations = { ...manifest.metadata.annotations, [OWN_FIELDS_ANNOTATION]: fields.join() }
  return { ...manifest, metadata: { ...manifest.metadata, annotations } }
}

/** Returns the annotations of a backup that replace the managed fields of the VirtualCluster, which a backup lacks. */
export function recordOwnFields(object: VirtualCluster): VirtualCluster['metadata']['annotations'] {
  const spec = Object.fromEntries(Object.entries(object.spec).filter(([field]) => isOwn(object, field)))
  return markOwnFields({ metadata: {} as VirtualCluster['metadata'], spec }).metadata.annotations
}

/** Leaves out the defaults that apply only at creation, and those that the cluster's own fields exclude. */
function selectInherited({ spec }: VirtualCluster, defaults: ClassDefaults): Fields {
  const inherited = omit(defaults, [
    ...UNINHERITED_FIELDS,
    ...(hasAny(spec, AUTHENTICATION_FIELDS) ? AUTHENTICATION_FIELDS : []),
    ...(spec.nodes === 'own' ? ['isolation'] : []),
  ])
  if (defaults.expose === undefined || !hasAny(spec.expose ?? {}, EXPOSE_METHODS)) return inherited
  // The proxy of a class describes the method of that class.
  const method = EXPOSE_METHODS.find((one) => hasAny(defaults.expose!, [one]))
  const keepsProxy = method === undefined || hasAny(spec.expose!, [method])
  return { ...inherited, expose: omit(defaults.expose, keepsProxy ? EXPOSE_METHODS : [...EXPOSE_METHODS, 'proxy']) }
}

/** Each virtual cluster needs its own host name. */
function substituteNames({ metadata: { name, namespace } }: VirtualCluster, defaults: ClassDefaults): ClassDefaults {
  if (defaults.expose === undefined) return defaults
  const text = JSON.stringify(defaults.expose).replaceAll('{name}', name!).replaceAll('{namespace}', namespace!)
  return { ...defaults, expose: parseJson(text) as typeof defaults.expose }
}

const hasAny = (object: object, fields: readonly string[]): boolean => fields.some((field) => field in object)

const omit = (object: object, fields: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(object).filter(([field]) => !fields.includes(field)))

const isCrdDefault = (field: string, value: unknown): boolean =>
  value !== undefined && value === SPEC_FIELDS[field]?.['default']

/**
 * Whether the author of a VirtualCluster set a field. The API server fills in the CRD's defaults before anything sees the
 * object, so only the records of the client show that such a value was written.
 */
function isOwn({ spec, metadata }: VirtualCluster, field: string): boolean {
  const value = spec[field as keyof VirtualClusterSpec]
  if (!isCrdDefault(field, value)) return value !== undefined
  const { annotations = {}, managedFields = [] } = metadata
  return (
    (annotations[OWN_FIELDS_ANNOTATION] ?? '').split(',').some((name) => name.trim() === field) ||
    hasMember(parseOrIgnore(annotations[LAST_APPLIED_ANNOTATION]), 'spec', field) ||
    managedFields.some((entry) => isApplyEntry(entry) && hasMember(entry['fieldsV1'], 'f:spec', `f:${field}`))
  )
}

/** Whether server-side apply wrote an entry of `managedFields`. */
export function isApplyEntry(entry: unknown): entry is Fields {
  return isObject(entry) && entry['operation'] === 'Apply'
}

function hasMember(value: unknown, outer: string, inner: string): boolean {
  return isObject(value) && isObject(value[outer]) && inner in value[outer]
}

function parseOrIgnore(text = '{}'): unknown {
  try {
    return parseJson(text)
  } catch {
    // Users can write any text into the annotation.
    return undefined
  }
}
