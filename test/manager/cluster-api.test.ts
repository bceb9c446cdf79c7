/** Tenantry as a provider of the Cluster API. test/clients/cluster-api.test.ts has the real controllers. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, resources, type HostCluster, type VirtualCluster } from '../../src/index.ts'
import { kinds, type ControlPlane } from '../../src/manager/cluster-api/contract.ts'
import { asAccount } from '../support/account.ts'
import { installClusterApi, CLUSTER_API_VERSION, ManagementCluster } from '../support/cluster-api.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'clusters' }

/** The manager has the programs of no Kubernetes version. */
async function start(): Promise<readonly [HostCluster, ManagementCluster]> {
  const host = await createCluster({ nodes: 1, kubernetesDir: import.meta.dirname })
  await host.client.create(resources.namespaces, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: at.namespace },
  })
  await installClusterApi(host.client)
  await host.manager()
  return [host, new ManagementCluster(host.client, at.namespace)]
}

/** A kubeconfig with only the permissions that docs/guides/cluster-api.md names. */
async function keeper(host: HostCluster): Promise<string> {
  const group = 'rbac.authorization.k8s.io'
  const metadata = { name: 'keeper' }
  await host.client.create(resources.serviceaccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata }, at)
  const rules = [
    {
      apiGroups: ['tenantry.dev'],
      resources: ['virtualclusters'],
      verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    },
    { apiGroups: [''], resources: ['secrets'], verbs: ['get', 'list', 'watch'] },
  ]
  await host.client.create(resources.roles, { apiVersion: `${group}/v1`, kind: 'Role', metadata, rules }, at)
  const roleRef = { apiGroup: group, kind: 'Role', name: 'keeper' }
  const subjects = [{ kind: 'ServiceAccount', name: 'keeper', namespace: at.namespace }]
  await host.client.create(
    resources.rolebindings,
    { apiVersion: `${group}/v1`, kind: 'RoleBinding', metadata, roleRef, subjects },
    at,
  )
  return asAccount(host.client, host.kubeconfig, at.namespace, 'keeper')
}

