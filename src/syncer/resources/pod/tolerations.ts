/** Translates tolerations. A tenant cannot tolerate the taints that the host administrator reserves. */
import { matches } from '../../policy/host-rules.ts'
import type { Toleration } from '../../policy/isolation.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'
import { ITEM_STEPS } from '../../translate/budget.ts'

const WILDCARD_COST: Cost = {
  cause: 'expanding each toleration without a key in spec.tolerations',
  fix: 'use one such toleration',
}

/** Taints that Kubernetes adds from node conditions. A wildcard toleration covers them even while no node has them. */
const NODE_CONDITION_TAINTS = [
  'not-ready',
  'unreachable',
  'disk-pressure',
  'memory-pressure',
  'pid-pressure',
  'network-unavailable',
].map((name) => `node.kubernetes.io/${name}`)

/** Whether a toleration has no key, and so matches every taint. */
export function isWildcardToleration({ key = '' }: Toleration): boolean {
  return key === ''
}

/**
 * Removes tolerations of reserved taints, and expands a wildcard toleration into one for each unreserved taint.
 *
 * @param reserved patterns of the reserved taint keys
 * @param taints keys of the taints on the host's nodes
 */
export function translateTolerations(
  own: readonly Toleration[],
  reserved: readonly string[],
  taints: readonly string[],
): { readonly tolerations: readonly Toleration[]; readonly warnings: readonly string[] } {
  const tolerations: Toleration[] = []
  const warnings: string[] = []
  for (const one of own) {
    if (isWildcardToleration(one)) {
      chargeWork((NODE_CONDITION_TAINTS.length + taints.length) * 8 * ITEM_STEPS, WILDCARD_COST)
      const open = [...new Set([...NODE_CONDITION_TAINTS, ...taints])].filter((key) => !matches(reserved, key)).sort()
      const kept = taints.filter((key) => matches(reserved, key) && !isAutomaticTaint(key))
      tolerations.push(...open.map((key) => ({ ...one, key })))
      if (kept.length > 0)
        warnings.push(
          `spec.tolerations do not apply to taints that the host administrator reserves (rule reservedTaints): ${kept.join(', ')}`,
        )
    } else if (!matches(reserved, one.key!)) tolerations.push(one)
    // Every DaemonSet pod has the automatic tolerations, so they get no warning. The host scheduler reports the taint
    // if it matters.
    else if (!isAutomaticTaint(one.key!))
      warnings.push(
        `the toleration of ${one.key} is not synced: the host administrator reserves this taint (rule reservedTaints)`,
      )
  }
  return { tolerations, warnings: warnings.length > 1 ? [...new Set(warnings)] : warnings }
}

function isAutomaticTaint(key: string): boolean {
  return key.startsWith('node.kubernetes.io/')
}
