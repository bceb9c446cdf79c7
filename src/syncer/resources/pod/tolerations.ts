/** Tolerations of tenants on the host: none reaches nodes that its operator keeps. */
import { matches } from '../../policy/host-rules.ts'

export interface Toleration {
  readonly key?: string
  readonly operator?: string
  readonly value?: string
  readonly effect?: string
  readonly tolerationSeconds?: number
}

/** Taints that nodes get by themselves; who tolerates all tolerates these before there are any. */
const LIFECYCLE = [
  'not-ready', 'unreachable', 'disk-pressure', 'memory-pressure', 'pid-pressure', 'network-unavailable',
].map((name) => `node.kubernetes.io/${name}`) // prettier-ignore

/** Whether a toleration is one of all taints. */
export function isBlanket({ key = '' }: Toleration): boolean {
  return key === ''
}

/**
 * @param reserved patterns of taints that the operator keeps
 * @param taints keys of the taints that nodes of the host have
 */
export function hostTolerations(
  own: readonly Toleration[],
  reserved: readonly string[],
  taints: readonly string[],
): { readonly tolerations: readonly Toleration[]; readonly told: readonly string[] } {
  const tolerations: Toleration[] = []
  const told: string[] = []
  for (const one of own) {
    if (isBlanket(one)) {
      const open = [...new Set([...LIFECYCLE, ...taints])].filter((key) => !matches(reserved, key)).sort()
      const kept = taints.filter((key) => matches(reserved, key) && !automatic(key))
      tolerations.push(...open.map((key) => ({ ...one, key })))
      if (kept.length > 0)
        told.push(`spec.tolerations do not reach nodes that the host's operator keeps: ${kept.join(', ')}`)
    } else if (!matches(reserved, one.key!)) tolerations.push(one)
    // Every pod of a DaemonSet has those; the host's scheduler says what they would have been good for.
    else if (!automatic(one.key!))
      told.push(`the toleration of ${one.key} is not carried: the host's operator keeps such nodes`)
  }
  return { tolerations, told: told.length > 1 ? [...new Set(told)] : told }
}

function automatic(key: string): boolean {
  return key.startsWith('node.kubernetes.io/')
}
