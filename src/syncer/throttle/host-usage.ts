/** Sums the quota usage of one tenant's host objects of one kind, including writes that the host's cache does not show yet. */
import type { Quantities } from '../../machinery/pod-resources.ts'
import { addQuantities, quantityOf, subtractQuantities, type Quantity } from '../../machinery/quantity.ts'

export const NO_AMOUNTS: Quantities = new Map()
const ZERO = quantityOf(0)

/** Returns the amounts by which `now` exceeds `before`. */
export function computeGrowth(now: Quantities, before: Quantities): Quantities {
  const growth = new Map<string, Quantity>()
  for (const [name, amount] of now) {
    const known = before.get(name)
    if (amount.nanos > (known?.nanos ?? 0n)) growth.set(name, known ? subtractQuantities(amount, known) : amount)
  }
  return growth
}

/** A key is the `namespace/name` of a tenant object. */
export class HostUsage {
  /** The keys of the objects that wait for room in the quota. */
  readonly heldBack = new Set<string>()
  readonly #observed = new Map<string, Quantities>()
  readonly #reserved = new Map<string, Quantities>()
  readonly #total = new Map<string, Quantity>()

  getTotal(name: string): Quantity {
    return this.#total.get(name) ?? ZERO
  }

  getObserved(key: string): Quantities {
    return this.#observed.get(key) ?? NO_AMOUNTS
  }

  /** Records the usage that the cache shows. A change replaces the reservation. Returns whether a total has fallen. */
  observe(key: string, usage: Quantities): boolean {
    const before = this.getObserved(key)
    if (computeGrowth(usage, before).size + computeGrowth(before, usage).size === 0) return false
    const total = new Map(this.#total)
    this.release(key)
    this.#replace(this.#observed, key, usage)
    return computeGrowth(total, this.#total).size > 0
  }

  /** Counts the growth of a write until the cache shows the write, or until `release`. */
  reserve(key: string, growth: Quantities): void {
    this.#replace(this.#reserved, key, growth)
  }

  /** Returns whether the key had a reservation. */
  release(key: string): boolean {
    const wasReserved = this.#reserved.has(key)
    this.#replace(this.#reserved, key, NO_AMOUNTS)
    return wasReserved
  }

  #replace(entries: Map<string, Quantities>, key: string, usage: Quantities): void {
    for (const [name, amount] of entries.get(key) ?? NO_AMOUNTS) {
      const rest = subtractQuantities(this.getTotal(name), amount)
      if (rest.nanos === 0n) this.#total.delete(name)
      else this.#total.set(name, rest)
    }
    for (const [name, amount] of usage) {
      const known = this.#total.get(name)
      this.#total.set(name, known ? addQuantities(known, amount) : amount)
    }
    if (usage.size === 0) entries.delete(key)
    else entries.set(key, usage)
  }
}
