import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeEnvelope, decodeMessage } from '../../machinery/codec/protobuf.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { dropDecoded, findEncoding } from '../../store/decoded.ts'
import { testServer, type TestResponse } from './fixture.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const BOTH = { accept: 'application/vnd.kubernetes.protobuf,application/json' }

test('clients that prefer protobuf get current lists in protobuf and the results of gets in JSON', async () => {
  const { send } = await testServer()
  const list = async (): Promise<unknown> => {
    const { headers, body } = await send('GET', MAPS, undefined, BOTH)
    assert.equal(headers['content-type'], 'application/vnd.kubernetes.protobuf')
    const { raw, kind, apiVersion } = decodeEnvelope(body)
    return { kind, apiVersion, ...decodeMessage(raw, typeTable.kind('', 'v1', 'ConfigMapList')!) }
  }
  const listAll = async () => (await send('GET', MAPS)).json
  for (let i = 0; i < 100; i++) {
    const metadata = { name: `map-${i}`, annotations: { text: 'é'.repeat(i) } }
    const { status } = await send('POST', MAPS, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      data: { i: String(i), u: 'ß'.repeat(i) },
    })
    assert.equal(status, 201)
  }
  assert.deepEqual(await list(), await listAll())
  await send('PUT', `${MAPS}/map-7`, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'map-7' },
    data: { b: 'c' },
  })
  await send('DELETE', `${MAPS}/map-8`)
  const now = await listAll()
  assert.deepEqual(await list(), now)
  assert.deepEqual(await list(), now)
  assert.equal((await send('GET', `${MAPS}/map-7`, undefined, BOTH)).headers['content-type'], 'application/json')
})

test('clients that prefer protobuf get the stored object in protobuf from a write', async () => {
  const { send } = await testServer()
  const PODS = '/api/v1/namespaces/default/pods'
  await send('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  const check = async (name: string, { headers, body }: TestResponse): Promise<void> => {
    assert.equal(headers['content-type'], 'application/vnd.kubernetes.protobuf')
    const { raw, kind, apiVersion } = decodeEnvelope(body)
    const object = { kind, apiVersion, ...decodeMessage(raw, typeTable.kind('', 'v1', 'Pod')!) }
    assert.deepEqual(object, (await send('GET', `${PODS}/${name}`)).json)
  }
  // Pods with equal specs share the encoded spec.
  for (const [i, image] of ['a', 'a', 'a', 'b', 'a'].entries()) {
    const name = `web-${i}`
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers: [{ name: 'web', image }] } }
    await check(name, await send('POST', PODS, pod, BOTH))
    const patching = { ...BOTH, 'content-type': 'application/strategic-merge-patch+json' }
    await check(name, await send('PATCH', `${PODS}/${name}/status`, { status: { podIP: `10.0.0.${i + 1}` } }, patching))
    const spec = { containers: [{ name: 'web', image: `c${i}` }] }
    await check(name, await send('PATCH', `${PODS}/${name}`, { spec }, patching))
  }
})

test('a protobuf list reuses the encodings of writes and earlier lists, and equals a list without them', async () => {
  const { send, range } = await testServer()
  const readEntries = () => range.list('core/configmaps/default/').entries
  await send('POST', MAPS, { metadata: { name: 'a' }, data: { n: '1' } }, BOTH)
  await send('PUT', `${MAPS}/a`, { metadata: { name: 'a' }, data: { n: '2' } }, BOTH)
  await send('PUT', `${MAPS}/a?dryRun=All`, { metadata: { name: 'a' }, data: { n: '3' } }, BOTH)
  await send('POST', MAPS, { metadata: { name: 'b' } })
  const [written, missing] = readEntries().map(findEncoding)
  assert.notEqual(written, undefined)
  assert.equal(missing, undefined)

  const { body } = await send('GET', MAPS, undefined, BOTH)
  const listed = readEntries().map(findEncoding)
  assert.equal(listed[0], written)
  assert.notEqual(listed[1], undefined)
  await send('GET', MAPS, undefined, BOTH)
  assert.equal(findEncoding(readEntries()[1]!), listed[1])

  for (const entry of readEntries()) dropDecoded(entry)
  assert.deepEqual(readEntries().map(findEncoding), [undefined, undefined])
  assert.deepEqual((await send('GET', MAPS, undefined, BOTH)).body, body)
})

test('a protobuf list has the requested version, whichever version wrote or listed the object before', async () => {
  const { send } = await testServer()
  const pathOf = (version: string) => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`
  const spec = { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 3 }
  for (const name of ['v1', 'v2']) {
    assert.equal((await send('POST', pathOf(name), { metadata: { name }, spec }, BOTH)).status, 201)
    for (const version of ['v1', 'v2', 'v1']) {
      const { raw, kind, apiVersion } = decodeEnvelope((await send('GET', pathOf(version), undefined, BOTH)).body)
      const list = decodeMessage(raw, typeTable.kind('autoscaling', version, 'HorizontalPodAutoscalerList')!)
      assert.deepEqual({ kind, apiVersion, ...list }, (await send('GET', pathOf(version))).json)
    }
  }
})
