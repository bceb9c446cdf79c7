import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import type { Attributes } from '../contract.ts'
import { missingPermissions } from './coverage.ts'
import { finish } from '../../machinery/schema/steps.ts'

const missing = (held: readonly PolicyRule[], wanted: readonly PolicyRule[], limit?: number): PolicyRule[] =>
  finish(missingPermissions(held, wanted, limit))
import { ruleAllows, type PolicyRule } from './rule.ts'
import { leastTime } from '../../machinery/time-fixture.ts'

const some = (...values: string[]) => fc.subarray(values, { minLength: 1 })
const rule: fc.Arbitrary<PolicyRule> = fc.oneof(
  fc.record({
    verbs: some('get', 'list', '*'),
    apiGroups: some('', 'apps', '*'),
    resources: some('pods', 'pods/log', '*/log', '*'),
    resourceNames: fc.subarray(['a', 'b']),
  }),
  fc.record({ verbs: some('get', 'list', '*'), nonResourceURLs: some('/x', '/x/*', '/x/y', '*') }),
)
const rules = fc.array(rule, { maxLength: 4 })

const user = { name: 'u', groups: [] }
const requests: Attributes[] = []
for (const verb of ['get', 'list', 'delete']) {
  for (const path of ['/x', '/x/y', '/z']) requests.push({ user, verb, path })
  for (const group of ['', 'apps', 'batch'])
    for (const resource of ['pods', 'jobs'])
      for (const subresource of ['', 'log'])
        for (const name of ['', 'a', 'c']) requests.push({ user, verb, group, resource, subresource, name })
}

test('a user whose rules cover a rule set may do everything that it allows', () => {
  fc.assert(
    fc.property(rules, rules, (held, wanted) => {
      fc.pre(missing(held, wanted).length === 0)
      for (const request of requests) {
        if (wanted.some((one) => ruleAllows(one, request))) {
          assert.ok(
            held.some((one) => ruleAllows(one, request)),
            JSON.stringify(request),
          )
        }
      }
    }),
    { numRuns: 300 },
  )
})

test('rules cover themselves, and the missing permissions are the difference', () => {
  fc.assert(
    fc.property(rules, rules, (held, wanted) => {
      assert.deepEqual(missing(held, held), [])
      assert.deepEqual(missing([...held, ...missing(held, wanted)], wanted), [])
    }),
  )
})

test('a deliberately expensive role is rejected without being computed', () => {
  const many = Array.from({ length: 2000 }, (_, i) => `v${i}`)
  const wanted = [{ verbs: many, apiGroups: many, resources: many }]
  const held = [{ verbs: ['v0'], apiGroups: ['v0'], resources: ['v0'] }]
  assert.ok(leastTime(500, () => assert.ok(missing(held, wanted, 10_000).length > 0)) < 500)
})

test('missingPermissions bounds the size of its result, and charges long rules by their length', () => {
  const count = (held, wanted, limit?) => missing(held, [wanted], limit).length
  const resources = Array.from({ length: 320 }, (_, i) => `r${i}`)
  const long = { apiGroups: ['g'], resources, verbs: ['get'] }
  assert.equal(count([], { ...long, apiGroups: ['g'.repeat(1 << 18)] }), 4)
  assert.equal(count([long], long), 0)
  assert.equal(count([long], long, 1000), 1, 'an unchecked permission counts as missing')
})
