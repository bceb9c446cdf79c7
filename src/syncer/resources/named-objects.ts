/**
 * The host objects that rules name without a wildcard. CRDs and the Services of `hostServices` and `publishedServices` are
 * checked where they are copied.
 */
import type { ClassKind, TenantName } from '../types.ts'
import type { ClassRule } from '../policy/class-selectors.ts'
import { matches, type HostRules } from '../policy/host-rules.ts'

export const CLASS_RULE_OF = {
  IngressClass: 'ingressClasses',
  StorageClass: 'storageClasses',
  VolumeAttributesClass: 'volumeAttributesClasses',
  VolumeSnapshotClass: 'volumeSnapshotClasses',
  DeviceClass: 'deviceClasses',
  RuntimeClass: 'runtimeClasses',
  PriorityClass: 'priorityClasses',
  GatewayClass: 'gatewayClasses',
} as const satisfies Record<ClassKind, ClassRule>

export interface NamedObject {
  readonly rule: keyof HostRules
  readonly kind: ClassKind | 'Gateway' | 'CSIDriver' | 'Namespace' | 'ServiceAccount'
  /** Empty for a cluster-scoped kind. */
  readonly namespace: string
  readonly name: string
}

/** @param podNamespace the host namespace of all pods, if the placement has only one */
export function listNamedObjects(
  rules: HostRules,
  tenant: TenantName,
  podNamespace: string | undefined,
): NamedObject[] {
  const list = (rule: NamedObject['rule'], kind: NamedObject['kind'], entries: readonly string[]): NamedObject[] =>
    entries
      .filter((entry) => !entry.includes('*'))
      .map((entry) => {
        const slash = entry.indexOf('/')
        return { rule, kind, namespace: entry.slice(0, Math.max(slash, 0)), name: entry.slice(slash + 1) }
      })
  const { serviceAccount, workloadIdentity } = rules
  const hasAccount = serviceAccount !== undefined && workloadIdentity === undefined && podNamespace !== undefined
  const sources = rules.fromHost.flatMap(({ namespace = [], virtualCluster = '*/*' }) =>
    matches([virtualCluster], `${tenant.namespace}/${tenant.name}`) ? namespace : [],
  )
  // A namespace of one cluster among many need not exist until a Secret is meant for it.
  const targets = rules.kubeconfigNamespaces.filter((pattern) => !pattern.includes('{'))
  return [
    ...Object.entries(CLASS_RULE_OF).flatMap(([kind, rule]) => list(rule, kind as ClassKind, rules[rule])),
    ...list('gateways', 'Gateway', rules.gateways),
    ...list('csiDrivers', 'CSIDriver', rules.csiDrivers),
    ...list('serviceAccount', 'ServiceAccount', hasAccount ? [`${podNamespace}/${serviceAccount}`] : []),
    ...list('fromHost', 'Namespace', sources),
    ...list('kubeconfigNamespaces', 'Namespace', targets),
  ]
}
