import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../client/resources.ts'
import { silentLog } from '../../cluster/log.ts'
import { createCluster } from '../../index.ts'
import { installCrd } from '../api/install-crd.ts'
import { StatusWriter } from './status-writer.ts'
import type { ClusterOwnership } from '../leader-election/ownership.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'

const about = { type: 'Ready', message: '', lastTransitionTime: '2026-01-01T00:00:00Z', observedGeneration: 1 }
const READY = { phase: 'Running', endpoint: 'https://a', conditions: [{ ...about, status: 'True', reason: 'Serving' }] }
const BROKEN = { phase: 'Failed', conditions: [{ ...about, status: 'False', reason: 'Error' }] }

test('StatusWriter writes the right status however late the informer is, and sends no empty patch', async () => {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const host = cluster.client
  await installCrd(host, silentLog)
  const at = { namespace: 'default' }
  const first = await host.create<VirtualCluster>(resources.virtualclusters, {
    metadata: { name: 'a', ...at },
    spec: {},
  } as VirtualCluster)
  let reported = first
  const ownership = { identity: 'default' } as ClusterOwnership
  const statusWriter = new StatusWriter({ host, ownership, virtualClusters: { get: () => reported }, now: () => 0 })
  const update = (object, change) => statusWriter.updateStatus('pass', object, { fields: change, isGuarded: true })
  const updateUsage = (object, fields) => statusWriter.updateStatus('usage', object, { fields })
  const now = () => host.get<VirtualCluster>(resources.virtualclusters, 'a', at)

  await update(first, READY)
  reported = await now()
  statusWriter.observe(reported)
  // From here on the host is silent.
  await update(reported, BROKEN)
  await updateUsage(reported, { used: { pods: '1' }, outdatedPods: 2 })
  await update(reported, READY)
  const last = await now()
  const { phase, endpoint, used, outdatedPods, conditions } = last.status!
  assert.deepEqual(
    { phase, endpoint, used, outdatedPods },
    { phase: 'Running', endpoint: 'https://a', used: { pods: '1' }, outdatedPods: 2 },
  )
  assert.deepEqual(
    conditions?.map(({ type, status }) => [type, status]),
    [['Ready', 'True']],
  )

  await update(first, READY)
  await updateUsage(first, { used: { pods: '1' }, outdatedPods: 2 })
  assert.equal((await now()).metadata.resourceVersion, last.metadata.resourceVersion)
  await updateUsage(first, { used: { pods: '0' }, outdatedPods: undefined })
  const { outdatedPods: _gone, ...rest } = last.status!
  assert.deepEqual((await now()).status, { ...rest, used: { pods: '0' } })

  const evicted = new StatusWriter({ host, ownership, virtualClusters: { get: () => first }, now: () => 0 })
  await assert.rejects(evicted.updateStatus('pass', first, { fields: BROKEN, isGuarded: true }), { reason: 'Conflict' })

  const backedUp = { BackedUp: ['BackedUp', 'True', 'Saved', ''] }
  const listTypes = async () => (await now()).status.conditions.map(({ type }) => type)
  await statusWriter.updateStatus('backups', first, { conditions: backedUp })
  assert.deepEqual(await listTypes(), ['Ready', 'BackedUp'])
  await statusWriter.updateStatus('backups', first, { conditions: { BackedUp: undefined } })
  assert.deepEqual(await listTypes(), ['Ready'])
})

test('StatusWriter sends no change of a field or a condition that has another owner', async () => {
  const object = { metadata: { name: 'a', namespace: 'default', uid: 'a', resourceVersion: '1' }, status: READY }
  const host = { patch: () => assert.fail('the patch was sent') }
  const statusWriter = new StatusWriter({ host, virtualClusters: { get: () => object }, now: () => 0 })
  for (const [owner, update, message] of [
    ['usage', { fields: { phase: 'Failed' } }, 'usage does not own status.phase'],
    ['usage', { fields: { endpoint: undefined } }, 'usage does not own status.endpoint'],
    ['pass', { fields: { outdatedPods: 1 } }, 'pass does not own status.outdatedPods'],
    ['backups', { conditions: { Ready: undefined } }, 'backups does not own the condition Ready'],
  ])
    await assert.rejects(statusWriter.updateStatus(owner, object, update), { message })
})
