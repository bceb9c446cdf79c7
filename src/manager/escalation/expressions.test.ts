import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describesDefaults, formatCelLiteral } from './defaults.ts'
import { MATCH_CONDITIONS } from './expressions.ts'
import { FORK_POLICY_SPEC } from './fork-policy.ts'
import { buildInlineValidations } from './inline-policy.ts'

const expressions = [...MATCH_CONDITIONS, ...buildInlineValidations('{}'), ...FORK_POLICY_SPEC.validations].map(
  ({ expression }) => expression,
)

test('no expression contains text that Helm or clusterctl would substitute', () => {
  for (const expression of expressions) assert.doesNotMatch(expression, /\{\{|\$\{|\$\$|\\|\n/)
})

test('describesDefaults compares the meaning of a literal, not its spelling', () => {
  const written = { isolation: { quota: { 'requests.cpu': 2.5 } }, sandboxClass: 'dyn(x)', storeLimit: '1Ki' }
  const running = {
    ...written,
    isolation: { profile: 'shared', quota: { 'requests.cpu': '2500m' } },
    storeLimit: '1024',
  }
  assert.equal(describesDefaults(formatCelLiteral(written), running), true)
  assert.equal(describesDefaults(formatCelLiteral(written), { ...running, sandboxClass: 'x' }), false)
  assert.equal(describesDefaults(formatCelLiteral(written), { ...running, isolation: {} }), false)
  assert.equal(describesDefaults('1 +', running), false)
})
