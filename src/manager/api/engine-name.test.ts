import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getShownEngine, getShownVersion } from './engine-name.ts'

test('getShownEngine and getShownVersion follow the spec and the class until a server has served', () => {
  const show = (kubernetes, status?) =>
    [getShownEngine, getShownVersion].map((get) => get({ spec: { engine: 'packed', kubernetes }, status }))
  const underClass = { class: { defaults: { kubernetes: { version: 'v1.35' } } } }
  assert.deepEqual(show({ version: 'v1.36' }), ['dedicated', 'v1.36'])
  assert.deepEqual(show(undefined, underClass), ['dedicated', 'v1.35'])
  assert.deepEqual(show({ version: '' }, underClass), ['packed', undefined])
  assert.deepEqual(show({ version: 'v1.36' }, { version: 'v1.37.1' }), ['packed', undefined])
})

test('getShownEngine ignores the engine of a spec that is not in force', () => {
  const status = { unappliedFields: [{ name: 'engine', inForce: 'packed' }] }
  assert.equal(getShownEngine({ spec: { engine: 'dedicated' }, status }), 'packed')
})
