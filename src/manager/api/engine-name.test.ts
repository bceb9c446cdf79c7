import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getShownEngine, getShownVersion, listOverriddenSettings, wantsOwnWorker } from './engine-name.ts'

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

test('listOverriddenSettings names the engine in a quarantine, and a shared worker after any blame', () => {
  const list = (quarantine, spec = {}) =>
    listOverriddenSettings({ metadata: {}, spec: { engine: 'packed', ...spec }, status: { quarantine } })
  const time = '2026-01-01T00:00:00Z'
  const alone = { time, cause: 'Crash', work: 'ControlPlane' }
  const strike = { ...alone, worker: '0' }
  assert.deepEqual(list(undefined), [])
  assert.deepEqual(list({ suspicion: { time, worker: '0' } }), ['worker'])
  assert.deepEqual(list({ strikes: { a: alone, b: alone } }), ['engine'])
  assert.deepEqual(list({ strikes: { a: strike, b: strike } }), ['engine', 'worker'])
  assert.deepEqual(list({ strikes: { a: strike, b: strike } }, { engine: 'dedicated', worker: 'dedicated' }), [])
})

test('wantsOwnWorker follows the spec, the class and the last valid spec', () => {
  const wants = (worker, status?) => wantsOwnWorker({ metadata: {}, spec: { ...(worker && { worker }) }, status })
  const underClass = { class: { defaults: { worker: 'dedicated' } } }
  assert.deepEqual([wants(undefined), wants('shared', underClass)], [false, false])
  assert.deepEqual([wants('dedicated'), wants(undefined, underClass)], [true, true])
  assert.equal(wants('shared', { unappliedFields: [{ name: 'worker', inForce: 'dedicated' }] }), true)
  assert.equal(wants('dedicated', { unappliedFields: [{ name: 'worker' }] }), true)
})
