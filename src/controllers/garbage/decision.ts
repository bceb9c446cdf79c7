/** Decides what to do with an object, given the state of its owners. Pure. */
import type { KubeObject, OwnerReference } from '../../machinery/object.ts'
import { FOREGROUND, ORPHAN } from './graph.ts'

export type OwnerState =
  /** The owner exists and is not being deleted. */
  | 'solid'
  /** No object with this UID exists. */
  | 'absent'
  /** The owner is being deleted and waits for its dependents. */
  | 'waiting'

export type Decision =
  | { readonly type: 'keep' }
  /** Remove these owner references. */
  | { readonly type: 'release'; readonly owners: readonly OwnerReference[] }
  /** Delete the object. With `unblock`, first stop blocking the owners, because a cycle would deadlock. */
  | {
      readonly type: 'delete'
      readonly policy: 'Orphan' | 'Background' | 'Foreground'
      readonly unblock: boolean
    }

/**
 * An object with a solid owner is kept, and its references to other owners are removed. Otherwise it is deleted: in the
 * foreground if an owner waits for it and it has dependents, else according to its finalizers.
 */
export function decide(
  object: KubeObject,
  owners: readonly { readonly reference: OwnerReference; readonly state: OwnerState }[],
  dependents: readonly { readonly foreground: boolean }[],
): Decision {
  if (owners.length === 0) return { type: 'keep' }
  const gone = owners.filter(({ state }) => state !== 'solid').map(({ reference }) => reference)
  if (gone.length < owners.length) return gone.length === 0 ? { type: 'keep' } : { type: 'release', owners: gone }
  if (owners.some(({ state }) => state === 'waiting') && dependents.length > 0) {
    const unblock = dependents.some(({ foreground }) => foreground)
    return { type: 'delete', policy: 'Foreground', unblock }
  }
  const finalizers = object.metadata.finalizers ?? []
  const policy = finalizers.includes(ORPHAN) ? 'Orphan' : finalizers.includes(FOREGROUND) ? 'Foreground' : 'Background'
  return { type: 'delete', policy, unblock: false }
}
