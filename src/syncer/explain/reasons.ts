/**
 * Explains why a field of the host object differs from the tenant's. Specific reasons take precedence over those from
 * the field tables.
 */
import { typeTable } from '../../machinery/types/index.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { CLAIM_FIELDS } from '../resources/storage/claim.ts'
import { RESOURCE_CLAIM_FIELDS } from '../resources/resource-claim.ts'
import { ENDPOINT_SLICE_FIELDS } from '../resources/endpoint-slice.ts'
import { INGRESS_FIELDS } from '../resources/ingress.ts'
import { NETWORK_POLICY_FIELDS } from '../resources/network-policy.ts'
import { POD_FIELDS } from '../resources/pod/fields.ts'
import { SERVICE_FIELDS } from '../resources/service/service.ts'
import { shortName, type Columns, type Fields } from '../policy/fields.ts'

/** A kind's field table, and the type of the value at the path `at`. */
interface Table {
  readonly fields: Fields
  readonly type: string
  readonly at: 'spec' | ''
}

const TABLES: Partial<Readonly<Record<SyncedKind, Table>>> = {
  Pod: { fields: POD_FIELDS, type: 'io.k8s.api.core.v1.PodSpec', at: 'spec' },
  Service: { fields: SERVICE_FIELDS, type: 'io.k8s.api.core.v1.ServiceSpec', at: 'spec' },
  PersistentVolumeClaim: { fields: CLAIM_FIELDS, type: 'io.k8s.api.core.v1.PersistentVolumeClaimSpec', at: 'spec' },
  ResourceClaim: { fields: RESOURCE_CLAIM_FIELDS, type: 'io.k8s.api.resource.v1.ResourceClaimSpec', at: 'spec' },
  EndpointSlice: { fields: ENDPOINT_SLICE_FIELDS, type: 'io.k8s.api.discovery.v1.EndpointSlice', at: '' },
  NetworkPolicy: { fields: NETWORK_POLICY_FIELDS, type: 'io.k8s.api.networking.v1.NetworkPolicySpec', at: 'spec' },
  Ingress: { fields: INGRESS_FIELDS, type: 'io.k8s.api.networking.v1.IngressSpec', at: 'spec' },
}

const RENAMED_REASON = 'the referenced object has a different name on the host'
const DOWNWARD_API_REASON = 'the downward API returns the values from the virtual cluster'
const SERVICE_ACCOUNT_REASON =
  'the pod runs as a host ServiceAccount without permissions; its tokens are for the virtual cluster'
const SERVICE_LINKS_REASON = 'environment variables point to the API server and the Services of the virtual cluster'
const HOSTNAME_REASON = 'the pod keeps the hostname that it has in its virtual cluster'
const NODE_CONSTRAINTS_REASON =
  'the isolation settings, and the cordons, taints and labels in the virtual cluster, restrict the nodes of the pod'
const SELECTOR_REASON = "selectors match only the virtual cluster's own pods, by their labels on the host"

type Reason = readonly [path: RegExp, why: string]

