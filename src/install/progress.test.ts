import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../machinery/object.ts'
import { describeProgress, type RolloutState } from './progress.ts'

const set: KubeObject = {
  metadata: { uid: 'set', generation: 2 },
  status: { observedGeneration: 2, updateRevision: 'new' },
}
const pod = (more: Record<string, unknown> = {}, status: Record<string, unknown> = {}): KubeObject => ({
  metadata: { uid: 'pod', labels: { 'controller-revision-hash': 'new' } },
  spec: { containers: [{ image: 'registry.example/tenantry:1' }], ...more },
  status,
})
const claim = (spec: object, phase = 'Pending'): KubeObject => ({
  metadata: { uid: 'claim', name: 'tenantry-data' },
  spec,
  status: { phase },
})
const warning = (uid: string, reason: string, message: string, lastTimestamp = '2026-01-01T00:00:00Z'): KubeObject => ({
  metadata: {},
  type: 'Warning',
  involvedObject: { uid },
  reason,
  message,
  lastTimestamp,
})
const message = (facts: Partial<RolloutState>) =>
  describeProgress({ set, pod: undefined, claim: undefined, events: [], ...facts }).message
const container = (state: object, more: object = {}) => ({ containerStatuses: [{ ready: false, state, ...more }] })

test('progressOf describes each reason why the pod does not start', () => {
  assert.match(message({ set: undefined }), /controller has not observed/)
  assert.equal(message({}), 'the pod is being created')
  assert.equal(
    message({
      events: [
        warning('set', 'FailedCreate', 'older', '2025-01-01T00:00:00Z'),
        warning('set', 'FailedCreate', 'exceeded quota: small'),
        warning('other', 'FailedCreate', 'not ours'),
      ],
    }),
    'the pod cannot be created: exceeded quota: small',
  )
  const old = { ...pod(), metadata: { labels: { 'controller-revision-hash': 'old' } } }
  assert.equal(message({ pod: old }), 'the previous pod is being replaced')
  const rejected = { conditions: [{ type: 'PodScheduled', status: 'False', message: '0/3 nodes are available' }] }
  assert.equal(message({ pod: pod({}, rejected) }), 'the pod cannot be scheduled: 0/3 nodes are available')
  assert.match(
    message({ pod: pod({}, rejected), claim: claim({}) }),
    /cannot be provisioned: it names no storage class/,
  )
  assert.equal(
    message({
      pod: pod(),
      claim: claim({ storageClassName: 'x' }),
      events: [warning('claim', 'ProvisioningFailed', 'no space')],
    }),
    'the volume tenantry-data cannot be provisioned: no space',
  )
  const here = { nodeName: 'a' }
  const back = container({ waiting: { reason: 'ImagePullBackOff', message: 'Back-off' } })
  assert.equal(
    message({ pod: pod(here, back), events: [warning('pod', 'Failed', 'Failed to pull image: not found')] }),
    'the image registry.example/tenantry:1 cannot be pulled: Failed to pull image: not found',
  )
  const crashed = container(
    { waiting: { reason: 'CrashLoopBackOff' } },
    { lastState: { terminated: { exitCode: 5, message: 'first\ntenantry: no host cluster\n' } } },
  )
  assert.equal(
    message({ pod: pod(here, crashed) }),
    'the manager exited with code 5 and is restarting: tenantry: no host cluster',
  )
  const config = container({ waiting: { reason: 'CreateContainerConfigError', message: 'image will run as root' } })
  assert.equal(message({ pod: pod(here, config) }), 'the container cannot be created: image will run as root')
  assert.equal(message({ pod: pod(here, container({ running: {} })) }), 'the manager is starting')
})

test('progressOf is done when the pod of the latest revision is ready', () => {
  const ready = { containerStatuses: [{ ready: true, state: { running: {} } }] }
  const facts: RolloutState = { set, pod: pod({ nodeName: 'a' }, ready), claim: undefined, events: [] }
  assert.equal(describeProgress(facts).done, true)
  assert.equal(describeProgress({ ...facts, set: { ...set, metadata: { uid: 'set', generation: 3 } } }).done, false)
})
