import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { decodeEnvelope, decodeMessage } from '../machinery/codec/protobuf.ts'
import { encodeBody } from '../machinery/codec/protobuf-encode.ts'
import { WireType, WireWriter } from '../machinery/codec/wire.ts'
import type { KubeObject } from '../machinery/object.ts'
import { StatusError } from '../machinery/status.ts'
import { typeTable } from '../machinery/types/index.ts'
import type { WatchEvent } from './contract.ts'
import { HttpsClient } from './https.ts'
import { decodeObject } from './protobuf.ts'
import { resources } from './resources.ts'

const PROTOBUF = 'application/vnd.kubernetes.protobuf'
const TYPE = typeTable.kind('', 'v1', 'Pod')!
const at = { namespace: 'ns' }

const pod = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'ns', labels: { é: 'ü' }, creationTimestamp: '2030-01-01T00:00:00Z' },
  spec: {
    containers: [{ name: 'c', image: 'i', resources: { limits: { cpu: '1' } } }],
    terminationGracePeriodSeconds: 0,
  },
  status: { phase: 'Running' },
})

const managed = ({ metadata, ...rest }: KubeObject): KubeObject => {
  const fieldsV1 = { 'f:spec': { 'f:containers': {} } }
  const managedFields = [1, 2].map((i) => ({ manager: `m${i}`, operation: 'Update', apiVersion: 'v1', fieldsV1 }))
  return { ...rest, metadata: { ...metadata, managedFields } as KubeObject['metadata'] }
}

const status = (code: number, reason: string) => ({
  apiVersion: 'v1',
  kind: 'Status',
  metadata: {},
  status: 'Failure',
  message: `é ${reason}`,
  reason,
  code,
})

const message = (object: KubeObject): Buffer => encodeBody(object, typeTable.kind('', 'v1', object.kind!)!)

function frame(type: string, object: KubeObject): Buffer {
  const [raw, event] = [new WireWriter(), new WireWriter()]
  raw.tag(1, WireType.bytes)
  raw.data(message(object))
  event.tag(1, WireType.bytes)
  event.data(Buffer.from(type))
  event.tag(2, WireType.bytes)
  event.data(raw.finish())
  const body = event.finish()
  const head = Buffer.alloc(4)
  head.writeUInt32BE(body.length)
  return Buffer.concat([head, body])
}

test('unmanaged requests and watches use protobuf if the server supports it', async () => {
  const sent: KubeObject[] = []
  const types: (string | undefined)[] = []
  const server = createServer((request, response) => {
    const pieces: Buffer[] = []
    request.on('data', (piece: Buffer) => pieces.push(piece))
    request.on('end', () => {
      if (!request.headers.accept!.startsWith(PROTOBUF)) return response.end(JSON.stringify(pod('json')))
      response.setHeader('content-type', PROTOBUF)
      if (request.method === 'GET') {
        const whole = Buffer.concat([
          frame('ADDED', managed(pod('a'))),
          frame('BOOKMARK', { apiVersion: 'v1', kind: 'Pod', metadata: { resourceVersion: '7' } }),
          frame('ERROR', status(410, 'Expired') as unknown as KubeObject),
        ])
        // Chunk boundaries may fall anywhere.
        for (let i = 0; i < whole.length; i += 50) response.write(whole.subarray(i, i + 50))
        return response.end()
      }
      const type = request.headers['content-type']
      const body = Buffer.concat(pieces)
      types.push(type)
      const object =
        type === PROTOBUF
          ? { apiVersion: 'v1', kind: 'Pod', ...decodeMessage(decodeEnvelope(body).raw, TYPE) }
          : JSON.parse(body.toString())
      sent.push(object as KubeObject)
      if (sent.length < 3) return response.end(message(managed(object as KubeObject)))
      response.statusCode = 409
      return response.end(message(status(409, 'AlreadyExists') as unknown as KubeObject))
    })
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const client = new HttpsClient({ server: `http://127.0.0.1:${port}` })
  try {
    const create = (name: string) => client.create(resources.pods, pod(name), { ...at, unmanaged: true })
    assert.deepEqual(await create('a'), pod('a'))
    assert.deepEqual(await create('b'), pod('b'))
    await assert.rejects(
      create('b'),
      (error) => error instanceof StatusError && error.reason === 'AlreadyExists' && error.message.startsWith('é'),
    )
    assert.deepEqual(sent, [pod('a'), pod('b'), pod('b')])
    assert.deepEqual(types, ['application/json', PROTOBUF, PROTOBUF])
    assert.deepEqual(await client.get(resources.pods, 'json', at), pod('json'))

    const events: WatchEvent[] = []
    for await (const event of client.watch(resources.pods, { ...at, unmanaged: true })) events.push(event)
    assert.deepEqual(
      events.map(({ type }) => type),
      ['ADDED', 'BOOKMARK', 'ERROR'],
    )
    assert.deepEqual(events[0]!.object, pod('a'))
    assert.equal((events[1]!.object as KubeObject).metadata.resourceVersion, '7')
    assert.equal((events[2]!.object as { code: number }).code, 410)
  } finally {
    await client.close()
    server.close()
  }
})

test('decodeObject shares an unchanged spec between versions of an object, and decodes a changed one', () => {
  const pending = decodeObject(message({ ...pod('a'), status: { phase: 'Pending' } }))
  const running = decodeObject(message(pod('a')))
  const bound = decodeObject(message({ ...pod('a'), spec: { ...pod('a').spec, nodeName: 'n' } }))
  assert.equal(running.spec, pending.spec)
  assert.deepEqual(running, pod('a'))
  assert.deepEqual([pending.status.phase, pending.spec.nodeName, bound.spec.nodeName], ['Pending', undefined, 'n'])
})

test('decodeObject decodes labels and a status once for all versions that have them, and keeps the rest apart', () => {
  const version = (changes: object, labels = pod('a').metadata.labels): KubeObject => {
    const owner = { apiVersion: 'v1', kind: 'Namespace', name: 'ns', uid: 'u' }
    const metadata = { ...pod('a').metadata, labels, ownerReferences: [owner], finalizers: ['a/b'], ...changes }
    return { ...pod('a'), metadata } as KubeObject
  }
  const sent = [
    version({ resourceVersion: '1' }),
    version({ resourceVersion: '2', deletionTimestamp: '2030-01-02T00:00:00Z', deletionGracePeriodSeconds: 0 }),
    version({ resourceVersion: '3' }, { é: 'ö' }),
    { ...pod('a'), metadata: { name: 'bare' } },
  ]
  const decoded = sent.map((one) => decodeObject(message(managed(one))))
  assert.deepEqual(decoded, sent)
  assert.equal(decoded[1]!.metadata.labels, decoded[0]!.metadata.labels)
  assert.equal(decoded[1]!.status, decoded[0]!.status)
})
