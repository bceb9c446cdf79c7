import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sealWithKeys, keysOf } from './key-cache.ts'

test('an object with cached keys lists them, including deleted ones, and accepts no new keys', () => {
  const object: Record<string, unknown> = { a: 1, b: 2 }
  assert.deepEqual(keysOf(object), ['a', 'b'])
  const keys = ['a', 'b']
  sealWithKeys(object, keys)
  assert.equal(keysOf(object), keys)
  object['a'] = 3
  delete object['b']
  assert.deepEqual(
    keysOf(object).map((key) => object[key]),
    [3, undefined],
  )
  assert.throws(() => (object['c'] = 1), TypeError)
})
