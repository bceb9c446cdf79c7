/** Sums the quota usage of all objects of one resource. */
import { quantityOf, addQuantities, subtractQuantities, type Quantity } from '../../machinery/quantity.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Quantities } from '../../machinery/pod-resources.ts'
import type { Evaluator } from '../../machinery/quota/usage.ts'
import type { Entry, Range } from '../../store/contract.ts'
import { objectOf } from '../contract.ts'

/** Number of objects that are counted per event-loop tick. */
const SLICE = 100
const EMPTY_OBJECT: KubeObject = { metadata: {} }
const ZERO = quantityOf(0)
const NOTHING: Quantities = new Map()
/** A terminating pod counts until it is gone, so usage is evaluated at a time before any deletion deadline. */
export const ANY_TIME = 0

export interface UsageCounterOptions {
  readonly range: Range
  /** The key prefix of the resource. */
  readonly prefix: string
  readonly evaluator: Evaluator
  /** The limited quota resource names that apply to this resource. */
  readonly names: readonly string[]
  /** Keys of writes that may be in flight. */
  readonly inFlight: Iterable<string>
  onChange(): void
}

type Change = (sum: Quantity, amount: Quantity) => Quantity

/**
 * Committed objects are counted from their events. An admitted write counts from its admission on; the keyspace shows
 * whether it is still in flight.
 */
export class UsageCounter {
  readonly evaluator: Evaluator
  /** Resolves when the initial objects have been counted. Undefined afterwards. */
  counted: Promise<void> | undefined
  readonly #options: UsageCounterOptions
  readonly #sum: Map<string, Quantity>
  /** The usage that in-flight writes add, by key. */
  readonly #pending = new Map<string, Quantities>()
  readonly #stop: () => void
  #stopped = false

  constructor(options: UsageCounterOptions) {
    const { range, prefix, evaluator, names, inFlight, onChange } = options
    this.#options = options
    this.evaluator = evaluator
    this.#sum = new Map(names.map((name) => [name, ZERO]))
    for (const key of inFlight) this.#settle(key)
    const { entries, revision } = range.list(prefix)
    this.#stop = range.watch(prefix, revision, ({ type, entry, previous }) => {
      if (previous !== undefined) this.#count(this.#usage(previous), subtractQuantities)
      if (type === 'put') this.#count(this.#usage(entry), addQuantities)
      if (this.#pending.has(entry.key)) this.#settle(entry.key)
      onChange()
    })
    for (const entry of entries.slice(0, SLICE)) this.#count(this.#usage(entry), addQuantities)
    if (entries.length > SLICE) this.counted = this.#countFrom(entries, SLICE)
  }

  async #countFrom(entries: readonly Entry[], start: number): Promise<void> {
    for (let from = start; from < entries.length && !this.#stopped; from += SLICE) {
      await new Promise(setImmediate)
      for (const entry of entries.slice(from, from + SLICE)) this.#count(this.#usage(entry), addQuantities)
    }
    this.counted = undefined
    this.#options.onChange()
  }

  #count(usage: Quantities, change: Change): void {
    for (const [name, sum] of this.#sum) {
      const amount = usage.get(name)
      if (amount !== undefined) this.#sum.set(name, change(sum, amount))
    }
  }

  #usage(entry: Entry): Quantities {
    return this.evaluator.usage(this.evaluator.alike === true ? EMPTY_OBJECT : objectOf(entry), ANY_TIME)
  }

  /** Records that a write of this object was admitted and starts in this tick. */
  enter(key: string, object: KubeObject, old: KubeObject | undefined): void {
    const before = old === undefined ? NOTHING : this.evaluator.usage(old, ANY_TIME)
    this.#expect(key, more(this.evaluator.usage(object, ANY_TIME), before))
  }

  /** Looks up the in-flight write of a key. */
  #settle(key: string): void {
    const [latest, before] = [this.#options.range.latest(key), this.#options.range.get(key)]
    this.#count(this.#pending.get(key) ?? NOTHING, subtractQuantities)
    this.#pending.delete(key)
    if (latest === before || latest === undefined) return
    this.#expect(key, more(this.#usage(latest), before === undefined ? NOTHING : this.#usage(before)))
  }

  #expect(key: string, usage: Quantities): void {
    const known = this.#pending.get(key)
    this.#count(usage, addQuantities)
    if (known === undefined) this.#pending.set(key, usage)
    else {
      const both = new Map(known)
      for (const [name, amount] of usage) both.set(name, addQuantities(both.get(name) ?? ZERO, amount))
      this.#pending.set(key, both)
    }
  }

  /** The current usage. It can be too high after a failed write; {@link exact} corrects that. */
  get most(): Quantities {
    return this.#sum
  }

  get exact(): Quantities {
    // Copy the keys, because settling a key may add it again.
    const keys = [...this.#pending.keys()]
    for (const key of keys) this.#settle(key)
    return this.#sum
  }

  get inFlight(): Iterable<string> {
    return this.#pending.keys()
  }

  stop(): void {
    this.#stopped = true
    this.#stop()
  }
}

/** Returns only increases. A decrease counts once it is committed. */
function more(now: Quantities, before: Quantities): Quantities {
  const out = new Map<string, Quantity>()
  for (const [name, amount] of now) {
    const known = before.get(name)
    const difference = known === undefined ? amount : subtractQuantities(amount, known)
    if (difference.nanos > 0n) out.set(name, difference)
  }
  return out
}
