/**
 * Decoded forms of entries are kept while they are new or were read lately: an object takes two to four times the memory
 * of its bytes, and most objects of a large cluster are at rest. One bound for the whole process, and a smaller one once
 * the process is at rest; what falls out is decoded again when somebody reads it.
 *
 * A state that was replaced gives its own up. After a load, when the loop is at rest, one full collection gives the
 * heap's room back (`cluster/runtime/idle-gc.ts`).
 */
import { getHeapStatistics } from 'node:v8'
import type { Entry } from './contract.ts'
import { memoryPressure } from './pressure.ts'

/**
 * Bytes of the entries whose decoded forms are kept: these take a fifth of the heap at most. Whoever goes through more
 * objects than that again and again, as kubelets and a start do, decodes each one each time.
 */
const DEFAULT_BYTES = Math.max(24 << 20, getHeapStatistics().heap_size_limit / 16)
let maxBytes = DEFAULT_BYTES
/** Those that are kept at rest. */
const RESTING_BYTES = 4 << 20

/** Bytes of entries of the past that the ring may still hold. */
const PAST_BYTES = 8 << 20

/** Places of the smallest ring. */
const SLOTS = 1024

/** Entries that are counted, with their weights. */
const kept = new Map<Entry, number>()
/** The order in which they came, with some that were dropped since. A ring that grows: the oldest is at `first`. */
let ring: (Entry | undefined)[] = Array.from({ length: SLOTS })
let first = 0
let count = 0
let bytes = 0
/** Those of entries that were dropped and have their place still. */
let past = 0

/** Says that an entry has got its decoded form. */
export function keepDecoded(entry: Entry): void {
  if (kept.has(entry)) return
  if (count === ring.length) makeRoom()
  const weight = weighDecoded(entry.bytes)
  kept.set(entry, weight)
  ring[(first + count) % ring.length] = entry
  count++
  bytes += weight
  while (bytes > maxBytes && count > 1) forget()
  memoryPressure.allocated(weight)
}

/** The weights of an object or array, and of a member: a quarter of the heap that V8 takes for each. */
const CONTAINER_WEIGHT = 16
const MEMBER_WEIGHT = 8
/** Below this size the fixed cost of an entry matters more than the shape of its value. */
const WEIGH_FROM_BYTES = 1024

/** Whether a large value consists of long strings, which a search passes much faster than a loop. */
function isSparse(json: Buffer): boolean {
  if (json.length < 64 << 10) return false
  let left = json.length >> 10
  for (const sign of [0x2c, 0x5b, 0x7b])
    for (let at = json.indexOf(sign); at >= 0; at = json.indexOf(sign, at + 1)) if (--left < 0) return false
  return true
}

/** Returns the size of a value, or more if it is dense: `[{},{},…]` takes twenty times its size when it is decoded. */
export function weighDecoded(json: Buffer): number {
  if (json.length < WEIGH_FROM_BYTES || isSparse(json)) return json.length
  let weight = 0
  for (let i = 0; i < json.length; i++) {
    const byte = json[i]!
    // `[` and `{` differ in one bit.
    if ((byte | 0x20) === 0x7b) weight += CONTAINER_WEIGHT
    else if (byte === 0x2c) weight += MEMBER_WEIGHT
  }
  return Math.max(json.length, weight)
}

/**
 * Nobody is in a hurry: most decoded forms make room. Gives the bytes of the entries that lost theirs.
 *
 * @param most bytes of entries that keep theirs
 */
export function restDecoded(most: number = RESTING_BYTES): number {
  const before = bytes
  while (bytes > most && count > 1) forget()
  if (past > 0) makeRoom()
  return before - bytes
}

/** Says that an entry is of the past: its decoded form makes room for others. */
export function dropDecoded(entry: Entry): void {
  if (!take(entry)) return
  past += entry.bytes.length
  if (past > PAST_BYTES) makeRoom()
}

function take(entry: Entry): boolean {
  const weight = kept.get(entry)
  if (weight === undefined) return false
  kept.delete(entry)
  entry.object = undefined
  bytes -= weight
  return true
}

/** Takes the oldest away. One that was dropped and came again leaves with its first place, which is early but right. */
function forget(): void {
  const oldest = ring[first]!
  ring[first] = undefined
  first = (first + 1) % ring.length
  count--
  if (!take(oldest)) past -= oldest.bytes.length
}

/** Leaves out what was dropped: without that, updates of a few objects would fill the ring with states of the past. */
function makeRoom(): void {
  const live = [...kept.keys()]
  ring = Array.from({ length: Math.max(SLOTS, 2 ** Math.ceil(Math.log2(live.length + 1)) * 2) })
  for (const [i, entry] of live.entries()) ring[i] = entry
  first = 0
  count = live.length
  past = 0
}

/** Lowers the bound, for a process that shares its memory limit with others. */
export function limitDecoded(most: number): void {
  maxBytes = Math.min(most, DEFAULT_BYTES)
}

/** Entries that are held here, with those that were dropped since. For tests. */
export function heldEntries(): number {
  return count
}
