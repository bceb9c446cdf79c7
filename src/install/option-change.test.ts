import assert from 'node:assert/strict'
import { test } from 'node:test'
import { applyChange } from './option-change.ts'
import { describeDifference } from './option-text.ts'
import type { ChosenOptions } from './values.ts'

const apply = (options: ChosenOptions, set: ChosenOptions, more = {}, version = '1.0.0') =>
  applyChange({ version: '1.0.0', options }, { set, unset: [], resets: false, ...more }, version)

const DATABASE = { 'database.existingSecret': 'db', 'database.migrateTo': 'postgres' }

test('applyChange keeps omitted options, and drops those that --unset or --reset-values names', () => {
  assert.deepEqual(apply(DATABASE, { fsGroup: 1 }), { ...DATABASE, fsGroup: 1 })
  assert.deepEqual(apply(DATABASE, {}, { unset: ['database.migrateTo'] }), { 'database.existingSecret': 'db' })
  assert.deepEqual(apply(DATABASE, {}, { unset: ['database'] }), {})
  assert.deepEqual(apply(DATABASE, { fsGroup: 1 }, { resets: true }), { fsGroup: 1 })
  assert.throws(() => apply(DATABASE, {}, { unset: ['migrateTo'] }), /did you mean database\.migrateTo/)
  assert.throws(() => apply({}, {}, { unset: ['labels.a'] }), /use --set labels\.a=null/)
})

test('applyChange merges maps, and a null removes a stored or a default member', () => {
  assert.deepEqual(apply({ labels: { a: '1', b: '2' } }, { labels: { b: null, c: '3' } }), {
    labels: { a: '1', c: '3' },
  })
  assert.deepEqual(apply({ labels: { a: '1' } }, { labels: {} }), { labels: {} })
  assert.deepEqual(apply({ resources: { limits: { cpu: '2' } } }, { resources: { limits: { memory: null } } }), {
    resources: { limits: { cpu: '2', memory: null } },
  })
})

test('applyChange rejects a list that omits isolation or the database, unless --unset names the list', () => {
  const stored = { extraArgs: ['--rules', '{}', '--deny-calls=10.0.0.0/8', '--http2=node'] }
  const extraArgs = ['--isolation=sandboxed']
  assert.throws(() => apply(stored, { extraArgs }), /lacks its --rules and --deny-calls; .* --unset extraArgs/)
  assert.deepEqual(apply(stored, { extraArgs }, { unset: ['extraArgs'] }), { extraArgs })
  for (const list of [[], ['--rules={volumes: []}', '--egress-deny=10.0.0.0/8']])
    assert.deepEqual(apply(stored, { extraArgs: list }), { extraArgs: list })
  const extraEnv = [{ name: 'TENANTRY_DATABASE_URL', value: 'postgres://db' }]
  assert.throws(() => apply({ extraEnv }, { extraEnv: [{ name: 'A' }] }), /lacks its TENANTRY_DATABASE_URL/)
})

test('applyChange never keeps the image of another version, or a digest that would override a new tag', () => {
  const mirror = { 'image.repository': 'mirror.example/tenantry' }
  assert.deepEqual(apply(mirror, {}, {}, '1.1.0'), mirror)
  assert.throws(() => apply({ 'image.tag': 'v1' }, {}, {}, '1.1.0'), /name the image of 1\.1\.0 with --image/)
  assert.deepEqual(apply({ 'image.digest': 'sha256:1' }, { 'image.tag': 'v2' }, {}, '1.1.0'), { 'image.tag': 'v2' })
})

test('applyChange rejects the stored option of a later release until --unset names it', () => {
  assert.throws(() => apply({ 'later.option': 1 }, {}), /add --unset later\.option/)
  assert.deepEqual(apply({ 'later.option': 1 }, {}, { unset: ['later.option'] }), {})
})

test('describeDifference names changed and kept options, and prints no credential', () => {
  const before = { replicas: 3, 'image.tag': '1', extraEnv: [{ name: 'KEY', value: 'hunter2' }], fsGroup: 1 }
  const given = { 'image.tag': '2', fsGroup: 1, extraArgs: ['--database-url=postgres://a:hunter2@db'] }
  assert.deepEqual(describeDifference(before, { extraEnv: before.extraEnv, ...given }, given), [
    'option extraArgs: [] -> ["--database-url=***"]',
    'option extraEnv: [{"name":"KEY","value":"***"}] (kept)',
    'option image.tag: "1" -> "2"',
    'option replicas: 3 -> 1',
  ])
})
