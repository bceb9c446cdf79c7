/** Whether a cluster's state is as new as what others have seen of it: a restored copy from before is not. */
import type { Range } from '../../store/contract.ts'

export interface Seen {
  readonly revision: number
  /** What to do with a state that is older: refuse it, or go on with it at this revision. */
  readonly older: 'refuse' | 'accept'
}

/** The state is older than what others have seen of it. */
export class OutdatedError extends Error {
  constructor(seen: number) {
    super(`the state is older than revision ${seen}, which was seen before`)
    this.name = 'OutdatedError'
  }
}

/** What a process of its own ends with for that reason. */
export const OUTDATED_EXIT = 6

/** Answers whether the range goes on at another revision now, which the next write keeps. @throws OutdatedError */
export function catchUp(range: Range, { revision, older }: Seen): boolean {
  if (range.revision >= revision) return false
  if (older === 'refuse') throw new OutdatedError(revision)
  range.advance(revision)
  return true
}
