import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { applyMergePatch } from '../../machinery/patch/merge.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { equalJson } from '../../machinery/equality.ts'
import { configMaps, secrets } from './config-map-secret.ts'

const object = (fields: object): KubeObject => ({ metadata: { name: 'x' }, ...fields })
const data = fc.option(
  fc
    .array(fc.tuple(fc.constantFrom('a', 'b', 'toString', '__proto__'), fc.constantFrom('1', '2')), { maxLength: 4 })
    .map((pairs) => JSON.parse(`{${pairs.map(([k, v]) => `"${k}":"${v}"`).join(',')}}`) as object),
  { nil: undefined },
)

test("buildPatch patches the host's data to the tenant's and converges", () => {
  fc.assert(
    fc.property(data, data, (from, to) => {
      const host = object({ data: from })
      const desired = object({ data: to })
      const change = configMaps.buildPatch(desired, host)
      const body = JSON.parse(JSON.stringify(change?.body ?? {})) as object
      const now = applyMergePatch(JSON.parse(JSON.stringify(host)), body) as KubeObject
      assert.equal(equalJson(now['data'], JSON.parse(JSON.stringify(desired))['data']), true)
      assert.equal(configMaps.buildPatch(desired, now), undefined)
    }),
  )
})

test('buildPatch writes only the changed keys', () => {
  const change = configMaps.buildPatch(
    object({ data: { a: '1', b: '2' } }),
    object({ data: { a: '1', b: '1', c: '1' }, binaryData: { x: '' } }),
  )
  assert.deepEqual(JSON.parse(JSON.stringify(change)), {
    type: 'merge',
    body: { data: { b: '2', c: null }, binaryData: null },
  })
})

test('buildPatch never patches the type of a Secret', () => {
  assert.equal(secrets.buildPatch(object({ type: 'Opaque', data: {} }), object({ type: 'other', data: {} })), undefined)
})
