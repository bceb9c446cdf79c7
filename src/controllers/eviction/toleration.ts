/** How long pods tolerate the `NoExecute` taints of their nodes. Pure. */
import type { Node, Taint, Toleration } from '../objects.ts'
import { isHostTaint } from './host-taints.ts'
import { tolerates } from '../scheduler/node-affinity.ts'

/** The taints that evict pods in this cluster. Returns a shared empty list if there are none. */
export function noExecuteTaints(node: Node | undefined): readonly Taint[] {
  const taints = node?.spec?.taints
  if (taints === undefined) return NONE
  const expelling = taints.filter((taint) => taint.effect === 'NoExecute' && !isHostTaint(node!, taint))
  return expelling.length === 0 ? NONE : expelling
}

const NONE: readonly Taint[] = []

/**
 * Milliseconds that a pod may stay: 0 if it does not tolerate one of the taints, `Infinity` if it tolerates all of them
 * indefinitely. The first matching toleration counts for each taint, and the shortest of these applies.
 */
export function toleratedFor(tolerations: readonly Toleration[] | undefined, taints: readonly Taint[]): number {
  let least = Infinity
  for (const taint of taints) {
    const used = tolerations?.find((toleration) => tolerates([toleration], taint))
    if (used === undefined) return 0
    if (used.tolerationSeconds !== undefined) least = Math.min(least, Math.max(0, used.tolerationSeconds) * 1000)
  }
  return least
}
