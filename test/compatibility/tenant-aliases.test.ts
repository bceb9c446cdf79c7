/** Programs pass the earlier names of a tenant's fields to `syncer.add`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/index.ts'
import { at, podOf, startChain } from '../support/chain.ts'

test('syncer.add applies `walls` as the isolation and `names` as the DNS server', async () => {
  await using chain = await startChain('namespaces')
  const manager = await chain.host.manager()
  const { client, endpoint } = manager.controlPlane(chain.uid)!
  manager.syncer.remove(chain.uid)
  await manager.syncer.add({
    uid: chain.uid,
    namespace: chain.tenant.object.metadata.namespace!,
    name: 'acme',
    client,
    placement: chain.place,
    api: endpoint,
    nodeView: 'needed',
    weight: 1,
    walls: { podSecurity: 'baseline', nodeSelector: { pool: 'tenants' } },
    names: async () => ['10.96.0.53'],
  })
  await chain.tenant.client.create(resources.pods, podOf('web'), at)
  const { spec } = await chain.getHostObject(resources.pods, 'web')
  assert.deepEqual([spec.nodeSelector, spec.dnsConfig.nameservers], [{ pool: 'tenants' }, ['10.96.0.53']])
})
