import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../client/resources.ts'
import { loopCluster } from '../fixture.ts'
import type { Node } from '../objects.ts'
import { findFreeCidr, podCidrAllocator } from './pod-cidrs.ts'

test('a node gets the first free CIDR', () => {
  const none = new Set<string>()
  assert.equal(findFreeCidr('10.244.0.0/16', none), '10.244.0.0/24')
  assert.equal(findFreeCidr('10.244.0.0/16', new Set(['10.244.0.0/24', '10.244.2.0/24'])), '10.244.1.0/24')
  // CIDRs of another size, assigned by another allocator.
  assert.equal(findFreeCidr('10.244.0.0/16', new Set(['10.244.0.0/23', '10.244.2.128/25'])), '10.244.3.0/24')
  assert.equal(findFreeCidr('10.244.7.0/24', none), '10.244.7.0/24')
  assert.equal(findFreeCidr('10.244.7.0/24', new Set(['10.244.7.0/24'])), undefined)
  assert.equal(findFreeCidr('10.244.7.0/25', none), undefined)
  assert.equal(findFreeCidr('10.0.0.0/8', new Set(['10.0.0.0/16'])), '10.1.0.0/24')
  assert.equal(findFreeCidr('fd44::/56', new Set(['fd44::/64'])), 'fd44:0:0:1::/64')
  assert.equal(findFreeCidr('nonsense', none), undefined)
})

test('nodes get CIDRs of both families once kubeadm is configured with them', async () => {
  await using cluster = await loopCluster([podCidrAllocator])
  const ranges = async (name: string) => ((await cluster.find(resources.nodes, '', name)) as Node).spec?.podCIDRs
  await cluster.create(resources.nodes, { metadata: { name: 'early' } })
  await cluster.create(resources.namespaces, { metadata: { name: 'kube-system' } }).catch(() => {})
  const ClusterConfiguration = 'networking:\n  podSubnet: 10.244.0.0/16,fd44::/56\n'
  const map = { metadata: { name: 'kubeadm-config' }, data: { ClusterConfiguration } }
  await cluster.create(resources.configmaps, map, 'kube-system')
  const own = { podCIDR: '10.244.0.0/24', podCIDRs: ['10.244.0.0/24'] }
  await cluster.create(resources.nodes, { metadata: { name: 'own' }, spec: own })
  await Promise.all(['a', 'b'].map((name) => cluster.create(resources.nodes, { metadata: { name } })))
  await cluster.until(
    'every node to have a pod CIDR',
    async () => (await ranges('a')) && (await ranges('b')) && ranges('early'),
  )
  const given = await Promise.all(['early', 'a', 'b'].map(ranges))
  assert.deepEqual(
    given.map((all) => all!.length),
    [2, 2, 2],
  )
  assert.deepEqual(new Set(given.map((all) => all![0])), new Set(['10.244.1.0/24', '10.244.2.0/24', '10.244.3.0/24']))
  assert.deepEqual(await ranges('own'), ['10.244.0.0/24'])
  assert.deepEqual(cluster.loggedErrors, [])
})
