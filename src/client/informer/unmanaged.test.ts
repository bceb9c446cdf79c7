import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { parseUnmanaged } from './unmanaged.ts'

const manager = (name: string, field: string) => ({
  manager: name,
  operation: 'Update',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:spec': { [field]: { '.': {}, 'f:name': {} } } },
})

test('parseUnmanaged omits managed fields at any position in the metadata', () => {
  const managedFields = [manager('kubelet', 'k:{"type":"Ready"}'), manager('tenantry', 'k:{"ip":"10.0.0.1"}')]
  const rest = { spec: { list: [{ a: 1 }] }, status: {} }
  const event = (metadata: object) => JSON.stringify({ type: 'MODIFIED', object: { metadata, ...rest } })
  const wanted = { type: 'MODIFIED', object: { metadata: { name: 'p' }, ...rest } }
  assert.deepEqual(parseUnmanaged(event({ name: 'p', managedFields })), wanted)
  assert.deepEqual(parseUnmanaged(event({ name: 'p', managedFields, uid: 'u' })), {
    ...wanted,
    object: { ...wanted.object, metadata: { name: 'p', uid: 'u' } },
  })
  assert.deepEqual(parseUnmanaged(event({ name: 'p' })), wanted)
  assert.throws(() => parseUnmanaged('{"metadata":{"name":"p","managedFields":[{}]},'), SyntaxError)
})

test('parseUnmanaged handles field names that resemble the end of the list', () => {
  const signs = fc.string({
    unit: fc.constantFrom('}', ']', '{', '[', ',', '"', '\\', ':', 'a', '"managedFields":['),
    maxLength: 8,
  })
  fc.assert(
    fc.property(fc.array(fc.tuple(signs, signs), { minLength: 1 }), signs, (names, value) => {
      const managedFields = names.map(([name, field]) => manager(name, field))
      const object = { metadata: { name: 'p', annotations: { [value]: value }, managedFields }, spec: { value } }
      const { metadata, ...rest } = parseUnmanaged(JSON.stringify(object)) as typeof object
      assert.deepEqual({ metadata: { ...metadata, managedFields }, ...rest }, object)
    }),
  )
})
