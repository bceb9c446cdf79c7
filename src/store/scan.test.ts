import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { rowSize, tombstone, writeRow } from './frame.ts'
import { scanInKeyOrder } from './scan.ts'
import { sqliteStore } from './sqlite.ts'

const collect = (rows: AsyncIterable<unknown>) => Readable.from(rows).toArray()

test('scanInKeyOrder sorts the rows of unordered pages in several passes', async () => {
  const keys = ['d', 'a', 'deleted', 'c', 'e', 'b']
  const valueOf = (key: string) => (key === 'deleted' ? undefined : Buffer.from(key.repeat(10)))
  let passes = 0
  const readPage = async (after: Uint8Array) => {
    const index = keys.indexOf(Buffer.from(after).toString()) + 1
    if (index === 0) passes++
    const [key, value] = [keys[index]!, valueOf(keys[index]!)]
    const rows = new ArrayBuffer(rowSize(key.length, value?.length ?? 0))
    writeRow(Buffer.from(rows), 0, 1, key, value ?? tombstone, 2, 2)
    return { rows, more: index < keys.length - 1 }
  }
  assert.deepEqual(
    await collect(scanInKeyOrder(readPage, 20)),
    keys.toSorted().map((key) => ({ key, bytes: valueOf(key) })),
  )
  assert.equal(passes, 4)
})

test('Store.scan reads a keyspace that is not open, and fails if it is opened meanwhile', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-scan-'))
  t.after(() => rmSync(dir, { recursive: true, force: true }))
  const store = await sqliteStore({ file: join(dir, 'store.db') })
  try {
    const range = await store.open('red')
    const rows = Array.from({ length: 8 }, (_, i) => ({ key: `core/secrets/a/${i}`, bytes: Buffer.alloc(1 << 20, i) }))
    await range.write(rows.map(({ key, bytes }) => ({ type: 'put', key, encode: () => ({ bytes }) })))
    assert.equal(await store.scan('red'), undefined)
    await store.release('red')

    const whole = (await store.scan('red'))!
    assert.deepEqual([whole.identity, whole.revision], [range.identity, range.revision])
    assert.deepEqual(await collect(whole.rows), rows)

    const interrupted = (await store.scan('red'))!.rows[Symbol.asyncIterator]()
    await interrupted.next()
    await store.open('red')
    await store.release('red')
    await assert.rejects(collect({ [Symbol.asyncIterator]: () => interrupted }), /opened or dropped while it was read/)
  } finally {
    await store.close()
  }
})
