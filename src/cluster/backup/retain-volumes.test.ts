import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import { memoryStore } from '../../store/memory.ts'
import { decodeEntry } from '../storage/batch.ts'
import { isSameEpoch } from '../storage/revision-check.ts'
import { createBackup } from './create.ts'
import { listNewerVolumes } from './newer-volumes.ts'
import { restore } from './restore.ts'

const dir = mkdtempSync(join(tmpdir(), 'tenantry-retain-'))
after(() => rmSync(dir, { recursive: true }))

const DELETING = { deletionTimestamp: '2026-01-01T00:00:00Z' }
const VOLUME_KEY = 'core/persistentvolumes//pvc-1'
const typed = (kind) => ({ apiVersion: 'v1', kind })
const claim = (uid, metadata = {}, spec = { volumeName: 'pvc-1' }) => [
  'core/persistentvolumeclaims/d/data',
  { ...typed('PersistentVolumeClaim'), metadata: { namespace: 'd', name: 'data', uid, ...metadata }, spec },
]
const volume = (uid, policy = 'Delete', metadata = {}) => [
  VOLUME_KEY,
  {
    ...typed('PersistentVolume'),
    metadata: { name: 'pvc-1', uid: 'v', annotations: { 'tenantry.dev/view': 'host' }, ...metadata },
    spec: { persistentVolumeReclaimPolicy: policy, claimRef: { namespace: 'd', name: 'data', uid } },
  },
]
const pod = (metadata = {}) => [
  'core/pods/d/db',
  { ...typed('Pod'), metadata: { namespace: 'd', name: 'db', uid: 'p', ...metadata }, spec: {} },
]
const owned = claim('1', { ownerReferences: [{ ...typed('Pod'), name: 'db', uid: 'p' }] })
const namespace = ['core/namespaces//d', { ...typed('Namespace'), metadata: { name: 'd', uid: 'd', ...DELETING } }]
const bound = [claim('1'), volume('1')]

const toWrites = (objects) =>
  objects.map(([key, object]) => ({ type: 'put', key, encode: createEncoder(structuredClone(object)) }))

/** Restores `saved` over `current`. The attempt whose writes stop after `writes` is followed by a complete one. */
async function restoreOver(saved, current, mode = {}, writes = Infinity) {
  const source = await memoryStore().open('a')
  await source.write(toWrites(saved))
  const file = join(dir, 'backup')
  const about = { id: '0', taken: '2026-01-01T00:00:00Z', virtualCluster: { namespace: 'n', name: 'a', spec: {} } }
  writeFileSync(file, await buffer(createBackup(source, about)))
  const store = memoryStore()
  const range = await store.open('a', { born: source.identity })
  range.advance(100)
  await range.write(toWrites(current))
  const run = () =>
    restore({ store, id: 'a', base: [], seen: 0 }, { file, copy: false, newVolumes: false, running: true, ...mode })
  const write = range.write.bind(range)
  range.write = (all) => (writes-- > 0 ? write(all) : Promise.reject(new Error('killed')))
  await run().catch(() => {
    range.write = write
    return run()
  })
  const { metadata, spec } = range.get(VOLUME_KEY) ? decodeEntry(range.get(VOLUME_KEY)) : {}
  const policy = metadata?.deletionTimestamp === undefined ? spec?.persistentVolumeReclaimPolicy : 'terminating'
  return { policy, isBumped: !isSameEpoch(100, range.revision) }
}

for (const [title, saved, current, policy] of [
  ['of an unchanged claim', bound, bound, 'Delete'],
  ['of a claim that was pending', [claim('1', {}, {})], bound, 'Delete'],
  ['of a claim whose owner stays', [owned, volume('1'), pod()], bound, 'Delete'],
  ['of a newer claim', [], bound, 'Retain'],
  ['of a replaced claim', [claim('0', {}, { volumeName: 'pvc-0' })], bound, 'Retain'],
  ['that is terminating under a newer claim', [], [claim('1'), volume('1', 'Delete', DELETING)], 'Retain'],
  ['that was set to Retain since', bound, [volume('1', 'Retain')], 'Retain'],
  ['that was terminating', [volume('1', 'Retain', DELETING)], [volume('1', 'Retain')], 'Retain'],
  ['that was released', [volume('0')], bound, 'Retain'],
  ['of a claim that was terminating', [claim('1', DELETING), volume('1')], bound, 'Retain'],
  ['of a claim whose namespace was terminating', [...bound, namespace], bound, 'Retain'],
  ['of a claim whose owner the backup lacks', [owned, volume('1')], [...bound, pod()], 'Retain'],
  ['of a claim whose owner was terminating', [owned, volume('1'), pod(DELETING)], bound, 'Retain'],
] as const)
  test(`restore gives a volume ${title} the policy ${policy}, also after an interruption`, async () => {
    for (const writes of [0, 1, Infinity]) assert.equal((await restoreOver(saved, current, {}, writes)).policy, policy)
  })

test('restore bumps the revision only if it removes a claim without deleteNewerVolumes', async () => {
  const pending = [claim('1', {}, {})]
  assert.equal((await restoreOver([], pending)).isBumped, true)
  assert.equal((await restoreOver(bound, bound)).isBumped, false)
  assert.deepEqual(await restoreOver([], bound, { deleteNewerVolumes: true }), { policy: undefined, isBumped: false })
})

test('listNewerVolumes names the volumes that lose their claim, and their outcome', () => {
  const list = (saved, current, options) => listNewerVolumes(new Map(current), new Map(saved), options)
  const newer = { kind: 'PersistentVolume', name: 'pvc-1', owner: { namespace: 'd', name: 'data' } }
  const usual = { ...newer, isReplaced: false, isPending: false, outcome: 'retained' }
  assert.deepEqual(list(bound, bound), [])
  assert.deepEqual(list([], bound), [usual])
  assert.deepEqual(list([claim('0')], bound), [{ ...usual, isReplaced: true }])
  assert.deepEqual(list([], [claim('1', {}, {})]), [{ ...usual, isPending: true }])
  const lost = [bound[0][0], { ...bound[0][1], status: { phase: 'Lost' } }]
  assert.deepEqual(list([], [lost, volume('1')]), [{ ...usual, isLost: true }])
  assert.deepEqual(list([], bound, { deleteNewerVolumes: true }), [{ ...usual, outcome: 'deleted' }])
  assert.deepEqual(list([], [claim('1'), volume('1', 'Retain')], { deleteNewerVolumes: true }), [usual])
  assert.deepEqual(list([claim('0'), volume('0')], bound), [], 'the volume returns to its earlier claim')
  assert.deepEqual(list([], [claim('1'), volume('1', 'Delete', { annotations: {} })]), [], "the volume is the tenant's")
})
