import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defaultPlugins } from '../../apiserver/admission/plugins.ts'
import { call, pod, captureStatusError, testCluster } from '../../apiserver/registry/fixture.ts'
import { defaultRules } from './host-rules.ts'
import { createPodGuard } from '../resources/pod/guard.ts'

test('the pod guard rejects isolation violations and warns about a CSI driver that is not allowed', async () => {
  const guard = createPodGuard({ isolation: { podSecurity: 'baseline' }, rules: defaultRules })
  const cluster = await testCluster({ plugins: defaultPlugins({ podGuard: () => guard }) })
  assert.match(
    await captureStatusError(cluster.create('v1/pods', pod('agent', 'default', { hostPID: true }))),
    /PodSecurity/,
  )
  const warnings: string[] = []
  const volumes = [{ name: 'v', csi: { driver: 'secrets.example' } }]
  await cluster.create('v1/pods', pod('reader', 'default', { volumes }), { ...call, warnings })
  assert.deepEqual(warnings, [
    'the pod waits: spec.volumes[0] is an inline volume of the CSI driver secrets.example, which the host administrator does not allow (rule csiDrivers); none is allowed',
  ])
})

test('the pod guard rejects a pod with more than 1,000 containers', () => {
  const guard = createPodGuard({ isolation: { podSecurity: 'baseline' }, rules: defaultRules })
  const containers = Array.from({ length: 1000 }, (_, n) => ({ name: `c${n}`, image: 'i' }))
  assert.equal(guard.findRejection(pod('many', 'default', { containers })), undefined)
  assert.match(
    guard.findRejection(pod('more', 'default', { containers, initContainers: [{ name: 'first', image: 'i' }] })),
    /have 1001 containers, which exceeds the limit of 1000: split the pod$/,
  )
})

test('the pod guard rejects a pod with more than 1,000 labels', () => {
  const guard = createPodGuard({ isolation: { podSecurity: 'baseline' }, rules: defaultRules })
  const labelled = pod('many', 'default', {})
  labelled.metadata.labels = Object.fromEntries(Array.from({ length: 1000 }, (_, n) => [`k${n}`, '']))
  assert.equal(guard.findRejection(labelled), undefined)
  labelled.metadata.labels.more = ''
  assert.match(guard.findRejection(labelled), /^metadata.labels has 1001 labels/)
  assert.match(guard.findUpdateRejection(labelled, pod('many', 'default', {})), /^metadata.labels has 1001 labels/)
  assert.equal(guard.findUpdateRejection(labelled, labelled), undefined, 'a pod of an earlier release can be updated')
})

test('the pod guard counts the overhead of allowed runtime classes', () => {
  const rules = { ...defaultRules, runtimeClasses: ['kata-*'] }
  const overheads = { gvisor: {}, 'kata-fc': { cpu: '250m' }, runc: { cpu: '1' } }
  const { quota } = createPodGuard({
    isolation: { podSecurity: 'baseline', runtimeClass: 'gvisor' },
    rules,
    overheads,
  })
  assert.deepEqual(quota!.overheads, { gvisor: {}, 'kata-fc': { cpu: '250m' } })
})
