import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addLateDefaults } from './late-defaults.ts'

const limits = [{ type: 'Container', default: { cpu: '1' }, defaultRequest: { cpu: '100m' } }]
const rules = { limits, quota: { 'limits.cpu': '4' } }
const DEFAULTS = { requests: { cpu: '100m' }, limits: { cpu: '1' } }
const buildPod = (...all) => ({
  metadata: {},
  spec: { containers: all.map((resources, i) => ({ name: `c${i}`, resources })) },
})

test('addLateDefaults completes containers and init containers in a copy of the pod', () => {
  const pod = { metadata: {}, spec: { containers: [{ name: 'a' }], initContainers: [{ name: 'b' }] } }
  const { containers, initContainers } = addLateDefaults(pod, rules).spec
  assert.deepEqual([containers[0].resources, initContainers[0].resources], [DEFAULTS, DEFAULTS])
  assert.deepEqual(pod.spec.containers, [{ name: 'a' }])
})

test('addLateDefaults adds nothing that is not required, and no limit below a request', () => {
  assert.deepEqual(addLateDefaults(buildPod({}), { limits }), buildPod({}))
  const large = buildPod({ requests: { cpu: '2' } })
  assert.deepEqual(addLateDefaults(large, rules), large)
})

test('addLateDefaults leaves out amounts that a patch has removed, and containers that a patch has added', () => {
  assert.deepEqual(addLateDefaults(buildPod({}, {}, {}), rules, buildPod({}, DEFAULTS)), buildPod(DEFAULTS, {}, {}))
})
