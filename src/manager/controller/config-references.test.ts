import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../test/support/eventually.ts'
import { createCluster, resources } from '../../index.ts'
import { ConfigReferences } from './config-references.ts'
import type { ObjectUid } from '../api/ids.ts'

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

test('ConfigReferences reads a referenced key and reports its changes', async () => {
  await using host = await createCluster({ nodes: 0, controllers: 'none' })
  const notified: string[] = []
  const references = new ConfigReferences(host.client, (uid) => notified.push(uid))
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
