import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import { objectOf } from '../../apiserver/contract.ts'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Range, StoreEvent, Write } from '../../store/contract.ts'
import { memoryStore } from '../../store/memory.ts'
import { readIdentity } from '../pki/identity.ts'
import { adaptFork } from './fork.ts'
import { restore } from './restore.ts'
import { createBackup } from './create.ts'

const base = bootstrapEntries()
const dir = mkdtempSync(join(tmpdir(), 'tenantry-restore-'))
after(() => rmSync(dir, { recursive: true, force: true }))

const same = { copy: false, newVolumes: false, running: true }

const about = {
  id: '0',
  taken: '2026-01-01T00:00:00Z',
  virtualCluster: { namespace: 'tenantry', name: 'a', spec: {} },
}

function settings(name: string, value: string): Write {
  const object: KubeObject = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'd', uid: name } }
  return { type: 'put', key: `core/configmaps/d/${name}`, encode: createEncoder({ ...object, data: { value } }) }
}

const gone = (key: string): Write => ({ type: 'delete', key, encode: () => ({ bytes: Buffer.from('{}') }) })

async function fileOf(range: Range, name: string): Promise<string> {
  const file = join(dir, name)
  writeFileSync(file, await buffer(createBackup(range, about)))
  return file
}

/** Returns the keys and values without their revisions. */
function contents(range: Range): string[] {
  return range.list('').entries.map((entry) => {
    if (entry.key.startsWith('tenantry.internal/')) return `${entry.key} ${entry.bytes.toString()}`
    const { resourceVersion, ...metadata } = objectOf(entry).metadata
    assert.equal(resourceVersion, String(entry.revision))
    return `${entry.key} ${JSON.stringify({ ...objectOf(entry), metadata })}`
  })
}

test('restore returns a keyspace to its saved state at new revisions, and notifies watchers', async () => {
  const store = memoryStore()
  const range = await store.open('a', { base })
  await range.write(Array.from({ length: 1200 }, (_, i) => settings(`s-${i}`, 'before')))
  await range.write([gone('rbac.authorization.k8s.io/clusterroles//edit')])
  const file = await fileOf(range, 'same')
  const before = contents(range)
  const role = range.get('rbac.authorization.k8s.io/clusterroles//view')!
  const view = {
    type: 'put',
    key: role.key,
    encode: createEncoder(structuredClone({ ...objectOf(role), rules: [] })),
  } as const
  await range.write([settings('s-7', 'after'), gone('core/configmaps/d/s-8'), settings('zz-later', 'after'), view])
  const { revision } = range
  const events: StoreEvent[] = []
  range.watch('', revision, (event) => events.push(event))
  const target = { store, id: 'a', base, seen: 0 }
  assert.equal(await restore(target, { file, ...same }), range)
  assert.deepEqual(contents(range), before)
  assert.deepEqual(events.map(({ type, entry }) => `${type} ${entry.key.split('/').at(-1)!}`).sort(), [
    'delete zz-later',
    'put s-7',
    'put s-8',
    'put view',
  ])
  assert.equal(range.revision, revision + 4)
  await restore(target, { file, ...same })
  assert.deepEqual(contents(range), before)

  const elsewhere = memoryStore()
  const created = await restore({ ...target, store: elsewhere, seen: 5000 }, { file, ...same })
  assert.deepEqual(contents(created), before)
  assert.ok(created.revision > 5000 + 1e9, 'its revisions are above all observed ones')
})

test('restore completes after an interrupted attempt', async () => {
  const store = memoryStore()
  const range = await store.open('a', { base })
  await range.write(Array.from({ length: 1000 }, (_, i) => settings(`s-${i}`, 'before')))
  const file = await fileOf(range, 'cut')
  const before = contents(range)
  const target = { store: memoryStore(), id: 'a', base, seen: 0 }
  const { identity } = range
  const half = await target.store.open('a', { base, born: identity })
  const write = half.write.bind(half)
  let left = 2
  half.write = (writes) => (left-- > 0 ? write(writes) : Promise.reject(new Error('killed')))
  await assert.rejects(restore(target, { file, ...same }), /killed/)
  assert.ok(half.count('core/configmaps/') > 0 && half.count('core/configmaps/') < 1000)
  half.write = write
  assert.deepEqual(contents(await restore(target, { file, ...same })), before)
})

