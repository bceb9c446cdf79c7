import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod, tenantView } from '../../fixture.ts'
import { translateToHost } from '../translation.ts'
import { buildMirroredService } from './mirrored.ts'
import { buildPublishedSlices, MAX_PUBLISHED_SLICES } from './published.ts'

const mapping = { field: 'rule[0]', from: { namespace: 'shop', name: 'db' }, to: { namespace: 'shop', name: 'db' } }

test('an Ingress cannot expose a host Service', () => {
  const service = buildMirroredService({ ...mapping, service: { spec: { ports: [{ port: 80 }] } }, slices: [] })
  const view = tenantView({ services: [service], classes: { public: 'host' } })
  const spec = { ingressClassName: 'public', defaultBackend: { service: { name: 'db', port: { number: 80 } } } }
  const { object, warnings } = translateToHost(view, 'Ingress', { kind: 'Ingress', metadata: mapping.to, spec })
  assert.equal(object, undefined)
  assert.match(warnings[0], /mirrors a Service of the host/)
})

test("buildPublishedSlices bounds what a tenant's EndpointSlices become on the host", () => {
  const build = (getPort) => {
    const slices = Array.from({ length: 50 }, (_, i) => ({
      addressType: 'IPv4',
      endpoints: [{ addresses: ['10.1.0.5', '10.1.0.6'] }],
      ports: [{ port: getPort(i) }],
    }))
    return buildPublishedSlices(tenantView().tenant, mapping, slices, (address) => address === '10.1.0.5')
  }
  assert.deepEqual(
    build(() => 80).slices.map(({ endpoints }) => endpoints),
    [[{ addresses: ['10.1.0.5'], conditions: {} }]],
  )
  const { slices, hasTooMany } = build((i) => i + 1)
  assert.deepEqual([slices.length, hasTooMany], [MAX_PUBLISHED_SLICES, true])
})

test('a pod that the node agent cannot route is warned about the own service range', () => {
  const base = tenantView({ isolation: { podSecurity: 'privileged', services: 'node' } })
  const view = { ...base, tenant: { ...base.tenant, serviceCidr: '10.200.0.0/16' } }
  assert.deepEqual(translateToHost(view, 'Pod', tenantPod()).warnings, [])
  assert.match(
    translateToHost(view, 'Pod', tenantPod({ hostNetwork: true })).warnings.join(),
    /cannot reach cluster IPs in 10\.200\.0\.0\/16/,
  )
})
