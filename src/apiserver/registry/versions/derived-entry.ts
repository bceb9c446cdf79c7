/**
 * An entry in another version, or with defaults that its schema has gained since it was stored.
 *
 * Such a view can be far larger than the stored entry, and there can be one for each served version. Its content therefore
 * lives in one bounded cache of the process and is computed again when it has left that cache.
 */
import { BoundedCache } from '../../../machinery/bounded-cache.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Entry } from '../../../store/contract.ts'
import { onShrink, weighDecoded } from '../../../store/decoded.ts'
import { memoryPressure } from '../../../store/pressure.ts'

interface Content {
  readonly bytes: Buffer
  readonly object: KubeObject
}

/** Bytes of views whose content is kept. With their decoded forms they take about five times as much. */
const MAX_BYTES = 8 << 20
/** The size of this cache after a shrink, as a share of the store's. Most reads need no view. */
const SHRUNK_SHARE = 0.25

const contents = new BoundedCache<symbol, Content>(MAX_BYTES)
// Content outlives its entry, so the cache would otherwise stay full of deleted objects.
onShrink((mostBytes) => contents.shrink(mostBytes * SHRUNK_SHARE))

export function encodeContent(object: KubeObject): Content {
  return { bytes: Buffer.from(JSON.stringify(object), 'utf8'), object }
}

/** @param compute must return the same object each time @param first its result, if the caller already has it */
export function deriveEntry({ key, revision, created }: Entry, compute: () => KubeObject, first?: Content): Entry {
  const id = Symbol()
  if (first !== undefined) keep(id, first)
  return buildEntry({ key, revision, created }, id, compute)
}

/** A separate function, so that the getters do not keep `first` alive. */
function buildEntry(fields: Omit<Entry, 'bytes'>, id: symbol, compute: () => KubeObject): Entry {
  const read = (): Content => contents.get(id) ?? keep(id, encodeContent(compute()))
  return {
    ...fields,
    get bytes() {
      return read().bytes
    },
    get object() {
      return read().object
    },
  }
}

function keep(id: symbol, content: Content): Content {
  memoryPressure.allocated(content.bytes.length)
  return contents.set(id, content, weighDecoded(content.bytes))
}
