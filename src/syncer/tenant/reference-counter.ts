/** Counts references to find the objects that at least one pod or other consumer uses. */
export class ReferenceCounter {
  readonly #byUser = new Map<string, ReadonlySet<string>>()
  readonly #count = new Map<string, number>()

  /** Replaces the references of `user`. Returns the keys that gained their first reference or lost their last. */
  set(user: string, keys: ReadonlySet<string>): string[] {
    const before = this.#byUser.get(user)
    const changed: string[] = []
    for (const key of keys) {
      if (before?.has(key)) continue
      const count = (this.#count.get(key) ?? 0) + 1
      this.#count.set(key, count)
      if (count === 1) changed.push(key)
    }
    for (const key of before ?? []) {
      if (keys.has(key)) continue
      const count = this.#count.get(key)! - 1
      if (count === 0) {
        this.#count.delete(key)
        changed.push(key)
      } else this.#count.set(key, count)
    }
    if (keys.size > 0) this.#byUser.set(user, keys)
    else this.#byUser.delete(user)
    return changed
  }

  has(key: string): boolean {
    return this.#count.has(key)
  }
}
