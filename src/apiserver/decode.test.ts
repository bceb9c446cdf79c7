import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { decodeStored } from './decode.ts'

const decoded = (value: unknown): unknown => decodeStored(Buffer.from(JSON.stringify(value)))

test('a decoded object matches its stored bytes, whatever they contain', () => {
  const text = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.constantFrom('}]}', '\\', '"', '\\"', ',"managedFields":[', '"metadata":{', '}]},"', '["', '{'),
  )
  const map = fc.dictionary(text, text, { maxKeys: 3 })
  const managers = fc.array(fc.record({ manager: text, fieldsV1: fc.dictionary(text, map, { maxKeys: 3 }) }), {
    maxLength: 3,
  })
  const metadata = fc.record(
    { name: text, labels: map, finalizers: fc.array(text, { maxLength: 2 }), managedFields: managers },
    { requiredKeys: ['name'] },
  )
  const object = fc.record(
    {
      kind: fc.constant('Pod'),
      apiVersion: fc.constant('v1'),
      metadata,
      spec: fc.record({ template: fc.record({ metadata }), more: map }),
    },
    { requiredKeys: ['kind', 'apiVersion', 'metadata'] },
  )
  fc.assert(
    fc.property(object, (value) => {
      const found = decoded(value)
      assert.equal(JSON.stringify(found), JSON.stringify(value))
      assert.deepEqual(structuredClone(found), structuredClone(value))
    }),
    { numRuns: 500 },
  )
})

test('managedFields is the same list on every read, also in copies', () => {
  const { metadata } = decoded({ metadata: { name: 'a', managedFields: [{ manager: 'x' }] } }) as {
    metadata: { managedFields: unknown[] }
  }
  const copy = { ...metadata }
  assert.deepEqual(copy.managedFields, [{ manager: 'x' }])
  assert.equal(metadata.managedFields, copy.managedFields)
  assert.deepEqual(Object.keys(metadata), ['name', 'managedFields'])
})
