import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimOf } from '../../../test/support/volumes.ts'
import { createCluster, resources } from '../../index.ts'
import { buildIdentityMetadata } from '../identity.ts'
import { ForeignObjects } from './foreign-objects.ts'

test("ForeignObjects keeps a namespace for a tenant's claim that was put back, but not for its other objects", async () => {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const { client } = cluster
  const at = { namespace: 'of-tenant' }
  const namespace = await client.create(resources.namespaces, { metadata: { name: at.namespace } })
  const source = { metadata: { name: 'data', namespace: 'gone', uid: 'of-source' } }
  const metadata = { name: 'data', ...buildIdentityMetadata(source, { uid: 'id', namespace: 'team', name: 'red' }) }
  const foreign = new ForeignObjects(client, () => 0)

  await client.create(resources.configmaps, { metadata }, at)
  assert.equal(await foreign.existIn(namespace), false)
  await client.create(resources.persistentvolumeclaims, { ...claimOf('data'), metadata }, at)
  assert.equal(await foreign.existIn(namespace), true)
})
