import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { createVirtualCluster, resources } from '../../src/index.ts'
import { BaseLayer } from '../../src/store/base.ts'
import { eventually } from '../support/eventually.ts'

test('the garbage collector deletes a Role whose owner is absent, without reading the bootstrap objects', async (t) => {
  await using cluster = await createVirtualCluster({ name: 'owners' })
  const { client } = cluster
  await client.list(resources.namespaces)
  const render = t.mock.method(BaseLayer.prototype, 'render')
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'absent', uid: crypto.randomUUID() }]
  await client.create(resources.roles, { metadata: { name: 'owned', ownerReferences } })
  await eventually('the Role is gone', async () => !(await ignoreNotFound(client.get(resources.roles, 'owned'))))
  const rendered = render.mock.calls.filter((call) => call.result!.key.includes('/clusterrolebindings/'))
  assert.equal(rendered.length, 0)
})
