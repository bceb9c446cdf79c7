import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../client/resources.ts'
import { RawFieldLister, stringifyCopy } from './raw-fields.ts'

test('an import copies the text of a raw field, unless it has changed the value', async () => {
  const resource = resources.controllerrevisions
  const texts = ['{"b":1.0,"2":"\\u0026]"}', '{"10":0,"9":0}']
  const page = `{"metadata":{"continue":"next"},"items":[${texts.map((data) => `{"metadata":{},"data":${data}}`).join()}]}`
  const lister = new RawFieldLister({ raw: async () => page } as never)
  const { items, metadata } = await lister.list(resource)
  const stringify = (object, copy = object) => stringifyCopy({ resource, object, copy, rawFields: lister.get(object) })
  const head = '{"apiVersion":"apps/v1","kind":"ControllerRevision","metadata":{},"data":'
  assert.deepEqual(
    items.map((object) => stringify(object)),
    texts.map((data) => `${head}${data}}`),
  )
  assert.equal(stringify(items[0], { ...items[0], data: { b: 2 } }), `${head}{"b":2}}`)
  assert.equal(metadata.continue, 'next')
})
