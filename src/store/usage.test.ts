import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { del, put } from './contract.suite.ts'
import { memoryStore } from './memory.ts'
import { sqliteStore } from './sqlite.ts'
import { NO_USAGE } from './usage.ts'

const temporary = () => mkdtempDisposableSync(join(tmpdir(), 'tenantry-usage-'))

test('Range.usage counts pending writes, keeps events apart and returns to zero', async () => {
  const range = await memoryStore().open('a')
  const keys = ['core/secrets/n/a', 'core/events/n/ab', 'core/pods/n/abcd']
  const written = range.write(keys.map((key) => put(key, 'x'.repeat(1000))))
  const entry = 1000 + 16 + 512
  assert.deepEqual(
    { ...range.usage },
    { storedBytes: 2 * entry, eventBytes: entry, memoryBytes: 3 * (entry + 512) + 3000 },
  )
  await written
  await Promise.all([range.write([put(keys[0]!, 'shorter')]), range.write(keys.map((key) => del(key)))])
  assert.deepEqual({ ...range.usage }, NO_USAGE)
})

test('Store.release waits for pending writes, and Store.measure knows the size without loading', async () => {
  using dir = temporary()
  const store = await sqliteStore({ file: join(dir.path, 'store.db') })
  const range = await store.open('a')
  const writes = Array.from({ length: 100 }, (_, i) => range.write([put(`core/pods/n/é${i}`, 'x'.repeat(20_000))]))
  const usage = { ...range.usage }
  assert.equal(await store.release('a'), true)
  await assert.rejects(range.write([put('core/pods/n/late', '')]), { code: 'closed' })
  assert.deepEqual({ ...(await store.measure('a')) }, usage)
  await Promise.all(writes)

  const again = await store.open('a')
  assert.notEqual(again, range)
  assert.deepEqual({ ...again.usage }, usage)
  assert.equal(again.get('core/pods/n/é7')!.bytes.buffer.byteLength, 20_000, 'a value does not keep its page alive')
  assert.deepEqual({ ...(await store.measure('unknown')) }, NO_USAGE)
  await store.close()
})

test('Range.usage forgets a write that the disk rejects', async () => {
  using dir = temporary()
  const store = await sqliteStore({ file: join(dir.path, 'store.db'), maxBytes: 1 << 20, onError: () => undefined })
  const range = await store.open('a')
  await range.write([put('core/secrets/n/a', 'small')])
  const usage = { ...range.usage }
  await assert.rejects(range.write([put('core/secrets/n/a', 'x'.repeat(2 << 20))]), { code: 'full' })
  assert.deepEqual({ ...range.usage }, usage)
  await store.close()
})

test('history counts the values that events replaced, and Store.compact trims it to a size', async () => {
  const store = memoryStore({ history: { bytes: 10_000 } })
  const range = await store.open('a')
  const keys = ['a', 'b', 'c', 'd'].map((name) => `core/secrets/n/${name}`)
  await range.write(keys.map((key) => put(key, 'x'.repeat(4000))))
  await range.write(keys.map((key) => put(key, '')))
  assert.equal(range.revision - range.compacted, 2)
  store.compact(Infinity, 5000)
  assert.equal(range.revision - range.compacted, 1)
})
