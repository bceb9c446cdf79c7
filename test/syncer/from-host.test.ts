/** Host objects that the host administrator mirrors into virtual clusters. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Resource } from '../../src/client/contract.ts'
import { createCluster, createVirtualCluster, resources, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const ISSUERS: Resource = {
  group: 'certs.example.com',
  version: 'v1',
  resource: 'clusterissuers',
  kind: 'ClusterIssuer',
  namespaced: false,
}
const definition: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'clusterissuers.certs.example.com' },
  spec: {
    group: 'certs.example.com',
    scope: 'Cluster',
    names: { kind: 'ClusterIssuer', plural: 'clusterissuers', singular: 'clusterissuer' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}
/** Whether all of a value is in another one, which may have defaults. */
const includes = (whole: unknown, part: unknown): boolean =>
  typeof part === 'object'
    ? Object.entries(part!).every(([key, value]) => includes((whole as Record<string, unknown>)[key], value))
    : whole === part

const fromHost = [
  { resource: 'configmaps', namespace: 'kube-public', to: 'late' },
  { resource: 'configmaps', namespace: 'platform', selector: 'share=yes', to: 'default' },
  { resource: 'clusterissuers.certs.example.com', kind: 'ClusterIssuer', version: 'v1', virtualCluster: '*/acme' },
]

test('fromHost objects follow the host, and a tenant cannot change them', async () => {
  await using host = await createCluster({ nodes: 1, rules: { fromHost } })
  const platform = { namespace: 'platform' }
  const config = (name: string, text: string, labels: Record<string, string> = {}): KubeObject => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, labels },
    data: { text },
  })
  await host.client.create(resources.namespaces, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'platform' },
  })
  await host.client.create(resources.configmaps, config('ca', 'first', { share: 'yes' }), platform)
  await host.client.create(resources.configmaps, config('private', 'secret'), platform)
  await host.client.create(resources.customresourcedefinitions, definition)
  const issuer = {
    apiVersion: 'certs.example.com/v1',
    kind: 'ClusterIssuer',
    metadata: { name: 'all' },
    spec: { a: 1 },
  }
  await eventually('the kind is served', () => host.client.create(ISSUERS, issuer).catch(() => undefined))
  await using tenant = await createVirtualCluster({ host, name: 'acme' })
  const { client } = tenant
  const at = { namespace: 'default' }
  const text = async (name: string): Promise<string | undefined> => {
    const { items } = await client.list(resources.configmaps, at)
    return items.find(({ metadata }) => metadata.name === name)?.['data'].text
  }
  const is = (what: string | undefined) => eventually(`the text is ${what}`, async () => (await text('ca')) === what)

  await is('first')
  assert.equal(await text('private'), undefined)
  await eventually('the issuer is mirrored', async () => {
    const { items } = await client.list(ISSUERS).catch(() => ({ items: [] as KubeObject[] }))
    return items[0]?.['spec'].a === 1
  })
  await host.client.create(resources.configmaps, config('motd', 'hello'), { namespace: 'kube-public' })
  await client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'late' } })
  await eventually('a namespace that comes later has them, with a root certificate of its own', async () => {
    const { items } = await client.list(resources.configmaps, { namespace: 'late' })
    const mirrored = items.filter(({ metadata }) => metadata.labels?.['tenantry.dev/view'] === 'shown')
    return items.length > mirrored.length && mirrored.map(({ metadata }) => metadata.name).join() === 'motd'
  })
  await using other = await createVirtualCluster({ host, name: 'other' })
  await eventually('another one has what is for all', async () => {
    const { items } = await other.client.list(resources.configmaps, at)
    return items.some(({ metadata }) => metadata.name === 'ca')
  })
  await assert.rejects(other.client.list(ISSUERS), /could not find/)
  await client.patch(resources.configmaps, 'ca', { type: 'merge', body: { data: { text: 'mine' } } }, at)
  await is('first')
  await client.delete(resources.configmaps, 'ca', at)
  await is('first')
  await host.client.patch(resources.configmaps, 'ca', { type: 'merge', body: { data: { text: 'second' } } }, platform)
  await is('second')
  await host.client.patch(resources.configmaps, 'ca', { type: 'merge', body: { metadata: { labels: null } } }, platform)
  await is(undefined)
})

test('fromHost mirrors the storage objects that tenant schedulers need', async () => {
  const of = (resource: string, kind: string, namespaced = false): Resource => ({
    ...resources.storageclasses,
    resource,
    kind,
    namespaced,
  })
  const all = [
    [of('csidrivers', 'CSIDriver'), { spec: { storageCapacity: true } }],
    [
      of('csinodes', 'CSINode'),
      { spec: { drivers: [{ name: 'disks.example', nodeID: 'one', topologyKeys: ['zone'] }] } },
    ],
    [of('csistoragecapacities', 'CSIStorageCapacity', true), { storageClassName: 'standard', capacity: '7Gi' }],
  ] as const
  const rules = all.map(([{ resource, kind, namespaced }]) => ({
    resource: `${resource}.storage.k8s.io`,
    kind,
    version: 'v1',
    ...(namespaced && { namespace: 'kube-system' }),
  }))
  await using host = await createCluster({ nodes: 1, rules: { fromHost: rules } })
  for (const [resource, body] of all) {
    const object = {
      apiVersion: 'storage.k8s.io/v1',
      kind: resource.kind,
      metadata: { name: 'disks.example' },
      ...body,
    }
    await host.client.create(resource, object, resource.namespaced ? { namespace: 'kube-system' } : {})
  }
  await using tenant = await createVirtualCluster({ host, name: 'acme' })
  for (const [resource, body] of all)
    await eventually(`${resource.kind} is mirrored`, async () => {
      const [one] = (await tenant.client.list(resource)).items
      return one !== undefined && includes(one, body)
    })
})
