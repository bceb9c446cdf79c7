/**
 * A three-way merge of JSON values without a schema. The sides are the desired value, the host's value, and a fingerprint of the
 * value that was written last. A map key or list item that the host has and the fingerprint lacks is the host's, and stays.
 */
import { hash } from 'node:crypto'
import { equalJson } from '../../../machinery/equality.ts'
import { isContainer } from '../../../machinery/json-value.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const MERGE_COST: Cost = {
  cause: 'merging the lists of the object with those on the host',
  fix: 'use shorter or fewer nested lists',
}

/** The structure of a value with short tokens for keys and scalars. Below the depth limit, a whole subtree is one token. */
export type Fingerprint = string | readonly Fingerprint[] | { readonly [key: string]: Fingerprint }

type Json = Record<string, unknown>

export interface MergeOptions {
  /** Levels of maps and lists that the fingerprint describes. */
  readonly depth: number
  /**
   * Whether scalars outside lists have tokens. If so, a scalar that the host changed stays until the tenant changes it. If not,
   * the fingerprint reveals nothing about them, and the desired value always wins.
   */
  readonly tracksValues: boolean
}

interface Level extends MergeOptions {
  readonly inList?: boolean
}

export interface Merged {
  readonly value: unknown
  /** The desired value without the parts that the host added first. */
  readonly owned: unknown
}

const TOKEN_CHARS = 8
/** The steps of hashing a token. */
const TOKEN_STEPS = 20
/** Above this number of pairs, list items are paired by position instead of by similarity. */
const MAX_COMPARISONS = 10_000

const tokenOf = (text: string): string =>
  text.length <= TOKEN_CHARS ? text : hash('sha256', text, 'base64url').slice(0, TOKEN_CHARS)
/** Unlike with `isObject`, an exact number is a map, as in the fingerprints that host objects already have. */
const isMap = (value: unknown): value is Json => isContainer(value) && !Array.isArray(value)
const fieldOf = (map: unknown, key: string): unknown => (isMap(map) && Object.hasOwn(map, key) ? map[key] : undefined)
const keysOf = (map: Json): string[] => Object.keys(map).filter((key) => map[key] !== undefined)
const below = (level: Level, inList = level.inList === true): Level => ({ ...level, depth: level.depth - 1, inList })

export function takeFingerprint(value: unknown, level: Level): Fingerprint {
  chargeWork(TOKEN_STEPS, MERGE_COST)
  if (level.depth > 0 && Array.isArray(value)) return value.map((item) => takeFingerprint(item, below(level, true)))
  if (level.depth > 0 && isMap(value)) {
    const keys = keysOf(value).sort()
    return Object.fromEntries(keys.map((key) => [tokenOf(key), takeFingerprint(value[key], below(level))]))
  }
  if (!level.tracksValues && level.inList !== true) return ''
  return tokenOf(typeof value === 'string' ? value : JSON.stringify(value))
}

/** @param last undefined: nothing was written here, so all of `actual` is the host's */
export function mergeThreeWay(last: unknown, desired: unknown, actual: unknown, level: Level): Merged {
  if (level.depth > 0 && isMap(desired) && isMap(actual) && (last === undefined || isMap(last)))
    return mergeMaps(last, desired, actual, level)
  if (level.depth > 0 && Array.isArray(desired) && Array.isArray(actual) && (last === undefined || Array.isArray(last)))
    return mergeLists(last ?? [], desired, actual, below(level, true))
  const unchanged = level.tracksValues && actual !== undefined && last === takeFingerprint(desired, level)
  return { value: unchanged ? actual : desired, owned: desired }
}

function mergeMaps(last: Json | undefined, desired: Json, actual: Json, level: Level): Merged {
  const value: [string, unknown][] = []
  const owned: [string, unknown][] = []
  for (const key of keysOf(desired)) {
    const before = fieldOf(last, tokenOf(key))
    const merged = mergeThreeWay(before, desired[key], fieldOf(actual, key), below(level))
    value.push([key, merged.value])
    // Repeating an addition of the host does not entitle the tenant to remove it.
    if (before !== undefined || !equalJson(desired[key], fieldOf(actual, key))) owned.push([key, merged.owned])
  }
  for (const key of keysOf(actual)) {
    if (fieldOf(desired, key) !== undefined) continue
    const before = fieldOf(last, tokenOf(key))
    if (before === undefined) value.push([key, actual[key]])
    // A removed list keeps the host's items. A removed map goes whole: a fragment of a selector would select more.
    else if (Array.isArray(actual[key])) {
      const rest = mergeThreeWay(before, [], actual[key], below(level)).value as unknown[]
      if (rest.length > 0) value.push([key, rest])
    }
  }
  return { value: Object.fromEntries(value), owned: Object.fromEntries(owned) }
}

