import assert from 'node:assert/strict'
import { test } from 'node:test'
import { call, pod, captureStatusError, testCluster } from '../fixture.ts'
import { UnreadablePatch } from '../../contract.ts'
import type { PatchType } from '../../contract.ts'
import { errors } from '../../../machinery/status.ts'

async function withPod() {
  const cluster = await testCluster()
  const created = await cluster.create('v1/pods', pod('a'))
  const target = cluster.target('v1/pods', 'default', 'a')
  const patch = async (type: PatchType, body: unknown, callOptions = call) =>
    (await cluster.api.patch(callOptions, target, type, body)).object
  return { cluster, created, target, patch }
}

test('the three patch types', async () => {
  const { created, patch } = await withPod()
  assert.deepEqual((await patch('merge', { metadata: { labels: { a: '1' } } })).metadata.labels, { a: '1' })
  const test = [
    { op: 'test', path: '/metadata/labels/a', value: '1' },
    { op: 'add', path: '/metadata/labels/b', value: '2' },
  ]
  assert.deepEqual((await patch('json', test)).metadata.labels, { a: '1', b: '2' })
  const strategic = { spec: { containers: [{ name: 'main', image: 'nginx:2' }] } }
  const patched = await patch('strategic', strategic)
  assert.equal(patched['spec'].containers[0].image, 'nginx:2')
  assert.deepEqual(patched['spec'].containers[0].volumeMounts, created['spec'].containers[0].volumeMounts)
  // The stored object is unchanged.
  assert.equal(created['spec'].containers[0].image, 'nginx')
})

test('a patch that fails, or does not fit the kind', async () => {
  const { patch } = await withPod()
  assert.equal(
    await captureStatusError(patch('json', [{ op: 'test', path: '/metadata/name', value: 'b' }])),
    '422 Invalid: the server rejected our request due to an error in our request',
  )
  assert.match(
    await captureStatusError(patch('merge', { spec: { containers: 'many' } })),
    /^422 Invalid: .*cannot unmarshal string/,
  )
  const strict = { ...call, fieldValidation: 'Strict' as const }
  assert.equal(
    await captureStatusError(patch('merge', { spec: { wrong: 1 } }, strict)),
    '400 BadRequest: strict decoding error: unknown field "spec.wrong"',
  )
  const warnings: string[] = []
  await patch('merge', { spec: { wrong: 1 } }, { ...call, warnings })
  assert.deepEqual(warnings, ['unknown field "spec.wrong"'])
  assert.equal(await captureStatusError(patch('apply', {})), '400 BadRequest: invalid object type: /, Kind=')
})

test('an error shows an empty list only if the patch sent it', async () => {
  const cluster = await testCluster()
  const spec = { hard: { pods: '1' }, scopes: ['Terminating'] }
  await cluster.create('v1/resourcequotas', { metadata: { name: 'q', namespace: 'default' }, spec })
  const target = cluster.target('v1/resourcequotas', 'default', 'q')
  const messageOf = (type: PatchType, scopes: readonly [] | null) => {
    const body = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'q' }, spec: { ...spec, scopes } }
    return captureStatusError(cluster.api.patch({ ...call, fieldManager: 'm' }, target, type, body, true))
  }
  const rejected = (formatted: string) =>
    `422 Invalid: ResourceQuota "q" is invalid: spec.scopes: Invalid value: ${formatted}: field is immutable`
  assert.equal(await messageOf('merge', []), rejected('[]'))
  assert.equal(await messageOf('apply', []), rejected('[]'))
  assert.equal(await messageOf('merge', null), rejected('null'))
})

test('patches in the same tick all apply, and one with a stale resourceVersion fails', async () => {
  const { created, patch } = await withPod()
  await Promise.all(['a', 'b', 'c'].map((key) => patch('merge', { metadata: { annotations: { [key]: 'x' } } })))
  const all = await patch('merge', { metadata: { annotations: { d: 'x' } } })
  assert.deepEqual(Object.keys(all.metadata.annotations!).toSorted(), ['a', 'b', 'c', 'd'])
  assert.match(
    await captureStatusError(
      patch('merge', { metadata: { resourceVersion: created.metadata.resourceVersion, labels: { x: 'y' } } }),
    ),
    /^409 Conflict: Operation cannot be fulfilled on pods "a": the object has been modified/,
  )
})

test('a patch of status leaves the rest alone', async () => {
  const { cluster, target } = await withPod()
  const body = { status: { phase: 'Running' }, spec: { activeDeadlineSeconds: 5 } }
  const { object } = await cluster.api.patch(call, { ...target, subresource: 'status' }, 'merge', body)
  assert.equal(object['status'].phase, 'Running')
  assert.equal(object['spec'].activeDeadlineSeconds, undefined)
})

