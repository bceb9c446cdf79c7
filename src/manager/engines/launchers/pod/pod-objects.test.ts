import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toStateId } from '../../../api/ids.ts'
import {
  buildPod,
  explainBlockedPod,
  hasRejectedFlags,
  getOwnContainer,
  hasSameSettings,
  hasServer,
  isLost,
  isReady,
} from './pod-objects.ts'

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

const SERVER = { version: 'v1.36.7', featureGates: { ImageVolume: true } }
const buildUpstream = (annotations = {}, kubernetes: object = SERVER) =>
  buildPod({ ...TEMPLATE, metadata: { ...TEMPLATE.metadata, annotations } }, { ...SETTINGS, kubernetes }, 'a')
const UPSTREAM = buildUpstream()
const withInit = (initContainerStatuses: object[], more = {}) =>
  ({ ...UPSTREAM, status: { podIP: '10.0.0.1', initContainerStatuses, ...more } }) as typeof POD

test('buildPod runs the official images after a check of their gates, with the own container as a sidecar', () => {
  const { initContainers, containers, volumes } = UPSTREAM.spec
  assert.deepEqual(
    [...initContainers!, ...containers].map(({ name, image, restartPolicy }) => [name, image, restartPolicy]),
    [
      ['check-kube-apiserver', 'registry.k8s.io/kube-apiserver:v1.36.7', undefined],
      ['check-kube-controller-manager', 'registry.k8s.io/kube-controller-manager:v1.36.7', undefined],
      ['main', 'one', 'Always'],
      ['wait-for-keys', 'one', undefined],
      ['kube-apiserver', 'registry.k8s.io/kube-apiserver:v1.36.7', undefined],
      ['kube-controller-manager', 'registry.k8s.io/kube-controller-manager:v1.36.7', undefined],
    ],
  )
  assert.deepEqual(initContainers![0]!.args, ['--version', '--feature-gates=ImageVolume=true'])
  assert.equal(getOwnContainer(UPSTREAM).name, 'main')
  assert.deepEqual(volumes![0], { name: 'kubernetes', emptyDir: { medium: 'Memory' } })
  for (const { args, volumeMounts, resources } of containers) {
    assert.ok(args!.includes('--feature-gates=ImageVolume=true'))
    // The key of the link to the manager is for Tenantry's container alone.
    assert.deepEqual(volumeMounts, [{ name: 'kubernetes', mountPath: '/var/run/kubernetes' }])
    assert.equal(resources!.limits!['memory'], '1Gi')
  }
})

test('buildPod takes the mirror and the user from the template, and outdates only pods with kube-apiserver', () => {
  const annotations = { 'tenantry.dev/kubernetes-registry': 'mirror.example/k8s/', 'tenantry.dev/kubernetes-user': '7' }
  const mirrored = buildUpstream(annotations)
  assert.equal(mirrored.spec.containers[0]!.image, 'mirror.example/k8s/kube-apiserver:v1.36.7')
  assert.deepEqual([mirrored.spec.securityContext, UPSTREAM.spec.securityContext], [{ runAsUser: 7 }, {}])
  for (const other of [POD, mirrored, buildUpstream({}, { version: SERVER.version })])
    assert.equal(hasSameSettings(UPSTREAM, other), false)
  const plain = buildPod({ ...TEMPLATE, metadata: { ...TEMPLATE.metadata, annotations } }, SETTINGS, 'a')
  assert.deepEqual(plain, POD)
  assert.deepEqual(
    [hasServer(UPSTREAM, SERVER), hasServer(UPSTREAM, undefined), hasServer(POD, SERVER), hasServer(POD, undefined)],
    [true, false, false, true],
  )
})

test('the status of a pod with kube-apiserver is that of its sidecar, or of the check before it', () => {
  assert.equal(isReady(withInit([{ name: 'main', started: true }])), true)
  assert.equal(isReady(withInit([{ name: 'main', started: false }])), false)
  const running = { containerStatuses: [{ ready: true }], conditions: [{ type: 'Ready', status: 'False' }] }
  assert.equal(isLost(withInit([{ name: 'main', ready: false }], running)), false)
  assert.equal(isLost(withInit([{ name: 'main', ready: true }], running)), true)
  const passed = { name: 'check-kube-apiserver', state: { terminated: { exitCode: 0 } } }
  const explain = (state: object) =>
    explainBlockedPod(withInit([passed, { name: 'check-kube-controller-manager', state }]))
  const isRejected = (name: string, exitCode: number) =>
    hasRejectedFlags(withInit([passed, { name, state: { terminated: { exitCode } } }]))
  assert.deepEqual(
    [
      isRejected('check-kube-controller-manager', 1),
      isRejected('check-kube-controller-manager', 255),
      isRejected('main', 1),
    ],
    [true, false, false],
  )
  assert.equal(explain({ running: {} }), undefined)
  assert.match(explain({ waiting: { reason: 'ErrImagePull', message: 'not found' } })!, /^ErrImagePull: not found/)
  assert.match(
    explain({ terminated: { exitCode: 1, message: 'first\nunrecognized feature gate: Nope\n' } })!,
    /code 1: unrecognized feature gate: Nope\. Check spec\.kubernetes$/,
  )
})
