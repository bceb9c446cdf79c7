/**
 * The labels and annotations that tie a host object to its tenant object. They are stored on hosts, and the manager
 * and the CLI use some of them too, so their names and values must not change.
 */
import type { KubeObject, StringMap } from '../machinery/object.ts'

/** The prefix of all label and annotation keys that Tenantry owns. */
export const DOMAIN = 'tenantry.dev'

export const labels = {
  /** Set on every host object that a syncer creates. Host informers select by it. */
  managedBy: `${DOMAIN}/managed-by`,
  /** The id of the virtual cluster's state: see manager/state/identify.ts. */
  cluster: `${DOMAIN}/cluster-uid`,
  /** The shard of the virtual cluster, which only replicas write: see host/shards.ts. */
  shard: `${DOMAIN}/shard`,
  /** Marks a ConfigMap that reserves host names: see lifecycle/ingress-hosts-record.ts. */
  reservesHostNames: `${DOMAIN}/reserves-host-names`,
} as const

export const annotations = {
  cluster: `${DOMAIN}/cluster`,
  namespace: `${DOMAIN}/namespace`,
  name: `${DOMAIN}/name`,
  uid: `${DOMAIN}/uid`,
  /** The format version of the host object. Absent in the legacy format, which keeps the tenant's keys and names. */
  form: `${DOMAIN}/form`,
  /** The tenant object's resourceVersion when it was synced. A stored state with a lower revision is out of date. */
  revision: `${DOMAIN}/revision`,
  /** The most that the tenant object has counted in the quota, as `name=amount,…`: see work/host-quota.ts. */
  quotaUsage: `${DOMAIN}/quota-usage`,
  /** Hash of the last applied configuration. */
  applied: `${DOMAIN}/applied`,
  /** Hashes of the parts that others may change too: see translate/last-applied.ts. */
  parts: `${DOMAIN}/parts`,
  /** Keys of the tenant's labels and annotations on host objects in the legacy format. */
  managedLabels: `${DOMAIN}/managed-labels`,
  managedAnnotations: `${DOMAIN}/managed-annotations`,
  owner: `${DOMAIN}/owner`,
  /** Marks a tenant object, such as a Node or ServiceCIDR, that mirrors a host object. */
  view: `${DOMAIN}/view`,
} as const

/** The value of the `tenantry.dev/view` label on objects that are copied from the host: see from-host/objects.ts. */
export const FROM_HOST_LABEL_VALUE = 'shown'

export const isCopiedFromHost = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.[annotations.view] === FROM_HOST_LABEL_VALUE

export const MANAGED_BY_VALUE = 'tenantry'

/** Selects every host object of any tenant. */
export const MANAGED_SELECTOR = `${labels.managedBy}=${MANAGED_BY_VALUE}`

/** The tenant object that a host object belongs to. */
export interface Identity {
  readonly tenant: string
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

/** Reads the identity of a host object. Returns undefined if no syncer manages the object. */
export function identityOf(host: KubeObject): Identity | undefined {
  const { labels: l, annotations: a } = host.metadata
  if (l === undefined || a === undefined || l[labels.managedBy] !== MANAGED_BY_VALUE) return undefined
  const tenant = l[labels.cluster]
  const name = a[annotations.name]
  const uid = a[annotations.uid]
  if (tenant === undefined || name === undefined || uid === undefined) return undefined
  return { tenant, namespace: a[annotations.namespace] ?? '', name, uid }
}

/** Builds the labels and annotations that identify the host object of `source`. */
export function buildIdentityMetadata(
  source: KubeObject,
  tenant: { readonly uid: string; readonly namespace: string; readonly name: string },
): { readonly labels: StringMap; readonly annotations: StringMap } {
  const own: StringMap = {
    [annotations.cluster]: `${tenant.namespace}/${tenant.name}`,
    [annotations.name]: source.metadata.name!,
    [annotations.uid]: source.metadata.uid!,
  }
  if (source.metadata.namespace !== undefined) own[annotations.namespace] = source.metadata.namespace
  const controller = source.metadata.ownerReferences?.find((o) => o.controller === true)
  if (controller !== undefined) own[annotations.owner] = `${controller.kind}/${controller.name}`
  return { labels: { [labels.managedBy]: MANAGED_BY_VALUE, [labels.cluster]: tenant.uid }, annotations: own }
}

/** On the copy of a generated Secret: the resourceVersion of the host's Secret. */
export const SOURCE_VERSION_ANNOTATION = `${DOMAIN}/source-version`

/** On the copy of a generated Secret: the keys of the labels and annotations that came from the host, as JSON. All others are the tenant's. */
export const COPIED_KEYS_ANNOTATION = `${DOMAIN}/copied-keys`
