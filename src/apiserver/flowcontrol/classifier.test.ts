import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bootstrapEntries } from '../bootstrap/entries.ts'
import { metaOf, type Attributes } from '../contract.ts'
import { memoryStore } from '../../store/memory.ts'
import { ownBytes } from '../../store/bytes.ts'
import { FlowClassifier, isUrgent } from './classifier.ts'

const attributesOf = (name: string, groups: readonly string[], more: Partial<Attributes>): Attributes => ({
  user: { name, groups },
  verb: 'get',
  ...more,
})
const allUsers = ['system:authenticated']

test('the bootstrap schemas, as upstream matches them', async () => {
  const range = await memoryStore().open('a', { base: bootstrapEntries() })
  const flows = new FlowClassifier(range)
  const account = ['system:serviceaccounts', ...allUsers]
  const cases: [Attributes, string, boolean][] = [
    [attributesOf('admin', ['system:masters'], { resource: 'pods', verb: 'list' }), 'exempt', true],
    [attributesOf('jane', allUsers, { resource: 'pods', namespace: 'a' }), 'global-default', false],
    [attributesOf('jane', allUsers, { path: '/healthz' }), 'probes', true],
    [attributesOf('jane', allUsers, { path: '/version' }), 'global-default', false],
    [attributesOf('nobody', [], { path: '/version' }), 'catch-all', false],
    [
      attributesOf('system:serviceaccount:web:app', account, { resource: 'pods', namespace: 'web' }),
      'service-accounts',
      false,
    ],
    [
      attributesOf('system:serviceaccount:kube-system:x', account, { resource: 'pods' }),
      'kube-system-service-accounts',
      false,
    ],
    [attributesOf('system:serviceaccount:kube-systems:x', account, { resource: 'pods' }), 'service-accounts', false],
    [
      attributesOf('system:kube-scheduler', allUsers, {
        group: 'coordination.k8s.io',
        resource: 'leases',
        namespace: 'a',
        verb: 'update',
      }),
      'system-leader-election',
      true,
    ],
    [attributesOf('system:kube-scheduler', allUsers, { resource: 'pods', verb: 'watch' }), 'kube-scheduler', false],
    [
      attributesOf('system:node:n', ['system:nodes', ...allUsers], {
        resource: 'nodes',
        subresource: 'status',
        name: 'n',
        verb: 'patch',
      }),
      'system-node-high',
      true,
    ],
    [
      attributesOf('system:node:n', ['system:nodes', ...allUsers], { resource: 'pods', namespace: 'a' }),
      'system-nodes',
      true,
    ],
  ]
  for (const [attributes, schema, urgent] of cases) {
    const flow = flows.classify(attributes)
    assert.deepEqual([flow.schema, isUrgent(flow)], [schema, urgent], JSON.stringify(attributes))
    assert.equal(flow.schemaUid, metaOf(range.get(`flowcontrol.apiserver.k8s.io/flowschemas//${schema}`)!).uid)
    assert.match(flow.levelUid, /^[0-9a-f-]{36}$/)
  }
})

test('a cluster’s own FlowSchemas apply immediately, unless their priority level is missing', async () => {
  const range = await memoryStore().open('a', { base: bootstrapEntries() })
  const flows = new FlowClassifier(range)
  const attributes = attributesOf('jane', allUsers, { resource: 'pods', namespace: 'a' })
  assert.equal(flows.classify(attributes).schema, 'global-default')
  const put = (name: string, level: string, matchingPrecedence: number) => {
    const rules = [
      {
        subjects: [{ kind: 'User', user: { name: 'jane' } }],
        resourceRules: [{ verbs: ['*'], apiGroups: [''], resources: ['pods'], namespaces: ['*'] }],
      },
    ]
    const object = {
      kind: 'FlowSchema',
      apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
      metadata: { name, uid: `uid-${name}` },
      spec: { priorityLevelConfiguration: { name: level }, matchingPrecedence, rules },
    }
    const key = `flowcontrol.apiserver.k8s.io/flowschemas//${name}`
    return range.write([{ type: 'put', key, encode: () => ({ bytes: ownBytes(JSON.stringify(object)) }) }])
  }
  await put('dangling', 'nowhere', 1)
  await put('own', 'system', 500)
  assert.deepEqual([flows.classify(attributes).schema, flows.classify(attributes).schemaUid], ['own', 'uid-own'])
  await range.write([
    { type: 'delete', key: 'flowcontrol.apiserver.k8s.io/flowschemas//own', encode: () => ({ bytes: ownBytes('{}') }) },
  ])
  assert.equal(flows.classify(attributes).schema, 'global-default')
  flows.close()
})
