/** One CRD or custom resource cannot take an unbounded amount of time or memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CRD_LIMITS, findExceededLimits } from '../../machinery/kinds/crd/limits.ts'
import { testServer, type Any, type Server } from '../http/fixture.ts'
import { DEFINITIONS } from './testdata/requests.ts'

const OBJECTS = '/apis/example.com/v1/namespaces/default/widgets'
const times = <T>(count: number, build: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => build(n))

function buildCrd(spec: object, versions = 1): Any {
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: times(versions, (n) => ({ name: `v${n + 1}`, served: true, storage: n === 0, schema })),
    },
  }
}

const buildWidget = (spec: unknown, name = 'a') => ({
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name },
  spec,
})
const withRules = (count: number, rule: string) => ({
  type: 'object',
  'x-kubernetes-validations': times(count, () => ({ rule })),
})
const withProperties = (count: number, build: (n: number) => object) => ({
  type: 'object',
  properties: Object.fromEntries(times(count, (n) => [`p${n}`, build(n)])),
})

async function define(server: Server, crd: Any): Promise<void> {
  const { status, text } = await server.send('POST', DEFINITIONS, crd)
  assert.equal(status, 201, text.slice(0, 500))
  await server.custom.idle()
}

test('a CRD past a limit is rejected with the limit and the remedy', async () => {
  const server = await testServer()
  const keys = { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': times(1000, String) }
  for (const [crd, message] of [
    [
      buildCrd({ type: 'string' }, 10_000),
      /10000 served or stored versions exceed the limit of 128; remove old versions/,
    ],
    [buildCrd(withRules(10, `${'true && '.repeat(4000)}true`), 2), /have 640080 characters in all versions/],
    [buildCrd(withRules(10_001, 'true')), /10001 rules in all versions, and the limit is 10000/],
    [
      buildCrd(withProperties(500, (n) => ({ type: 'string', pattern: `${'a{1000}'.repeat(20)}${n}` }))),
      /simpler patterns/,
    ],
    [
      buildCrd({ type: 'object', properties: { ['x'.repeat(500_000)]: withProperties(900, () => ({})) } }),
      /use shorter names/,
    ],
    [buildCrd(keys), /1000 keys, and the limit is 64/],
  ] as const) {
    const { status, json } = await server.send('POST', DEFINITIONS, crd)
    assert.equal(status, 422)
    assert.match(json.message, message)
  }
  await define(server, buildCrd({ type: 'string' }, CRD_LIMITS.versions))
})

test('findExceededLimits lets a stored CRD keep its size, but not grow', () => {
  const stored = buildCrd({ type: 'string' }, 200)
  assert.deepEqual(findExceededLimits(buildCrd({ type: 'integer' }, 200), stored), [])
  assert.equal(findExceededLimits(buildCrd({ type: 'string' }, 201), stored).length, 1)
})

/** Ten items at each of nine levels: a billion objects. */
function buildNestedDefaults(): object {
  let schema: object = { type: 'string', default: 'leaf' }
  for (let i = 0; i < 9; i++)
    schema = { type: 'array', default: times(10, () => ({})), items: { type: 'object', properties: { next: schema } } }
  return { type: 'object', properties: { next: schema } }
}

test('an object to which nested defaults add too much is rejected', async () => {
  const server = await testServer()
  await define(server, buildCrd(buildNestedDefaults()))
  const { status, json } = await server.send('POST', OBJECTS, buildWidget({}))
  assert.equal(status, 413)
  assert.match(json.message, /defaults of the CustomResourceDefinition add more than 4 MiB/)
  assert.equal((await server.send('POST', OBJECTS, buildWidget({ next: [] }))).status, 201)
})

test('a stored object to which a newer schema adds too much can be listed and deleted', async () => {
  const server = await testServer()
  await define(server, buildCrd({ type: 'object' }))
  assert.equal((await server.send('POST', OBJECTS, buildWidget({}))).status, 201)
  const { spec } = buildCrd(buildNestedDefaults())
  const merge = { 'content-type': 'application/merge-patch+json' }
  assert.equal((await server.send('PATCH', `${DEFINITIONS}/widgets.example.com`, { spec }, merge)).status, 200)
  await server.custom.idle()
  assert.deepEqual((await server.send('GET', OBJECTS)).json.items[0].spec, {})
  assert.equal((await server.send('DELETE', `${OBJECTS}/a`)).status, 200)
})

test('errors that share one long path do not multiply it', async () => {
  const server = await testServer()
  await define(server, buildCrd({ type: 'object', additionalProperties: { type: 'array', items: { type: 'string' } } }))
  const { status, body } = await server.send(
    'POST',
    OBJECTS,
    buildWidget({ ['x'.repeat(100_000)]: times(900, () => 1) }),
  )
  assert.equal(status, 422)
  assert.ok(body.length < 10 << 20, `${body.length} bytes`)
})