/** The first matching pattern wins. */
const REASONS: Partial<Readonly<Record<SyncedKind, readonly Reason[]>>> = {
  Pod: [
    [/^spec\.(serviceAccount|serviceAccountName|automountServiceAccountToken)$/, SERVICE_ACCOUNT_REASON],
    [/^spec\.(hostname|hostnameOverride|setHostnameAsFQDN)$/, HOSTNAME_REASON],
    [/^spec\.(dnsPolicy|dnsConfig)\b/, 'the pod uses the DNS server of the virtual cluster'],
    [/^spec\.(schedulerName|nodeName)$/, 'the host schedules the pod'],
    [/^spec\.(priority|priorityClassName|preemptionPolicy)$/, 'the pod gets the nearest priority class that the host allows (rule priorityClasses)'],
    [/^spec\.tolerations\b/, "taints that the host administrator reserves cannot be tolerated (rule reservedTaints)"],
    [/^spec\.(nodeSelector|affinity\.nodeAffinity)\b/, NODE_CONSTRAINTS_REASON],
    [/^spec\.affinity$/, NODE_CONSTRAINTS_REASON],
    [/^spec\.(affinity|topologySpreadConstraints)\b/, SELECTOR_REASON],
    [/\.resources\.(requests|limits)\b/, 'the tenant declared this extended resource, and the host does not have it'],
    [/^spec\.runtimeClassName$/, 'the pod gets the allowed host runtime class with the same handler, or the one in spec.isolation of the VirtualCluster'],
    [/^spec\.enableServiceLinks$|\.env\[\w+\]$/, SERVICE_LINKS_REASON],
    [/\.valueFrom\.(configMap|secret)KeyRef\b/, RENAMED_REASON],
    [/\.env\[[^\]]*\]\.value(From)?\b|\.fieldRef\b/, DOWNWARD_API_REASON],
    [/\.sources\[\d+\]\.(serviceAccountToken|clusterTrustBundle|podCertificate|secret|configMap)$/, 'tokens, certificates and trust bundles of the virtual cluster are mounted from a Secret or ConfigMap'],
    [/^spec\.volumes\[[^\]]*\]\.(ephemeral|persistentVolumeClaim)$/, 'the virtual cluster creates the claims of ephemeral volumes'],
    [/^spec\.resourceClaims\b/, RENAMED_REASON],
    [/\.(name|secretName|claimName)$|^spec\.(imagePullSecrets|subdomain)\b/, RENAMED_REASON],
  ],
  VolumeSnapshot: [
    [/^spec\.source\b/, RENAMED_REASON],
    [/^spec\.volumeSnapshotClassName$/, 'the snapshot gets the default class for the driver of its claim'],
  ],
  Service: [[/^spec\.selector\b/, SELECTOR_REASON]],
  Secret: [[/^type$/, 'the host must not treat the Secret as a token of one of its own ServiceAccounts']],
  PodDisruptionBudget: [
    [/^spec\.selector\b/, SELECTOR_REASON],
    [/^spec\./, 'the host gets the pod count that the virtual cluster computed, because the workload controllers are not synced'],
  ],
  PersistentVolumeClaim: [
    [/^spec\.storageClassName$/, 'a claim without a class gets the default class'],
    [/^spec\.dataSource/, RENAMED_REASON],
  ],
  EndpointSlice: [[/^endpoints\[\d*\]$/, 'only endpoints with allowed addresses are synced (rule endpoints)']],
  NetworkPolicy: [[/^spec\b/, 'namespaces, pods and servers of the virtual cluster are translated to their host names and labels']],
} // prettier-ignore

/** Fallback reasons, by the field's column in its table. */
const COLUMN_REASONS: Readonly<Record<Exclude<keyof Columns, 'rejected'>, string>> = {
  copied: RENAMED_REASON,
  hostAssigned: 'the host assigns this field',
  served: 'the virtual cluster implements this field itself',
  allowedByRules: 'the host administrator decides which values are allowed (docs/reference/host-rules.md)',
}

/** Returns why the syncer changes the field at a path. */
export function getChangeReason(kind: SyncedKind, path: string): string {
  return REASONS[kind]?.find(([pattern]) => pattern.test(path))?.[1] ?? findTableReason(kind, path) ?? RENAMED_REASON
}

/** Returns the names of the host-assigned fields of a kind, or of its spec. */
export function getHostAssignedFields(kind: SyncedKind): readonly string[] {
  const table = TABLES[kind]
  return table?.fields[shortName(table.type)]?.hostAssigned?.split(' ') ?? []
}

function findTableReason(kind: SyncedKind, path: string): string | undefined {
  const table = TABLES[kind]
  if (table === undefined) return undefined
  const steps = path.replaceAll(/\[[^\]]*\]/g, '').split('.')
  if (table.at !== '' && steps.shift() !== table.at) return undefined
  let why: string | undefined
  let type: string | undefined = table.type
  for (const step of steps) {
    const columns: Columns | undefined = type === undefined ? undefined : table.fields[shortName(type)]
    if (columns === undefined) break
    why = getFieldReason(columns, step) ?? why
    type = typeTable.type(type!).byName.get(step)?.type
  }
  return why
}

function getFieldReason(columns: Columns, field: string): string | undefined {
  const rejected = columns.rejected?.[field]
  if (rejected !== undefined) return `the field ${rejected}`
  for (const column of Object.keys(COLUMN_REASONS) as (keyof typeof COLUMN_REASONS)[])
    if (columns[column]?.split(' ').includes(field) === true) return COLUMN_REASONS[column]
  return undefined
}
