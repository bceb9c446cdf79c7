import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod } from '../../fixture.ts'
import { defaultRules } from '../../policy/host-rules.ts'
import { undriven, unoffered } from './validation.ts'

test('what is not offered is named with the rule that would offer it', () => {
  const pod = tenantPod({ volumes: [{ name: 'v', csi: { driver: 'secrets.example' } }] })
  assert.equal(undriven(pod, { ...defaultRules, csiDrivers: ['secrets.example'] }), undefined)
  assert.equal(
    undriven(pod, { ...defaultRules, csiDrivers: ['other.example'] }),
    "spec.volumes[0] is an inline volume of the CSI driver secrets.example, which the host's operator does not offer (rule csiDrivers); offered: other.example",
  )
})

test('devices are claimed where classes of them are offered', () => {
  const pod = tenantPod({ resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] })
  assert.equal(unoffered(pod, { ...defaultRules, deviceClasses: ['gpu'] }), undefined)
  assert.match(unoffered(pod, defaultRules)!, /^spec\.resourceClaims would claim devices/)
})
