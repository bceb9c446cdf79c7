import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantView } from '../fixture.ts'
import { fieldsSuite } from '../policy/fields.suite.ts'
import { RESOURCE_CLAIM_FIELDS, resourceClaims } from './resource-claim.ts'

const view = tenantView({ classes: { gpu: 'host', other: 'own' } })
const metadata = { name: 'one', namespace: 'shop', uid: 'c' }
const translateSpec = (spec: object) => resourceClaims.toHost({ kind: 'ResourceClaim', metadata, spec }, view)

fieldsSuite({
  fields: RESOURCE_CLAIM_FIELDS,
  type: 'io.k8s.api.resource.v1.ResourceClaimSpec',
  translate(spec) {
    const translation = translateSpec(spec)
    return 'object' in translation ? translation.object['spec'] : translation
  },
  samples: {
    'ExactDeviceRequest+': { deviceClassName: 'gpu' },
    'DeviceSubRequest+': { deviceClassName: 'gpu' },
  },
})

test('toHost rejects a DeviceClass that is not offered, in any alternative', () => {
  const requestClass = (deviceClassName: string) => ({
    devices: {
      requests: [
        {
          name: 'a',
          firstAvailable: [
            { name: 'x', deviceClassName: 'gpu' },
            { name: 'y', deviceClassName },
          ],
        },
      ],
    },
  })
  assert.ok('object' in translateSpec(requestClass('gpu')))
  assert.deepEqual(translateSpec(requestClass('other')), {
    absent:
      'spec.devices.requests[0].firstAvailable[1].deviceClassName is "other", which the host does not offer; offered: gpu',
  })
})

test('toTenant copies the allocation and consumers, without the configuration of the class', () => {
  const devices = { results: [{ request: 'a', driver: 'd', pool: 'p', device: 'one' }] }
  const of = (source: string) => ({ source, opaque: { driver: 'd', parameters: { of: source } } })
  const status = {
    allocation: { devices: { ...devices, config: [of('FromClass'), of('FromClaim')] } },
    reservedFor: [
      { resource: 'pods', name: view.tenant.placement.name('shop', 'web'), uid: 'h' },
      { resource: 'pods', name: 'of-others', uid: 'o' },
    ],
  }
  assert.deepEqual(resourceClaims.toTenant!({ metadata, spec: {} }, { metadata: { name: 'x' }, status }, view), {
    status: {
      allocation: { devices: { ...devices, config: [of('FromClaim')] } },
      reservedFor: [{ resource: 'pods', name: 'web', uid: 'u-web' }],
    },
  })
})
