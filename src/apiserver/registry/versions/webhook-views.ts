/**
 * The results of conversion webhooks. A result cannot be computed again without waiting, and a webhook may enlarge an object
 * at will in each of its versions. A result therefore lives only while a holder needs it, or while it is in one bounded cache
 * of the process.
 */
import { BoundedCache } from '../../../machinery/bounded-cache.ts'
import type { Entry } from '../../../store/contract.ts'
import { memoryPressure } from '../../../store/pressure.ts'
import type { CustomResource } from '../../contract.ts'

/** The size of the cache. A larger collection is converted again for each list. */
export const MAX_CACHED_BYTES = 32 << 20
/** The bookkeeping of one result. */
const VIEW_BYTES = 512

const known = new WeakMap<CustomResource, WeakMap<Entry, WeakRef<Entry>>>()
const held = new WeakMap<object, Set<Entry>>()
let cached = new BoundedCache<Entry, true>(MAX_CACHED_BYTES)
memoryPressure.onShortage(() => (cached = new BoundedCache(MAX_CACHED_BYTES)))

/** Returns the result for an entry, unless it was never converted or has been garbage-collected. */
export function findWebhookView(custom: CustomResource, entry: Entry): Entry | undefined {
  return known.get(custom)?.get(entry)?.deref()
}

export function addWebhookView(custom: CustomResource, entry: Entry, view: Entry): void {
  let views = known.get(custom)
  if (views === undefined) known.set(custom, (views = new WeakMap<Entry, WeakRef<Entry>>()))
  views.set(entry, new WeakRef(view))
  cached.set(view, true, view.bytes.length + VIEW_BYTES)
  memoryPressure.allocated(view.bytes.length)
}

/** Keeps a result for as long as `holder` is reachable. */
export function holdWebhookView(holder: object, view: Entry): void {
  let views = held.get(holder)
  if (views === undefined) held.set(holder, (views = new Set()))
  views.add(view)
}
