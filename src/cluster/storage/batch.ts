/** Bounds the memory of the transactions that rewrite a keyspace. */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import { parseJson } from '../../machinery/codec/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Entry, Range, Write } from '../../store/contract.ts'

export const TRANSACTION_LIMITS = { items: 250, bytes: 512 << 10 }

/** Returns the first entries, up to the one that fills a transaction. */
export function takeBatch(entries: readonly Entry[]): readonly Entry[] {
  let bytes = 0
  const last = entries.findIndex((entry) => (bytes += entry.bytes.length) >= TRANSACTION_LIMITS.bytes)
  return last < 0 ? entries : entries.slice(0, last + 1)
}

/** Applies the write that `adapt` returns for each entry below a prefix, except for unmodified bootstrap objects. */
export async function rewriteEntries(
  range: Range,
  prefix: string,
  adapt: (entry: Entry) => Write | undefined,
): Promise<void> {
  for (let start = prefix; ; await yieldToOthers()) {
    const { entries, remaining } = range.list(prefix, { start, limit: TRANSACTION_LIMITS.items, written: true })
    const batch = takeBatch(entries)
    await range.write(batch.flatMap((entry) => adapt(entry) ?? []))
    if (remaining === 0 && batch.length === entries.length) return
    start = `${batch.at(-1)!.key}\0`
  }
}

/** Decodes an entry without adding it to the cache of decoded objects, which all clusters share. */
export const decodeEntry = ({ bytes }: Entry): KubeObject => parseJson(bytes.toString()) as KubeObject

/** Keeps the object of a write out of that cache. */
export const omitDecoded = (write: Write): Write => ({
  ...write,
  encode: (revision) => ({ bytes: write.encode(revision).bytes }),
})
