import assert from 'node:assert/strict'
import { test } from 'node:test'
import { matchesLabels, parseLabelSelector } from './labels.ts'
import { compileLabelMatcher } from './matcher.ts'

const TERMS = [
  'a',
  '!a',
  'a=1',
  'a!=1',
  'a in (1,2)',
  'a in (2,3)',
  'a notin (2,x)',
  'a>1',
  'a>2',
  'a<3',
  'a<2',
  'b',
  '!b',
]
const absent = (count: number): string => Array.from({ length: count }, (_, i) => `!k${i}`).join()

test('compileLabelMatcher agrees with matchesLabels on long selectors', () => {
  const many = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`other${i}`, '']))
  const objects = [undefined, {}, { a: '1' }, { a: '2', b: '' }, { a: '3' }, { a: 'x' }, { k1: '' }]
  for (const first of TERMS)
    for (const second of TERMS) {
      const selector = parseLabelSelector(`${first},${second},${absent(20)}`)
      const matches = compileLabelMatcher(selector)
      for (const labels of objects.flatMap((one) => [one, { ...many, ...one }]))
        assert.equal(matches(labels), matchesLabels(selector, labels), `${first},${second} ${JSON.stringify(labels)}`)
    }
})

test('compileLabelMatcher does not evaluate every term for every object', () => {
  const matches = compileLabelMatcher(parseLabelSelector(absent(5000)))
  let lookups = 0
  const getOwnPropertyDescriptor = (target: object, key: string | symbol) => {
    lookups++
    return Reflect.getOwnPropertyDescriptor(target, key)
  }
  assert.equal(matches(new Proxy({ app: 'web' }, { getOwnPropertyDescriptor })), true)
  assert.ok(lookups < 10, `${lookups} lookups`)
})
