import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod, tenantView } from '../../fixture.ts'
import { pods } from './pod.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'

const SEAT = 'example.com/seat'
const view = tenantView({ ownResources: [SEAT] })
const requests = { cpu: '1', 'example.com/gpu': '1', [SEAT]: '2' }
const spec = { containers: [{ name: 'c', image: 'i', resources: { requests, limits: { [SEAT]: '2' } } }] }
const marker = { 'tenantry.dev/own-resources': SEAT }

/** Builds a pod that the virtual cluster's scheduler has bound. */
const placed = (annotations: object = marker): Pod => {
  const pod = tenantPod({ ...spec, nodeName: 'node-1' })
  const conditions = [{ type: 'PodScheduled', status: 'True' }]
  return { ...pod, metadata: { ...pod.metadata, annotations }, status: { phase: 'Pending', conditions } } as Pod
}
const resourcesOf = (pod: Pod, at = view, host?: Pod) =>
  (pods.toHost(pod, at, host) as { object: Pod }).object.spec.containers[0]!.resources

test('toHost waits until a pod with a tenant-declared resource is bound', () => {
  assert.deepEqual(pods.toHost(tenantPod(spec), view), { absent: undefined })
  const host = { metadata: {}, spec: { containers: [] }, status: {} }
  assert.deepEqual(pods.toHost(tenantPod(spec), view, host), { absent: undefined }, 'the resource came later')
  const settled = tenantPod({ ...spec, nodeName: 'node-1' })
  assert.ok('object' in pods.toHost(tenantPod(spec), view, settled), 'the host had it, and the pod runs')
  assert.ok('object' in pods.toHost(tenantPod(spec), tenantView()))
})

test('toHost pins a bound pod to its node and drops tenant-declared resources', () => {
  const { object } = pods.toHost(placed(), view) as { object: Pod }
  const { matchFields } =
    object.spec.affinity!.nodeAffinity!.requiredDuringSchedulingIgnoredDuringExecution!.nodeSelectorTerms[0]!
  assert.deepEqual(matchFields, [{ key: 'metadata.name', operator: 'In', values: ['node-1'] }])
  const rest = { requests: { cpu: '1', 'example.com/gpu': '1' } }
  assert.deepEqual(resourcesOf(placed()), rest)
  assert.deepEqual(resourcesOf(placed(), tenantView()), rest, 'the resource is gone since')
  assert.deepEqual(resourcesOf(placed(), tenantView(), object), rest, 'what is on the host stays as it is')
})

test('toHost uses the host scheduler for such a pod even at the privileged level', () => {
  const { object } = pods.toHost(placed(), tenantView({ isolation: { podSecurity: 'privileged' } })) as {
    object: Pod
  }
  assert.equal(object.spec.nodeName, undefined)
})

test('toHost never drops a resource that the host accounts for', () => {
  const pod = placed({ 'tenantry.dev/own-resources': 'cpu,memory' })
  assert.equal(resourcesOf(pod).requests!['cpu'], '1')
})
