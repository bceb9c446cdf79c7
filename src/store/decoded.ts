/**
 * Caches the decoded forms of recently written or decoded entries. A decoded object takes two to four times the memory
 * of its bytes, and most objects of a large cluster are rarely read. The cache has one limit for the whole process, and
 * a lower one when the process is idle. An evicted entry is decoded again on its next read.
 *
 * A replaced entry loses its decoded form at once. After a load, `cluster/runtime/idle-gc.ts` returns the freed heap.
 */
import { getHeapStatistics } from 'node:v8'
import type { Entry } from './contract.ts'
import { memoryPressure } from './pressure.ts'

/**
 * The limit on the stored bytes of cached entries. Their decoded forms take at most a fifth of the heap. A client that
 * repeatedly reads more than this, as kubelets and a cluster's start do, decodes every object each time.
 */
const DEFAULT_BYTES = Math.max(24 << 20, getHeapStatistics().heap_size_limit / 16)
let maxBytes = DEFAULT_BYTES
/** The limit when the process is idle. */
const IDLE_BYTES = 4 << 20

/** The bytes of replaced entries that the ring may still reference. */
const MAX_DROPPED_BYTES = 8 << 20

/** The minimum size of the ring. */
const MIN_SLOTS = 1024

/** The cached entries and their weights. */
const cached = new Map<Entry, number>()
/**
 * The entries in insertion order, including some that were dropped since. The ring grows; its oldest entry is at
 * `first`.
 */
let ring: (Entry | undefined)[] = Array.from({ length: MIN_SLOTS })
let first = 0
let count = 0
let bytes = 0
/** The bytes of dropped entries that still occupy a slot. */
let droppedBytes = 0

/** Records that an entry has a decoded form. */
export function keepDecoded(entry: Entry): void {
  if (cached.has(entry)) return
  if (count === ring.length) rebuildRing()
  const weight = weighDecoded(entry.bytes)
  cached.set(entry, weight)
  ring[(first + count) % ring.length] = entry
  count++
  addWeight(weight)
  memoryPressure.allocated(weight)
}

function addWeight(weight: number): void {
  bytes += weight
  while (bytes > maxBytes && count > 1) evictOldest()
}

/** The protobuf encodings of decoded forms. A decoded form is immutable, and belongs to one revision in one version. */
const encodings = new WeakMap<object, Buffer>()
/** A weight is a quarter of the memory that it stands for. */
const BYTES_PER_WEIGHT = 4

export function findEncoding({ object }: Entry): Buffer | undefined {
  return encodings.get(object as object)
}

/** Caches the encoding of a decoded entry that has none. The encoding adds to the entry's weight and is evicted with it. */
export function keepEncoding(entry: Entry, encoding: Buffer): void {
  if (entry.object === undefined) return
  encodings.set(entry.object as object, encoding)
  memoryPressure.allocated(encoding.length)
  const weight = cached.get(entry)
  // The decoded forms of converted objects have a cache of their own.
  if (weight === undefined) return
  const added = Math.ceil(encoding.length / BYTES_PER_WEIGHT)
  cached.set(entry, weight + added)
  addWeight(added)
}

/** The weights of an object or array, and of a member: a quarter of the heap that V8 takes for each. */
const CONTAINER_WEIGHT = 16
const MEMBER_WEIGHT = 8
/** The weight of each byte value. A lookup is several times as fast as comparisons, which the CPU cannot predict. */
const BYTE_WEIGHTS = new Uint8Array(256)
BYTE_WEIGHTS[0x5b] = BYTE_WEIGHTS[0x7b] = CONTAINER_WEIGHT
BYTE_WEIGHTS[0x2c] = MEMBER_WEIGHT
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
  for (let i = 0; i < json.length; i++) weight += BYTE_WEIGHTS[json[i]!]!
  return Math.max(json.length, weight)
}

const shrinkers: ((mostBytes: number) => number)[] = []

/** Makes another cache of decoded forms follow `shrinkDecoded`. @param shrink returns the evicted bytes */
export function onShrink(shrink: (mostBytes: number) => number): void {
  shrinkers.push(shrink)
}

/**
 * Shrinks the cache, for example when the process is idle. Returns the bytes of the evicted entries.
 *
 * @param most the bytes of entries that stay cached
 */
export function shrinkDecoded(most: number = IDLE_BYTES): number {
  const before = bytes
  while (bytes > most && count > 1) evictOldest()
  if (droppedBytes > 0) rebuildRing()
  return shrinkers.reduce((sum, shrink) => sum + shrink(most), before - bytes)
}

/** Evicts an entry that was replaced or deleted. */
export function dropDecoded(entry: Entry): void {
  if (!evict(entry)) return
  droppedBytes += entry.bytes.length
  if (droppedBytes > MAX_DROPPED_BYTES) rebuildRing()
}

function evict(entry: Entry): boolean {
  const weight = cached.get(entry)
  if (weight === undefined) return false
  cached.delete(entry)
  // Informers may hold the decoded form for much longer.
  encodings.delete(entry.object as object)
  entry.object = undefined
  bytes -= weight
  return true
}

/**
 * Evicts the oldest entry. An entry that was dropped and cached again is evicted at its first slot, which is early but
 * safe.
 */
function evictOldest(): void {
  const oldest = ring[first]!
  ring[first] = undefined
  first = (first + 1) % ring.length
  count--
  if (!evict(oldest)) droppedBytes -= oldest.bytes.length
}

/**
 * Rebuilds the ring without dropped entries. Otherwise updates of a few objects would fill it with replaced entries.
 */
function rebuildRing(): void {
  const live = [...cached.keys()]
  ring = Array.from({ length: Math.max(MIN_SLOTS, 2 ** Math.ceil(Math.log2(live.length + 1)) * 2) })
  for (const [i, entry] of live.entries()) ring[i] = entry
  first = 0
  count = live.length
  droppedBytes = 0
}

/** Lowers the bound, for a process that shares its memory limit with others. */
export function limitDecoded(most: number): void {
  maxBytes = Math.min(most, DEFAULT_BYTES)
}

/** Returns the number of occupied slots, including dropped entries. @internal A test of the bound reads it. */
export function countHeldEntries(): number {
  return count
}
