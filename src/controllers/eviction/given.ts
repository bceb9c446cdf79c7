/** Taints that a mirrored Node inherits from the host node. The host cluster acts on them, not this cluster. */
import type { Node, Taint } from '../objects.ts'

/** `key:effect`, with commas between them. */
export const HOST_TAINTS = 'tenantry.dev/host-taints'

const text = ({ key, effect }: Taint): string => `${key}:${effect}`

export function givenTaints(taints: readonly Taint[]): string {
  return taints.map(text).sort().join()
}

export function isGiven({ metadata }: Node, taint: Taint): boolean {
  return metadata.annotations?.[HOST_TAINTS]?.split(',').includes(text(taint)) === true
}
