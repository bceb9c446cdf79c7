import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { encodeRows } from '../frame.ts'
import { Database } from './database.ts'

const request = { from: 'source', to: { id: 'copy', seed: 'b', createdAt: 0 }, omit: 'none' }

for (const interruption of ['the process ends', 'the source is dropped']) {
  test(`an unfinished copy leaves nothing when ${interruption}`, (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'tenantry-copies-'))
    t.after(() => rmSync(dir, { recursive: true }))
    const options = { file: join(dir, 'store'), maxBytes: undefined, maxLogBytes: 1 << 30 }
    let database = new Database(options)
    const { number: range } = database.commit([{ id: 'source', seed: 'a', createdAt: 0 }], Buffer.alloc(0), [])
      .opened[0]!
    const value = Buffer.alloc(1 << 20)
    const rows = [2, 3, 4, 5].map((revision) => ({
      range,
      key: Buffer.from(`k${revision}`),
      value,
      revision,
      created: 2,
    }))
    database.commit([], Buffer.from(encodeRows(rows)), [])
    assert.equal(database.copySlice(request), undefined)
    assert.deepEqual(database.ids(), ['source'])

    if (interruption === 'the process ends') {
      database.close()
      database = new Database(options)
    } else {
      database.commit([], Buffer.alloc(0), ['source'])
      assert.equal(database.copySlice(request), 'missing')
    }
    while (database.hasGarbage) database.collect()
    database.close()
    using file = new DatabaseSync(options.file)
    const { count } = file.prepare('SELECT count(*) AS count FROM entries').get()!
    assert.equal(count, interruption === 'the process ends' ? rows.length : 0)
  })
}
