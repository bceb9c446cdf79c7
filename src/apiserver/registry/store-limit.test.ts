import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SYNCER_USER } from '../authn/engine.ts'
import { objectOf, type Call } from '../contract.ts'
import { call, pod, captureStatusError, testCluster } from './fixture.ts'
import { formatBytes } from './store-limit.ts'

const MIB = 1 << 20
const MAPS = 'v1/configmaps'
const buildMap = (name: string, bytes: number, metadata: object = {}) => ({
  metadata: { name, namespace: 'default', ...metadata },
  data: { text: 'x'.repeat(bytes) },
})

async function limitedCluster(limitBytes: number) {
  const limits = { limitBytes, maxMemoryBytes: Infinity, budgetBytes: 300 * MIB }
  const cluster = await testCluster({ storeLimits: limits })
  const patch = (path: string, name: string, body: object, subresource = '', callOptions: Call = call) =>
    cluster.api.patch(callOptions, cluster.target(path, 'default', name, subresource), 'merge', body)
  return { ...cluster, limits, patch }
}

test('StoreLimiter is exact under concurrent creates, and reports the usage, the limit and the remedy', async () => {
  const { create, api } = await limitedCluster(MIB)
  const results = await Promise.all(
    Array.from({ length: 40 }, (_, i) => captureStatusError(create(MAPS, buildMap(`m${i}`, 100_000)))),
  )
  assert.equal(results.filter((result) => result === 'no error').length, 10)
  assert.ok(api.range.usage.storedBytes <= MIB)
  assert.match(
    results.at(-1)!,
    /^403 Forbidden: configmaps "m39" is forbidden: exceeded store limit: this virtual cluster stores 9\d\d(\.\d)?Ki of its limit of 1Mi, and the write adds 98\.\dKi\. Delete objects .* raise spec\.storeLimit/,
  )
  assert.match(await captureStatusError(create(MAPS, buildMap('dry', 100_000), { ...call, dryRun: true })), /^403/)
})

test('StoreLimiter counts each object, so that tiny ones are not free', async () => {
  const { create } = await limitedCluster(64 << 10)
  let count = 0
  while ((await captureStatusError(create(MAPS, buildMap(`m${count}`, 0)))) === 'no error') assert.ok(++count < 100)
})

test('StoreLimiter names the budget when the cluster is within its own limit', async () => {
  const { create, limits } = await limitedCluster(256 * MIB)
  limits.maxMemoryBytes = 0
  assert.match(
    await captureStatusError(create(MAPS, buildMap('m', 1))),
    /memory budget of 300Mi.* of its limit of 256Mi.*memory limit$/,
  )
})

test('StoreLimiter lets a cluster far above its limit shrink, renew and delete, but not grow', async () => {
  const { create, patch, limits, api, target } = await limitedCluster(256 * MIB)
  for (let i = 0; i < 5; i++) await create(MAPS, buildMap(`m${i}`, 1_000_000))
  await create(MAPS, buildMap('held', 10, { finalizers: ['example.com/a', 'example.com/b'] }))
  await create('v1/pods', pod('web'))
  limits.limitBytes = 1024
  const other = { ...call, fieldManager: 'another-manager' }

  assert.match(await captureStatusError(patch(MAPS, 'm0', { data: { more: 'x'.repeat(100) } })), /^403/)
  await patch(MAPS, 'held', { data: { text: 'y'.repeat(10) } }, '', other)
  await patch(MAPS, 'm1', { data: { text: '' } })
  await patch('v1/pods', 'web', { status: { message: 'x'.repeat(5000) } }, 'status')
  await create('coordination.k8s.io/v1/leases', { metadata: { name: 'leader', namespace: 'default' }, spec: {} })
  await api.delete(call, target(MAPS, 'default', 'held'), {})
  await patch(MAPS, 'held', { metadata: { finalizers: ['example.com/b'] } }, '', other)
  await patch(MAPS, 'held', { metadata: { finalizers: null } }, '', other)
  assert.equal(api.range.get('core/configmaps/default/held'), undefined)
})

test('StoreLimiter bounds the headroom of statuses, and keeps more for the syncer', async () => {
  const { create, patch, limits } = await limitedCluster(MIB)
  for (const name of ['a', 'b']) await create('v1/pods', pod(name))
  limits.limitBytes = 1024
  const status = { status: { message: 'x'.repeat(700_000) } }
  await patch('v1/pods', 'a', status, 'status')
  assert.match(await captureStatusError(patch('v1/pods', 'b', status, 'status')), /^403/)
  await patch('v1/pods', 'b', status, 'status', { user: SYNCER_USER })
})

test('StoreLimiter evicts the oldest events at their own bound, also in a full cluster', async () => {
  const { create, limits, api } = await limitedCluster(MIB)
  limits.limitBytes = 1024
  const { storedBytes } = api.range.usage
  const createEvent = (name: string, bytes: number) =>
    create('v1/events', {
      metadata: { name, namespace: 'default' },
      involvedObject: { namespace: 'default' },
      message: 'x'.repeat(bytes),
    })
  for (let i = 0; i < 200; i++) await createEvent(`e${i}`, 10_000)
  const names = api.range.list('core/events/').entries.map((entry) => objectOf(entry).metadata.name)
  assert.deepEqual([names.includes('e0'), names.includes('e150'), names.includes('e199')], [false, true, true])
  assert.ok(api.range.usage.eventBytes < MIB + 20_000)
  assert.equal(api.range.usage.storedBytes, storedBytes)
  assert.match(await captureStatusError(createEvent('huge', 1_000_000)), /^403 .*exceeded the limit for events/)
})

test('formatBytes rounds up to a tenth of the unit', () => {
  assert.deepEqual([100, 256 * MIB, 255.91 * MIB, 1536 * MIB, 1100 * MIB].map(formatBytes), [
    '0.1Ki',
    '256Mi',
    '256Mi',
    '1.5Gi',
    '1100Mi',
  ])
})
