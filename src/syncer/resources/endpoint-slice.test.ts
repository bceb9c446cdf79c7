import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../machinery/object.ts'
import { fieldsSuite } from '../policy/fields.suite.ts'
import { tenantView } from '../fixture.ts'
import { ENDPOINT_SLICE_FIELDS, endpointSlices } from './endpoint-slice.ts'

const slice = (more: object = {}, labels: object = {}): KubeObject => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'db-1', namespace: 'shop', uid: 'e', labels: { 'kubernetes.io/service-name': 'db', ...labels } },
  addressType: 'IPv4',
  endpoints: [{ addresses: ['192.0.2.1'], conditions: { ready: true } }],
  ...more,
})

fieldsSuite({
  fields: ENDPOINT_SLICE_FIELDS,
  type: 'io.k8s.api.discovery.v1.EndpointSlice',
  translate(more) {
    const translation = endpointSlices.toHost(slice({ endpoints: undefined, ...more }), tenantView())
    return 'object' in translation ? translation.object : translation
  },
})

test('slices that are controller-managed or have no Service are not synced', () => {
  const wanted = endpointSlices.shouldSync!
  assert.equal(wanted(slice()), true)
  const mirrored = { 'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io' }
  assert.equal(wanted(slice({}, mirrored)), true)
  assert.equal(
    wanted(slice({}, { 'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io' })),
    false,
  )
  assert.equal(wanted(slice({}, { 'kubernetes.io/service-name': '' })), false)
})

test('a slice is not synced until its Service is on the host', () => {
  assert.deepEqual(endpointSlices.toHost(slice(), tenantView({ missing: ['shop/db'] })), { absent: undefined })
})

test('endpoints with forbidden addresses are dropped, with one warning per reason', () => {
  const at = (...addresses: string[]) => ({ addresses })
  const endpoints = [at('192.0.2.1'), at('192.0.2.66'), at('192.0.2.2', '192.0.2.67'), at('192.0.2.3')]
  const view = tenantView({ rejected: ['192.0.2.66', '192.0.2.67'] })
  const translation = endpointSlices.toHost(slice({ endpoints }), view) as { object: KubeObject; warnings: string[] }
  assert.deepEqual(translation.object['endpoints'], [at('192.0.2.1'), at('192.0.2.3')])
  assert.deepEqual(translation.warnings, [
    'endpoints[1] (192.0.2.66) is not synced to the host: it is rejected; 1 more for the same reason',
  ])
})

test('buildPatch writes only the fields that differ', () => {
  const { object } = endpointSlices.toHost(slice({ ports: [{ port: 5432 }] }), tenantView()) as { object: KubeObject }
  assert.equal(endpointSlices.buildPatch(object, object), undefined)
  const { ports, ...rest } = object
  assert.deepEqual(endpointSlices.buildPatch(object, rest as KubeObject), { type: 'merge', body: { ports } })
})
