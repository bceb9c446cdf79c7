/** Pods that set nodeName and are rejected by that node's kubelet. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster, createVirtualCluster, resources, type KubeObject } from '../../src/index.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { at, podOf } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

test('a pod that the kubelet rejects fails, and its StatefulSet recreates it until it fits', async () => {
  await using host = await createCluster({ nodes: 1 })
  const isolation = { profile: 'trusted', quota: { pods: '2' } } as const
  await using tenant = await createVirtualCluster({ host, name: 'acme', isolation })
  await eventually('the account is there', () => tenant.client.get(resources.serviceaccounts, 'default', at))
  const [node] = (await host.client.list(resources.nodes)).items
  const nodeName = node!.metadata.name!
  const containers = [{ name: 'c', image: 'i', ports: [{ containerPort: 80, hostPort: 21_017 }] }]
  const get = (name: string): Promise<KubeObject> => tenant.client.get(resources.pods, name, at)
  const phase = (name: string, wanted: string): Promise<KubeObject> =>
    eventually(`${name} is ${wanted}`, async () => {
      const now = await get(name).catch(() => undefined)
      return now?.['status'].phase === wanted && now
    })
  const listHostPods = async (name: string): Promise<KubeObject[]> =>
    (await host.client.list(resources.pods)).items.filter((p) => p.metadata.annotations?.['tenantry.dev/name'] === name)

  await tenant.client.create(resources.pods, podOf('first', { nodeName, containers }), at)
  await phase('first', 'Running')
  await tenant.client.create(resources.pods, podOf('alone', { nodeName, containers }), at)
  const { status } = (await phase('alone', 'Failed')) as KubeObject & { status: KubeObject }
  assert.equal(status['reason'], 'NodePorts')
  assert.match(status['message'] as string, /^Pod was rejected: Predicate NodePorts failed/)
  await tenant.client.delete(resources.pods, 'alone', at)
  await eventually('the host has forgotten it', async () => (await listHostPods('alone')).length === 0)

  const labels = { app: 'db' }
  const template = { metadata: { labels }, spec: { nodeName, containers } }
  const spec = { replicas: 1, serviceName: 'db', selector: { matchLabels: labels }, template }
  await tenant.client.create(
    workloads.statefulsets,
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec },
    at,
  )
  const uids = new Set<string>()
  await eventually('the pod is recreated repeatedly', async () => {
    const now = await get('db-0').catch(() => undefined)
    if (now !== undefined) uids.add(now.metadata.uid!)
    return uids.size > 2
  })
  await tenant.client.delete(resources.pods, 'first', at)
  const running = await phase('db-0', 'Running')
  const [findHostObject, ...more] = await listHostPods('db-0')
  assert.equal(more.length, 0)
  assert.equal(findHostObject!.metadata.annotations!['tenantry.dev/uid'], running.metadata.uid)
})
