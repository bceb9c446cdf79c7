/** Copies a keyspace between backends with its identity, revisions and tombstones, one page at a time. */
import { createHash } from 'node:crypto'
import { EMPTY_COMMIT, type Backend, type Opened, type Page, type RangeRecord } from './backend.ts'
import { StoreError } from './error.ts'
import { encodeRows, readRows, removed, type Row } from './frame.ts'

/** Takes a keyspace. With only an id, the keyspace must exist. */
export async function takeRange(backend: Backend, range: string | RangeRecord): Promise<Opened> {
  const { id, seed, createdAt } = typeof range === 'string' ? { id: range, seed: '', createdAt: 0 } : range
  return (await backend.commit({ ...EMPTY_COMMIT, opens: [{ id, seed, createdAt }] })).opened[0]!
}

export async function dropRange(backend: Backend, id: string): Promise<void> {
  await backend.commit({ ...EMPTY_COMMIT, drops: [id] })
}

/**
 * Makes the target's keyspace equal to the source's, and verifies it by reading it back. A target that is already equal
 * is not written, so a repeated call continues after the keyspaces that are complete.
 *
 * @throws StoreError
 */
export async function copyRange(source: Backend, target: Backend, id: string): Promise<void> {
  const original = await takeRange(source, id)
  const expected = await computeDigest(source, original)
  const isEqual = async (): Promise<boolean> =>
    (await computeDigest(target, await takeRange(target, original))) === expected
  if (await isEqual()) return
  await dropRange(target, id)
  const { number: range } = await takeRange(target, original)
  // The last row of a commit sets the revision. This one changes no entry, because no entry has an empty key.
  const last: Row = { range, key: Buffer.alloc(0), value: removed, revision: original.revision, created: 0 }
  for await (const rows of readPages(source, original)) {
    const buffer = encodeRows([...rows.map((row) => ({ ...row, range })), last])
    const { rejected } = await target.commit({ ...EMPTY_COMMIT, rows: { buffer, length: buffer.byteLength } })
    if (rejected?.has(range) === true) throw rejected.get(range)!
  }
  if (!(await isEqual())) throw new StoreError('failed', `the copy of keyspace ${id} differs from the original`)
}

/** Yields at least one page. */
export async function* readPages(backend: Backend, opened: Opened): AsyncGenerator<readonly Row[]> {
  let after: Uint8Array = new Uint8Array()
  for (let page: Page = opened; ; page = await backend.page(opened.number, after)) {
    const rows = [...readRows(Buffer.from(page.rows))]
    if (rows.length > 0 || !page.more) yield rows
    if (!page.more) return
    after = rows.at(-1)?.key ?? after
  }
}

/** The digest is a sum, because backends return rows in different orders. */
async function computeDigest(backend: Backend, opened: Opened): Promise<string> {
  let sum = 0n
  for await (const rows of readPages(backend, opened)) {
    for (const row of rows) {
      const bytes = Buffer.from(encodeRows([{ ...row, range: 0 }]))
      sum += BigInt(`0x${createHash('sha256').update(bytes).digest('hex')}`)
    }
  }
  return `${opened.seed} ${opened.createdAt} ${opened.revision} ${sum}`
}
