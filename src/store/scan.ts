/** Reads a stored keyspace in key order with bounded memory, from a backend whose pages may have another order. */
import type { Page } from './backend.ts'
import { copyBytes } from './bytes.ts'
import type { ScannedRow } from './contract.ts'
import { readRows } from './frame.ts'
import { compareKeys } from './key.ts'
import { memoryPressure } from './pressure.ts'

/** The values that one pass over unordered pages collects. */
const PASS_BYTES = 32 << 20

type ReadPage = (after: Uint8Array) => Promise<Page>

/**
 * The first pass collects the keys. If they are in order, a second pass yields the rows. Otherwise each further pass
 * collects the values of the next keys, which costs time but neither memory nor a copy of the data on disk.
 */
export async function* scanInKeyOrder(readPage: ReadPage, passBytes = PASS_BYTES): AsyncGenerator<ScannedRow> {
  const sizes: { readonly key: string; readonly bytes: number }[] = []
  for await (const { key, bytes } of readAll(readPage)) sizes.push({ key, bytes: bytes?.length ?? 0 })
  if (sizes.every(({ key }, i) => i === 0 || compareKeys(sizes[i - 1]!.key, key) < 0)) return yield* readAll(readPage)
  sizes.sort((a, b) => compareKeys(a.key, b.key))
  for (let next = 0; next < sizes.length;) {
    const values = new Map<string, Buffer | undefined>()
    for (let total = 0; total < passBytes && next < sizes.length; total += sizes[next++]!.bytes)
      values.set(sizes[next]!.key, undefined)
    for await (const { key, bytes } of readAll(readPage))
      if (bytes !== undefined && values.has(key)) values.set(key, copyBytes(bytes))
    for (const [key, bytes] of values) yield { key, bytes }
  }
}

async function* readAll(readPage: ReadPage): AsyncGenerator<ScannedRow> {
  let after: Uint8Array = new Uint8Array()
  for (let more = true; more;) {
    const page = await readPage(after)
    memoryPressure.allocated(page.rows.byteLength)
    for (const { key, value } of readRows(Buffer.from(page.rows))) {
      after = key
      yield { key: key.toString('utf8'), bytes: typeof value === 'number' ? undefined : value }
    }
    more = page.more
  }
}
