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

test('applyChange takes a list without a value for an omission, and only an empty list for a removal', () => {
  const stored = {
    extraArgs: ['--isolation=dedicated'],
    extraEnv: [{ name: 'TENANTRY_ENCRYPTION_KEYS' }],
    podCIDRs: ['198.19.0.0/16'],
    namespaces: ['a'],
  }
  for (const name of Object.keys(stored)) {
    assert.throws(() => apply(stored, { [name]: null }), new RegExp(`: ${name} has no value.*--unset ${name}`))
    assert.deepEqual(apply(stored, { [name]: [] })[name], [])
    assert.equal(apply(stored, { [name]: null }, { unset: [name] })[name], null)
  }
  assert.deepEqual(apply({ extraArgs: ['--http2=node'] }, { extraArgs: null }), { extraArgs: null })
  assert.deepEqual(apply(stored, { namespaces: ['b'] }).namespaces, ['b'])
})

test('applyChange rejects a list that no longer covers a blocked range', () => {
  const stored = { podCIDRs: ['198.19.0.0/16', '2001:db8::/56'] }
  assert.throws(() => apply(stored, { podCIDRs: ['198.19.0.0/16', '100.64.0.0/16'] }), /lacks its 2001:db8::\/56;/)
  assert.doesNotThrow(() => apply(stored, { podCIDRs: ['2001:db8::/48', '198.18.0.0/15'] }))
  for (const flag of ['--deny-calls', '--pod-cidr']) {
    const before = { extraArgs: [flag, '10.0.0.0/8,172.16.0.0/12', `${flag}=192.168.0.0/16`] }
    assert.throws(
      () => apply(before, { extraArgs: [`${flag}=10.0.0.0/8`] }),
      new RegExp(`lacks its ${flag} 172.16.0.0/12,192.168.0.0/16;`),
    )
    assert.doesNotThrow(() => apply(before, { extraArgs: [`${flag}=128.0.0.0/1,10.0.0.0/8`] }))
  }
})

test('applyChange rejects an --isolation or --rules that is weaker by an omitted field, but not by a given value', () => {
  const closed = '--isolation={networkPolicy: {publicEgress: {enabled: false}}, quota: {pods: 5, services: 3}}'
  const change = (before: string, ...extraArgs: string[]) => apply({ extraArgs: [before] }, { extraArgs })
  const quota = '--isolation={quota: {pods: 50}}'
  assert.throws(() => change('--isolation=dedicated', quota), /lacks its isolation\.nodeSelector and isolation\.net/)
  assert.throws(() => change('--isolation=dedicated', '--isolation=dedicated', quota), /isolation\.networkPolicy/)
  assert.throws(
    () => change(closed, '--isolation', '{networkPolicy: {}, quota: {pods: 9}}'),
    /lacks its isolation\.networkPolicy\.publicEgress and isolation\.quota\.services;/,
  )
  assert.throws(() => change('--rules={storageClasses: [a]}', '--rules={volumes: []}'), /its rules\.storageClasses;/)
  for (const [before, after] of [
    ['--isolation=dedicated', '--isolation=shared'],
    ['--isolation=shared', quota],
    [closed, '--isolation={networkPolicy: {enabled: false}, quota: {pods: 50, services: 30}}'],
    ['--isolation={podSecurty: restricted}', '--isolation={podSecurity: restricted}'],
    [closed, '--isolation=/data/defaults.yaml'],
    ['--rules={ingressClasses: [a]}', '--rules={preemption: true}'],
  ])
    assert.doesNotThrow(() => change(before, after), after)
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
