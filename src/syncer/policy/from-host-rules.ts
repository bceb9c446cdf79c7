/** The host rule `fromHost`: which host objects are mirrored into virtual clusters. */
import { parseLabelSelector } from '../../machinery/selector/labels.ts'

export interface FromHostRule {
  /** `configmaps`, `secrets`, or a CRD name such as `clusterissuers.cert-manager.io`. */
  readonly resource: string
  /** For a CRD: its kind, and the API version in which its objects are mirrored. */
  readonly kind?: string
  readonly version?: string
  /** The host namespace to read from. Omit it for a cluster-scoped kind. */
  readonly namespace?: string
  /** A label selector. @default all objects */
  readonly selector?: string
  /** The target namespace in virtual clusters. @default the host namespace */
  readonly to?: string
  /** The virtual clusters that receive the objects, as `namespace/name`. `*` matches any string. @default all */
  readonly virtualCluster?: string
}

const CORE_RESOURCES: ReadonlySet<string> = new Set(['configmaps', 'secrets'])
const FIELDS: ReadonlySet<string> = new Set([
  'resource',
  'kind',
  'version',
  'namespace',
  'selector',
  'to',
  'virtualCluster',
])

/** @throws TypeError that names the invalid field */
export function checkFromHostRules(rules: unknown): void {
  if (!Array.isArray(rules))
    throw new TypeError('fromHost must be a list, such as [{"resource": "configmaps", "namespace": "platform"}]')
  for (const [i, rule] of (rules as unknown[]).entries()) {
    const at = `fromHost[${i}]`
    if (typeof rule !== 'object' || rule === null || Array.isArray(rule)) throw new TypeError(`${at} must be an object`)
    for (const [field, value] of Object.entries(rule)) {
      if (!FIELDS.has(field))
        throw new TypeError(`${at} has an unknown field ${field}; the fields are ${[...FIELDS].join(', ')}`)
      if (typeof value !== 'string' || value === '') throw new TypeError(`${at}: ${field} must be a non-empty string`)
    }
    const { resource = '', kind, version, namespace, selector = '', virtualCluster } = rule as Partial<FromHostRule>
    if (virtualCluster !== undefined && virtualCluster.split('/').length !== 2)
      throw new TypeError(`${at}: virtualCluster must be namespace/name, such as team-a/*`)
    if (CORE_RESOURCES.has(resource)) {
      if (namespace === undefined)
        throw new TypeError(`${at} needs the field namespace, which names the host namespace to read from`)
    } else if (!resource.includes('.') || kind === undefined || version === undefined)
      throw new TypeError(
        `${at}: resource must be configmaps, secrets, or a CRD name with kind and version, such as {"resource": "clusterissuers.cert-manager.io", "kind": "ClusterIssuer", "version": "v1"}`,
      )
    try {
      parseLabelSelector(selector)
    } catch {
      throw new TypeError(`${at}: ${JSON.stringify(selector)} is not a label selector, such as app=web`)
    }
  }
}
