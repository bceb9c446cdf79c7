import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import type { TestCluster } from '../../registry/fixture.ts'
import { call, pod, testCluster } from '../../registry/fixture.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../contract.ts'
import type { MatchResources } from './resources.ts'
import { matchResources } from './resources.ts'
import type { Rule } from './rules.ts'
import { RequestView } from './request-view.ts'

/** Requests that the chain of a cluster saw. */
async function seenBy(work: (cluster: TestCluster) => Promise<unknown>): Promise<RequestView[]> {
  const seen: AdmissionRequest[] = []
  const spy: AdmissionPlugin = { name: 'Spy', handles: () => true, validate: (request) => void seen.push(request) }
  const cluster = await testCluster({ plugins: [spy] })
  seen.length = 0
  await work(cluster)
  return seen.map((request) => new RequestView(request))
}

const any = (more: Partial<MatchResources> = {}): MatchResources => ({
  namespaceSelector: {},
  objectSelector: {},
  matchPolicy: 'Equivalent',
  ...more,
})
const rule = (text: string, more: Partial<Rule> = {}): Rule => {
  const [operation, group, version, resource] = text.split(' ') as [string, string, string, string]
  const apiGroups = [group === 'core' ? '' : group]
  return { operations: [operation], apiGroups, apiVersions: [version], resources: [resource], ...more }
}
const matched = (view: RequestView | undefined, more: Partial<MatchResources>): string | undefined => {
  const served = matchResources(any(more), view!)
  return served === undefined ? undefined : `${served.info.group}/${served.info.version} ${served.info.resource}`
}
const pods = (view: RequestView | undefined, text: string, more?: Partial<Rule>): boolean =>
  matched(view, { resourceRules: [rule(text, more)] }) !== undefined

test('rules: operations, groups, versions, resources with their parts, scopes and names', async () => {
  const [created, status, namespace] = await seenBy(async (cluster) => {
    await cluster.create('v1/pods', pod('a'))
    await cluster.api.patch(call, cluster.target('v1/pods', 'default', 'a', 'status'), 'merge', {
      status: { phase: 'Running' },
    })
    await cluster.create('v1/namespaces', { metadata: { name: 'n' } })
  })
  assert.ok(pods(created, 'CREATE core v1 pods'))
  assert.ok(pods(created, '* * * *'))
  assert.ok(pods(created, '* * * */*'))
  assert.ok(!pods(created, 'UPDATE core v1 pods'))
  assert.ok(!pods(created, 'CREATE apps v1 pods'))
  assert.ok(!pods(created, 'CREATE core v2 pods'))
  assert.ok(!pods(created, 'CREATE core v1 pods/status'))
  assert.ok(pods(created, 'CREATE core v1 pods/*'))
  assert.ok(!pods(status, 'UPDATE core v1 pods'))
  assert.ok(!pods(status, 'UPDATE core v1 *'))
  assert.ok(pods(status, 'UPDATE core v1 */status'))
  assert.ok(pods(status, 'UPDATE core v1 pods/*'))
  assert.ok(pods(created, '* * * *', { scope: 'Namespaced' }))
  assert.ok(!pods(created, '* * * *', { scope: 'Cluster' }))
  assert.ok(pods(namespace, '* * * *', { scope: 'Cluster' }))
  assert.ok(!pods(namespace, '* * * *', { scope: 'Namespaced' }))
  assert.ok(pods(created, '* * * *', { resourceNames: ['b', 'a'] }))
  assert.ok(!pods(created, '* * * *', { resourceNames: ['b'] }))
  assert.equal(matched(created, {}), '/v1 pods')
  assert.equal(matched(created, { excludeResourceRules: [rule('* core * pods')] }), undefined)
  assert.equal(namespace!.namespace, 'n')
})

test('rules match another version of the same objects unless matchPolicy is Exact', async () => {
  const [created] = await seenBy((cluster) =>
    cluster.create('autoscaling/v1/horizontalpodautoscalers', {
      metadata: { name: 'a', namespace: 'default' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' },
        maxReplicas: 3,
        targetCPUUtilizationPercentage: 7,
      },
    }),
  )
  const v2 = { resourceRules: [rule('CREATE autoscaling v2 horizontalpodautoscalers')] }
  assert.equal(matched(created, v2), 'autoscaling/v2 horizontalpodautoscalers')
  assert.equal(matched(created, { ...v2, matchPolicy: 'Exact' }), undefined)
  const both = [...v2.resourceRules, rule('* autoscaling v1 *')]
  assert.equal(matched(created, { resourceRules: both }), 'autoscaling/v1 horizontalpodautoscalers')
  const own = created!.in(created!.requested)
  assert.equal(own.kind.version, 'v1')
  assert.equal(own.object!['spec'].targetCPUUtilizationPercentage, 7)
  const other = created!.in(matchResources(any(v2), created!)!)
  assert.equal(other.object!['spec'].metrics[0].resource.target.averageUtilization, 7)
  assert.equal(other.old, null)
})

test('selectors match the stored namespace, a namespace being written, and the new or old object', async () => {
  const labelled = (name: string, labels: Record<string, string>): KubeObject => ({
    metadata: { name, namespace: 'n', labels },
  })
  const [space, created, changed, gone, role] = await seenBy(async (cluster) => {
    await cluster.create('v1/namespaces', { metadata: { name: 'n', labels: { tier: 'gold' } } })
    await cluster.create('v1/configmaps', labelled('a', { app: 'x' }))
    await cluster.api.update(
      call,
      cluster.target('v1/configmaps', 'n', 'a'),
      structuredClone(labelled('a', { app: 'y' })),
    )
    await cluster.api.delete(call, cluster.target('v1/configmaps', 'n', 'a'), {})
    await cluster.create('rbac.authorization.k8s.io/v1/clusterroles', { metadata: { name: 'r' } })
  })
  const gold = { namespaceSelector: { matchLabels: { tier: 'gold' } } }
  const silver = { namespaceSelector: { matchLabels: { tier: 'silver' } } }
  for (const view of [space, created, changed, gone]) {
    assert.ok(matched(view, gold))
    assert.equal(matched(view, silver), undefined)
  }
  assert.ok(matched(role, silver), 'cluster-scoped objects have no namespace to match')
  const app = (value: string) => ({ objectSelector: { matchLabels: { app: value } } })
  assert.deepEqual(
    [created, changed, gone].map((view) => matched(view, app('x')) !== undefined),
    [true, true, false],
  )
  assert.deepEqual(
    [created, changed, gone].map((view) => matched(view, app('y')) !== undefined),
    [false, true, true],
  )
  assert.equal(gone!.in(gone!.requested).object, null)
  assert.equal(gone!.in(gone!.requested).old?.metadata.name, 'a')
})
