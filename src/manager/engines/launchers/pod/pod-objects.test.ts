import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toStateId } from '../../../api/ids.ts'
import { buildPod, explainBlockedPod, hasSameSettings, isLost } from './pod-objects.ts'

const TEMPLATE = {
  metadata: { name: 'template', namespace: 'tenantry', uid: '1' },
  template: {
    spec: { containers: [{ name: 'main', image: 'one', resources: { limits: { cpu: '2', memory: '1Gi' } } }] },
  },
}
const SETTINGS = { stateId: toStateId('state'), namespace: 'teams', name: 'red' }
const POD = buildPod(TEMPLATE, SETTINGS, 'a')
const withContainer = (container: object, conditions: object[] = []) =>
  ({ ...POD, status: { containerStatuses: [container], conditions } }) as typeof POD

test('buildPod replaces single amounts, and only a change of the settings outdates a pod', () => {
  const larger = buildPod(TEMPLATE, { ...SETTINGS, resources: { limits: { cpu: 0.5 } } }, 'a')
  assert.deepEqual(larger.spec.containers[0]!.resources!.limits, { cpu: '0.5', memory: '1Gi' })
  assert.equal(hasSameSettings(POD, larger), false)
  assert.equal(hasSameSettings(POD, buildPod(TEMPLATE, SETTINGS, 'b')), true)
})

test('explainBlockedPod names the cause and the fix, and nothing during a normal start', () => {
  const explain = (container: object) => explainBlockedPod(withContainer(container))
  assert.equal(explain({ state: { waiting: { reason: 'ContainerCreating' } } }), undefined)
  assert.match(
    explain({ state: { waiting: { reason: 'ErrImagePull', message: 'not found' } } })!,
    /^ErrImagePull: not found\. Check/,
  )
  assert.match(
    explain({ lastState: { terminated: { reason: 'OOMKilled' } } })!,
    /controlPlaneResources\.limits\.memory/,
  )
  assert.match(explain({ state: { terminated: { exitCode: 1 } } })!, /exited with code 1/)
})

test('isLost distinguishes a pod on a lost node from one whose container restarts', () => {
  const notReady = [{ type: 'Ready', status: 'False' }]
  assert.equal(isLost(withContainer({ ready: true }, notReady)), true)
  assert.equal(isLost(withContainer({ ready: false }, notReady)), false)
  assert.equal(isLost({ ...POD, status: { phase: 'Failed' } }), true)
})
