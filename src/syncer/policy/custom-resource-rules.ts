/** The host rule `customResources`: which of the host's custom resources tenants may use. */
import { isObject } from '../../machinery/json-value.ts'

/** Maps a field path, such as `spec.secretName`, to the kind of object that the field names. */
type ReferencePaths = Readonly<Record<string, string>>

export interface CustomRule {
  readonly kind: string
  /** The CRD's scope. A cluster-scoped object gets a tenant-specific name on the host. @default 'Namespaced' */
  readonly scope?: 'Namespaced' | 'Cluster'
  /** The API version in which objects are written to the host. */
  readonly version: string
  /** Objects that are synced along with the resource: `Secret`, `ConfigMap`, `Service`, or another CRD in this rule. */
  readonly reads?: ReferencePaths
  /** Secrets that the host's controller generates for the resource. They are copied to the tenant. */
  readonly makes?: ReferencePaths
  /** Names that refer to an object of the host itself, such as a shared issuer. `*` matches any string. */
  readonly shared?: readonly string[]
  /** Virtual clusters that may use the resource, as `namespace/name`. `*` matches any string. @default all */
  readonly virtualClusters?: readonly string[]
}

/** Rules by CRD name, such as `certificates.cert-manager.io`. */
export type CustomRules = Readonly<Record<string, CustomRule>>

const CRD_NAME_PATTERN = /^[a-z][a-z0-9-]*(\.[a-z0-9-]+)+$/
const FIELD_PATH_PATTERN = /^[A-Za-z]\w*(\.\w+)+$/
const CORE_KINDS: ReadonlySet<string> = new Set(['Secret', 'ConfigMap', 'Service'])
const FIELDS: ReadonlySet<string> = new Set(['kind', 'version', 'scope', 'reads', 'makes', 'shared', 'virtualClusters'])

const CLUSTER_LIST_MESSAGE = 'must be a list of namespace/name patterns, such as ["team-a/*"]'
const isClusterList = (value: unknown): boolean =>
  Array.isArray(value) && value.every((one) => typeof one === 'string' && one.split('/').length === 2)

/** @throws TypeError that names the invalid field */
export function checkCustomRules(rules: unknown): void {
  if (!isObject(rules))
    throw new TypeError(
      'customResources must map CRD names to rules, such as {"certificates.cert-manager.io": {"kind": "Certificate", "version": "v1"}}',
    )
  for (const [definition, rule] of Object.entries(rules)) {
    const at = `customResources: ${definition}`
    if (!CRD_NAME_PATTERN.test(definition))
      throw new TypeError(`${at} is not a CRD name, such as certificates.cert-manager.io`)
    if (!isObject(rule) || typeof rule['kind'] !== 'string' || typeof rule['version'] !== 'string')
      throw new TypeError(`${at} needs a kind and a version, such as {"kind": "Certificate", "version": "v1"}`)
    const other = Object.keys(rule).find((field) => !FIELDS.has(field))
    if (other !== undefined)
      throw new TypeError(`${at} has an unknown field ${other}; the fields are ${[...FIELDS].join(', ')}`)
    const { scope = 'Namespaced', reads = {}, makes = {}, shared = [], virtualClusters = [] } = rule
    if (scope !== 'Namespaced' && scope !== 'Cluster') throw new TypeError(`${at}: scope must be Namespaced or Cluster`)
    // The host's controller would write the Secret to its own namespace.
    if (scope === 'Cluster' && isObject(makes) && Object.keys(makes).length > 0)
      throw new TypeError(`${at}: makes is allowed only for namespaced kinds`)
    if (!Array.isArray(shared) || shared.some((one) => typeof one !== 'string'))
      throw new TypeError(`${at}: shared must be a list of strings`)
    if (!isClusterList(virtualClusters)) throw new TypeError(`${at}: virtualClusters ${CLUSTER_LIST_MESSAGE}`)
    for (const [what, names] of Object.entries({ reads, makes })) {
      if (!isObject(names))
        throw new TypeError(`${at}: ${what} must map field paths to kinds, such as {"spec.secretName": "Secret"}`)
      for (const [path, target] of Object.entries(names)) {
        if (!FIELD_PATH_PATTERN.test(path))
          throw new TypeError(`${at}: ${path} is not a field path, such as spec.secretName`)
        const known =
          what === 'makes'
            ? target === 'Secret'
            : CORE_KINDS.has(target as string) || Object.hasOwn(rules, target as string)
        if (!known)
          throw new TypeError(
            what === 'makes'
              ? `${at}: ${path} in makes must name a Secret`
              : `${at}: ${path} names ${String(target)}; it must be Secret, ConfigMap, Service or another CRD in customResources`,
          )
      }
    }
  }
}
