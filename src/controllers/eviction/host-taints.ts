/** Taints that a mirrored Node inherits from the host node. The host cluster acts on them, not this cluster. */
import type { Node, Taint } from '../objects.ts'

/** A comma-separated list of `key:effect`. */
export const HOST_TAINTS_ANNOTATION = 'tenantry.dev/host-taints'

const text = ({ key, effect }: Taint): string => `${key}:${effect}`

export function formatHostTaints(taints: readonly Taint[]): string {
  return taints.map(text).sort().join()
}

/** Each taint of a node is looked up, so its annotation is split only once. */
const parsed = new WeakMap<Node, ReadonlySet<string>>()

export function isHostTaint(node: Node, taint: Taint): boolean {
  let hostTaints = parsed.get(node)
  if (hostTaints === undefined)
    parsed.set(node, (hostTaints = new Set(node.metadata.annotations?.[HOST_TAINTS_ANNOTATION]?.split(','))))
  return hostTaints.has(text(taint))
}

/** Returns the other taints of a node. */
export function withoutHostTaints<T extends Taint>({ metadata }: Node, taints: readonly T[]): T[] {
  const fromHost = new Set(metadata.annotations?.[HOST_TAINTS_ANNOTATION]?.split(','))
  return taints.filter((taint) => !fromHost.has(text(taint)))
}
