/** Pods that name their node themselves. */
import type { Node } from '../../../controllers/objects.ts'
import { tolerates } from '../../../controllers/scheduler/node-affinity.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { keptTaints, matches } from '../../policy/host-rules.ts'
import { isPlacedHere } from './binding.ts'

/** They keep pods that have failed and make others at once: where there is no room, the host would be full of them. */
const KEEPING = new Set(['ReplicaSet', 'ReplicationController'])

/**
 * Whether a pod goes straight to the kubelet of the node that it names, which fails it where it has no room for it. All others
 * go by the host's scheduler, and wait there: pods of those who are not trusted with nodes; those that a scheduler of the
 * tenant's own has placed, which knows nothing of others' pods; and those whose volumes or devices somebody has to choose. The
 * nodes of its isolation, and taints of the host's operator, hold for everybody.
 *
 * @param spec for the host
 */
export function isStraight(
  { metadata, spec: own }: KubeObject,
  spec: PodSpec,
  node: Node,
  { walls, rules }: Pick<TenantView, 'walls' | 'rules'>,
): boolean {
  if (walls.podSecurity !== 'privileged' || isPlacedHere({ metadata, spec: own })) return false
  if (metadata.ownerReferences?.some(({ kind }) => KEEPING.has(kind)) === true) return false
  const claims = (spec.volumes ?? []).some((volume) => volume.persistentVolumeClaim !== undefined)
  if (claims || (spec.resourceClaims ?? []).length > 0) return false
  const { nodeSelector = {}, tolerations } = walls
  if (Object.entries(nodeSelector).some(([key, value]) => node.metadata.labels?.[key] !== value)) return false
  const kept = keptTaints(rules)
  return (node.spec?.taints ?? []).every(
    (taint) => taint.effect === 'PreferNoSchedule' || !matches(kept, taint.key) || tolerates(tolerations, taint),
  )
}
