import assert from 'node:assert/strict'
import { test } from 'node:test'
import { validateQuotaAndLimits } from './quota.ts'

test('validateQuotaAndLimits accepts numbers and defaults limits like a LimitRange', () => {
  const quota = { pods: 50, 'requests.cpu': '1500m', 'count/deployments.apps': '10' } as unknown as Record<
    string,
    string
  >
  assert.deepEqual(validateQuotaAndLimits({ quota }).quota, { ...quota, pods: '50' })
  const limits = [{ type: 'Container', max: { memory: '1Gi' } }]
  const memory = { memory: '1Gi' }
  assert.deepEqual(validateQuotaAndLimits({ limits }).limits, [
    { type: 'Container', max: memory, default: memory, defaultRequest: memory },
  ])
  assert.deepEqual(validateQuotaAndLimits({ quota: {}, limits: [] }), {})
})

test('validateQuotaAndLimits names the invalid field', () => {
  const wrong = (given: Parameters<typeof validateQuotaAndLimits>[0], message: RegExp) =>
    assert.throws(() => validateQuotaAndLimits(given), { message })
  wrong({ quota: { pods: 'many' } }, /^quota\[pods\]: "many" is not a quantity/)
  wrong({ quota: { pods: '-1' } }, /^quota\[pods\]: Invalid value: "-1": must be greater than or equal to 0/)
  wrong({ quota: { 'example.com/gpu': '1' } }, /^quota\[example.com\/gpu\]: unknown resource name/)
  wrong(
    { limits: [{ type: 'Container', min: { cpu: '2' }, max: { cpu: '1' } }] },
    /^limits\[0\].min\[cpu\]: Invalid value/,
  )
  wrong({ limits: [{ type: 'Node' }] }, /^limits\[0\].type: Invalid value/)
})