test('__proto__ in a patch is data', async () => {
  const { patch } = await withPod()
  const body = JSON.parse('{"metadata":{"annotations":{"__proto__":"x"}}}') as unknown
  await captureStatusError(patch('merge', body))
  assert.equal(({} as { x?: string }).x, undefined)
})

test('integers that a patch makes too large are cut to 32 bits, except by merge and JSON patches', async () => {
  const cluster = await testCluster()
  const spec = { selector: { a: 'b' }, template: { metadata: { labels: { a: 'b' } }, spec: pod('p')['spec'] } }
  await cluster.create('v1/replicationcontrollers', { metadata: { name: 'a', namespace: 'default' }, spec })
  const target = cluster.target('v1/replicationcontrollers', 'default', 'a')
  const huge = { spec: { replicas: 2_147_483_648 } }
  // Responses of a real kube-apiserver 1.37.
  const negative = 'spec.replicas: Invalid value: -2147483648: must be greater than or equal to 0'
  assert.equal(
    await captureStatusError(cluster.api.patch(call, target, 'strategic', huge)),
    `422 Invalid: ReplicationController "a" is invalid: ${negative}`,
  )
  const apply = { apiVersion: 'v1', kind: 'ReplicationController', metadata: { name: 'a' }, ...huge }
  assert.equal(
    await captureStatusError(cluster.api.patch({ ...call, fieldManager: 'm' }, target, 'apply', apply, true)),
    `422 Invalid: ReplicationController "a" is invalid: ${negative}`,
  )
  assert.match(
    await captureStatusError(cluster.api.patch(call, target, 'merge', huge)),
    /cannot unmarshal number 2147483648/,
  )
})

test('a strategic patch has its own message for invalid base64', async () => {
  const cluster = await testCluster()
  await cluster.create('v1/secrets', { metadata: { name: 's', namespace: 'default' } })
  const target = cluster.target('v1/secrets', 'default', 's')
  const body = { data: { key: 'not base64!' } }
  const why = 'illegal base64 data at input byte 3'
  // Responses of a real kube-apiserver 1.37.
  assert.match(
    await captureStatusError(cluster.api.patch(call, target, 'strategic', body)),
    new RegExp(`error decoding from json: ${why}$`),
  )
  assert.match(await captureStatusError(cluster.api.patch(call, target, 'merge', body)), new RegExp(`": ${why}$`))
})

test('a patch that removes the resourceVersion is rejected where an update needs one', async () => {
  const cluster = await testCluster()
  const strip = { metadata: { $retainKeys: ['name', 'namespace', 'labels'], labels: { a: 'b' } } }
  await cluster.create('coordination.k8s.io/v1/leases', { metadata: { name: 'a', namespace: 'default' }, spec: {} })
  const lease = cluster.target('coordination.k8s.io/v1/leases', 'default', 'a')
  // Responses of a real kube-apiserver 1.37.
  assert.equal(
    await captureStatusError(cluster.api.patch(call, lease, 'strategic', strip)),
    '422 Invalid: leases.coordination.k8s.io "a" is invalid: metadata.resourceVersion: Invalid value: 0: must be specified for an update',
  )
  const parentRef = { resource: 'services', name: 's', namespace: 'default' }
  await cluster.create('networking.k8s.io/v1/ipaddresses', { metadata: { name: '10.0.0.1' }, spec: { parentRef } })
  const ip = cluster.target('networking.k8s.io/v1/ipaddresses', '', '10.0.0.1')
  assert.equal(await captureStatusError(cluster.api.patch(call, ip, 'strategic', strip)), 'no error')
  await cluster.create('v1/configmaps', { metadata: { name: 'a', namespace: 'default' } })
  const map = cluster.target('v1/configmaps', 'default', 'a')
  assert.deepEqual((await cluster.api.patch(call, map, 'strategic', strip)).object.metadata.labels, { a: 'b' })
})

test('a patch that cannot be read is rejected after the object was found', async () => {
  const { cluster, target } = await withPod()
  const unreadable = new UnreadablePatch(errors.badRequest('no'))
  assert.equal(await captureStatusError(cluster.api.patch(call, target, 'merge', unreadable)), '400 BadRequest: no')
  const absent = { ...target, name: 'absent' }
  assert.equal(
    await captureStatusError(cluster.api.patch(call, absent, 'merge', unreadable)),
    '404 NotFound: pods "absent" not found',
  )
})
