import assert from 'node:assert/strict'
import { test } from 'node:test'
import { markValid, isKnownValid, sharedSpec } from './valid-spec-cache.ts'
import { takeText } from '../../json-text-cache.ts'

test('a cached valid spec stays valid with another valid hostname', () => {
  const spec = { containers: [{ name: 'a' }], nodeSelector: { hostname: 'b' }, hostname: 'a', subdomain: 's' }
  markValid(spec, 'pod')
  for (const hostname of ['a', 'web-0', 'x'.repeat(63)]) assert.ok(isKnownValid({ ...spec, hostname }, 'pod'), hostname)
  for (const hostname of ['', 'A', 'a.b', '-', 'a"', 'x'.repeat(64)])
    assert.ok(!isKnownValid({ ...spec, hostname }, 'pod'))
  const { hostname: _, ...without } = spec
  for (const other of [without, { ...spec, subdomain: 't' }, { ...spec, nodeSelector: { hostname: 'a' } }])
    assert.ok(!isKnownValid(other, 'pod'))
  assert.ok(!isKnownValid(spec, 'mirror'))
})

test('a label with the same value as the hostname stays part of the cache key', () => {
  const spec = { nodeSelector: { hostname: 'a' }, hostname: 'a' }
  markValid(spec, 'pod')
  assert.ok(isKnownValid(spec, 'pod'))
  for (const other of ['b', 'A']) {
    assert.ok(!isKnownValid({ ...spec, hostname: other }, 'pod'))
    assert.ok(!isKnownValid({ ...spec, nodeSelector: { hostname: other } }, 'pod'))
  }
})

test('equal valid specs share one instance and its JSON', () => {
  const build = () => ({ containers: [{ name: 'shared' }] })
  const [one, other, unseen] = [build(), build(), build()]
  markValid(one, 'pod')
  assert.equal(sharedSpec(one), one)
  assert.ok(isKnownValid(other, 'pod'))
  assert.equal(sharedSpec(other), one)
  assert.equal(sharedSpec(unseen), unseen)
  const text = JSON.stringify(one)
  for (let i = 0; i < 3; i++) assert.equal(takeText(one), text)
})
