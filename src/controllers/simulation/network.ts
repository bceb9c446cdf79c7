/**
 * Recognizes simulated addresses. Nothing listens on them, and real machines with the same addresses must not be
 * contacted. Pure.
 */
import { isInRange } from '../../machinery/ip.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Node } from '../objects.ts'
import { SPACES } from './addresses.ts'
import { isSimulated, podRangeOf } from './annotations.ts'

/** Whether a simulated node could have the address. This cheap check avoids a node lookup for most addresses. */
export const mayBeSimulated = (address: string): boolean => SPACES.some((space) => isInRange(address, space))

/** Whether the address belongs to this node, or to a pod that is or was on it. */
export function isSimulatedAt(object: KubeObject, address: string): boolean {
  if (!isSimulated(object)) return false
  const { status } = object as Node
  const range = podRangeOf(object)
  if (range !== undefined && isInRange(address, range)) return true
  return (status?.addresses ?? []).some((own) => own.type === 'InternalIP' && isInRange(address, `${own.address}/32`))
}
