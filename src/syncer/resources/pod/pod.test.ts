import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantPod, tenantView } from '../../fixture.ts'
import { pods } from './pod.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'

const view = tenantView()
const condition = (type: string, status: string, more: object = {}) => ({ type, status, ...more })

/** Builds a host pod with this spec and status. */
function hostPod(spec: object = {}, status: object = {}, metadata: object = {}): Pod {
  const translation = pods.toHost(tenantPod(), view) as { object: Pod }
  return {
    ...translation.object,
    metadata: { ...translation.object.metadata, ...metadata },
    spec: { ...translation.object['spec'], ...spec },
    status,
  }
}

function change(tenantSpec: Record<string, unknown>, hostSpec: object) {
  const desired = pods.toHost(tenantPod(tenantSpec), view) as { object: Pod }
  return pods.buildPatch(desired.object, hostPod(hostSpec))
}

const image = (name: string, image_: string) => ({ name, image: image_ })

test('buildPatch returns no patch for equal pods', () => assert.equal(change({}, {}), undefined))

test('buildPatch patches images by container name and keeps injected containers', () => {
  const spec = {
    containers: [image('a', 'one:2'), image('b', 'two')],
    initContainers: [image('i', 'init:2')],
  }
  const host = {
    containers: [image('sidecar', 'proxy'), image('a', 'one:1'), image('b', 'two')],
    initContainers: [image('i', 'init:1')],
  }
  assert.deepEqual(change(spec, host), {
    type: 'strategic',
    body: { spec: { containers: [image('a', 'one:2')], initContainers: [image('i', 'init:2')] } },
  })
})

test('buildPatch writes a deadline and added tolerations, and keeps a gate of unknown origin', () => {
  const toleration = { key: 'a', operator: 'Exists' }
  const own = { key: 'node.kubernetes.io/not-ready', operator: 'Exists' }
  const body = change(
    { activeDeadlineSeconds: 5, tolerations: [toleration], schedulingGates: [{ name: 'b' }] },
    { activeDeadlineSeconds: 9, tolerations: [own], schedulingGates: [{ name: 'a' }, { name: 'b' }] },
  )?.body
  assert.deepEqual(body, {
    spec: {
      activeDeadlineSeconds: 5,
      tolerations: [own, toleration],
    },
  })
})

test('buildPatch ignores fields that the host controls', () => {
  const host = { nodeName: 'n', priority: 5, serviceAccountName: 'default', affinity: {}, tolerations: [{ key: 'x' }] }
  assert.equal(change({}, host), undefined)
})

test('toTenant returns the binding and the status', () => {
  const host = hostPod({ nodeName: 'node-1' }, { phase: 'Running', podIP: '10.1.1.1' })
  const status = { phase: 'Running', podIP: '10.1.1.1', qosClass: 'Burstable' }
  const pod = tenantPod({}, { status: { phase: 'Pending', qosClass: 'Burstable' } })
  assert.deepEqual(pods.toTenant!(pod, host, view), { bind: 'node-1', status })
  assert.deepEqual(pods.toTenant!(tenantPod({ nodeName: 'node-1' }, { status }), host, view), {})
})

test('toTenant writes no status when the host only scheduled the pod', () => {
  const scheduled = condition('PodScheduled', 'True', { lastTransitionTime: '2030-01-01T00:00:01Z' })
  const pod = tenantPod({}, { status: { phase: 'Pending', qosClass: 'Burstable' } })
  const up = (status: object) => pods.toTenant!(pod, hostPod({ nodeName: 'node-1' }, status), view)
  assert.deepEqual(up({ phase: 'Pending', conditions: [scheduled] }), { bind: 'node-1' })
  const disrupted = [scheduled, condition('DisruptionTarget', 'True')]
  assert.ok(up({ phase: 'Pending', conditions: disrupted }).status)
  assert.ok(up({ phase: 'Pending', conditions: [scheduled], startTime: '2030-01-01T00:00:02Z' }).status)
})

test('toTenant translates observedGeneration', () => {
  const host = hostPod(
    {},
    { observedGeneration: 3, conditions: [condition('Ready', 'True', { observedGeneration: 3 })] },
    { generation: 3 },
  )
  const pod = tenantPod({}, { status: { phase: 'Pending', observedGeneration: 1 } })
  pod.metadata.generation = 8
  const getGenerations = (generation: number) => {
    host.metadata.generation = generation
    const { observedGeneration, conditions } = pods.toTenant!(pod, host, view).status as KubeObject
    return [observedGeneration, conditions[0].observedGeneration]
  }
  assert.deepEqual(getGenerations(3), [8, 8])
  assert.deepEqual(getGenerations(4), [1, 1], 'the kubelet is behind')
})

const gated = { readinessGates: [{ conditionType: 'example.com/a' }, { conditionType: 'Ready' }] }

test('toTenant keeps conditions of readiness gates and operators', () => {
  const host = hostPod(gated, {
    conditions: [
      condition('Ready', 'False'),
      condition('example.com/a', 'False'),
      condition('cloud.example/lb', 'True'),
    ],
  })
  const own = [condition('example.com/a', 'True'), condition('example.com/warm', 'True'), condition('Idle', 'True')]
  const pod = tenantPod(gated, {
    status: { conditions: [...own, condition('Ready', 'True'), condition('Initialized', 'True')] },
  })
  assert.deepEqual(pods.toTenant!(pod, host, view), {
    statusPatch: {
      conditions: [
        { type: 'Ready', status: 'False' },
        { $patch: 'delete', type: 'Initialized' },
      ],
    },
  })
})

test('toTenant keeps the condition of a tenant eviction while the pod terminates', () => {
  const target = condition('DisruptionTarget', 'True', { reason: 'EvictionByEvictionAPI' })
  const status = { conditions: [condition('Ready', 'True'), target], containerStatuses: [] }
  const host = hostPod({}, { conditions: [condition('Ready', 'False')], containerStatuses: [] })
  assert.deepEqual(pods.toTenant!(tenantPod({}, { status }), host, view), {
    statusPatch: { conditions: [{ type: 'Ready', status: 'False' }] },
  })
})

test('toTenant omits containers that the host injected', () => {
  const state = (name: string) => ({ name, ready: true })
  const host = hostPod(
    {},
    { containerStatuses: [state('mesh'), state('c')], initContainerStatuses: [state('mesh-init')] },
  )
  assert.deepEqual(pods.toTenant!(tenantPod(), host, view).status, {
    containerStatuses: [state('c')],
  })
})

test('buildStatusPatch syncs readiness gate conditions but no kubelet conditions', () => {
  const pod = tenantPod(gated, {
    status: { conditions: [condition('example.com/a', 'True', { observedGeneration: 4 }), condition('Ready', 'True')] },
  })
  const host = (status: string) => hostPod(gated, { conditions: [condition('example.com/a', status)] })
  assert.deepEqual(pods.buildStatusPatch!(pod, host('False')), { conditions: [condition('example.com/a', 'True')] })
  assert.deepEqual(pods.buildStatusPatch!(pod, hostPod(gated)), { conditions: [condition('example.com/a', 'True')] })
  assert.equal(pods.buildStatusPatch!(pod, host('True')), undefined)
  assert.equal(pods.buildStatusPatch!(tenantPod({}, { status: pod['status'] }), host('False')), undefined)
})
