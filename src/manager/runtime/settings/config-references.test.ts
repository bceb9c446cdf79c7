import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { HttpsClient } from '../../../client/https.ts'
import { parseKubeconfig } from '../../../client/kubeconfig.ts'
import { createCluster, resources } from '../../../index.ts'
import { ConfigReferences } from './config-references.ts'
import type { ObjectUid } from '../../api/ids.ts'
import { BudgetExceededError, Charges } from '../../memory/charges.ts'
import { ReferencedObjects } from './referenced-objects.ts'

const NAMESPACE = { namespace: 'default' }
const object = (kind: string, name: string, data: Record<string, string>) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  data,
})
/** Long enough for a spurious notification to arrive. */
const U = 'u' as ObjectUid
const settle = () => new Promise((resolve) => setTimeout(resolve, 50))

function createObjects({ client }) {
  const budget = { totalBytes: 0, usableBytes: 2 << 20, isShort: false, noteChange() {} }
  return { budget, objects: new ReferencedObjects(client, new Charges(budget)) }
}

test('ConfigReferences reads a referenced key and reports its changes', async () => {
  await using host = await createCluster({ nodes: 0, controllers: 'none' })
  const notified: string[] = []
  const references = new ConfigReferences(createObjects(host).objects, 'spec.init', (uid) => notified.push(uid))
  const wasNotified = async (uid: string) => {
    await eventually('the change is reported', () => notified.length > 0)
    await settle()
    assert.deepEqual(notified.splice(0), [uid])
  }
  const map = { configMapKeyRef: { name: 'auth', key: 'a' } }
  await assert.rejects(references.read(U, 'default', map), { message: 'ConfigMap "auth" not found' })
  await host.client.create(resources.configmaps, object('ConfigMap', 'auth', { b: 'x' }), NAMESPACE)
  await settle()
  // The key is still missing: nothing has changed.
  assert.deepEqual(notified, [])
  await assert.rejects(references.read(U, 'default', map), { message: 'ConfigMap "auth" has no key "a"' })
  const change = (data: object) =>
    host.client.patch(resources.configmaps, 'auth', { type: 'merge', body: { data } }, NAMESPACE)
  await change({ a: 'one' })
  await wasNotified(U)
  assert.equal(await references.read(U, 'default', map), 'one')
  await change({ b: 'y' })
  await settle()
  assert.deepEqual(notified, [])

  const secret = { secretKeyRef: { name: 'auth', key: 'a' } }
  const data = { a: Buffer.from('secret').toString('base64') }
  await host.client.create(resources.secrets, object('Secret', 'auth', data), NAMESPACE)
  assert.equal(await references.read(U, 'default', secret), 'secret')
  await change({ a: 'two' })
  await settle()
  // The previous reference is no longer watched.
  assert.deepEqual(notified, [])
  await host.client.delete(resources.secrets, 'auth', NAMESPACE)
  await wasNotified(U)
  references.close()
  await assert.rejects(references.read('v' as ObjectUid, 'default', { ...map, ...secret }), /exactly one of/)
})

test('ConfigReferences of all clusters share one watch, which counts in the budget while its object fits', async (t) => {
  await using host = await createCluster({ nodes: 0, controllers: 'none' })
  const client = new HttpsClient(parseKubeconfig(host.kubeconfig))
  t.after(() => client.close())
  const { mock } = t.mock.method(client, 'informer')
  const { budget, objects } = createObjects({ client })
  const store = (length) => {
    const body = object('ConfigMap', 'base', { a: '1', b: '2', other: 'x'.repeat(length) })
    return client.patch(resources.configmaps, 'base', { type: 'apply', body }, { ...NAMESPACE, fieldManager: 'test' })
  }
  const notified = []
  const clusters = [0, 1].map(() => new ConfigReferences(objects, 'spec.init', (user) => notified.push(user)))
  const read = (references, key) => references.read(key, 'default', { configMapKeyRef: { name: 'base', key } })
  const readAll = () => Promise.all(clusters.flatMap((one) => [read(one, 'a'), read(one, 'b')]))
  await store(100_000)
  assert.deepEqual(await readAll(), ['1', '2', '1', '2'])
  assert.deepEqual([mock.callCount(), Math.floor(budget.totalBytes / 100_000)], [1, 2])

  await store(1_000_000)
  await eventually('all users are notified', () => notified.length === 4)
  await assert.rejects(readAll(), BudgetExceededError)
  assert.equal(budget.totalBytes, 0)

  await store(1)
  await readAll()
  const countWatches = () => mock.calls.filter((call) => !call.arguments[1].signal.aborted).length
  clusters[0].close()
  assert.equal(countWatches(), 1)
  clusters[1].close()
  assert.deepEqual([countWatches(), budget.totalBytes], [0, 0])
})
