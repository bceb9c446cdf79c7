/** A virtual cluster that runs pods both on the host and on its own nodes. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { silentLog } from '../../src/cluster/log.ts'
import { ControllerEngine } from '../../src/controllers/engine.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { joiningNodes } from '../../src/controllers/controller-sets.ts'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type HostCluster,
  type KubeObject,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { at, podOf } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

const HOME = {
  nodeSelector: { 'tenantry.dev/nodes': 'own' },
  tolerations: [{ key: 'tenantry.dev/nodes', operator: 'Exists' }],
}

suite('nodes of the host and others', () => {
  let host: HostCluster
  let tenant: TestVirtualCluster
  /** The host node that runs pods, and another one whose name the joining machine also has. */
  let [used, taken] = ['node-1', 'node-2']
  const engine = new ControllerEngine({ log: silentLog })
  before(async () => {
    host = await createCluster({ nodes: 2 })
    tenant = await createVirtualCluster({ host, name: 'team-a', nodes: 'mixed', isolation: { quota: { pods: '4' } } })
    await eventually('pods have an account', () => tenant.client.get(resources.serviceaccounts, 'default', at))
  })
  after(async () => {
    await engine.close()
    await tenant?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
  })

  const create = (pod: KubeObject) => tenant.client.create(resources.pods, pod, at)
  const runs = (name: string) =>
    eventually(`${name} runs`, async () => {
      const pod = await tenant.client.get(resources.pods, name, at)
      return pod['status'].phase === 'Running' && pod
    })
  const onHost = async () =>
    (await host.client.list(resources.pods)).items
      .map(({ metadata }) => metadata.annotations!['tenantry.dev/name']!)
      .sort()

  test('pods select their nodes, and run on the host by default', async () => {
    await create(podOf('shared'))
    await create(podOf('home', HOME))
    if ((await runs('shared'))['spec'].nodeName !== used) [used, taken] = [taken, used]
    const { items } = await tenant.client.list(resources.nodes)
    engine.add({ id: 'joined', client: tenant.client }, joiningNodes(1, items))
    assert.equal((await runs('home'))['spec'].nodeName, taken)
    const { metadata, spec } = await tenant.client.get(resources.nodes, taken)
    assert.equal(metadata.labels!['tenantry.dev/nodes'], 'own')
    assert.deepEqual(spec.taints, [{ key: 'tenantry.dev/nodes', value: 'own', effect: 'NoSchedule' }])
    assert.deepEqual(await onHost(), ['shared'])
  })

  test("the host's restrictions and quota do not apply to pods on the tenant's own nodes", async () => {
    const containers = [{ name: 'c', image: 'registry.example/c:1', securityContext: { privileged: true } }]
    await assert.rejects(create(podOf('rude', { containers })), /violates PodSecurity/)
    for (const name of ['free', 'freer', 'freest', 'last']) await create(podOf(name, { ...HOME, containers }))
    await runs('last')
    assert.deepEqual(await onHost(), ['shared'])
    // A binding cannot put the pod there either.
    await create(podOf('sly', { ...HOME, containers, schedulerName: 'mine' }))
    const binding = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: 'sly' },
      target: { kind: 'Node', name: used },
    }
    await tenant.client.create(resources.pods, binding, { ...at, name: 'sly', subresource: 'binding' })
    await create(podOf('after'))
    assert.equal(
      (await runs('after'))['spec'].nodeName,
      used,
      'the other one would be taken for the one that has joined',
    )
    assert.deepEqual(await onHost(), ['after', 'shared'])
  })

  test('a DaemonSet for all has pods on both', async () => {
    const labels = { app: 'agent' }
    const { containers } = podOf('x')['spec']
    const template = { metadata: { labels }, spec: { containers, tolerations: [{ operator: 'Exists' }] } }
    const set = {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'agent' },
      spec: { selector: { matchLabels: labels }, template },
    }
    await tenant.client.create(workloads.daemonsets, set, at)
    await eventually('both DaemonSet pods are ready', async () => {
      const { status } = await tenant.client.get(workloads.daemonsets, 'agent', at)
      return status?.desiredNumberScheduled === 2 && status.numberReady === 2
    })
    assert.equal((await onHost()).length, 3)
  })

  test("a Service routes to the endpoints on the client's side", async () => {
    const labels = { app: 'web' }
    await tenant.client.create(
      resources.services,
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'web' },
        spec: { selector: labels, ports: [{ port: 80 }] },
      },
      at,
    )
    await create(podOf('web-shared', {}, { labels }))
    await create(podOf('web-home', HOME, { labels }))
    await Promise.all(['web-shared', 'web-home'].map(runs))
    const slices = await eventually('both pods are in an EndpointSlice', async () => {
      const { items } = await tenant.client.list(resources.endpointslices, {
        ...at,
        labelSelector: 'kubernetes.io/service-name=web',
      })
      return items.length === 2 && items.every((one) => one['endpoints'].length === 1) && items
    })
    const routed = slices.map(({ metadata, endpoints }) => [
      endpoints[0].targetRef.name,
      metadata.labels!['service.kubernetes.io/headless'],
    ])
    assert.deepEqual(Object.fromEntries(routed), { 'web-home': undefined, 'web-shared': '' })
  })

  test('no machine joins under a name that the host has', async () => {
    const reviews = {
      group: 'authorization.k8s.io',
      version: 'v1',
      resource: 'subjectaccessreviews',
      kind: 'SubjectAccessReview',
      namespaced: false,
    }
    const requestsOf = async (node: string) => {
      const spec = {
        user: `system:node:${node}`,
        groups: ['system:nodes'],
        resourceAttributes: { verb: 'create', resource: 'pods' },
      }
      const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', metadata: {}, spec }
      return (await tenant.client.create(reviews, review))['status'] as { allowed: boolean; reason?: string }
    }
    assert.equal((await requestsOf(taken)).allowed, true)
    const { allowed, reason } = await requestsOf(used)
    assert.equal(allowed, false)
    assert.match(reason!, /^node: the host cluster already has a node 'node-\d': join under another name$/)
  })

  test('an address that the tenant wrote is never dialled', async () => {
    const [api, only] = ['/api/v1', /reachable only through the tunnel of its node/]
    for (const path of [
      `nodes/${taken}/proxy/healthz`,
      `nodes/${taken}:80/proxy/`,
      'namespaces/default/pods/web-home/proxy/',
    ])
      await assert.rejects(tenant.client.raw('GET', `${api}/${path}`), only)
    await assert.rejects(
      tenant.client.raw('GET', `${api}/nodes/${used}/proxy/healthz`),
      /nodes of the host cannot be reached/,
    )
  })

  test('claims have their volumes on the host', async () => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
    await create(podOf('keeper', { ...HOME, volumes }))
    await eventually('the pod reports why it is unschedulable', async () => {
      const { status } = await tenant.client.get(resources.pods, 'keeper', at)
      return status.conditions?.some(({ message = '' }: KubeObject) =>
        /whose volumes are only available on the host's nodes/.test(message as string),
      )
    })
  })

  test('a pod is deleted wherever it runs', async () => {
    for (const name of ['home', 'shared']) await tenant.client.delete(resources.pods, name, at)
    await eventually('the objects are deleted', async () => {
      const { items } = await tenant.client.list(resources.pods, at)
      return (
        items.every(({ metadata }) => !['home', 'shared'].includes(metadata.name!)) &&
        !(await onHost()).includes('shared')
      )
    })
  })
})