/** The result has the desired order. An item of the host stays behind the item that it followed. */
function mergeLists(last: readonly unknown[], desired: unknown[], actual: unknown[], level: Level): Merged {
  const desiredPrints = desired.map((item) => takeFingerprint(item, level))
  const actualPrints = actual.map((item) => takeFingerprint(item, level))
  const lastToActual = new Pairing(last, actualPrints).pairEqual().pairSimilar()
  const desiredToLast = new Pairing(desiredPrints, last).pairEqual()
  const desiredToAdded = new Pairing(desiredPrints, actualPrints)
    .exclude(desiredToLast.pairs.keys(), lastToActual.pairs.values())
    .pairEqual()
  desiredToLast.exclude(desiredToAdded.pairs.keys(), []).pairSimilar()
  desiredToAdded.exclude(desiredToLast.pairs.keys(), []).pairNamed()

  const owned: unknown[] = []
  const desiredAt = new Map<number, number>()
  const groups = desired.map((item, index): unknown[] => {
    const before = desiredToLast.pairs.get(index)
    const at = before === undefined ? desiredToAdded.pairs.get(index) : lastToActual.pairs.get(before)
    const now = at === undefined ? undefined : actual[at]
    if (at !== undefined) desiredAt.set(at, index)
    const merged = mergeThreeWay(before === undefined ? undefined : last[before], item, now, level)
    if (before !== undefined || at === undefined) owned.push(merged.owned)
    return [merged.value]
  })
  const first: unknown[] = []
  const written = new Set(lastToActual.pairs.values())
  let group = first
  for (const [at, item] of actual.entries()) {
    const index = desiredAt.get(at)
    if (index !== undefined) group = groups[index]!
    else if (!written.has(at)) group.push(item)
  }
  return { value: [first, ...groups].flat(), owned }
}

/** Finds out which items of two lists of fingerprints are versions of each other. */
class Pairing {
  /** From left index to right index. */
  readonly pairs = new Map<number, number>()
  readonly #left: Map<number, unknown>
  readonly #right: Map<number, unknown>

  constructor(left: readonly unknown[], right: readonly unknown[]) {
    this.#left = new Map(left.entries())
    this.#right = new Map(right.entries())
  }

  exclude(left: Iterable<number>, right: Iterable<number>): this {
    for (const index of left) this.#left.delete(index)
    for (const index of right) this.#right.delete(index)
    return this
  }

  pairEqual(): this {
    return this.#pairBy((item) => JSON.stringify(item))
  }

  pairNamed(): this {
    return this.#pairBy((item) => JSON.stringify(fieldOf(item, 'name')) as string | undefined)
  }

  /** Pairs edited items: the most similar first, and the rest in order. Items with different names are never paired. */
  pairSimilar(): this {
    if (this.#left.size * this.#right.size <= MAX_COMPARISONS) {
      const candidates: { left: number; right: number; score: number }[] = []
      for (const [left, one] of this.#left)
        for (const [right, other] of this.#right)
          if (haveSameName(one, other)) candidates.push({ left, right, score: countShared(one, other) })
      for (const { left, right } of candidates.sort((a, b) => b.score - a.score))
        if (this.#left.has(left) && this.#right.has(right)) this.#pair(left, right)
      return this
    }
    return this.#pairBy((item) => (JSON.stringify(fieldOf(item, 'name')) as string | undefined) ?? '')
  }

  #pairBy(keyOf: (item: unknown) => string | undefined): this {
    if (this.#left.size === 0) return this
    const free = Map.groupBy([...this.#right.keys()].reverse(), (index) => keyOf(this.#right.get(index)))
    free.delete(undefined)
    for (const [left, item] of this.#left) {
      const right = free.get(keyOf(item))?.pop()
      if (right !== undefined) this.#pair(left, right)
    }
    return this
  }

  #pair(left: number, right: number): void {
    this.pairs.set(left, right)
    this.exclude([left], [right])
  }
}

function haveSameName(one: unknown, other: unknown): boolean {
  const [a, b] = [fieldOf(one, 'name'), fieldOf(other, 'name')]
  return a === undefined || b === undefined || equalJson(a, b)
}

/** Counts the scalars that two fingerprints have in the same place. */
function countShared(one: unknown, other: unknown): number {
  chargeWork(4, MERGE_COST)
  if (Array.isArray(one) && Array.isArray(other))
    return one.slice(0, other.length).reduce((sum: number, item, index) => sum + countShared(item, other[index]), 0)
  if (isMap(one)) return Object.keys(one).reduce((sum, key) => sum + countShared(one[key], fieldOf(other, key)), 0)
  return one === other ? 1 : 0
}
