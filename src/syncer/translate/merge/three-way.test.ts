import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { findOverwritten } from './overwritten.ts'
import { mergeThreeWay, takeFingerprint } from './three-way.ts'
import { readSeed } from '../../../../test/support/seed.ts'

const options = { depth: 16, tracksValues: false }
const merge = (last: unknown, desired: unknown, actual: unknown, level = options) =>
  mergeThreeWay(takeFingerprint(last, level), desired, actual, level)

// prettier-ignore
const CASES: [title: string, last: object, desired: object, actual: object, expected: object][] = [
  ['keeps an added key and removes the tenant’s', { a: 1, b: 1 }, { a: 2 }, { a: 1, b: 1, h: 1 }, { a: 2, h: 1 }],
  ['restores a changed value', { a: 1 }, { a: 1 }, { a: 2 }, { a: 1 }],
  ['keeps added items in their place', { l: ['a'] }, { l: ['a', 'b'] }, { l: ['g', 'a', 'h'] }, { l: ['g', 'a', 'h', 'b'] }],
  ['keeps added items of a removed list', { l: ['a'] }, {}, { l: ['a', 'h'] }, { l: ['h'] }],
  ['removes a removed map whole', { s: { a: 1 } }, {}, { s: { a: 1, h: 1 } }, {}],
  ['follows the tenant’s order', { l: ['a', 'b'] }, { l: ['b', 'a'] }, { l: ['a', 'b'] }, { l: ['b', 'a'] }],
  ['keeps a field added to an edited item', { l: [{ x: 1, y: 1 }] }, { l: [{ x: 1, y: 2 }] }, { l: [{ h: 0 }, { x: 1, y: 1, h: 1 }] }, { l: [{ h: 0 }, { x: 1, y: 2, h: 1 }] }],
  ['removes an item that the host added a field to', { l: [{ x: 1 }, { x: 2 }] }, { l: [{ x: 2 }] }, { l: [{ x: 1, h: 1 }, { x: 2, h: 2 }] }, { l: [{ x: 2, h: 2 }] }],
  ['does not duplicate an item that the host rewrote', { l: ['a'] }, { l: ['a', 'b'] }, { l: ['A'] }, { l: ['a', 'b'] }],
  ['gives a new name nothing of the old item', { l: [{ name: 'a' }] }, { l: [{ name: 'b' }] }, { l: [{ name: 'a', h: 1 }] }, { l: [{ name: 'b' }] }],
]

for (const [title, last, desired, actual, expected] of CASES)
  test(`mergeThreeWay ${title}`, () => assert.deepEqual(merge(last, desired, actual).value, expected))

test('mergeThreeWay keeps an addition that the tenant repeats and then removes', () => {
  const actual = { l: ['a', 'h'], h: 1 }
  const { value, owned } = merge({ l: ['a'] }, actual, actual)
  assert.deepEqual(value, actual)
  assert.deepEqual(merge(owned, { l: ['a'] }, actual).value, actual)
})

test('mergeThreeWay with tracksValues keeps a changed value until the tenant changes it', () => {
  const tracking = { ...options, tracksValues: true }
  assert.deepEqual(merge({ a: 1, b: 1 }, { a: 1, b: 2 }, { a: 9, b: 9 }, tracking).value, { a: 9, b: 2 })
})

test('mergeThreeWay gives the desired value when the host added nothing, at any depth limit', () => {
  const json = fc.dictionary(fc.constantFrom('a', 'b', 'name', '__proto__', 'toString'), fc.jsonValue({ maxDepth: 3 }))
  const plain = (value: unknown) => JSON.parse(JSON.stringify(value)) as unknown
  fc.assert(
    fc.property(json, json, fc.constantFrom(1, 2, 16), (last, desired, depth) => {
      assert.deepEqual(plain(merge(last, desired, last, { ...options, depth }).value), plain(desired))
    }),
    { seed: readSeed(1), numRuns: 500 },
  )
})

test('takeFingerprint reveals nothing about the values of a Secret', () => {
  const of = (password: string) => takeFingerprint({ data: { password } }, options)
  assert.deepEqual(of('one'), of('two'))
})

test('findOverwritten names replaced values and ignores additions', () => {
  const sent = { spec: { containers: [{ name: 'web', image: 'a' }], args: ['x'] } }
  const stored = { spec: { containers: [{ name: 'proxy' }, { name: 'web', image: 'b' }], args: ['h', 'x'], h: 1 } }
  assert.deepEqual(findOverwritten(sent, stored), ['spec.containers[web].image'])
})
