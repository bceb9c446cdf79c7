import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantPod, tenantView } from '../../fixture.ts'
import { pods } from './pod.ts'

const SEAT = 'example.com/seat'
const view = tenantView({ ownResources: [SEAT] })
const asked = { cpu: '1', 'example.com/gpu': '1', [SEAT]: '2' }
const spec = { containers: [{ name: 'c', image: 'i', resources: { requests: asked, limits: { [SEAT]: '2' } } }] }
const note = { 'tenantry.dev/own-resources': SEAT }

/** Builds a pod that the virtual cluster's scheduler has bound. */
const placed = (annotations: object = note): KubeObject => {
  const pod = tenantPod({ ...spec, nodeName: 'node-1' })
  const conditions = [{ type: 'PodScheduled', status: 'True' }]
  return { ...pod, metadata: { ...pod.metadata, annotations }, status: { phase: 'Pending', conditions } } as KubeObject
}
const resourcesOf = (pod: KubeObject, at = view, host?: KubeObject) =>
  (pods.toHost(pod, at, host) as { object: KubeObject }).object['spec'].containers[0].resources

test('toHost waits until a pod with a tenant-declared resource is bound', () => {
  assert.deepEqual(pods.toHost(tenantPod(spec), view), { absent: undefined })
  const host = { metadata: {}, spec: { containers: [] } }
  assert.deepEqual(pods.toHost(tenantPod(spec), view, host), { absent: undefined }, 'the resource came later')
  const settled = { metadata: {}, spec: { ...spec, nodeName: 'node-1' } }
  assert.ok('object' in pods.toHost(tenantPod(spec), view, settled), 'the host had it, and the pod runs')
  assert.ok('object' in pods.toHost(tenantPod(spec), tenantView()))
})

test('toHost pins a bound pod to its node and drops tenant-declared resources', () => {
  const { object } = pods.toHost(placed(), view) as { object: KubeObject }
  const { matchFields } =
    object['spec'].affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0]
  assert.deepEqual(matchFields, [{ key: 'metadata.name', operator: 'In', values: ['node-1'] }])
  const rest = { requests: { cpu: '1', 'example.com/gpu': '1' } }
  assert.deepEqual(resourcesOf(placed()), rest)
  assert.deepEqual(resourcesOf(placed(), tenantView()), rest, 'the resource is gone since')
  assert.deepEqual(resourcesOf(placed(), tenantView(), object), rest, 'what is on the host stays as it is')
})

test('toHost uses the host scheduler for such a pod even at the privileged level', () => {
  const { object } = pods.toHost(placed(), tenantView({ isolation: { podSecurity: 'privileged' } })) as {
    object: KubeObject
  }
  assert.equal(object['spec'].nodeName, undefined)
})

test('toHost never drops a resource that the host accounts for', () => {
  const pod = placed({ 'tenantry.dev/own-resources': 'cpu,memory' })
  assert.equal(resourcesOf(pod).requests.cpu, '1')
})
