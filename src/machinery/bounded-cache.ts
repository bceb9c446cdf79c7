/**
 * A cache for values of very different sizes. The oldest values are evicted when the total weight exceeds the bound.
 */
export class BoundedCache<K, V> {
  readonly #maxWeight: number
  readonly #entries = new Map<K, { readonly value: V; readonly weight: number }>()
  #weight = 0

  constructor(maxWeight: number) {
    this.#maxWeight = maxWeight
  }

  get(key: K): V | undefined {
    return this.#entries.get(key)?.value
  }

  /** Adds a value and returns it. The newest value stays even if it exceeds the bound by itself. */
  set(key: K, value: V, weight: number): V {
    this.#delete(key)
    // Evicting a batch keeps the cost constant: each new iteration of a Map passes over its deleted entries.
    if (this.#weight + weight > this.#maxWeight) this.shrink(this.#maxWeight * 0.75 - weight)
    this.#entries.set(key, { value, weight })
    this.#weight += weight
    return value
  }

  /** Evicts the oldest values down to a total weight, and returns the weight that it has evicted. */
  shrink(maxWeight: number): number {
    const before = this.#weight
    for (const oldest of this.#entries.keys()) {
      if (this.#weight <= maxWeight) break
      this.#delete(oldest)
    }
    return before - this.#weight
  }

  #delete(key: K): void {
    this.#weight -= this.#entries.get(key)?.weight ?? 0
    this.#entries.delete(key)
  }
}
