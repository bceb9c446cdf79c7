import assert from 'node:assert/strict'
import { test } from 'node:test'
import { virtualClusterClassCrd } from './class-crd.ts'
import { getEffectiveSpec, listOverrides, markOwnFields, selectCreationFields, SPEC_FIELDS } from './effective-spec.ts'
import { trimManagedFields } from './informer.ts'
import type { VirtualCluster } from './virtual-cluster.ts'

const CRD_DEFAULTS = { engine: 'packed', placement: 'namespaces', nodeView: 'needed', nodes: 'shared', weight: 1 }
const cluster = (spec: object, metadata: object = {}) =>
  ({ metadata: { name: 'a', namespace: 'n', ...metadata }, spec: { ...CRD_DEFAULTS, ...spec } }) as VirtualCluster

test('the defaults of a class have every field of a spec but className, and no default values', () => {
  const { defaults } = virtualClusterClassCrd['spec'].versions[0].schema.openAPIV3Schema.properties.spec.properties
  assert.deepEqual(['className', ...Object.keys(defaults.properties)], Object.keys(SPEC_FIELDS))
  for (const schema of Object.values<object>(defaults.properties)) assert.ok(!('default' in schema))
})

test('getEffectiveSpec merges sections key by key and replaces other fields as a whole', () => {
  const defaults = {
    isolation: { podSecurity: 'restricted', quota: { pods: '5', services: '1' } },
    authentication: { jwt: [], anonymous: {} },
    storeLimit: '1Gi',
  } as const
  const object = cluster({ isolation: { quota: { pods: '1' } }, authentication: { jwt: [] } })
  assert.deepEqual(getEffectiveSpec(object, defaults), {
    ...object.spec,
    isolation: { podSecurity: 'restricted', quota: { pods: '1' } },
    storeLimit: '1Gi',
  })
  assert.deepEqual(listOverrides(object, defaults), ['isolation.quota', 'authentication'])
})

test('getEffectiveSpec leaves out the defaults that a field of the spec excludes', () => {
  const defaults = {
    expose: { ingress: { host: 'x' }, names: ['{name}.{namespace}'] },
    authentication: {},
    isolation: {},
  }
  const object = cluster({ expose: { nodePort: {} }, authenticationFrom: {}, nodes: 'own' })
  assert.deepEqual(getEffectiveSpec(object, defaults), { ...object.spec, expose: { names: ['a.n'], nodePort: {} } })
})

test("a CRD default overrides the class only if the client's records show that it was written", () => {
  const defaults = { engine: 'dedicated', placement: 'single', weight: 5 } as const
  const resolve = (metadata: object) => [
    selectCreationFields(cluster({}, metadata), defaults),
    getEffectiveSpec(cluster({}, metadata), defaults).weight,
  ]
  const written = { engine: 'packed', weight: 1 }
  const fieldsV1 = { 'f:spec': { 'f:engine': {}, 'f:weight': {} } }
  const lastApplied = (text: string) => ({ annotations: { 'kubectl.kubernetes.io/last-applied-configuration': text } })
  for (const metadata of [{}, { managedFields: [{ operation: 'Update', fieldsV1 }] }, lastApplied('{')])
    assert.deepEqual(resolve(metadata), [{ engine: 'dedicated', placement: 'single' }, 5])
  for (const metadata of [
    markOwnFields({ metadata: {}, spec: written }).metadata,
    lastApplied(JSON.stringify({ spec: written })),
    { managedFields: [{ operation: 'Apply', fieldsV1 }] },
  ])
    assert.deepEqual(resolve(metadata), [{ placement: 'single' }, 1])
})

test('selectCreationFields gives a Cluster API control plane no ttl', () => {
  const labels = { 'cluster.x-k8s.io/cluster-name': 'a' }
  assert.deepEqual(selectCreationFields(cluster({}), { ttl: '1h' }), { ttl: '1h' })
  assert.deepEqual(selectCreationFields(cluster({}, { labels }), { ttl: '1h', paused: true }), { paused: true })
})

test('selectCreationFields gives a cluster with only its own nodes no service range', () => {
  const defaults = { serviceCIDR: '10.200.0.0/16' }
  assert.deepEqual(selectCreationFields(cluster({ nodes: 'mixed' }), defaults), defaults)
  assert.deepEqual(selectCreationFields(cluster({ nodes: 'own' }), defaults), {})
})

test('trimManagedFields keeps only the entries that decide the effective spec', () => {
  const applied = { operation: 'Apply', fieldsV1: { 'f:spec': { 'f:weight': {} } } }
  const object = cluster({}, { managedFields: [{ ...applied, operation: 'Update' }, applied] })
  assert.deepEqual(trimManagedFields(object).metadata.managedFields, [applied])
  assert.equal(getEffectiveSpec(trimManagedFields(object), { weight: 5 }).weight, 1)
  assert.equal(object.metadata.managedFields!.length, 2)
})
