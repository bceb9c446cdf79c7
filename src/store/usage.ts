/** How much a keyspace stores, and an estimate of the memory that its entries cost. */

export interface Usage {
  /** Keys and values of all entries except events, plus ENTRY_BYTES for each. A store limit applies to this number. */
  readonly storedBytes: number
  /** The same measure for events. */
  readonly eventBytes: number
  /** Estimated memory of all entries, including what controllers and the syncer derive from them. */
  readonly memoryBytes: number
}

export const NO_USAGE: Usage = { storedBytes: 0, eventBytes: 0, memoryBytes: 0 }

export const EVENTS_PREFIX = 'core/events/'

/** The bookkeeping of one entry in a keyspace. It keeps many tiny objects from being free. */
const ENTRY_BYTES = 512
/** What the garbage collector's graph and the informers' indexes keep for one object. */
const INDEX_BYTES = 512

/** Resources whose objects stay decoded: in the API server, in a controller, or as copies in the cache of the host. */
const DECODED =
  /^(?:core\/(?:pods|services|endpoints|persistentvolumeclaims|namespaces|nodes)|(?:rbac\.authorization|admissionregistration|apiregistration|flowcontrol\.apiserver|networking|gateway\.networking|discovery|apiextensions)\.k8s\.io)\//
/** Bytes of memory for each stored byte of such an object: the bytes themselves and the decoded form. */
const DECODED_FACTOR = 4

export class UsageCounter implements Usage {
  storedBytes = 0
  eventBytes = 0
  memoryBytes = 0

  /** Counts a change of one key. `before` and `after` are the bytes of its value, or undefined where it has none. */
  replace(key: string, before: number | undefined, after: number | undefined): void {
    const entries = Number(after !== undefined) - Number(before !== undefined)
    const valueBytes = (after ?? 0) - (before ?? 0)
    const bytes = valueBytes + entries * (key.length + ENTRY_BYTES)
    if (key.startsWith(EVENTS_PREFIX)) this.eventBytes += bytes
    else this.storedBytes += bytes
    this.memoryBytes += bytes + entries * INDEX_BYTES + (DECODED.test(key) ? valueBytes * (DECODED_FACTOR - 1) : 0)
  }
}
