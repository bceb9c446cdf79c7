import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isMirroredNode } from '../../../apiserver/mixed-nodes.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantView } from '../../fixture.ts'
import {
  isCustomized,
  isVisibleNodeChange,
  isOpenToTenant,
  buildMirroredNode,
  getTenantLabels,
  getTenantTaints,
  buildNodeStatusPatch,
  buildNodePatch,
} from './mirrored-node.ts'

const view = tenantView()
const taint = (key: string, effect = 'NoSchedule') => ({ key, effect })

const host = (status: object = {}, spec: object = {}, labels: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name: 'node-1',
    uid: 'h',
    labels: { 'kubernetes.io/hostname': 'node-1', pool: 'gpu', 'tenantry.dev/virtual-cluster': 'a.b', ...labels },
    annotations: { 'company.example/owner': 'x' },
  },
  spec: { podCIDR: '10.0.0.0/24', providerID: 'cloud://1', ...spec },
  status: {
    capacity: { cpu: '4' },
    allocatable: { cpu: '3' },
    conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: '1' }],
    addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
    nodeInfo: { kubeletVersion: 'v1.37.1' },
    daemonEndpoints: { kubeletEndpoint: { Port: 10250 } },
    images: [{ names: ['private/image'] }],
    volumesInUse: ['v'],
    ...status,
  },
})

test('a mirrored node has only the fields that a tenant may see', () => {
  assert.deepEqual(buildMirroredNode(host({}, { taints: [taint('gpu'), taint('spot', 'NoExecute')] }), view), {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name: 'node-1',
      labels: { 'kubernetes.io/hostname': 'node-1', pool: 'gpu' },
      annotations: {
        'tenantry.dev/view': 'node',
        'tenantry.dev/host-labels': 'kubernetes.io/hostname,pool',
        'tenantry.dev/host-taints': 'gpu:NoSchedule,spot:NoExecute',
      },
    },
    spec: { taints: [taint('gpu'), taint('spot', 'NoExecute')] },
    status: {
      capacity: { cpu: '4' },
      allocatable: { cpu: '3' },
      conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: '1' }],
      addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
      nodeInfo: { kubeletVersion: 'v1.37.1' },
    },
  })
  const few = tenantView({ rules: { nodeLabels: ['kubernetes.io/*'] } })
  assert.deepEqual(buildMirroredNode(host(), few).metadata.labels, { 'kubernetes.io/hostname': 'node-1' })
})

test('a host cordon becomes a taint that DaemonSets do not tolerate, and isolation taints are hidden', () => {
  const { spec } = buildMirroredNode(host({}, { unschedulable: true }), view)
  assert.deepEqual(spec, { taints: [taint('host.tenantry.dev/unschedulable')] })
  const ours = {
    ...view,
    isolation: { ...view.isolation, tolerations: [{ key: 'tenantry.dev/virtual-cluster', operator: 'Exists' }] },
  }
  assert.deepEqual(buildMirroredNode(host({}, { taints: [taint('tenantry.dev/virtual-cluster')] }), ours)['spec'], {})
})

test('isOpenToTenant excludes reserved nodes and those outside the node selector', () => {
  assert.equal(isOpenToTenant(host(), view), true)
  assert.equal(isOpenToTenant(host({}, { taints: [taint('gpu')] }), view), true, 'its pods may tolerate that')
  assert.equal(isOpenToTenant(host({}, { unschedulable: true }), view), true, 'it will be again')
  assert.equal(isOpenToTenant(host({}, { taints: [taint('node-role.kubernetes.io/control-plane')] }), view), false)
  const isolation = { ...view.isolation, nodeSelector: { pool: 'gpu' } }
  assert.equal(isOpenToTenant(host(), { ...view, isolation }), true)
  assert.equal(isOpenToTenant(host({}, {}, { pool: 'cpu' }), { ...view, isolation }), false)
})

/** Returns a mirrored node after the syncer's patch. */
function buildStoredNode(desired: KubeObject, labels: object = {}, spec: object = {}): KubeObject {
  return { ...desired, metadata: { ...desired.metadata, labels: { ...desired.metadata.labels, ...labels } }, spec }
}

test("tenant labels and taints survive a sync and are recognised as the tenant's", () => {
  const first = buildMirroredNode(host({}, { taints: [taint('gpu')] }), view)
  const now = buildStoredNode(
    first,
    { disk: 'ssd' },
    { taints: [taint('gpu'), taint('mine'), taint('node.kubernetes.io/not-ready')] },
  )
  assert.deepEqual(getTenantLabels(now), { disk: 'ssd' })
  assert.deepEqual(getTenantTaints(now), [taint('mine')])
  assert.deepEqual(
    [
      isCustomized(now),
      isCustomized(buildStoredNode(first)),
      isCustomized(buildStoredNode(first, {}, { unschedulable: true })),
    ],
    [true, false, true],
  )

  assert.deepEqual(buildNodePatch(first, now), { metadata: {}, spec: { taints: [taint('gpu'), taint('mine')] } })
  const next = buildMirroredNode(host({}, {}, { pool: 'cpu', zone: 'a' }), view)
  assert.deepEqual(buildNodePatch(next, now), {
    metadata: {
      labels: { pool: 'cpu', zone: 'a' },
      annotations: { 'tenantry.dev/host-labels': 'kubernetes.io/hostname,pool,zone', 'tenantry.dev/host-taints': null },
    },
    spec: { taints: [taint('mine')] },
  })
  assert.deepEqual(buildNodePatch(buildMirroredNode(host(), view), buildStoredNode(next)), {
    metadata: {
      labels: { pool: 'gpu', zone: null },
      annotations: { 'tenantry.dev/host-labels': 'kubernetes.io/hostname,pool' },
    },
  })
  assert.equal(buildNodePatch(first, buildStoredNode(first, {}, first['spec'] as object)), undefined)
})

test('labels mirrored by release 0.1.0 do not count as tenant labels', () => {
  const { annotations: _, ...metadata } = buildMirroredNode(host(), view).metadata
  const old = { metadata: { ...metadata, annotations: { 'tenantry.dev/view': 'node' } }, spec: {} }
  assert.equal(isCustomized(old), false)
})

test('a status patch ignores heartbeats but not conditions', () => {
  const beat = host({ conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: '2' }] })
  const down = host({ conditions: [{ type: 'Ready', status: 'False', lastHeartbeatTime: '2' }] })
  const before = buildMirroredNode(host(), view)
  assert.equal(buildNodeStatusPatch(buildMirroredNode(beat, view), before), undefined)
  assert.deepEqual(structuredClone(buildNodeStatusPatch(buildMirroredNode(down, view), before)), {
    conditions: buildMirroredNode(down, view).status!.conditions,
  })
  assert.deepEqual(structuredClone(buildNodeStatusPatch(before, { metadata: { name: 'node-1' } })), before['status'])
  assert.deepEqual(
    [
      isVisibleNodeChange(host(), beat),
      isVisibleNodeChange(host(), down),
      isVisibleNodeChange(host(), host({}, { taints: [] })),
    ],
    [false, true, true],
  )
})

test('only mirrored nodes are recognised as mirrored', () => {
  assert.equal(isMirroredNode(buildMirroredNode(host(), view)), true)
  assert.equal(isMirroredNode({ metadata: { name: 'mine' } }), false)
})
