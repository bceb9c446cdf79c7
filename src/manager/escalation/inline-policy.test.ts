import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compile } from '../../machinery/cel/compile.ts'
import { parseLabelSelector } from '../../machinery/selector/labels.ts'
import { deny } from './cel.ts'
import { formatCelLiteral } from './defaults.ts'
import { fitClasses } from './fit-classes.ts'
import { buildInlineValidations } from './inline-policy.ts'
import { buildInlineTable } from './inline-table.ts'
import { findInlinedVariable, indexVariables, inlineValidation } from './inline-variables.ts'

const buildClass = (name, defaults, selector = '') => ({ name, defaults, selector: parseLabelSelector(selector) })
const buildTable = (count, buildDefaults) => ({
  valid: Array.from({ length: count }, (_, i) => buildClass(`c${i}`, buildDefaults(i), `team=t${i}`)),
  defaultClasses: [],
})

function evaluate(condition, table, values) {
  const given = Object.entries(values).map(([name, value]) => ({ name, expression: formatCelLiteral(value) }))
  const { expression } = inlineValidation(deny(condition, ''), indexVariables([...given, ...buildInlineTable(table)]))
  const compiled = compile(expression, { profile: 'admission', variables: new Map() })
  assert.ok(compiled.ok, compiled.issues)
  const result = compiled.program.evaluate({}, { left: 1_000_000 })
  assert.ok(result.ok, result.error)
  return result.value
}

test('buildInlineTable returns the defaults of each class, whatever shapes the other classes have', () => {
  const values = [
    1,
    2.5,
    '1',
    true,
    [],
    {},
    ['a'],
    ['b', 'c'],
    [1, 'a', null],
    [[], [1]],
    { a: 1 },
    { a: 2, b: 'c' },
    { b: {} },
  ]
  const all = [{}, ...values.flatMap((value, i) => [{ a: value }, { a: [value, values.at(i - 1)], b: { c: value } }])]
  const table = buildTable(all.length, (i) => all[i])
  for (const [i, expected] of all.entries()) {
    const given = { newClassName: `c${i}`, namespaceLabels: {}, expected }
    assert.equal(
      evaluate(`variables.classes.c${i}[1] == variables.expected`, table, given),
      true,
      JSON.stringify(expected),
    )
  }
  assert.equal(evaluate('size(variables.classes) == 0', table, { newClassName: 'other', namespaceLabels: {} }), true)
})

test('buildInlineTable picks the first default class that selects the namespace', () => {
  const selectors = { in: 'a in (1,2),b', notin: 'a notin (1,2),b', absent: '!a' }
  const table = {
    valid: [],
    defaultClasses: Object.entries(selectors).map(([name, text]) => buildClass(name, {}, text)),
  }
  const cases = [
    [{ a: '2', b: '' }, 'in'],
    [{ a: '3', b: '' }, 'notin'],
    [{ b: '' }, 'notin'],
    [{}, 'absent'],
    [{ a: '1' }, ''],
  ]
  for (const [namespaceLabels, name] of cases)
    assert.equal(evaluate('variables.defaultClass', table, { namespaceLabels }), name)
})

test('buildInlineValidations needs no more dyn() calls for 100 classes than for 2 of the same fields', () => {
  const countCalls = (count) => {
    const table = buildTable(count, (i) => ({ weight: i, isolation: { quota: { pods: i, cpu: `${i}` } } }))
    return JSON.stringify(buildInlineValidations('{}', { ...table, defaultClasses: table.valid })).split('dyn(').length
  }
  assert.equal(countCalls(100), countCalls(2))
})

test('fitClasses holds 100 classes of 2 KB, and omits only large classes from a policy that is too large', () => {
  const fit = (count, getSize) =>
    fitClasses(
      buildTable(count, (i) => ({ init: { manifests: [{ inline: `${i}`.padEnd(getSize(i)) }] } })),
      (table) => buildInlineValidations('{}', table),
    )
  assert.deepEqual(fit(100, () => 2000).omitted, [])
  assert.deepEqual(fit(10, (i) => (i < 6 ? 60_000 - i : 100)).omitted, ['c0', 'c1'])
})

test('findInlinedVariable returns a literal with parentheses and quotes in its strings', () => {
  const literal = formatCelLiteral({ sandboxClass: `)'"\\ dyn(variables).classes $&`, storeLimit: '1Gi' })
  assert.equal(findInlinedVariable(buildInlineValidations(literal), 'defaults'), literal)
  assert.equal(findInlinedVariable([], 'defaults'), undefined)
})
