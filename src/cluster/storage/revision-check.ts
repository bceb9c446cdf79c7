/**
 * Detects a state that is older than a revision that was already observed, such as a volume restored from a snapshot.
 */
import type { Range } from '../../store/contract.ts'

/** The revision bump for a state of which clients may have seen later revisions, as Kubernetes recommends for etcd. */
export const REVISION_BUMP = 1_000_000_000

/** Whether no bump lies between two revisions. Only then was an object that has disappeared between them deleted by a client. */
export const isSameEpoch = (a: number, b: number): boolean =>
  Math.floor(a / REVISION_BUMP) === Math.floor(b / REVISION_BUMP)

export interface ObservedRevision {
  readonly revision: number
  /** Whether an older state is rejected, or accepted and advanced beyond this revision. */
  readonly older: 'refuse' | 'accept'
}

/** The stored state is older than a revision that was already observed. */
export class StaleStateError extends Error {
  constructor(seen: number) {
    super(`the state is older than revision ${seen}, which was seen before`)
    this.name = 'StaleStateError'
  }
}

/** The exit code of a dedicated control plane whose state is stale. */
export const STALE_STATE_EXIT_CODE = 6

/**
 * Returns whether the keyspace's revision was advanced. The next write persists the new revision.
 *
 * @throws StaleStateError
 */
export function checkObservedRevision(range: Range, { revision, older }: ObservedRevision): boolean {
  if (range.revision >= revision) return false
  if (older === 'refuse') throw new StaleStateError(revision)
  range.advance(revision + REVISION_BUMP)
  return true
}
