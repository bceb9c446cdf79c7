/** The isolation of a virtual cluster's pods, as configured by the host administrator. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { createCluster, resources, type HostCluster, type KubeObject, type VirtualCluster } from '../../src/index.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'

const at = { namespace: 'default' }
const host = { namespace: 'tenantry' }

suite('isolation', () => {
  let cluster: HostCluster
  before(async () => {
    cluster = await createCluster({ nodes: 1 })
    await cluster.manager()
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: host.namespace } }
    await cluster.client.create(resources.namespaces, namespace)
  })
  after(() => cluster[Symbol.asyncDispose]())

  const settled = async (name: string, phase: string): Promise<VirtualCluster> =>
    eventually(`${name} is ${phase}`, async () => {
      const now = await cluster.client.get<VirtualCluster>(resources.virtualclusters, name, host)
      return now.status?.phase === phase && now.status.observedGeneration === now.metadata.generation && now
    })

  const tenantOf = async (name: string, spec: object): Promise<HttpsClient> => {
    const object = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: { name }, spec }
    await cluster.client.create(resources.virtualclusters, object, host)
    await settled(name, 'Running')
    const secret = await cluster.client.get(resources.secrets, `${name}-kubeconfig`, host)
    return new HttpsClient(parseKubeconfig(Buffer.from(secret['data'].kubeconfig, 'base64').toString()))
  }

  const onHost = (name: string): Promise<KubeObject> =>
    eventually(`${name} is on the host`, async () => {
      const { items } = await cluster.client.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
      return items.find((pod) => pod.metadata.annotations?.['tenantry.dev/name'] === name)
    })

  for (const engine of ['packed', 'dedicated'] as const) {
    test(`${engine}: isolation violations are denied at admission, and the settings can be changed`, async () => {
      const name = `walled-${engine}`
      await using tenant = closing(await tenantOf(name, { engine, isolation: { podSecurity: 'restricted' } }))
      await assert.rejects(
        tenant.client.create(resources.pods, pod('plain', {}), at),
        /pods "plain" is forbidden: violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false/,
      )
      const isolation = { profile: 'trusted', podSecurity: null }
      await cluster.client.patch(
        resources.virtualclusters,
        name,
        { type: 'merge', body: { spec: { isolation } } },
        host,
      )
      const now = await settled(name, 'Running')
      assert.deepEqual(now.status!.isolation, { podSecurity: 'privileged' })
      const spec = { hostNetwork: true, volumes: [{ name: 'v', hostPath: { path: '/run' } }] }
      await eventually('the pod is admitted', () =>
        tenant.client.create(resources.pods, pod(`agent-${engine}`, spec), at).catch(() => undefined),
      )
      const hostObject = await onHost(`agent-${engine}`)
      assert.equal(hostObject['spec'].hostNetwork, true)
      assert.equal(hostObject['spec'].volumes[0].hostPath.path, '/run')
    })
  }

  test('pods run on the nodes that are meant for them, in the sandbox that is meant for them', async () => {
    const isolation = { profile: 'dedicated', runtimeClass: 'gvisor' }
    await using tenant = closing(await tenantOf('own', { isolation }))
    const nodeSelector = { disk: 'ssd', 'tenantry.dev/virtual-cluster': 'somebody.else' }
    await assert.rejects(
      tenant.client.create(resources.pods, pod('placed', { nodeSelector }), at),
      /spec\.nodeSelector asks for tenantry\.dev\/virtual-cluster=somebody\.else, but .*=tenantry\.own/,
    )
    await tenant.client.create(resources.pods, pod('placed', { nodeSelector: { disk: 'ssd' } }), at)
    await cluster.client.create(resources.runtimeclasses, {
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name: 'gvisor' },
      handler: 'runsc',
    })
    const { spec } = (await onHost('placed')) as KubeObject & { spec: KubeObject['spec'] }
    assert.deepEqual(spec.nodeSelector, { disk: 'ssd', 'tenantry.dev/virtual-cluster': 'tenantry.own' })
    assert.equal(spec.runtimeClassName, 'gvisor')
    assert.ok(spec.tolerations.some((one: { value?: string }) => one.value === 'tenantry.own'))
  })

  test('a pod may name another runtime class that is allowed, and no other', async () => {
    for (const name of ['kata', 'runc-plain'])
      await cluster.client.create(resources.runtimeclasses, {
        apiVersion: 'node.k8s.io/v1',
        kind: 'RuntimeClass',
        metadata: { name },
        handler: name,
      })
    await using tenant = closing(await tenantOf('choosy', { isolation: { runtimeClasses: ['kata'] } }))
    const mirrored = await eventually('the tenant sees its RuntimeClass', async () => {
      const { items } = await tenant.client.list(resources.runtimeclasses)
      return items.length > 0 && items.map(({ metadata }) => metadata.name)
    })
    assert.deepEqual(mirrored, ['kata'])
    await tenant.client.create(resources.pods, pod('sandbox', { runtimeClassName: 'kata' }), at)
    assert.equal((await onHost('sandbox'))['spec'].runtimeClassName, 'kata')
    const own = (name: string, handler: string) => ({
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name },
      handler,
    })
    await tenant.client.create(resources.runtimeclasses, own('runc-plain', 'runc-plain'))
    await tenant.client.create(resources.runtimeclasses, own('mine', 'kata'))
    await tenant.client.create(resources.pods, pod('weaker', { runtimeClassName: 'runc-plain' }), at)
    await tenant.client.create(resources.pods, pod('called', { runtimeClassName: 'mine' }), at)
    assert.equal((await onHost('called'))['spec'].runtimeClassName, 'kata')
    const readCondition = async (): Promise<unknown> =>
      (await tenant.client.list(resources.events, at)).items.find((one) => one['involvedObject'].name === 'weaker')
    const event = (await eventually('the tenant gets a warning event', readCondition)) as KubeObject
    assert.match(
      event['message'] as string,
      /^spec\.runtimeClassName is runc-plain with the handler runc-plain, which the host administrator does not allow; allowed: kata \(kata\)/,
    )
    // The pod runs once the host administrator offers it.
    const body = { spec: { isolation: { runtimeClasses: ['kata', 'runc-plain'] } } }
    await cluster.client.patch(resources.virtualclusters, 'choosy', { type: 'merge', body }, host)
    assert.equal((await onHost('weaker'))['spec'].runtimeClassName, 'runc-plain')
  })

  test('network isolation is in place before pods are created, and is kept in place', async () => {
    await using tenant = closing(await tenantOf('fenced', { isolation: { networkPolicy: {} } }))
    const named = (name: string, all: readonly KubeObject[]) =>
      all.find(({ metadata }) => metadata.annotations!['tenantry.dev/name'] === name)
    await tenant.client.create(resources.pods, pod('within', {}), at)
    const hostObject = await onHost('within')
    const within = { namespace: hostObject.metadata.namespace! }
    const policies = async () => (await cluster.client.list(resources.networkpolicies, within)).items
    const first = await policies()
    assert.equal(first.length, 3)
    for (const { metadata } of first)
      assert.ok(Number(metadata.resourceVersion) < Number(hostObject.metadata.resourceVersion))

    const allowAll = { podSelector: {}, policyTypes: ['Ingress'], ingress: [{}] }
    const policy = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'open' },
      spec: allowAll,
    }
    await tenant.client.create(resources.networkpolicies, policy, at)
    await eventually("the isolation policy leaves the pod to the tenant's policy", async () => {
      const { metadata } = await cluster.client.get(resources.pods, hostObject.metadata.name!, within)
      return metadata.labels!['tenantry.dev/policies'] === 'ingress'
    })
    const open = await eventually('the policy is on the host', async () => named('open', await policies()))
    for (const { from } of open['spec'].ingress) assert.ok(from.length > 0, 'an empty peer list would allow all peers')

    const name = first[0]!.metadata.name!
    await cluster.client.delete(resources.networkpolicies, name, within)
    await eventually('the policy is recreated', async () =>
      (await policies()).some(({ metadata }) => metadata.name === name),
    )

    const change = { spec: { isolation: { networkPolicy: { enabled: false } } } }
    await cluster.client.patch(resources.virtualclusters, 'fenced', { type: 'merge', body: change }, host)
    await eventually('only the tenant’s own policy is left, unchanged', async () => {
      const all = await policies()
      return all.length === 1 && JSON.stringify(named('open', all)!['spec'].ingress) === '[{}]'
    })
  })

  test('a host namespace is deleted together with its network isolation', async () => {
    await using tenant = closing(await tenantOf('leaving', { isolation: { networkPolicy: {} } }))
    const metadata = { name: 'short' }
    await tenant.client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata })
    await eventually('the cluster accepts a pod', () =>
      tenant.client.create(resources.pods, pod('brief', {}), { namespace: 'short' }).catch(() => undefined),
    )
    const { namespace } = (await onHost('brief')).metadata
    await tenant.client.delete(resources.namespaces, 'short')
    await eventually('the object is deleted', async () => {
      const { items } = await cluster.client.list(resources.namespaces)
      return !items.some((one) => one.metadata.name === namespace)
    })
  })

  for (const engine of ['packed', 'dedicated'] as const) {
    test(
      `${engine}: all namespaces together have one quota, exact with 50 writers, and it can be changed`,
      { skip: engine === 'dedicated' && SKIP_VARIANT },
      async () => {
        const name = `bounded-${engine}`
        const limits = [{ type: 'Container', defaultRequest: { cpu: '10m' }, default: { cpu: '100m' } }]
        const isolation = { quota: { pods: 20, 'requests.cpu': '1' }, limits }
        await using tenant = closing(await tenantOf(name, { engine, isolation }))
        const namespaces = ['default', 'a', 'b', 'c']
        for (const one of namespaces.slice(1))
          await tenant.client.create(resources.namespaces, {
            apiVersion: 'v1',
            kind: 'Namespace',
            metadata: { name: one },
          })
        const create = (i: number) =>
          tenant.client.create(resources.pods, pod(`p${i}`, {}), { namespace: namespaces[i % 4]! }).then(
            () => 'made',
            (error: Error) => error.message,
          )
        await eventually('each namespace has its account', async () => {
          const { items } = await tenant.client.list(resources.serviceaccounts)
          return namespaces.every((one) => items.some(({ metadata }) => metadata.namespace === one))
        })
        const responses = await Promise.all(Array.from({ length: 50 }, (_, i) => create(i)))
        assert.equal(responses.filter((one) => one === 'made').length, 20)
        assert.match(
          responses.find((one) => one !== 'made')!,
          /is forbidden: exceeded quota: tenantry, requested: pods=1, used: pods=20, limited: pods=20$/,
        )
        await cluster.client.patch(
          resources.virtualclusters,
          name,
          { type: 'merge', body: { spec: { isolation: { quota: { pods: 21 } } } } },
          host,
        )
        const { status } = await settled(name, 'Running')
        assert.equal(status!.isolation!.quota!['pods'], '21')
        await eventually('the quota admits one more pod', async () => (await create(100)) === 'made')
        assert.match(await create(101), /used: pods=21, limited: pods=21/)
        const quota = await eventually('the tenant sees the usage', async () => {
          const found = await tenant.client.get(workloads.resourcequotas, 'tenantry', at)
          return found['status'].used.pods === '21' && found
        })
        assert.deepEqual(quota['status'].hard, { pods: '21', 'requests.cpu': '1' })
        assert.equal(quota['status'].used['requests.cpu'], '210m')
        await eventually('the host administrator sees the usage', async () => {
          const now = await cluster.client.get<VirtualCluster>(resources.virtualclusters, name, host)
          return now.status!.used?.['pods'] === '21'
        })
      },
    )
  }

  test('a pod that a tenant marks as finished to free its quota is deleted', async () => {
    await using tenant = closing(await tenantOf('liar', { isolation: { quota: { pods: 1 } } }))
    await tenant.client.create(resources.pods, pod('liar-1', {}), at)
    await eventually('the pod runs', async () => {
      const { status } = (await tenant.client.get(resources.pods, 'liar-1', at)) as KubeObject & { status: KubeObject }
      return status['phase'] === 'Running'
    })
    const status = { type: 'merge', body: { status: { phase: 'Succeeded' } } } as const
    await tenant.client.patch(resources.pods, 'liar-1', status, { ...at, subresource: 'status' })
    await tenant.client.create(resources.pods, pod('liar-2', {}), at)
    await onHost('liar-2')
    await eventually('the host has one', async () => {
      const { items } = await cluster.client.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
      return !items.some((one) => one.metadata.annotations?.['tenantry.dev/name'] === 'liar-1')
    })
  })

  test('sandbox overhead counts against the quota; older pods keep running and get a warning', async () => {
    await cluster.client.create(resources.runtimeclasses, {
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name: 'heavy' },
      handler: 'heavy',
      overhead: { podFixed: { cpu: '250m' } },
    })
    const isolation = { quota: { 'requests.cpu': '1' } }
    await using tenant = closing(await tenantOf('heavy', { isolation }))
    const containers = [{ name: 'c', image: 'busybox', resources: { requests: { cpu: '400m' } } }]
    await tenant.client.create(resources.pods, pod('light', { containers }), at)
    await onHost('light')
    const change = { spec: { isolation: { profile: 'sandboxed', runtimeClass: 'heavy' } } }
    await cluster.client.patch(resources.virtualclusters, 'heavy', { type: 'merge', body: change }, host)
    await settled('heavy', 'Running')
    // 650m are used, because the running pod is charged as if it were created now.
    await assert.rejects(
      tenant.client.create(resources.pods, pod('second', { containers }), at),
      /requested: requests.cpu=650m, used: requests.cpu=650m, limited: requests.cpu=1$/,
    )
    const events = await eventually('the tenant gets an Outdated event', async () => {
      const { items } = await tenant.client.list(resources.events, { ...at })
      return items.some(({ reason, message }) => reason === 'Outdated' && /runtime class heavy/.test(message as string))
    })
    assert.ok(events)
    await eventually('the host administrator sees the count', async () => {
      const now = await cluster.client.get<VirtualCluster>(resources.virtualclusters, 'heavy', host)
      return now.status!.outdatedPods === 1
    })
    assert.ok(await onHost('light'))
  })

  test('a profile that needs further settings names them', async () => {
    const object = {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'VirtualCluster',
      metadata: { name: 'unsaid' },
      spec: { isolation: { profile: 'sandboxed' } },
    }
    await cluster.client.create(resources.virtualclusters, object, host)
    const { status } = await settled('unsaid', 'Failed')
    assert.match(status!.conditions!.find(({ type }) => type === 'Ready')!.message, /needs a runtimeClass/)
  })
})

const closing = (client: HttpsClient) => ({ client, [Symbol.asyncDispose]: () => client.close() })

function pod(name: string, spec: object): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { containers: [{ name: 'c', image: 'busybox' }], ...spec },
  }
}
