import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import type { TenantView } from '../../types.ts'
import { translateToHost } from '../translation.ts'
import { getDaemonOwners } from './autoscaling.ts'
import { tenantView } from '../../fixture.ts'

const PREFIX = 'cluster-autoscaler.kubernetes.io/'

function buildPod(owner?: string, annotations = {}, spec = {}): KubeObject {
  const ownerReferences =
    owner === undefined ? [] : [{ apiVersion: 'v1', kind: owner, name: 'o', uid: 'u', controller: true }]
  return {
    metadata: { name: 'web', namespace: 'default', uid: 'p', annotations, ownerReferences },
    spec: { containers: [{ name: 'main', image: 'web:1' }], ...spec },
  }
}

function getMarks(pod: KubeObject): string[] {
  const { annotations = {} } = translateToHost(tenantView(), 'Pod', pod).object!.metadata
  return Object.entries(annotations)
    .filter(([key]) => key.startsWith(PREFIX))
    .map(([key, value]) => `${key.slice(PREFIX.length)}=${value}`)
}

test('a host pod is safe to evict exactly when cluster-autoscaler would evict the tenant pod', () => {
  const safe = ['safe-to-evict=true']
  const scratch = { volumes: [{ name: 'scratch', emptyDir: {} }] }
  assert.deepEqual(getMarks(buildPod('ReplicaSet')), safe)
  assert.deepEqual(getMarks(buildPod()), [])
  assert.deepEqual(getMarks(buildPod(undefined, { [`${PREFIX}safe-to-evict`]: 'true' })), safe)
  assert.deepEqual(getMarks(buildPod('Job', { [`${PREFIX}safe-to-evict`]: 'false' })), [])
  assert.deepEqual(getMarks(buildPod('ReplicaSet', {}, scratch)), [])
  assert.deepEqual(
    getMarks(buildPod('ReplicaSet', { [`${PREFIX}safe-to-evict-local-volumes`]: 'scratch' }, scratch)),
    safe,
  )
  assert.deepEqual(
    getMarks(buildPod('ReplicaSet', {}, { volumes: [{ name: 'v', emptyDir: { medium: 'Memory' } }] })),
    safe,
  )
})

test('only a pod of a DaemonSet is marked as a daemon pod', () => {
  assert.deepEqual(getMarks(buildPod('DaemonSet')), ['daemonset-pod=true', 'safe-to-evict=true'])
  assert.deepEqual(getMarks(buildPod(undefined, { [`${PREFIX}daemonset-pod`]: 'true' })), [])
})

test('the rule daemonSets keeps pods of DaemonSets off the host', () => {
  const view = tenantView({ rules: { daemonSets: false } })
  assert.equal(translateToHost(view, 'Pod', buildPod('DaemonSet')).object, undefined)
  assert.match(translateToHost(view, 'Pod', buildPod('DaemonSet')).warnings.join(), /rule daemonSets/)
  assert.notEqual(translateToHost(view, 'Pod', buildPod('ReplicaSet')).object, undefined)
})

test('a pod of a DaemonSet is owned by its node if Karpenter manages that, and an older host pod gets a warning', () => {
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] }]
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } }
  const karpenter = { 'karpenter.sh/nodepool': 'default' }
  const translate = (owner: string, labels: Record<string, string>, host?: KubeObject) => {
    const view: TenantView = { ...tenantView(), hostNode: (name) => ({ metadata: { name, uid: 'n', labels } }) }
    const { object, warnings } = translateToHost(view, 'Pod', buildPod(owner, {}, { affinity }), host)
    object!.metadata.ownerReferences = getDaemonOwners(object!, view)
    return { object, warnings }
  }
  const owned = translate('DaemonSet', karpenter).object!
  assert.deepEqual(owned.metadata.ownerReferences, [{ apiVersion: 'v1', kind: 'Node', name: 'n1', uid: 'n' }])
  assert.equal(translate('ReplicaSet', karpenter).object!.metadata.ownerReferences?.length, 0)
  const plain = translate('DaemonSet', {}).object!
  assert.equal(plain.metadata.ownerReferences?.length, 0)
  assert.deepEqual(translate('DaemonSet', karpenter, owned).warnings, [])
  assert.deepEqual(translate('DaemonSet', {}, plain).warnings, [])
  assert.match(translate('DaemonSet', karpenter, plain).warnings.join(), /from consolidating node n1/)
})
