import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Node } from '../../../controllers/objects.ts'
import { tenantPod, tenantView, type ViewOptions } from '../../fixture.ts'
import { pods } from './pod.ts'
import { canBypassScheduler } from './named-node.ts'

const NAMED = { nodeName: 'node-1' }
const trusted: ViewOptions = { isolation: { podSecurity: 'privileged' } }

/** Returns the host pod's `nodeName`, or false if the host scheduler places the pod. */
function getHostNodeName(options: ViewOptions, spec: object = {}): unknown {
  const translation = pods.toHost(tenantPod({ ...NAMED, ...spec }), tenantView(options))
  assert.ok('object' in translation, JSON.stringify(translation))
  const { nodeName, affinity } = translation.object['spec']
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms ?? []
  assert.equal(terms.length, nodeName === undefined ? 1 : 0)
  return nodeName ?? false
}

test('toHost keeps nodeName at the privileged level', () => {
  assert.equal(getHostNodeName(trusted), 'node-1')
  assert.equal(getHostNodeName({}), false)
})

test('toHost uses the host scheduler for pods with claims or a custom scheduler', () => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
  assert.equal(getHostNodeName(trusted, { volumes }), false)
  assert.equal(getHostNodeName(trusted, { schedulerName: 'bin-packer' }), false)
})

test('toHost uses the host scheduler when the controller keeps failed pods', () => {
  const { isolation, rules } = tenantView(trusted)
  const owned = (kind: string) => {
    const pod = tenantPod(NAMED)
    pod.metadata.ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'web', uid: 'u', controller: true }]
    return canBypassScheduler(pod, pod['spec'], { metadata: { name: 'node-1' } }, { isolation, rules })
  }
  assert.deepEqual(['ReplicaSet', 'StatefulSet'].map(owned), [false, true])
})

test('toHost does not let nodeName bypass reserved taints', () => {
  assert.equal(getHostNodeName({ ...trusted, taints: ['node-role.kubernetes.io/control-plane'] }), false)
  assert.equal(getHostNodeName({ ...trusted, taints: ['tenantry.dev/virtual-cluster'] }), false)
  assert.equal(getHostNodeName({ ...trusted, taints: ['gpu'] }), 'node-1')
})

test('toHost applies the isolation node selector and tolerations to a named node', () => {
  const key = 'tenantry.dev/virtual-cluster'
  const taint = { key, value: 'a.b', effect: 'NoSchedule' } as const
  const node = (value: string): Node => ({
    metadata: { name: 'node-1', labels: { [key]: value } },
    spec: { taints: [taint] },
  })
  const { isolation, rules } = tenantView({
    isolation: {
      podSecurity: 'privileged',
      nodeSelector: { [key]: 'a.b' },
      tolerations: [{ key, operator: 'Equal', value: 'a.b' }],
    },
  })
  const pod = tenantPod(NAMED)
  assert.equal(canBypassScheduler(pod, pod['spec'], node('a.b'), { isolation, rules }), true)
  assert.equal(canBypassScheduler(pod, pod['spec'], node('c.d'), { isolation, rules }), false)
})
