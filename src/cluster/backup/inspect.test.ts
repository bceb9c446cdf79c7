import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { formatHeader, formatTrailer } from './format.ts'
import { inspectBackup } from './inspect.ts'

const dir = mkdtempSync(join(tmpdir(), 'tenantry-inspect-'))
after(() => rmSync(dir, { recursive: true, force: true }))

const header = formatHeader({
  taken: '2026-01-01T00:00:00Z',
  virtualCluster: { namespace: 'tenantry', name: 'a', spec: {} },
  state: { id: '1', seed: '0'.repeat(32), createdAt: 0, revision: 7 },
})

function inspect(lines, rules = {}, onProgress = async () => {}) {
  const file = join(dir, 'backup')
  writeFileSync(file, gzipSync(`${header}${lines.join('\n')}\n${formatTrailer(lines.length)}`, { level: 1 }))
  return inspectBackup({ file, cluster: 'tenantry/a', rules }, onProgress)
}

const note = (spec, name = 'n') =>
  `["example.com/notes//${name}",{"apiVersion":"example.com/v1","kind":"Note","metadata":{"name":"${name}"},"spec":${spec}}]`
const core = (kind, name, fields) =>
  JSON.stringify([
    `core/${kind.toLowerCase()}s/default/${name}`,
    { apiVersion: 'v1', kind, metadata: { name, namespace: 'default' }, ...fields },
  ])
const pod = (name, resources = {}, spec = {}, status = {}) =>
  core('Pod', name, { spec: { containers: [{ name: 'c', resources }], ...spec }, status })
const cpu = (amount) => ({ requests: { cpu: amount } })
const claim = core('PersistentVolumeClaim', 'c', { spec: { resources: { requests: { storage: '5Gi' } } } })
const ownNodes = { nodeSelector: { 'tenantry.dev/nodes': 'own' } }
const oneCpu = { quota: { cpu: '1' } }

// prettier-ignore
const REJECTED = [
  ['a dense object', [note(`[${'{},'.repeat(300_000)}0]`)], {}, /notes\/\/n exceeds the limit of 8 MiB/],
  ['a padded line', [note(`${' '.repeat(14 << 20)}0`)], {}, /notes\/\/n exceeds the limit of 13 MiB/],
  ['deep nesting', [note(`["\\\\",${'['.repeat(1100)}${']'.repeat(1100)}]`)], {}, /1000 levels/],
  ['a second backup', [`{"objects":0}\n${header.trim()}`], {}, /more than one virtual cluster/],
  ['too many pods', [pod('a'), pod('b', {}, ownNodes)], { quota: { pods: '1' } }, /pods: 2 of 1/],
  ['too many custom resources', [note(0)], { quota: { 'count/notes.example.com': '0' } }, /1 of 0/],
  ['an offset by a negative amount', [pod('a', cpu('5')), pod('b', cpu('-5'))], oneCpu, /cpu: 5 of 1/],
  ['a pod that declares no amount', [pod('a')], oneCpu, /must specify cpu/],
  ['pods whose defaults exceed the quota', [pod('a'), pod('b')], { ...oneCpu, limits: [{ type: 'Container', defaultRequest: { cpu: '1' } }] }, /cpu: 2 of 1/],
  ['a limit without its request', [pod('a', { limits: { 'a.io/gpu': '1' } })], { quota: { 'requests.a.io/gpu': '0' } }, /gpu: 1 of 0/],
  ['a pod-level limit without its request', [pod('a', {}, { resources: { limits: { cpu: '3' } } })], oneCpu, /cpu: 3 of 1/],
  ['the overhead of a runtime', [pod('a', cpu('1'))], { ...oneCpu, runtimeClass: 'vm', overheads: { vm: { cpu: '1' } } }, /cpu: 2 of 1/],
  ['a pod beyond the limits', [pod('a', { limits: { cpu: '2' } })], { limits: [{ type: 'Container', max: { cpu: '1' } }] }, /but limit is 2/],
  ['a claim beyond the limits', [claim], { limits: [{ type: 'PersistentVolumeClaim', max: { storage: '1Gi' } }] }, /but request is 5Gi/],
] as const
for (const [what, lines, rules, pattern] of REJECTED)
  test(`inspectBackup rejects ${what}`, async () => assert.match((await inspect(lines, rules)).rejection, pattern))

test('inspectBackup exempts finished pods, pods on own nodes, built-in objects and brackets in strings', async () => {
  const lines = [
    pod('a', {}, {}, { phase: 'Failed' }),
    pod('b', {}, ownNodes),
    core('Service', 'kubernetes'),
    note(`"\\"${'['.repeat(5000)}"`),
  ]
  const rules = {
    mixed: true,
    quota: { pods: '0', cpu: '0', services: '0' },
    limits: [{ type: 'Pod', max: { cpu: '1' } }],
  }
  assert.equal((await inspect(lines, rules)).isCopy, false)
})

test('inspectBackup measures an object as the restore stores it', async () => {
  assert.ok((await inspect([note(`[${'1e20,'.repeat(1000)}0]`)])).usage.storedBytes > 22_000)
})

test('inspectBackup stops when its caller rejects the size so far', async () => {
  const lines = 'abcde'.split('').map((name) => note(`"${'x'.repeat(4 << 20)}"`, name))
  await assert.rejects(
    inspect([...lines, 'corrupt'], {}, () => Promise.reject(new Error('full'))),
    /full/,
  )
})

test('inspectBackup accepts a file of format version 1', async () => {
  const file = join(import.meta.dirname, 'testdata/version-1.backup')
  assert.equal((await inspectBackup({ file, cluster: 'other/name', rules: {} })).isCopy, true)
})
