import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManagedSlices } from './managed-slices.ts'

const ownedBy = (uid) => ({ ownerReferences: [{ uid, controller: true }] })
const placeholder = {
  metadata: { name: 'web-1', uid: 'slice', resourceVersion: '7', labels: { old: '' }, ...ownedBy('web') },
  addressType: 'IPv4',
  ports: [],
}
const filled = {
  metadata: { generateName: 'web-', labels: { new: '' }, ...ownedBy('web') },
  addressType: 'IPv4',
  ports: [{ port: 80 }],
}

async function recordWrites(create, unwanted) {
  const writes = []
  const record = (verb) => async (_, object) => void writes.push([verb, object])
  const client = { informer() {}, create: record('create'), update: record('update'), delete: record('delete') }
  await new ManagedSlices({ client, steady: () => 0 }, 'test').write('default/web', {
    create,
    update: [],
    delete: [unwanted],
  })
  return writes
}

test('ManagedSlices replaces a slice with one update, so that no client sees both', async () => {
  const metadata = { ...filled.metadata, name: 'web-1', uid: 'slice', resourceVersion: '7' }
  const update = ['update', { ...filled, metadata }]
  assert.deepEqual(await recordWrites([filled], placeholder), [update])
  assert.deepEqual(await recordWrites([filled, filled], placeholder), [['create', filled], update])
})

test('ManagedSlices reuses no slice that has another address type or owner, or is being deleted', async () => {
  const { metadata } = placeholder
  for (const difference of [
    { addressType: 'IPv6' },
    { metadata: { ...metadata, ...ownedBy('earlier') } },
    { metadata: { ...metadata, deletionTimestamp: '2030-01-01T00:00:00Z' } },
  ])
    assert.deepEqual(await recordWrites([filled], { ...placeholder, ...difference }), [
      ['create', filled],
      ['delete', 'web-1'],
    ])
})

test('ManagedSlices examines an unwanted slice once, however many slices it creates', async () => {
  let reads = 0
  const unwanted = Object.defineProperty({ ...placeholder }, 'addressType', { get: () => (reads++, 'IPv6') })
  await recordWrites([filled, filled, filled], unwanted)
  assert.equal(reads, 1)
})
