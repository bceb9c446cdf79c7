/**
 * Requests that are too large, too deep or too many get an error that names the limit, and other clients are served.
 */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:https'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { at, World } from './world.ts'

const MB = 1024 * 1024
const config = (more: object): KubeObject => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'x' }, ...more })
const nested = (depth: number): string => `${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`

suite('requests', () => {
  let world: World
  let client: HttpsClient
  before(async () => {
    world = await World.start()
    client = new HttpsClient(parseKubeconfig(world.tenant.kubeconfig))
    await world.tenant.client.create(resources.configmaps, { ...config({}), metadata: { name: 'there' } }, at)
  })
  after(async () => {
    await client.close()
    await world[Symbol.asyncDispose]()
  })

  const path = '/api/v1/namespaces/default/configmaps'
  const CASES: Readonly<Record<string, readonly [body: () => string, message: RegExp]>> = {
    'with four megabytes': [() => JSON.stringify(config({ data: { a: 'x'.repeat(4 * MB) } })), /^413 /],
    'with data beyond what a ConfigMap holds': [
      () => JSON.stringify(config({ data: { a: 'x'.repeat(MB + 1) } })),
      /^422 .*Too long/,
    ],
    'with annotations beyond what an object holds': [
      () => JSON.stringify(config({ metadata: { name: 'x', annotations: { a: 'x'.repeat(257 * 1024) } } })),
      /^422 .*annotations: Too long/,
    ],
    'with ten thousand levels': [
      () => `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"},"data":${nested(10_001)}}`,
      /^400 /,
    ],
    'that break off': [() => '{"apiVersion":"v1","kind":"ConfigMap"', /^400 /],
    'with another kind': [() => JSON.stringify({ ...config({}), kind: 'Secret' }), /^400 /],
    'for another namespace': [
      () => JSON.stringify(config({ metadata: { name: 'x', namespace: 'kube-system' } })),
      /^400 .*namespace of the provided object does not match/,
    ],
  }
  for (const [what, [body, message]] of Object.entries(CASES))
    test(what, () => world.assertRejected(() => client.raw('POST', path, body()), message))

  test('with more than ten thousand operations', () => {
    const body = Array.from({ length: 10_001 }, () => ({ op: 'test', path: '/kind', value: 'ConfigMap' }))
    return world.assertRejected(
      () => client.patch(resources.configmaps, 'there', { type: 'json', body }, at),
      /^413 .*10000/,
    )
  })

  test('whose body never arrives end at their timeout, while another tenant is served', async () => {
    const { server, ca, clientCertificate: cert, clientKey: key } = parseKubeconfig(world.tenant.kubeconfig)
    const headers = { 'content-type': 'application/json', 'content-length': 1000 }
    const slow = Array.from({ length: 20 }, () =>
      request(`${server}${path}?timeout=2s`, { method: 'POST', headers, ca, cert, key, agent: false }),
    )
    try {
      const responses = Promise.all(slow.map(async (one) => (await once(one, 'response'))[0].statusCode))
      await Promise.all(slow.map((one) => new Promise((resolve) => one.write('{', resolve))))
      await world.other.client.create(resources.configmaps, config({}), at)
      assert.deepEqual(new Set(await responses), new Set([504]))
    } finally {
      for (const one of slow) one.on('error', () => {}).destroy()
    }
  })

  test('of one tenant do not hold up another one', async () => {
    const heavy = Array.from({ length: 40 }, () =>
      client.raw('POST', path, CASES['with ten thousand levels']![0]()).catch((error: Error) => error),
    )
    assert.equal(await world.other.client.raw('GET', '/readyz'), 'ok')
    for (const result of await Promise.all(heavy)) assert.ok(result instanceof Error)
  })
})
