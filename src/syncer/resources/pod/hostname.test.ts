import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantView } from '../../fixture.ts'
import { setHostname } from './hostname.ts'

function named(spec: Record<string, unknown>, mode: 'namespaces' | 'single' = 'single', name = 'ring-0') {
  const out = { ...spec } as unknown as Parameters<typeof setHostname>[0]
  const warnings = setHostname(out, { name, namespace: 'shop' }, tenantView({ mode }))
  return { ...out, ...(warnings.length > 0 && { warnings }) }
}

test('setHostname derives a valid hostname from the pod name', () => {
  assert.deepEqual(named({}), { hostname: 'ring-0' })
  assert.deepEqual(named({ hostname: 'me' }), { hostname: 'me' })
  assert.equal(named({}, 'single', `a.b-${'x'.repeat(58)}-y`).hostname, `a-b-${'x'.repeat(58)}`)
})

test('setHostname translates the subdomain to the host Service name', () => {
  assert.deepEqual(named({ subdomain: 'ring' }), { hostname: 'ring-0', subdomain: 'ring-x-shop-x-acme' })
  assert.deepEqual(named({ subdomain: 'ring' }, 'namespaces'), { hostname: 'ring-0', subdomain: 'ring' })
})

test('setHostname uses the FQDN in the virtual cluster if it fits', () => {
  assert.deepEqual(named({ subdomain: 'ring', setHostnameAsFQDN: true }, 'namespaces'), {
    hostname: 'ring-0',
    subdomain: 'ring',
    hostnameOverride: 'ring-0.ring.shop.svc.cluster.local',
  })
  const long = named({ hostname: 'x'.repeat(60), subdomain: 'ring', setHostnameAsFQDN: true }, 'namespaces')
  assert.equal(long.hostnameOverride, undefined)
  assert.match(long.warnings!.join(), /has more than 64 characters/)
})
