/** Handles pods that set `spec.nodeName` themselves. */
import type { Node } from '../../../controllers/objects.ts'
import { tolerates } from '../../../controllers/scheduler/node-affinity.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { getReservedTaints, matches } from '../../policy/host-rules.ts'
import { isScheduledByTenant } from './binding.ts'

/**
 * These controllers keep failed pods and replace them at once. On a full node they would flood the host with failed
 * pods.
 */
const OWNERS_KEEPING_FAILED_PODS = new Set(['ReplicaSet', 'ReplicationController'])

/**
 * Whether a pod goes directly to the kubelet of its `nodeName`, which fails the pod if the node is full.
 *
 * Other pods go through the host scheduler and wait there: pods below the `privileged` level; pods placed by a tenant's
 * scheduler, which cannot see other tenants' pods; and pods whose volumes or devices must be allocated. The isolation
 * node selector and the reserved taints apply to every pod.
 *
 * @param spec the host pod's spec
 */
export function canBypassScheduler(
  pod: Pod,
  spec: PodSpec,
  node: Node,
  { isolation, rules }: Pick<TenantView, 'isolation' | 'rules'>,
): boolean {
  if (isolation.podSecurity !== 'privileged' || isScheduledByTenant(pod)) return false
  if (pod.metadata.ownerReferences?.some(({ kind }) => OWNERS_KEEPING_FAILED_PODS.has(kind)) === true) return false
  const claims = (spec.volumes ?? []).some((volume) => volume.persistentVolumeClaim !== undefined)
  if (claims || (spec.resourceClaims ?? []).length > 0) return false
  const { nodeSelector = {}, tolerations } = isolation
  if (Object.entries(nodeSelector).some(([key, value]) => node.metadata.labels?.[key] !== value)) return false
  const kept = getReservedTaints(rules)
  return (node.spec?.taints ?? []).every(
    (taint) => taint.effect === 'PreferNoSchedule' || !matches(kept, taint.key) || tolerates(tolerations, taint),
  )
}
