import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { normalize } from '../codec/normalize.ts'
import type { KubeObject } from '../object.ts'
import { typeTable } from '../types/index.ts'
import { builtinSchema } from './builtin.ts'
import { compare } from './compare.ts'
import { createdManagers } from './created.ts'
import { encodeFields } from './fieldset/fields-v1.ts'
import { ONE_VERSION } from './fixture.ts'
import { managersText } from './managed.ts'
import { DEDUCED, type Schema } from './schema.ts'
import { hasShape, shapeOf } from './shape.ts'
import { stripServerFields } from './update.ts'

const POD = 'io.k8s.api.core.v1.Pod'
const schema = builtinSchema(POD)
const empty = normalize({ kind: 'Pod', apiVersion: 'v1' }, typeTable.type(POD)).object

const word = fc.constantFrom('a', 'b', 'c')
const container = fc.record(
  {
    name: word,
    image: word,
    ports: fc.array(
      fc.record({ containerPort: fc.constantFrom(1, 2), name: word }, { requiredKeys: ['containerPort'] }),
      { maxLength: 2 },
    ),
    env: fc.array(fc.record({ name: word, value: word }, { requiredKeys: ['name'] }), { maxLength: 2 }),
    resources: fc.record({ limits: fc.dictionary(word, fc.constant('1'), { maxKeys: 2 }) }, { requiredKeys: [] }),
    command: fc.array(word, { maxLength: 2 }),
  },
  { requiredKeys: ['name'] },
)
const pod = fc
  .record({
    labels: fc.dictionary(word, word, { maxKeys: 2 }),
    finalizers: fc.array(word, { maxLength: 2 }),
    containers: fc.array(container, { maxLength: 2 }),
    nodeSelector: fc.option(fc.dictionary(word, word, { maxKeys: 2 }), { nil: undefined }),
    phase: fc.option(word, { nil: undefined }),
  })
  .map(({ labels, finalizers, containers, nodeSelector, phase }) => {
    const written = { metadata: { labels, finalizers }, spec: { containers, nodeSelector }, status: { phase } }
    return normalize({ kind: 'Pod', apiVersion: 'v1', ...written }, typeTable.type(POD)).object
  })
const anything = fc.dictionary(
  word,
  fc.oneof(
    fc.json().map((text) => JSON.parse(text) as unknown),
    word,
  ),
  { maxKeys: 3 },
)

function owned(from: unknown, value: unknown, by: Schema): string | undefined {
  try {
    const { added, modified } = compare(from, value, by)
    return JSON.stringify(encodeFields(added.union(modified)))
  } catch {
    return undefined
  }
}

function sameShapeSameFields(from: unknown, a: unknown, b: unknown, by: Schema): void {
  const known = shapeOf(from, a, by)
  if (known === undefined) return
  assert.ok(hasShape(known, a), 'a value has its own shape')
  if (hasShape(known, b)) assert.equal(owned(from, b, by), owned(from, a, by))
}

test('pods of one shape own the same fields', () => {
  fc.assert(
    fc.property(pod, pod, (a, b) => sameShapeSameFields(empty, a, b, schema)),
    { numRuns: 3000 },
  )
})

test('Events with different content and times share a shape, and equal shapes own the same fields', () => {
  const type = 'io.k8s.api.core.v1.Event'
  const of = (written: object) =>
    normalize({ kind: 'Event', apiVersion: 'v1', ...written }, typeTable.type(type)).object
  const [none, by] = [of({}), builtinSchema(type)]
  const [first, second] = ['2026-01-01T00:00:00Z', '2026-01-01T00:00:01Z']
  const buildEvent = (name: string, firstTimestamp: string) =>
    of({ involvedObject: { name }, firstTimestamp, reportingComponent: name })
  assert.ok(hasShape(shapeOf(none, buildEvent('a', first), by)!, buildEvent('b', second)))
  const event = fc.record(
    {
      involvedObject: fc.record({ name: word, kind: word }, { requiredKeys: [] }),
      firstTimestamp: fc.constantFrom(null, first, second),
      reportingComponent: fc.constantFrom('', 'a', 'b'),
    },
    { requiredKeys: [] },
  )
  fc.assert(
    fc.property(event, event, (a, b) => sameShapeSameFields(none, of(a), of(b), by)),
    { numRuns: 3000 },
  )
})

test('values without a schema that have one shape own the same fields', () => {
  const head = { kind: 'A' }
  fc.assert(
    fc.property(anything, anything, (a, b) => sameShapeSameFields(head, { ...head, ...a }, { ...head, ...b }, DEDUCED)),
    { numRuns: 3000 },
  )
})

test('many pods have the shape of another one', () => {
  let known = 0
  fc.assert(
    fc.property(pod, fc.string(), (a, label) => {
      const shape = shapeOf(empty, a, schema)
      if (shape === undefined) return
      const written = `"image":${JSON.stringify(label)}`
      const text = JSON.stringify(a).replaceAll('"image":"a"', () => written)
      assert.ok(hasShape(shape, JSON.parse(text)))
      known++
    }),
    { numRuns: 500 },
  )
  assert.ok(known > 250, `${known} of 500`)
})

test('the managers of a create are the same with and without the cache, and have cached JSON', () => {
  const tracking = { manager: 'm', versions: ONE_VERSION, ignored: () => undefined, now: '2026-01-01T00:00:00Z' }
  const typed = (object: object) => ({ object: object as KubeObject, schema, apiVersion: 'v1' })
  fc.assert(
    fc.property(pod, (object) => {
      if (owned(empty, object, schema) === undefined) return
      const first = createdManagers(typed(empty), typed(object), tracking)
      const second = createdManagers(typed(empty), typed(structuredClone(object)), tracking)
      assert.deepEqual(second, first)
      if (first !== undefined) assert.equal(managersText(first), JSON.stringify(first))
    }),
    { numRuns: 500 },
  )
})

test('an object with one owner gets the same managers as without the cache', () => {
  const tracking = { manager: 'm', versions: ONE_VERSION, ignored: () => undefined, now: '2026-01-01T00:00:00Z' }
  const owner = (uid: string, more: object = {}) => ({ apiVersion: 'v1', kind: 'Namespace', name: 'n', uid, ...more })
  const owners = fc.oneof(
    word.map((uid) => [owner(uid)]),
    word.map((uid) => [owner(uid, { controller: true })]),
    fc.constant([owner('a'), owner('b')]),
  )
  for (const by of [schema, DEDUCED]) {
    fc.assert(
      fc.property(pod, owners, (object, ownerReferences) => {
        const now = { ...object, metadata: { ...(object['metadata'] as object), ownerReferences } } as KubeObject
        if (owned(empty, now, by) === undefined) return
        const typed = (one: unknown) => ({ object: one as KubeObject, schema: by, apiVersion: 'v1' })
        const { added, modified } = compare(empty, now, by)
        const [entry] = createdManagers(typed(empty), typed(now), tracking) ?? []
        assert.deepEqual(entry?.fieldsV1, encodeFields(stripServerFields(added.union(modified))))
      }),
      { numRuns: 1000 },
    )
  }
})