test('restore reads a backup of format version 1', async () => {
  const file = join(import.meta.dirname, 'testdata/version-1.backup')
  const range = await restore({ store: memoryStore(), id: 'a', base, seen: 0 }, { file, ...same, running: false })
  const read = (key: string) => range.get(key) && objectOf(range.get(key)!)
  assert.equal(read('example.com/lamps/default/desk')!['spec'].lit, true)
  assert.equal(read('rbac.authorization.k8s.io/clusterroles//edit'), undefined)
  assert.equal(read('rbac.authorization.k8s.io/clusterroles//view')!.metadata.annotations!['note'], 'changed')
  assert.equal(read('core/persistentvolumeclaims/default/data')!['status'].phase, 'Bound')
  const { spec, status } = read('core/pods/default/alone') as KubeObject
  assert.deepEqual([spec.nodeName, status], [undefined, { phase: 'Pending', qosClass: 'BestEffort' }])
  // The uid of a bootstrap object is derived from the keyspace's seed.
  assert.equal(read('core/namespaces//kube-system')!.metadata.uid, 'ae83de66-efe9-461e-803e-30a97ea6f5e6')
  const { changed } = readIdentity(range, { name: 'fix', addresses: [], now: Date.parse('2026-12-24') })
  assert.equal(changed, false, 'its keys are there')
})

test('restore into a copy leaves out the keys and volumes of the original', async () => {
  const file = join(import.meta.dirname, 'testdata/version-1.backup')
  const copy = { file, copy: true, newVolumes: true, running: false }
  const range = await restore({ store: memoryStore(), id: 'a', base, seen: 0 }, copy)
  assert.equal(range.get('tenantry.internal/identity//cluster'), undefined)
  assert.deepEqual(Object.keys(objectOf(range.get('core/secrets/default/account')!)['data']), ['namespace'])
  const claim = objectOf(range.get('core/persistentvolumeclaims/default/data')!)
  assert.deepEqual([claim['spec'].volumeName, claim['status']], [undefined, { phase: 'Pending' }])
})

test('a fork and a restored copy keep the references to bootstrap objects valid, whether those were modified or not', async () => {
  const store = memoryStore()
  const source = await store.open('source', { base })
  const modified = 'rbac.authorization.k8s.io/clusterroles//view'
  const role = 'rbac.authorization.k8s.io/roles/kube-system/extension-apiserver-authentication-reader'
  const listOwners = (range: Range) =>
    ['core/namespaces//default', role, modified].map((key) => {
      const { apiVersion, kind, metadata } = objectOf(range.get(key)!)
      return { apiVersion, kind, name: metadata.name, uid: metadata.uid }
    })
  const key = 'core/configmaps/kube-system/owned'
  const metadata = { name: 'owned', namespace: 'kube-system', uid: 'owned', ownerReferences: listOwners(source) }
  await source.write([
    { type: 'put', key, encode: createEncoder({ kind: 'ConfigMap', apiVersion: 'v1', metadata }) },
    { type: 'put', key: modified, encode: createEncoder(structuredClone(objectOf(source.get(modified)!))) },
  ])
  const file = await fileOf(source, 'owners')
  const restored = await restore({ store, id: 'restored', base, seen: 0 }, { file, ...same, copy: true })
  await store.copy('source', 'fork', 'tenantry.internal/')
  const fork = await store.open('fork', { base })
  await adaptFork(fork, {})
  for (const copy of [restored, fork]) {
    assert.notDeepEqual(listOwners(copy), listOwners(source))
    assert.deepEqual(objectOf(copy.get(key)!).metadata.ownerReferences, listOwners(copy))
  }
})
