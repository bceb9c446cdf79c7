import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BoundedCache } from './bounded-cache.ts'
import { compilePattern } from './schema/pattern.ts'

test('BoundedCache evicts the oldest values by weight and keeps the newest', () => {
  const cache = new BoundedCache<string, string>(100)
  const kept = () => ['a', 'b', 'c', 'd'].filter((key) => cache.get(key) !== undefined).join('')
  for (const key of ['a', 'b', 'b', 'c']) cache.set(key, key, 30)
  assert.equal(kept(), 'abc')
  cache.set('d', 'd', 30)
  assert.equal(kept(), 'cd')
  cache.set('a', 'a', 500)
  assert.equal(kept(), 'a')
})

test('compilePattern bounds its cache by the size of the programs, not by their number', () => {
  const first = compilePattern('^first$')
  assert.equal(compilePattern('^first$'), first)
  for (let i = 0; i < 25; i++) compilePattern(`(?:abcdefgh${i}){1000}`)
  assert.notEqual(compilePattern('^first$'), first)
})
