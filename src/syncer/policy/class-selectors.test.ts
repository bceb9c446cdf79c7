import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allowsGateways, defaultRules, offersClasses } from './host-rules.ts'
import { checkRules } from './rule-validation.ts'
import { getEffectiveRules } from './isolation.ts'

test('checkRules rejects a class selector that would select more than it appears to', () => {
  for (const [classSelectors, message] of [
    [{ storageClass: {} }, /^classSelectors has an unknown field storageClass/],
    [{ storageClasses: { tier: 'gold' } }, /^classSelectors.storageClasses must be a label selector/],
    [{ storageClasses: { matchLabels: { fast: true } } }, /whose values are strings/],
    [{ storageClasses: null }, /must be a label selector/],
    [{ ingressClasses: { matchExpressions: [{ key: 'a', operator: 'Is' }] } }, /^classSelectors.ingressClasses: "Is"/],
  ] as const)
    assert.throws(() => checkRules({ classSelectors }), { message })
})

test('a class selector enables its kind without a list of names', () => {
  assert.equal(allowsGateways({ ...defaultRules, classSelectors: { gatewayClasses: {} } }), true)
})

test('isolation.runtimeClasses replaces the selector of runtime classes', () => {
  const rules = { ...defaultRules, classSelectors: { runtimeClasses: {} } }
  const offers = (more: object) =>
    offersClasses(getEffectiveRules(rules, { podSecurity: 'baseline', ...more }), 'runtimeClasses')
  assert.equal(offers({}), true)
  assert.equal(offers({ runtimeClasses: [] }), false)
})
