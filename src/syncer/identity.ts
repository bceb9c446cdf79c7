/** The labels and annotations by which host objects are recognised: written and read here only. */
import type { KubeObject, StringMap } from '../machinery/object.ts'
import type { Tenant } from './types.ts'

/** Keys of this domain say whose host objects are. */
export const DOMAIN = 'tenantry.dev'

export const labels = {
  /** On every host object that a syncer made; informers select by it. */
  managedBy: `${DOMAIN}/managed-by`,
  /** The id of the virtual cluster's state: see manager/state/identify.ts. */
  cluster: `${DOMAIN}/cluster-uid`,
} as const

export const annotations = {
  cluster: `${DOMAIN}/cluster`,
  namespace: `${DOMAIN}/namespace`,
  name: `${DOMAIN}/name`,
  uid: `${DOMAIN}/uid`,
  /** In which form the object was made. Absent: as release 0.1.0 did, with the tenant's keys and names as they are. */
  form: `${DOMAIN}/form`,
  /** Revision of the tenant's object when it was carried: a state that is older does not know of it. */
  revision: `${DOMAIN}/revision`,
  /** Hash of what was last applied. */
  applied: `${DOMAIN}/applied`,
  /** Hashes of the parts of that which others may change, too: see translate/last-applied.ts. */
  parts: `${DOMAIN}/parts`,
  /** Keys of the tenant's labels and annotations on host objects of the first form. */
  managedLabels: `${DOMAIN}/managed-labels`,
  managedAnnotations: `${DOMAIN}/managed-annotations`,
  owner: `${DOMAIN}/owner`,
  /** On a tenant's Node or ServiceCIDR that shows one of the host. */
  view: `${DOMAIN}/view`,
} as const

/** A tenant's object that shows one of the host has the label {@link annotations.view} with this value: see from-host/objects.ts. */
export const SHOWN = 'shown'

export const isShown = ({ metadata }: KubeObject): boolean => metadata.labels?.[annotations.view] === SHOWN

export const MANAGER = 'tenantry'

/** Selects every host object of any tenant. */
export const MANAGED_SELECTOR = `${labels.managedBy}=${MANAGER}`

/** Whose a host object is. */
export interface Identity {
  readonly tenant: string
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

/** Reads the identity of a host object; `undefined` when it is not ours. */
export function identityOf(host: KubeObject): Identity | undefined {
  const { labels: l, annotations: a } = host.metadata
  if (l === undefined || a === undefined || l[labels.managedBy] !== MANAGER) return undefined
  const tenant = l[labels.cluster]
  const name = a[annotations.name]
  const uid = a[annotations.uid]
  if (tenant === undefined || name === undefined || uid === undefined) return undefined
  return { tenant, namespace: a[annotations.namespace] ?? '', name, uid }
}

/** The labels and annotations that say whose the host object of `source` is. */
export function marks(
  source: KubeObject,
  tenant: Tenant,
): { readonly labels: StringMap; readonly annotations: StringMap } {
  const own: StringMap = {
    [annotations.cluster]: `${tenant.namespace}/${tenant.name}`,
    [annotations.name]: source.metadata.name!,
    [annotations.uid]: source.metadata.uid!,
  }
  if (source.metadata.namespace !== undefined) own[annotations.namespace] = source.metadata.namespace
  const controller = source.metadata.ownerReferences?.find((o) => o.controller === true)
  if (controller !== undefined) own[annotations.owner] = `${controller.kind}/${controller.name}`
  return { labels: { [labels.managedBy]: MANAGER, [labels.cluster]: tenant.uid }, annotations: own }
}
