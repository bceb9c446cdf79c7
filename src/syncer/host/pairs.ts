import type { CachedState, Informer } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SyncedKind } from '../resources/registry.ts'

/** Revisions of host objects by those of their tenant objects. */
export type Revisions = Map<number, number>

/**
 * What a tenant and its host have of each other and is as it should be, known by revisions alone: as long as both are what
 * they were, nobody has to look inside.
 */
export class Pairs {
  readonly #byKind = new Map<SyncedKind, Revisions>()

  of(kind: SyncedKind): ReadonlyMap<number, number> {
    return this.#byKind.get(kind) ?? NONE
  }

  /** Takes what is known from now on in the place of what was. */
  set(kind: SyncedKind, pairs: Revisions): void {
    if (pairs.size > 0) this.#byKind.set(kind, pairs)
    else this.#byKind.delete(kind)
  }
}

const NONE: ReadonlyMap<number, number> = new Map()

/** NaN, which is no pair's, for an object that has none. */
export const revisionOf = ({ metadata }: KubeObject): number => Number(metadata.resourceVersion)

/** The states of a cache, or of those of its objects whose index gave `value`. */
export function statesOf(informer: Informer, index?: string, value = ''): CachedState[] {
  if (informer.states !== undefined) return informer.states(index, value)
  const objects = index === undefined ? informer.list() : informer.byIndex(index, value)
  return objects.map((object) => ({ revision: revisionOf(object), read: () => object }))
}