suite('a provider of the Cluster API', () => {
  let host: HostCluster
  let management: ManagementCluster
  before(async () => void ([host, management] = await start()))
  after(() => host[Symbol.asyncDispose]())

  const virtualCluster = (name: string) => host.client.get<VirtualCluster>(resources.virtualclusters, name, at)
  const gone = (name: string, from = host) =>
    eventually(`${name} is gone`, async () => {
      const lists = await Promise.all(
        [kinds.controlPlanes, resources.virtualclusters].map((kind) => from.client.list(kind, at)),
      )
      const secrets = await from.client.list(resources.secrets, at)
      return ![...lists, secrets].some(({ items }) => items.some((one) => one.metadata.name!.startsWith(name)))
    })

  test('a control plane is a virtual cluster, from its creation to its end', async () => {
    await management.create('first', { virtualCluster: { weight: 3 } })
    const created = await management.condition('first', 'Available', 'True')
    const { host: address, port } = created.spec.controlPlaneEndpoint!
    const { weight, engine } = (await virtualCluster('first')).spec
    assert.deepEqual([weight, engine], [3, 'packed'])
    assert.equal(created.status!.initialization!.controlPlaneInitialized, true)
    assert.deepEqual(created.status!.versions, [{ version: 'v1.37.1', replicas: 1 }])

    const secret = await host.client.get(resources.secrets, 'first-kubeconfig', at)
    assert.equal(secret['type'], 'cluster.x-k8s.io/secret')
    assert.equal(secret.metadata.labels!['cluster.x-k8s.io/cluster-name'], 'first')
    assert.equal(secret.metadata.ownerReferences![0]!.uid, created.metadata.uid)
    const connection = parseKubeconfig(Buffer.from(secret['data'].value as string, 'base64').toString())
    assert.equal(connection.server, `https://${address!}:${port!}`)
    const tenant = new HttpsClient(connection)
    assert.ok((await tenant.list(resources.namespaces)).items.length > 0)
    await tenant.close()

    await host.client.delete(resources.secrets, 'first-kubeconfig', at)
    await eventually('the kubeconfig Secret is recreated', () =>
      host.client.get(resources.secrets, 'first-kubeconfig', at),
    )
    await host.client.delete(kinds.controlPlanes, 'first', at)
    await gone('first')
  })

  test('nothing happens before it is part of a cluster, and while that is paused', async () => {
    await management.create('still')
    await management.condition('still', 'Available', 'True')
    const change = (weight: number) =>
      management.change('controlPlanes', 'still', { spec: { virtualCluster: { weight } } })
    await management.change('clusters', 'still', { spec: { paused: true } })
    await management.condition('still', 'Paused', 'True')
    await change(7)
    await host.client.delete(kinds.controlPlanes, 'still', at)
    const alone = {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'TenantryControlPlane',
      metadata: { name: 'alone' },
      spec: { version: '1.37.1' },
    }
    await host.client.create(kinds.controlPlanes, alone, at)
    // Objects are processed in order, so a later one being ready shows that the earlier ones were handled.
    await management.create('later')
    await management.condition('later', 'Available', 'True')
    assert.equal((await virtualCluster('still')).spec.weight, 1)
    assert.equal((await management.get('alone')).metadata.finalizers, undefined)
    await management.change('clusters', 'still', { spec: { paused: false } })
    await gone('still')
  })

  test('an unavailable version is a minimum, and a newer one comes with a newer Tenantry', async () => {
    await management.create('old', { version: 'v1.36.4' })
    await management.condition('old', 'RollingOut', 'False', /newer than v1.36.4/)
    await management.change('controlPlanes', 'old', { spec: { version: 'v1.37.1' } })
    await management.condition('old', 'RollingOut', 'False', /^$/)
    await management.change('controlPlanes', 'old', { spec: { version: 'v1.38.0' } })
    const newer = await management.condition('old', 'RollingOut', 'True', /v1.38.0 requires an upgrade of Tenantry/)
    assert.deepEqual(newer.status!.versions, [{ version: 'v1.37.1', replicas: 1 }])
  })

  test('an existing virtual cluster gets no version, and a new one keeps the last accepted version', async () => {
    const key = 'tenantry.dev/minimum-version'
    const readAfter = async (version: string) => {
      await management.change('controlPlanes', 'old', { spec: { version } })
      await eventually('the version is observed', async () => {
        const { metadata, status } = await management.get('old')
        return status!.observedGeneration === metadata.generation
      })
      return (await virtualCluster('old')).metadata.annotations![key]
    }
    assert.equal(await readAfter('v1.35.2+custom'), 'v1.35.2')
    assert.equal(await readAfter('v1.99.0'), 'v1.35.2')
    const body = { metadata: { annotations: { [key]: null } } }
    await host.client.patch(resources.virtualclusters, 'old', { type: 'merge', body }, at)
    assert.equal(await readAfter('v1.36.0'), undefined)
  })

  test('a control plane that has served a newer version gives none to a recreated virtual cluster', async () => {
    const { uid } = (await virtualCluster('old')).metadata
    await host.client.delete(resources.virtualclusters, 'old', at)
    const { metadata } = await eventually('the virtual cluster is recreated', async () => {
      const now = await virtualCluster('old')
      return now.metadata.uid !== uid && now
    })
    assert.equal(metadata.annotations!['tenantry.dev/minimum-version'], undefined)
  })

  test('a foreign virtual cluster is left unchanged until it is handed over', async () => {
    const object = {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'VirtualCluster',
      metadata: { name: 'taken' },
      spec: {},
    }
    await host.client.create(resources.virtualclusters, object, at)
    await management.create('taken')
    const rejected = await management.condition('taken', 'Available', 'False', /exists and is not this control plane's/)
    const annotations = { 'tenantry.dev/control-plane': rejected.metadata.annotations!['tenantry.dev/control-plane'] }
    await host.client.patch(
      resources.virtualclusters,
      'taken',
      { type: 'merge', body: { metadata: { annotations } } },
      at,
    )
    await management.condition('taken', 'Available', 'True')
  })

  test('settings never run with a class or with other settings that admission did not check', async () => {
    const metadata = { name: 'standard', annotations: { 'tenantry.dev/is-default-class': 'true' } }
    const spec = { defaults: { isolation: { podSecurity: 'privileged', quota: { pods: 1 } } } }
    await host.client.create(resources.virtualclusterclasses, { metadata, spec })
    await eventually(
      'the class is ready',
      async () => (await host.client.get(resources.virtualclusterclasses, 'standard')).status,
    )
    const isolation = { quota: { pods: 100 } }
    await management.create('custom', { virtualCluster: { isolation } })
    await management.create('plain')
    for (const name of ['custom', 'plain']) await management.condition(name, 'Available', 'True')
    assert.equal((await virtualCluster('custom')).status!.class, undefined)
    assert.equal((await virtualCluster('plain')).spec.className, 'standard')
    await host.client.patch(resources.virtualclusterclasses, 'standard', {
      type: 'merge',
      body: { metadata: { annotations: null } },
    })

    const change = (virtualCluster: object) => management.change('controlPlanes', 'plain', { spec: { virtualCluster } })
    await change({ isolation })
    await management.condition('plain', 'Available', 'False', /clusters\/plain: className\. Copy/)
    assert.equal((await virtualCluster('plain')).spec.isolation, undefined)
    await change({ className: 'standard' })
    await management.condition('plain', 'Available', 'True')

    const body = { spec: { isolation: { podSecurity: 'privileged' } } }
    await host.client.patch(resources.virtualclusters, 'plain', { type: 'merge', body }, at)
    await change({ className: '' })
    await management.condition('plain', 'Available', 'False', /clusters\/plain: isolation\. Copy/)
    assert.equal((await virtualCluster('plain')).spec.className, 'standard')
  })

  test('rejections are reported', async () => {
    await management.create('odd', {
      virtualCluster: { authenticationFrom: { secretKeyRef: { name: 'none', key: 'a' } } },
    })
    await management.condition('odd', 'Available', 'False', /Secret "none" not found/)
    await management.create('far', { host: { kubeconfigSecret: 'nowhere' } })
    await management.condition('far', 'Available', 'False', /there is no Secret clusters\/nowhere/)
    const value = Buffer.from('{"users":[{"name":"a","user":{"exec":{"command":"id"}}}]}').toString('base64')
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'nowhere' },
      type: 'cluster.x-k8s.io/secret',
      data: { value },
    }
    await host.client.create(resources.secrets, secret, at)
    await management.condition('far', 'Available', 'False', /has exec, which refers to a file or program/)
  })

  test('infrastructure is ready immediately', async () => {
    const { metadata } = await host.client.create(
      kinds.clusters,
      { apiVersion: CLUSTER_API_VERSION, kind: 'Cluster', metadata: { name: 'topology' }, spec: {} },
      at,
    )
    const owner = { apiVersion: CLUSTER_API_VERSION, kind: 'Cluster', name: 'topology', uid: metadata.uid! }
    const infrastructure = {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'TenantryCluster',
      metadata: { name: 'topology', ownerReferences: [owner] },
      spec: {},
    }
    await host.client.create(kinds.infrastructures, infrastructure, at)
    await eventually('the control plane is provisioned', async () => {
      const now = await host.client.get(kinds.infrastructures, 'topology', at)
      return now['status']?.initialization?.provisioned === true
    })
  })

  test('a Cluster keeps its virtual cluster when it moves to another management cluster and back', async () => {
    await management.create('moved')
    const here = await management.condition('moved', 'Available', 'True')
    const { uid } = (await virtualCluster('moved')).metadata

    /** As with clusterctl move, the uid and status are not copied. */
    const move = async ({ metadata, spec }: ControlPlane, from: ManagementCluster, to: ManagementCluster) => {
      await from.change('clusters', 'moved', { spec: { paused: true } })
      const { annotations } = metadata
      await to.create('moved', spec, { annotations })
      const deleted = { annotations: { 'clusterctl.cluster.x-k8s.io/delete-for-move': '' } }
      await from.change('controlPlanes', 'moved', { metadata: deleted })
      await from.client.delete(kinds.controlPlanes, 'moved', at)
      await from.change('controlPlanes', 'moved', { metadata: { finalizers: null } })
      await from.client.delete(kinds.clusters, 'moved', at)
    }

    const [secondHost, other] = await start()
    try {
      await move(here, management, other)
      await other.condition('moved', 'Available', 'False', /set spec.host to the host cluster that runs it/)
      assert.deepEqual((await secondHost.client.list(resources.virtualclusters, at)).items, [])
      const value = Buffer.from(await keeper(host)).toString('base64')
      const secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 'host' },
        type: 'cluster.x-k8s.io/secret',
        data: { value },
      }
      await secondHost.client.create(resources.secrets, secret, at)
      await other.change('controlPlanes', 'moved', { spec: { host: { kubeconfigSecret: 'host' } } })
      const there = await other.condition('moved', 'Available', 'True')
      assert.equal((await virtualCluster('moved')).metadata.uid, uid)
      assert.equal(there.status!.initialization!.controlPlaneInitialized, true)
      // Its status is reported there.
      await other.change('controlPlanes', 'moved', { spec: { virtualCluster: { paused: true } } })
      await other.condition('moved', 'Available', 'False')
      await other.change('controlPlanes', 'moved', { spec: { virtualCluster: null } })
      await other.condition('moved', 'Available', 'True')

      const { host: _, ...spec } = (await other.get('moved')).spec
      await move({ ...there, spec }, other, management)
      await management.condition('moved', 'Available', 'True')
      assert.equal((await virtualCluster('moved')).metadata.uid, uid)
      await host.client.delete(kinds.controlPlanes, 'moved', at)
      await gone('moved')
    } finally {
      await secondHost[Symbol.asyncDispose]()
    }
  })
})
