import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SetError, setInto, type Values } from './set.ts'

/** Returns the values after applying a `--set` argument. */
function set(text: string, values: Values = {}, texts = false): unknown {
  setInto(values, text, texts)
  return JSON.parse(JSON.stringify(values))
}

// test/clients/chart.test.ts compares more cases with Helm itself.
test('setInto parses keys, lists and value types', () => {
  assert.deepEqual(set('a.b=c,d=1,e=true,f=null,g=007'), { a: { b: 'c' }, d: 1, e: true, f: null, g: '007' })
  assert.deepEqual(set('a={x,2,y\\,z}'), { a: ['x', 2, 'y,z'] })
  assert.deepEqual(set('a[1].b=x,a[0]=y,c[0][1]=z'), { a: ['y', { b: 'x' }], c: [[null, 'z']] })
  assert.deepEqual(set('nodeSelector.kubernetes\\.io/arch=amd64'), { nodeSelector: { 'kubernetes.io/arch': 'amd64' } })
  assert.deepEqual(set('a=1,b=true', {}, true), { a: '1', b: 'true' })
  assert.deepEqual(set('a.c=2', { a: { b: 1 } }), { a: { b: 1, c: 2 } })
  assert.deepEqual(set('a='), { a: '' })
})

test('setInto rejects malformed arguments', () => {
  for (const text of ['a', 'a.', 'a,b=1', 'a={b', 'a[x]=1', 'a[0]b=1', 'a[70000]=1', `${'a.'.repeat(40)}b=1`])
    assert.throws(() => set(text), SetError, text)
  assert.throws(() => set('a.b=1', { a: 'text' }), SetError)
  assert.throws(() => set('a[0]=1', { a: {} }), SetError)
})

test('setInto treats __proto__ as an ordinary key', () => {
  const values = Object.create(null) as Values
  setInto(values, '__proto__.polluted=1')
  assert.equal(({} as { polluted?: unknown }).polluted, undefined)
  assert.deepEqual(Object.keys(values), ['__proto__'])
})
