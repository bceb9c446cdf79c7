import type { CachedState, Informer } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SyncedKind } from '../resources/registry.ts'

/** Maps the revision of a tenant object to the revision of its host object. */
export type Revisions = Map<number, number>

/**
 * The pairs of tenant and host objects that a resync found in sync. While both revisions are unchanged, later resyncs
 * need not decode the objects.
 */
export class SyncedRevisions {
  readonly #byKind = new Map<SyncedKind, Revisions>()

  of(kind: SyncedKind): ReadonlyMap<number, number> {
    return this.#byKind.get(kind) ?? NONE
  }

  /** Replaces the pairs of a kind. */
  set(kind: SyncedKind, pairs: Revisions): void {
    if (pairs.size > 0) this.#byKind.set(kind, pairs)
    else this.#byKind.delete(kind)
  }
}

const NONE: ReadonlyMap<number, number> = new Map()

/** Returns NaN, which matches no pair, for an object without a resourceVersion. */
export const revisionOf = ({ metadata }: KubeObject): number => Number(metadata.resourceVersion)

/** Returns the cached states of all objects, or of those with `value` in an index. */
export function statesOf(informer: Informer, index?: string, value = ''): CachedState[] {
  if (informer.states !== undefined) return informer.states(index, value)
  const objects = index === undefined ? informer.list() : informer.byIndex(index, value)
  return objects.map((object) => ({ revision: revisionOf(object), read: () => object }))
}
