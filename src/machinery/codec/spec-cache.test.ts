import assert from 'node:assert/strict'
import { test } from 'node:test'
import { podRules } from '../kinds/pod/rules.ts'
import type { KubeObject } from '../object.ts'
import { typeTable } from '../types/index.ts'
import { decodeBody } from './body.ts'
import { specIn, withKnownDefaults } from './spec-cache.ts'

const POD = typeTable.kind('', 'v1', 'Pod')!
const EXPECTED = { apiVersion: 'v1', kind: 'Pod' }
const PROTOBUF = 'application/vnd.kubernetes.protobuf'

const decode = (body: string | Buffer, type = 'application/json') => decodeBody(Buffer.from(body), type, POD, EXPECTED)
const textOf = (body: string | Buffer, type?: string) => JSON.stringify(decode(body, type))

test('an object decodes the same with and without a cached spec', () => {
  const spec =
    '{"containers":[{"name":"a","image":"i","resources":{"limits":{"cpu":"0.5"}}}],"nodeSelector":{"b":"]}","a":"\\""}}'
  const bodies = ['one', 'two', 'three', 'four'].map(
    (name) => `{"status":{"phase":"Running"}, "spec": ${spec},"metadata":{"name":"${name}"}}`,
  )
  const texts = bodies.map((body) => textOf(body))
  for (const [i, text] of texts.entries())
    assert.equal(text.replace(/one|two|three|four/, ''), texts[0]!.replace('one', ''), bodies[i]!)
  assert.equal(
    texts[3],
    '{"object":{"kind":"Pod","apiVersion":"v1","metadata":{"name":"four"},"spec":{"containers":[{"name":"a","image":"i","resources":{"limits":{"cpu":"500m"}}}],"nodeSelector":{"a":"\\"","b":"]}"}},"status":{"phase":"Running"}},"problems":[],"unknownMetadata":[]}',
  )
})

test('cached specs are not changed by other callers', () => {
  const body = '{"spec":{"containers":[{"name":"own"}]}}'
  for (let i = 0; i < 4; i++) {
    const { object } = decode(body)
    assert.deepEqual(object['spec'], { containers: [{ name: 'own', resources: {} }] })
    const [container] = (object['spec'] as { containers: Record<string, unknown>[] }).containers
    container!['name'] = 'changed'
  }
})

test('errors are reported on every decode', () => {
  const bodies = [
    '{"spec":{"containers":[{"name":"a","nmae":"b"}]}}',
    '{"spec":{"containers":[{"name":"a","name":"b"}]}}',
    '{"spec":{"nodeName":"a"},"spec":{"nodeName":"b"}}',
    '{"spec":{"nodeName":"a"},"specs":1}',
    '{"metadata":{"labels":{}},"spec":{"nodeName":"a"}}',
    '{"spec":{"nodeName":"a","containers":[]}}',
    '{"spec":{"nodeName":"a","nodeSelector":{"__proto__":"b"}}}',
  ]
  for (const body of bodies) {
    const first = textOf(body)
    for (let i = 0; i < 3; i++) assert.equal(textOf(body), first, body)
  }
  for (let i = 0; i < 3; i++) {
    assert.throws(() => decode('{"spec":{"nodeName":"a"},}'), /invalid character '}'/)
    assert.throws(() => decode('{"spec":{"nodeName":"a"},"metadata":1}'), /cannot unmarshal number/)
    assert.throws(() => decode('{"kind":"Job","spec":{"nodeName":"a"}}'), /no kind "Job"/)
  }
})

test('messages, too', () => {
  const field = (number: number, bytes: Buffer) => Buffer.concat([Buffer.from([number * 8 + 2, bytes.length]), bytes])
  const text = (number: number, value: string) => field(number, Buffer.from(value))
  const pod = (name: string, ...specs: Buffer[]) =>
    Buffer.concat([
      Buffer.from([0x6b, 0x38, 0x73, 0]),
      field(1, Buffer.concat([text(1, 'v1'), text(2, 'Pod')])),
      field(
        2,
        Buffer.concat([...specs.map((spec) => field(2, spec)), field(1, text(1, name)), field(3, text(1, 'Pending'))]),
      ),
    ])
  const spec = text(10, 'node')
  const texts = ['a', 'b', 'c'].map((name) => textOf(pod(name, spec), PROTOBUF))
  for (const [i, name] of ['a', 'b', 'c'].entries())
    assert.equal(texts[i], texts[0]!.replace('"name":"a"', `"name":"${name}"`))
  assert.match(texts[2]!, /"metadata":\{"name":"c".*"spec":\{.*"nodeName":"node".*\},"status":\{"phase":"Pending"/)
  for (let i = 0; i < 3; i++) assert.match(textOf(pod('a', text(10, 'x'), text(10, 'y')), PROTOBUF), /"nodeName":"y"/)
})

test('a protobuf spec that resembles JSON is not confused with it', () => {
  const spec = '{"nodeName":"a"}'
  const object = Buffer.concat([Buffer.from([0x12, spec.length]), Buffer.from(spec)])
  const head = [0x6b, 0x38, 0x73, 0, 0x0a, 9, 0x0a, 2, 0x76, 0x31, 0x12, 3, 0x50, 0x6f, 0x64, 0x12, object.length]
  for (let i = 0; i < 3; i++) {
    try {
      decode(Buffer.concat([Buffer.from(head), object]), PROTOBUF)
    } catch {
      // The document need not be valid.
    }
  }
  for (let i = 0; i < 3; i++) assert.match(textOf(`{"spec":${spec}}`), /"nodeName":"a"/)
})

test('defaults are the same the first time and later', () => {
  const build = (): KubeObject => {
    const { object } = decode('{"spec":{"containers":[{"name":"a","image":"b"}]},"status":{"podIP":"10.0.0.1"}}')
    withKnownDefaults(
      object,
      () => podRules.defaults!(object, () => ''),
      () => podRules.defaultStatus!(object),
    )
    return object
  }
  const first = JSON.stringify(build())
  assert.match(first, /"imagePullPolicy":"Always".*"podIPs":/)
  for (let i = 0; i < 3; i++) {
    const object = build()
    assert.equal(JSON.stringify(object), first)
    ;(object['spec'] as { dnsPolicy?: string }).dnsPolicy = 'changed'
  }
})

test('the spec is located in a body', () => {
  const found = (text: string) => {
    const span = specIn(text)
    return span && text.slice(span.from, span.to)
  }
  assert.equal(found('{"a":["spec",{"spec":{"b":1}}],"spec":{"c":"}\\"}"},"d":1}'), '{"c":"}\\"}"}')
  assert.equal(found('{"a":"spec", "spec": {"b":[1,{}]} }'), '{"b":[1,{}]}')
  for (const text of [
    '',
    '{',
    '{"spec":1}',
    '{"spec":null,"a":{}}',
    '{"spec":{',
    '[{"spec":{}}]',
    '{"a":{"spec":{}}}',
    '"spec":{}',
  ])
    assert.equal(found(text), undefined, text)
})
