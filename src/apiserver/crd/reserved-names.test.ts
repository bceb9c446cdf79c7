import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeTable } from '../../machinery/types/index.ts'
import { testServer } from '../http/fixture.ts'
import { createEncoder } from '../registry/stored.ts'
import { servedResources } from './definition.ts'
import { DEFINITIONS } from './testdata/requests.ts'

const MERGE = { 'content-type': 'application/merge-patch+json' }
const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }

function buildCrd(group, plural, name = `${plural}.${group}`) {
  const names = { plural, singular: 'other', kind: 'Other', listKind: 'OtherList' }
  return {
    kind: 'CustomResourceDefinition',
    apiVersion: 'apiextensions.k8s.io/v1',
    metadata: { name, generation: 1, annotations: { 'api-approved.kubernetes.io': 'unapproved' } },
    spec: { group, names, scope: 'Cluster', versions: [{ name: 'v9', served: true, storage: true, schema }] },
    status: { acceptedNames: names, conditions: [{ type: 'Established', status: 'True' }], storedVersions: ['v9'] },
  }
}
const put = (key, object) => ({ type: 'put', key, encode: createEncoder(object) })

test('a CRD with the names of internal data or of a built-in resource is rejected', async () => {
  const server = await testServer()
  const internal = ['identity', 'things'].map((resource) => ({ group: 'tenantry.internal', resource }))
  for (const { group, resource } of [...internal, ...typeTable.resources]) {
    const { status, json } = await server.send('POST', DEFINITIONS, buildCrd(group || 'core', resource))
    assert.equal(status, 422, `${resource}.${group}`)
    assert.match(json.message, /is reserved|is a built-in resource|at least one dot/)
  }
  const apply = { 'content-type': 'application/apply-patch+yaml' }
  const path = `${DEFINITIONS}/identity.tenantry.internal?fieldManager=a`
  assert.match((await server.send('PATCH', path, buildCrd('tenantry.internal', 'identity'), apply)).text, /is reserved/)
})

test('other CRDs in the groups of Kubernetes are served', async () => {
  const server = await testServer()
  for (const [group, plural] of [
    ['gateway.networking.k8s.io', 'httproutes'],
    ['snapshot.storage.k8s.io', 'volumesnapshots'],
    ['networking.k8s.io', 'ingress'],
    ['crd.example.com', 'networkpolicies'],
  ]) {
    await server.send('POST', DEFINITIONS, buildCrd(group, plural))
    await server.custom.idle()
    assert.deepEqual((await server.send('GET', `/apis/${group}/v9/${plural}`)).json.items, [])
  }
})

test('a stored CRD that does not own its key prefix is not served, and its deletion removes nothing else', async () => {
  const server = await testServer()
  for (const [group, plural, storedName] of [
    ['tenantry.internal', 'identity'],
    ['networking.k8s.io', 'ingressclasses'],
    ['apiextensions.k8s.io', 'customresourcedefinitions'],
    ['core', 'nodes'],
    ['tenantry.internal', 'identity', 'harmless.example.com'],
    ['example.com', 'widgets', 'gadgets.example.com'],
  ]) {
    const crd = buildCrd(group, plural, storedName)
    const [key, path] = [`${group}/${plural}//kept`, `${DEFINITIONS}/${crd.metadata.name}`]
    await server.range.write([
      put(key, { kind: 'Other', apiVersion: `${group}/v9`, metadata: { name: 'kept' } }),
      put(`apiextensions.k8s.io/customresourcedefinitions//${crd.metadata.name}`, crd),
    ])
    assert.equal((await server.send('GET', `/apis/${group}/v9/${plural}`)).status, 404, path)
    await server.custom.idle()
    const [accepted, established] = (await server.send('GET', path)).json.status.conditions
    assert.deepEqual([accepted.reason, established.status], ['ReservedName', 'False'])
    if (group !== 'core')
      assert.equal((await server.send('PATCH', path, { metadata: { labels: { a: 'b' } } }, MERGE)).status, 200)
    await server.send('DELETE', path)
    await server.custom.idle()
    assert.equal((await server.send('GET', path)).status, 404)
    assert.notEqual(server.range.get(key), undefined, key)
  }
  assert.deepEqual(server.logged, [])
})

test('servedResources does not take the name of a resource from the status', () => {
  const crd = buildCrd('rbac.authorization.k8s.io', 'others')
  crd.status.acceptedNames = { plural: 'clusterroles', kind: 'Other' }
  assert.equal(servedResources(crd, 1, () => undefined).storage.info.resource, 'others')
})
