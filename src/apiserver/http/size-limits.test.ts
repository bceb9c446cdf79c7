/** Every way into and out of the API server passes the bound on decoded input or the bound on computed responses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeBody } from '../../machinery/codec/protobuf-encode.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { DEFINITIONS } from '../crd/testdata/requests.ts'
import { testServer, type TestResponse } from './fixture.ts'

const CORE = '/api/v1/namespaces/default'
const NOTES = '/apis/example.com/v1/notes'
const DECODED = /decoded size of .* exceeds the limit of 8 MiB/
const RESPONSE = /computed response exceeds the limit of 16 MiB/
const TABLE = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' }
const times = <T>(count: number, build: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => build(n))
const typed = (type: string) => ({ 'content-type': `application/${type}` })

function assertTooLarge({ status, text }: TestResponse, message: RegExp) {
  assert.match(text.slice(0, 1000), message)
  assert.equal(status, 413)
}

async function startWithNote(spec: unknown, version: object = {}) {
  const server = await testServer()
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema, ...version }]
  const defined = await server.send('POST', DEFINITIONS, {
    metadata: { name: 'notes.example.com' },
    spec: { group: 'example.com', scope: 'Cluster', names: { kind: 'Note', plural: 'notes' }, versions },
  })
  assert.equal(defined.status, 201, defined.text.slice(0, 500))
  await server.custom.idle()
  const note = { apiVersion: 'example.com/v1', kind: 'Note', metadata: { name: 'n' }, spec }
  assert.equal((await server.send('POST', NOTES, note)).status, 201)
  return server
}

test('a body past the decoded size gets 413 in every encoding', async () => {
  const { send } = await testServer()
  const yaml = `a: &a ${'x'.repeat(10_000)}\nb: [${'*a,'.repeat(1000)}]`
  assertTooLarge(await send('POST', `${CORE}/pods`, yaml, typed('yaml')), DECODED)
  assertTooLarge(await send('DELETE', `${CORE}/pods`, yaml, typed('yaml')), DECODED)
  assertTooLarge(await send('PATCH', `${CORE}/pods/p?fieldManager=m`, yaml, typed('apply-patch+yaml')), DECODED)
  assertTooLarge(await send('POST', `${CORE}/pods`, `{"unknown":[${'{},'.repeat(300_000)}{}]}`), DECODED)
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: { containers: times(100_000, () => ({})) } }
  assertTooLarge(await send('POST', `${CORE}/pods`, pod), DECODED)
  const message = encodeBody(pod, typeTable.kind('', 'v1', 'Pod')!)
  assertTooLarge(await send('POST', `${CORE}/pods`, message, typed('vnd.kubernetes.protobuf')), DECODED)
})

test('patches cannot grow an object past the decoded size', async () => {
  const { send } = await startWithNote('x'.repeat(2_900_000))
  const copy = (path: string) =>
    send('PATCH', `${NOTES}/n`, [{ op: 'copy', from: '/spec', path }], typed('json-patch+json'))
  assert.equal((await copy('/a')).status, 200)
  assertTooLarge(await copy('/b'), DECODED)
})

test('a table past the response size gets 413 in a get, a list and a watch', async () => {
  const additionalPrinterColumns = times(200, (n) => ({ name: `c${n}`, type: 'string', jsonPath: '.spec' }))
  const { send } = await startWithNote({ text: 'x'.repeat(100_000) }, { additionalPrinterColumns })
  for (const path of [NOTES, `${NOTES}/n`]) assertTooLarge(await send('GET', path, undefined, TABLE), RESPONSE)
  const { json } = await send('GET', `${NOTES}?watch=1&timeoutSeconds=60`, undefined, TABLE)
  assert.equal(json.type, 'ERROR')
  assert.match(json.object.message, RESPONSE)
})

test('indentation past the response size gets 413, and compact JSON is still served', async () => {
  const { send } = await startWithNote(JSON.parse(`${'['.repeat(900)}${'0,'.repeat(20_000)}0${']'.repeat(900)}`))
  for (const path of [NOTES, `${NOTES}/n`]) {
    assertTooLarge(await send('GET', `${path}?pretty=true`), RESPONSE)
    assertTooLarge(await send('GET', path, undefined, { accept: 'application/yaml' }), RESPONSE)
    assert.equal((await send('GET', path)).status, 200)
  }
})

test('a schema or a printer column whose work multiplies with the object gets 413', async () => {
  const items = { type: 'object', allOf: times(1500, () => ({ maxProperties: 1 })) }
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'array', items } } } }
  const additionalPrinterColumns = times(500, (n) => ({ name: `c${n}`, type: 'string', jsonPath: '..a' }))
  const validating = await startWithNote([], { schema })
  const patch = { spec: times(1500, () => ({})) }
  assertTooLarge(await validating.send('PATCH', `${NOTES}/n`, patch, typed('merge-patch+json')), /its schema exceeds/)
  const printing = await startWithNote(
    times(3000, () => 0),
    { additionalPrinterColumns },
  )
  assertTooLarge(await printing.send('GET', NOTES, undefined, TABLE), /printer columns .* exceeds/)
})

test('a mutating policy cannot repeat a value past the decoded size', async () => {
  const { send } = await startWithNote('x'.repeat(1000))
  const policies = '/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolic'
  const expression = `[JSONPatch{op: "add", path: "/spec", value: [object.spec]${'.map(x, dyn([x, x]))'.repeat(15)}}]`
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['UPDATE'], resources: ['notes'] }]
  const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression } }]
  const metadata = { name: 'p' }
  await send('POST', `${policies}ies`, {
    metadata,
    spec: { matchConstraints: { resourceRules }, reinvocationPolicy: 'Never', mutations },
  })
  await send('POST', `${policies}ybindings`, { metadata, spec: { policyName: 'p' } })
  assertTooLarge(
    await send('PATCH', `${NOTES}/n`, {}, typed('merge-patch+json')),
    /the result of the expression exceeds/,
  )
})

test('a CRD of the size that etcd allows, without descriptions, can be applied twice and read as YAML', async () => {
  const { send } = await testServer()
  const nest = (count, schema) => ({
    type: 'object',
    properties: Object.fromEntries(times(count, (n) => [`someField${n}`, schema])),
  })
  const schema = { openAPIV3Schema: nest(45, nest(10, nest(10, nest(10, { type: 'string' })))) }
  const path = `${DEFINITIONS}/notes.example.com`
  for (const served of [false, true]) {
    const body = JSON.stringify({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'notes.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Cluster',
        names: { kind: 'Note', plural: 'notes' },
        versions: [{ name: 'v1', served, storage: true, schema }],
      },
    })
    assert.ok(body.length > 1.5 * 2 ** 20)
    const { status, text } = await send('PATCH', `${path}?fieldManager=m`, body, typed('apply-patch+yaml'))
    assert.ok(status < 300, text.slice(0, 300))
  }
  assert.equal((await send('GET', path, undefined, { accept: 'application/yaml' })).status, 200)
})
