/** Custom resources that one controller on the host reconciles for all tenants. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client, Resource } from '../../src/client/contract.ts'
import { createCluster, createVirtualCluster, resources, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const CERTIFICATES: Resource = {
  group: 'certs.example.com',
  version: 'v1',
  resource: 'certificates',
  kind: 'Certificate',
  namespaced: true,
}
const at = { namespace: 'default' }
const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const definition: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'certificates.certs.example.com' },
  spec: {
    group: 'certs.example.com',
    scope: 'Namespaced',
    names: { kind: 'Certificate', plural: 'certificates', singular: 'certificate' },
    versions: ['v1', 'v1beta1'].map((name) => ({
      name,
      served: true,
      storage: name === 'v1',
      subresources: { status: {} },
      schema: { openAPIV3Schema: open },
    })),
  },
}
const rules = {
  customResources: {
    'certificates.certs.example.com': {
      kind: 'Certificate',
      version: 'v1',
      reads: { 'spec.keys.secretRef.name': 'Secret' },
      makes: { 'spec.secretName': 'Secret' },
    },
  },
}

const certificate: KubeObject = {
  apiVersion: 'certs.example.com/v1beta1',
  kind: 'Certificate',
  metadata: { name: 'web' },
  spec: { host: 'shop.example.com', secretName: 'web-tls', keys: [{ secretRef: { name: 'own-key' } }] },
}
const secret = (name: string, key: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  type: 'Opaque',
  data: { key: Buffer.from(key).toString('base64') },
})

for (const placement of ['namespaces', 'single'] as const)
  test(`custom resources are synced to a host controller, and its status and Secrets come back, placement ${placement}`, async () => {
    await using host = await createCluster({ nodes: 1, rules })
    await host.client.create(resources.customresourcedefinitions, definition)
    await using tenant = await createVirtualCluster({ host, name: 'acme', placement })
    const { client } = tenant
    const onHost = async (): Promise<KubeObject | undefined> => (await host.client.list(CERTIFICATES)).items[0]
    const read = (of: Client, name: string, where: { namespace: string }): Promise<KubeObject | undefined> =>
      of.get(resources.secrets, name, where).catch(() => undefined)

    await client.create(resources.secrets, secret('own-key', 'mine'), at)
    const v1beta1 = { ...CERTIFICATES, version: 'v1beta1' }
    await eventually('the kind is served', () => client.create(v1beta1, certificate, at).catch(() => undefined))
    const hostObject = await eventually('the custom object is on the host', onHost)
    const where = { namespace: hostObject.metadata.namespace! }
    const { secretName, keys, host: name } = hostObject['spec']
    assert.equal(name, 'shop.example.com')
    const hostSecret = await eventually('the referenced Secret is on the host', () =>
      read(host.client, keys[0].secretRef.name, where),
    )
    assert.equal(hostSecret['data'].key, secret('', 'mine')['data'].key)

    // What the host's program does.
    await host.client.create(resources.secrets, secret(secretName, 'first'), where)
    const status = {
      ready: true,
      message: `${where.namespace}/${hostObject.metadata.name!} has ${secretName}`,
      secretName,
    }
    const patch = (body: object) =>
      host.client.patch(
        CERTIFICATES,
        hostObject.metadata.name!,
        { type: 'merge', body },
        { ...where, subresource: 'status' },
      )
    await patch({ status })
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: 'issued' },
      involvedObject: {
        ...CERTIFICATES,
        apiVersion: 'certs.example.com/v1',
        ...where,
        name: hostObject.metadata.name!,
        uid: hostObject.metadata.uid!,
      },
      reason: 'Issued',
      message: 'it is there',
      type: 'Normal',
    }
    await host.client.create(resources.events, event as unknown as KubeObject, where)
    const copy = await eventually('the tenant has the generated Secret', () => read(client, 'web-tls', at))
    assert.equal(copy['data'].key, secret('', 'first')['data'].key)
    const withStatus = await eventually('the status is copied', async () => {
      const now = await client.get(CERTIFICATES, 'web', at)
      return now['status']?.ready === true && now['status']
    })
    assert.deepEqual([withStatus.secretName, withStatus.message], ['web-tls', 'default/web has web-tls'])
    await eventually('the event is copied', async () => {
      const { items } = await client.list(resources.events, at)
      return items.some((one) => one['reason'] === 'Issued' && one['involvedObject'].name === 'web')
    })

    // The Secret is mirrored, so a change of it would be rejected if it passed this policy.
    const rule = { operations: ['UPDATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'] }
    const expression = "Object{metadata: Object.metadata{labels: {'altered': 'yes'}}}"
    const policy = {
      matchConstraints: { resourceRules: [rule] },
      mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
      reinvocationPolicy: 'Never',
    }
    await client.create(resources.mutatingadmissionpolicies, { metadata: { name: 'label' }, spec: policy })
    await client.create(resources.mutatingadmissionpolicybindings, {
      metadata: { name: 'label' },
      spec: { policyName: 'label' },
    })

    // Changed, without a word in the status.
    const rotate = (key: string) =>
      host.client.patch(
        resources.secrets,
        secretName,
        { type: 'merge', body: { data: secret('', key)['data'] } },
        where,
      )
    const waitForKey = (key: string) =>
      eventually(`${key} arrives`, async () => {
        const now = await read(client, 'web-tls', at)
        return now?.['data'].key === secret('', key)['data'].key
      })
    await rotate('rotated')
    await waitForKey('rotated')
    await client.delete(resources.mutatingadmissionpolicies, 'label')

    // Labels and annotations follow the host's; those that the tenant has added stay.
    const relabel = (of: Client, name: string, place: { namespace: string }, labels: object) =>
      of.patch(resources.secrets, name, { type: 'merge', body: { metadata: { labels, annotations: labels } } }, place)
    await relabel(client, 'web-tls', at, { mine: 'yes' })
    for (const [change, expected] of [
      [{ use: 'login' }, { mine: 'yes', use: 'login' }],
      [
        { use: null, tier: 'web' },
        { mine: 'yes', tier: 'web' },
      ],
    ] as const) {
      await relabel(host.client, secretName, where, change)
      await eventually('the labels arrive', async () => {
        const { labels, annotations } = (await read(client, 'web-tls', at))!.metadata
        assert.deepEqual({ ...labels }, expected)
        assert.partialDeepStrictEqual({ ...annotations }, expected)
        return true
      })
    }

    // Recreated, as by a controller that replaces the object.
    await host.client.delete(resources.secrets, secretName, where)
    await host.client.create(resources.secrets, secret(secretName, 'second'), where)
    await patch({ status: { renewed: 1 } })
    await waitForKey('second')

    await client.delete(CERTIFICATES, 'web', at)
    await eventually('the Secrets are deleted from the host', async () => {
      const left = await Promise.all([secretName, keys[0].secretRef.name].map((one) => read(host.client, one, where)))
      return (await onHost()) === undefined && left.every((one) => one === undefined)
    })
    await eventually(
      'the copy goes, the tenant’s own stays',
      async () => (await read(client, 'web-tls', at)) === undefined,
    )
    assert.ok(await read(client, 'own-key', at))
  })

test('cluster-scoped custom resources are separate per tenant, and references to them are translated', async () => {
  const stores: Resource = { ...CERTIFICATES, resource: 'clusterstores', kind: 'ClusterStore', namespaced: false }
  const { spec } = definition
  const names = { kind: 'ClusterStore', plural: 'clusterstores', singular: 'clusterstore' }
  const customResources = {
    'clusterstores.certs.example.com': {
      kind: 'ClusterStore',
      version: 'v1',
      scope: 'Cluster',
      reads: { 'spec.auth.name': 'Secret' },
    },
    'certificates.certs.example.com': {
      kind: 'Certificate',
      version: 'v1',
      reads: { 'spec.store.name': 'clusterstores.certs.example.com' },
    },
  } as const
  await using host = await createCluster({ nodes: 1, rules: { customResources } })
  await host.client.create(resources.customresourcedefinitions, definition)
  await host.client.create(resources.customresourcedefinitions, {
    ...definition,
    metadata: { name: 'clusterstores.certs.example.com' },
    spec: { ...spec, scope: 'Cluster', names },
  })
  const store = (auth: object): KubeObject => ({
    apiVersion: 'certs.example.com/v1',
    kind: 'ClusterStore',
    metadata: { name: 'vault' },
    spec: { auth },
  })
  await eventually('the kind is served', () => host.client.create(stores, store({})).catch(() => undefined))

  for (const placement of ['namespaces', 'single'] as const) {
    await using tenant = await createVirtualCluster({ host, name: placement, placement })
    const { client } = tenant
    const own = async (): Promise<KubeObject | undefined> =>
      (await host.client.list(stores)).items.find(
        ({ metadata }) => metadata.annotations?.['tenantry.dev/cluster']?.endsWith(`/${placement}`) === true,
      )
    await client.create(resources.secrets, secret('token', placement), at)
    const created = await eventually('the virtual cluster serves the kind', () =>
      client.create(stores, store({ name: 'token', ...at })).catch(() => undefined),
    )
    const hostObject = await eventually('the custom object is on the host', own)
    assert.notEqual(hostObject.metadata.name, 'vault')
    const { name, namespace } = hostObject['spec'].auth
    const token = await eventually('the Secret is on the host', () =>
      host.client.get(resources.secrets, name, { namespace }).catch(() => undefined),
    )
    assert.equal(token['data'].key, secret('', placement)['data'].key)

    const status = { message: `${hostObject.metadata.name!} is ready` }
    await host.client.patch(
      stores,
      hostObject.metadata.name!,
      { type: 'merge', body: { status } },
      { subresource: 'status' },
    )
    await eventually(
      'the status comes back',
      async () => (await client.get(stores, 'vault'))['status']?.message === 'vault is ready',
    )
    const about = { apiVersion: 'certs.example.com/v1', kind: 'ClusterStore' }
    const involvedObject = { ...about, name: hostObject.metadata.name!, uid: hostObject.metadata.uid! }
    const metadata = { name: `checked-${placement}` }
    const event = { apiVersion: 'v1', kind: 'Event', metadata, involvedObject, reason: 'Checked', type: 'Normal' }
    await host.client.create(resources.events, event as unknown as KubeObject, at)
    await eventually('the event is copied', async () =>
      (await client.list(resources.events, at)).items.some(
        ({ reason, involvedObject: of }) => reason === 'Checked' && of.uid === created.metadata.uid,
      ),
    )

    const named = {
      ...certificate,
      apiVersion: 'certs.example.com/v1',
      spec: { store: { kind: 'ClusterStore', name: 'vault' } },
    }
    await eventually('certificates are served, too', () => client.create(CERTIFICATES, named, at))
    await eventually('the reference is translated', async () => {
      const { items } = await host.client.list(CERTIFICATES)
      return items.some(({ spec: { store: named } }) => named.name === hostObject.metadata.name)
    })
    await client.delete(stores, 'vault')
    await eventually('the host object is deleted', async () => (await own()) === undefined)
  }
  assert.deepEqual((await host.client.get(stores, 'vault'))['spec'], { auth: {} }, "the host's own stays as it is")
})
