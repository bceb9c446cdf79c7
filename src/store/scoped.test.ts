import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_COMMIT } from './backend.ts'
import { takeRange } from './copy.ts'
import { encodeRows, type Row } from './frame.ts'
import { MemoryBackend } from './memory-backend.ts'
import { scopeBackend } from './scoped.ts'

test('scopeBackend passes on neither a malformed commit nor one for another keyspace', async () => {
  const shared = new MemoryBackend()
  const other = await takeRange(shared, 'other')
  const scoped = scopeBackend(shared, 'own', 'alias')
  const { number } = await takeRange(scoped, 'alias')
  const write = (change: Partial<Row>) => {
    const buffer = encodeRows([
      { range: number, key: Buffer.from('k'), value: Buffer.from('v'), revision: 2, created: 2, ...change },
    ])
    return scoped.commit({ ...EMPTY_COMMIT, rows: { buffer, length: buffer.byteLength } })
  }
  await assert.rejects(write({ range: other.number }), /does not belong/)
  await assert.rejects(write({ revision: Number.NaN }), /malformed/)
  await assert.rejects(takeRange(scoped, { id: 'alias', seed: '\0', createdAt: 0 }), /malformed/)
  await assert.rejects(takeRange(scoped, 'other'), /has only the keyspace alias/)
  await write({})
})
