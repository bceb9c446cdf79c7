/** Rules for objects of the host that virtual clusters show. */
import { parseLabelSelector } from '../../machinery/selector/labels.ts'

export interface ShownRule {
  /** `configmaps`, `secrets`, or the name of a definition: `clusterissuers.cert-manager.io`. */
  readonly resource: string
  /** Of a definition: its kind, and the version in which its objects are shown. */
  readonly kind?: string
  readonly version?: string
  /** Where they are on the host. @default nowhere: the kind has no namespaces */
  readonly namespace?: string
  /** Labels that they have. @default all are shown */
  readonly selector?: string
  /** The namespace in virtual clusters. @default the same as on the host */
  readonly to?: string
  /** The one that shows them, as `namespace/name`; `*` stands for any text. @default all */
  readonly virtualCluster?: string
}

const CORE: ReadonlySet<string> = new Set(['configmaps', 'secrets'])
const FIELDS: ReadonlySet<string> = new Set([
  'resource',
  'kind',
  'version',
  'namespace',
  'selector',
  'to',
  'virtualCluster',
])

/** @throws TypeError that says what is wrong */
export function checkShownRules(rules: unknown): void {
  if (!Array.isArray(rules))
    throw new TypeError('fromHost is a list, such as [{"resource": "configmaps", "namespace": "platform"}]')
  for (const [i, rule] of (rules as unknown[]).entries()) {
    const at = `fromHost[${i}]`
    if (typeof rule !== 'object' || rule === null || Array.isArray(rule)) throw new TypeError(`${at} is an object`)
    for (const [field, value] of Object.entries(rule)) {
      if (!FIELDS.has(field)) throw new TypeError(`${at} has no ${field}; there are ${[...FIELDS].join(', ')}`)
      if (typeof value !== 'string' || value === '') throw new TypeError(`${at}: ${field} is a text`)
    }
    const { resource = '', kind, version, namespace, selector = '', virtualCluster } = rule as Partial<ShownRule>
    if (virtualCluster !== undefined && virtualCluster.split('/').length !== 2)
      throw new TypeError(`${at}: virtualCluster is a name with its namespace, such as team-a/*`)
    if (CORE.has(resource)) {
      if (namespace === undefined) throw new TypeError(`${at} needs the namespace on the host`)
    } else if (!resource.includes('.') || kind === undefined || version === undefined)
      throw new TypeError(
        `${at}: resource is configmaps, secrets or a definition with kind and version, such as {"resource": "clusterissuers.cert-manager.io", "kind": "ClusterIssuer", "version": "v1"}`,
      )
    try {
      parseLabelSelector(selector)
    } catch {
      throw new TypeError(`${at}: ${JSON.stringify(selector)} is no selector of labels, such as app=web`)
    }
  }
}
