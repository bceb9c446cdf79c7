import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod } from '../../fixture.ts'
import { defaultRules } from '../../policy/host-rules.ts'
import { checkCsiDrivers, checkPodHostRules } from './validation.ts'

test('pod validation names the rule that would allow a rejected volume', () => {
  const pod = tenantPod({ volumes: [{ name: 'v', csi: { driver: 'secrets.example' } }] })
  assert.equal(checkCsiDrivers(pod, { ...defaultRules, csiDrivers: ['secrets.example'] }), undefined)
  assert.equal(
    checkCsiDrivers(pod, { ...defaultRules, csiDrivers: ['other.example'] }),
    'spec.volumes[0] is an inline volume of the CSI driver secrets.example, which the host administrator does not allow (rule csiDrivers); allowed: other.example',
  )
})

test('pod validation allows resource claims only when device classes are allowed', () => {
  const pod = tenantPod({ resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] })
  assert.equal(checkPodHostRules(pod, { ...defaultRules, deviceClasses: ['gpu'] }), undefined)
  assert.match(checkPodHostRules(pod, defaultRules)!, /^spec\.resourceClaims requests devices/)
})
