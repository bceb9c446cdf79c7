/** The exports and types that commit 2f898dd offered. Never adapt this file to a change. */
import assert from 'node:assert/strict'
import { createCluster, createVirtualCluster, HostCluster, resources, StatusError } from 'tenantry'
import type {
  Client,
  CreateClusterOptions,
  CreateVirtualClusterOptions,
  Informer,
  InformerEvent,
  KubeList,
  KubeObject,
  ObjectMeta,
  ReachOptions,
  Resource,
  TestCluster,
  TestVirtualCluster,
  VirtualCluster,
  VirtualClusterSpec,
  WatchEvent,
} from 'tenantry'

const at = { namespace: 'default' }
const configmaps: Resource = resources.configmaps

async function exercise(cluster: Pick<TestCluster, 'client'>): Promise<void> {
  const client: Client = cluster.client
  const informer: Informer = client.informer(configmaps, at)
  const events: InformerEvent[] = []
  informer.onEvent((event) => events.push(event))
  informer.addIndex('name', ({ metadata }) => [metadata.name!])
  await informer.ready()

  const made = await client.create(configmaps, { metadata: { name: 'a' }, data: { a: '1' } }, at)
  const metadata: ObjectMeta = made.metadata
  assert.ok(made.metadata.uid && made.data.b === undefined && made['status'] === undefined)
  assert.equal(informer.byIndex('name', 'a')[0]?.metadata.uid, metadata.uid)
  const updated = await client.update(configmaps, { ...made, data: { a: '2' } }, at)
  assert.notEqual(updated.metadata.resourceVersion, metadata.resourceVersion)
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', labels: { x: 'y' } } }
  await client.patch(configmaps, 'a', { type: 'apply', body }, at)
  await client.patch(configmaps, 'a', { type: 'json', body: [{ op: 'add', path: '/data/b', value: '3' }] }, at)
  const list: KubeList<KubeObject> = await client.list(configmaps, { labelSelector: 'x=y' })
  assert.deepEqual({ ...list.items[0]?.data }, { a: '2', b: '3' })

  await client.deleteCollection(configmaps, { labelSelector: 'x=y' })
  assert.equal(events.findLast(({ object }) => object.metadata.name === 'a')?.type, 'delete')
  await assert.rejects(client.get(configmaps, 'a', at), (error) => error instanceof StatusError && error.code === 404)
  const watch: AsyncIterable<WatchEvent> = client.watch(configmaps, {
    ...at,
    resourceVersion: metadata.resourceVersion!,
  })
  for await (const { type } of watch) if (type === 'DELETED') break
  assert.match(JSON.parse(await client.raw('GET', '/version')).gitVersion, /^v1\./)
}

const reach: ReachOptions = { allowed: ['127.0.0.0/8'] }
const options: CreateClusterOptions = { nodes: 1, controllers: 'all', store: 'memory', reach }
await using host: HostCluster = await createCluster(options)
assert.ok(host instanceof HostCluster)
await exercise(host)

// The manager serves VirtualClusters that the program creates itself.
const manager = await host.manager()
const own: VirtualCluster = await host.client.create(
  resources.virtualclusters,
  { metadata: { name: 'own' }, spec: {} },
  at,
)
const named = await host.client.create<VirtualCluster>(
  resources.virtualclusters,
  { metadata: { name: 'named' }, spec: {} },
  { ...at, dryRun: true },
)
assert.equal(named.spec.engine, 'packed')
for await (const { object } of host.client.watch<VirtualCluster>(resources.virtualclusters, at))
  if ((object as VirtualCluster).status?.phase === 'Running') break
const plane = manager.controlPlane(own.metadata.uid!)!
assert.ok(plane.kubeconfig.includes(`:${plane.endpoint.port}`))
await plane.client.get(resources.namespaces, 'default')
await exercise({ client: plane.admin })
await manager.syncer.scan()
assert.equal(typeof manager.syncer.waiting('down'), 'number')
assert.equal(manager.controlPlane('unknown'), undefined)

const spec: VirtualClusterSpec = { engine: 'packed', placement: 'single', nodeView: 'all', weight: 3 }
const wanted: CreateVirtualClusterOptions = { host, name: 'team-a', namespace: 'teams', ...spec }
await using tenant: TestVirtualCluster = await createVirtualCluster(wanted)
assert.equal(tenant.host, host)
assert.equal(tenant.url, tenant.object.status?.endpoint)
assert.equal(tenant.object.spec.weight, 3)
await exercise(tenant)
const pod = await tenant.client.create(
  resources.pods,
  { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } },
  at,
)
assert.deepEqual([pod['status'].phase, pod.spec.containers[0].imagePullPolicy], ['Pending', 'Always'])

// The syncer also accepts a tenant that the manager does not know.
await using other = await createCluster({ nodes: 0, controllers: 'none' })
await manager.syncer.add({
  uid: 'other',
  namespace: 'default',
  name: 'other',
  client: other.client,
  placement: { mode: 'single', namespace: () => 'default', name: (_, name) => `other-${name}`, labels: () => ({}) },
  nodeView: 'needed',
  weight: 1,
  api: { host: '127.0.0.1', port: Number(new URL(other.url).port) },
})
await other.client.create(resources.serviceaccounts, { metadata: { name: 'default' } }, at)
const podSpec = { containers: [{ name: 'c', image: 'i' }], automountServiceAccountToken: false }
await other.client.create(resources.pods, { metadata: { name: 'p' }, spec: podSpec }, at)
for await (const { object } of other.client.watch(resources.pods, at))
  if ((object as KubeObject)['status'].phase === 'Running') break
assert.equal(manager.syncer.hostPod('other', 'default', 'p')?.pod.metadata.name, 'other-p')
manager.syncer.remove('other')
