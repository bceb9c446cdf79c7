/**
 * Sets that almost always have zero members or one, such as the listeners of a kind in an idle cluster. Those cases
 * allocate nothing: a `Set` takes 200 bytes, and a process has hundreds of these for each of a thousand clusters.
 */

/** Members are functions or objects, never sets. */
export type SmallSet<T extends object> = undefined | T | Set<T>

export function withMember<T extends object>(few: SmallSet<T>, one: T): SmallSet<T> {
  if (few === undefined || few === one) return one
  return few instanceof Set ? few.add(one) : new Set([few, one])
}

export function withoutMember<T extends object>(few: SmallSet<T>, one: T): SmallSet<T> {
  if (few === one) return undefined
  if (few instanceof Set && few.delete(one) && few.size === 0) return undefined
  return few
}

export function hasMember<T extends object>(few: SmallSet<T>, one: T): boolean {
  return few === one || (few instanceof Set && few.has(one))
}

/** Returns a snapshot of the members, which later changes to the set do not affect. */
export function listMembers<T extends object>(few: SmallSet<T>): readonly T[] {
  return few === undefined ? [] : few instanceof Set ? Array.from(few) : [few]
}
