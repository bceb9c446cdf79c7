import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { parseFieldSelector } from './fields.ts'
import { SelectorError } from './labels.ts'
import cases from './testdata/fields.oracle.json' with { type: 'json' }

interface Case {
  readonly text: string
  readonly expected: { readonly error?: string; readonly requirements?: readonly unknown[] }
}

test('field selectors are read and rejected as upstream', () => {
  for (const { text, expected } of cases as readonly Case[]) {
    const { error } = expected
    if (error === undefined) assert.deepEqual(parseFieldSelector(text), expected.requirements, text)
    else {
      assert.throws(
        () => parseFieldSelector(text),
        (e) => e instanceof SelectorError && e.message === error,
        `${text}: ${error}`,
      )
    }
  }
})

test('an escaped value comes back', () => {
  fc.assert(
    fc.property(fc.array(fc.string(), { minLength: 1 }), (values) => {
      const text = values.map((value, i) => `f${i}=${value.replace(/[\\,=]/g, '\\$&')}`).join(',')
      const read = new Map(parseFieldSelector(text).map(({ field, value }) => [field, value]))
      for (const [i, value] of values.entries()) assert.equal(read.get(`f${i}`), value)
    }),
  )
})
