import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { hostsOf, indexKeys, lookupKeys, overlaps } from './host-names.ts'
import { readSeed } from '../../../../test/support/seed.ts'

test('overlaps follows the wildcard rules of each API', () => {
  const ingress = (name: string) => ({ name, deep: false })
  const route = (name: string) => ({ name, deep: true })
  for (const [a, b, expected] of [
    [ingress('*.shop.example'), route('www.shop.example'), true],
    [ingress('*.shop.example'), route('www.eu.shop.example'), false],
    [ingress('*.shop.example'), route('*.eu.shop.example'), false],
    [ingress('*.shop.example'), route('*.shop.example'), true],
    [route('*.shop.example'), ingress('www.eu.shop.example'), true],
    [route('*.shop.example'), ingress('*.eu.shop.example'), true],
    [route('*.shop.example'), route('shop.example'), false],
    [route('*.shop.example'), route('myshop.example'), false],
  ] as const)
    assert.deepEqual([overlaps(a, b), overlaps(b, a)], [expected, expected], `${a.name} and ${b.name}`)
})

test('lookupKeys finds every overlapping name in an index, however long the names are', () => {
  const label = fc.constantFrom('a', 'a', 'a', 'a', 'b')
  const pattern = fc
    .tuple(fc.boolean(), fc.array(label, { minLength: 1, maxLength: 8 }), fc.boolean())
    .map(([wild, labels, deep]) => ({ name: [...(wild ? ['*'] : []), ...labels].join('.'), deep }))
  fc.assert(
    fc.property(
      pattern,
      pattern,
      (a, b) => !overlaps(a, b) || lookupKeys(a.name).some((key) => indexKeys(b.name).includes(key)),
    ),
    { seed: readSeed(1), numRuns: 3000 },
  )
})

test('hostsOf takes a missing, empty or malformed list of a route for every name', () => {
  for (const hostnames of [undefined, [], ['*'], [''], [7], 'a.example'])
    assert.deepEqual(hostsOf({ kind: 'HTTPRoute', metadata: {}, spec: { hostnames } }), [''])
})

test('hostsOf counts the aliases, redirects and exact certificate names of an Ingress', () => {
  const annotations = {
    'nginx.ingress.kubernetes.io/server-alias': 'B.example., c.example',
    'nginx.ingress.kubernetes.io/from-to-www-redirect': 'true',
  }
  const spec = { rules: [{ host: 'a.example' }], tls: [{ hosts: ['*.example', 'd.example'] }] }
  assert.deepEqual(hostsOf({ kind: 'Ingress', metadata: { annotations }, spec }).toSorted(), [
    'a.example',
    'b.example',
    'c.example',
    'd.example',
    'www.a.example',
  ])
})
