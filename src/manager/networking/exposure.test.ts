import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { createCluster, resources, type HostCluster, type KubeObject } from '../../index.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { expose, ExposeError, type Expose } from './exposure.ts'
import { ControlPlaneServices } from './host-services.ts'

const at = { namespace: 'outside' }

suite('expose', () => {
  let host: HostCluster
  let services: ControlPlaneServices
  before(async () => {
    host = await createCluster({ nodes: 1 })
    await host.client.create(resources.namespaces, {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: at.namespace },
    })
    services = new ControlPlaneServices(host.client, ['10.244.0.5'])
    await services.ready()
  })
  after(() => host[Symbol.asyncDispose]())

  const exposeCluster = async (name: string, requested?: Expose) => {
    const owner = { ...at, name, uid: `uid-of-${name}` }
    return expose(host.client, owner, await services.ensure(owner, 'api'), requested)
  }
  const service = async (name: string) => (await host.client.get(resources.services, name, at)) as KubeObject
  /** Waits until the cache shows what was written. */
  const settled = (name: string) =>
    eventually('the cache has it', async () => {
      const now = await service(name)
      const { service: cached } = await services.ensure({ ...at, name }, 'api')
      return cached.metadata.resourceVersion === now.metadata.resourceVersion
    })

  test('expose reports an annotation that the host cannot decode as an ExposeError', async (t) => {
    const loadBalancer = { annotations: { 'example.com/note': 'a\x7f' } }
    // The client in this process passes objects without encoding them.
    const client = new HttpsClient(parseKubeconfig(host.kubeconfig))
    t.after(() => client.close())
    const owner = { ...at, name: 'control', uid: 'uid-of-control' }
    await assert.rejects(expose(client, owner, await services.ensure(owner, 'api'), { loadBalancer }), ExposeError)
  })

  test('expose uses the address of a load balancer as the endpoint once it is assigned', async () => {
    const requested = {
      loadBalancer: {
        class: 'example.com/lb',
        annotations: { 'example.com/size': 'small' },
        sourceRanges: ['192.0.2.0/24'],
      },
    }
    const first = await exposeCluster('lb', requested)
    assert.equal(first?.reason, 'Waiting')
    const now = await service('lb')
    assert.equal(now['spec'].type, 'LoadBalancer')
    assert.equal(now['spec'].loadBalancerClass, 'example.com/lb')
    assert.equal(now.metadata.annotations!['example.com/size'], 'small')
    const status = { loadBalancer: { ingress: [{ ip: '198.51.100.7' }] } }
    await host.client.patch(
      resources.services,
      'lb',
      { type: 'merge', body: { status } },
      { ...at, subresource: 'status' },
    )
    await settled('lb')
    assert.deepEqual(await exposeCluster('lb', requested), {
      endpoint: 'https://198.51.100.7:443',
      names: ['198.51.100.7'],
      reason: 'Reachable',
      message: 'the API server is exposed at https://198.51.100.7:443',
    })

    assert.equal(await exposeCluster('lb'), undefined)
    const { spec, metadata } = (await service('lb')) as KubeObject & { spec: Record<string, unknown> }
    assert.equal(spec['type'], 'ClusterIP')
    assert.equal(spec['clusterIP'], now['spec'].clusterIP, 'pods keep their address for the API')
    assert.equal(metadata.annotations!['example.com/size'], undefined)
  })

  test("expose uses a node's address or the configured host for a node port", async () => {
    const addresses = [
      { type: 'InternalIP', address: '10.0.0.4' },
      { type: 'ExternalIP', address: '203.0.113.4' },
    ]
    const status = { addresses, conditions: [{ type: 'Ready', status: 'True' }] }
    await host.client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'edge' } })
    await host.client.patch(resources.nodes, 'edge', { type: 'merge', body: { status } }, { subresource: 'status' })
    const found = await exposeCluster('np', { nodePort: { port: 30_443 } })
    assert.equal(found?.endpoint, 'https://203.0.113.4:30443')
    await settled('np')
    const named = await exposeCluster('np', {
      nodePort: { port: 30_443, host: 'nodes.example' },
      names: ['also.example'],
    })
    assert.deepEqual(
      [named?.endpoint, named?.names],
      ['https://nodes.example:30443', ['also.example', 'nodes.example']],
    )
  })

  test('expose creates a passthrough Ingress, and deletes it when the field is removed', async () => {
    const found = await exposeCluster('ing', { ingress: { host: 'ing.example', class: 'nginx' } })
    assert.equal(found?.endpoint, 'https://ing.example:443')
    const ingress = await host.client.get(resources.ingresses, 'ing', at)
    assert.equal(ingress['spec'].rules[0].http.paths[0].backend.service.name, 'ing')
    assert.equal(ingress.metadata.annotations!['nginx.ingress.kubernetes.io/ssl-passthrough'], 'true')
    await settled('ing')
    await exposeCluster('ing', { nodePort: {} })
    await assert.rejects(host.client.get(resources.ingresses, 'ing', at), /not found/)
  })

  test('expose gives a load balancer on another port its own Service, and removes it again', async () => {
    const requested = { loadBalancer: { port: 6443 } }
    await exposeCluster('k3s', { loadBalancer: {} })
    await settled('k3s')
    const waiting = await exposeCluster('k3s', requested)
    assert.equal(waiting?.service, 'k3s-lb')
    assert.match(waiting.message, /port 6443 is taken, set spec\.expose\.loadBalancer\.port/)
    const summarize = async (name: string) => {
      const { spec } = await service(name)
      return [spec.type, ...spec.ports.map(({ port }: { port: number }) => port)]
    }
    assert.deepEqual(await summarize('k3s'), ['ClusterIP', 443])
    assert.deepEqual(await summarize('k3s-lb'), ['LoadBalancer', 6443])
    const body = { status: { loadBalancer: { ingress: [{ ip: '198.51.100.8' }] } } }
    await host.client.patch(resources.services, 'k3s-lb', { type: 'merge', body }, { ...at, subresource: 'status' })
    await settled('k3s')
    assert.equal((await exposeCluster('k3s', requested))?.endpoint, 'https://198.51.100.8:6443')
    await exposeCluster('k3s')
    await assert.rejects(service('k3s-lb'), /not found/)
  })

  test('expose uses the load balancer class that the host assigns on creation only', async () => {
    const admit = (resource: string, kind: string, spec: object) =>
      host.client.create(
        { group: 'admissionregistration.k8s.io', version: 'v1', resource, kind, namespaced: false },
        { metadata: { name: 'default-class' }, spec },
      )
    await admit('mutatingadmissionpolicies', 'MutatingAdmissionPolicy', {
      reinvocationPolicy: 'Never',
      matchConstraints: {
        resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['services'], operations: ['CREATE'] }],
      },
      matchConditions: [{ name: 'balancers', expression: "object.spec.type == 'LoadBalancer'" }],
      mutations: [
        {
          patchType: 'JSONPatch',
          jsonPatch: {
            expression: "[JSONPatch{op: 'add', path: '/spec/loadBalancerClass', value: 'example.com/nlb'}]",
          },
        },
      ],
    })
    await admit('mutatingadmissionpolicybindings', 'MutatingAdmissionPolicyBinding', { policyName: 'default-class' })
    await eventually('the policy is in force', async () => {
      const trial = { metadata: { name: 'trial' }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } }
      return (await host.client.create(resources.services, trial, { ...at, dryRun: true }))['spec'].loadBalancerClass
    })
    for (const loadBalancer of [{}, { sourceRanges: ['192.0.2.0/24'] }]) {
      await exposeCluster('aws', { loadBalancer })
      assert.equal((await service('aws'))['spec'].loadBalancerClass, 'example.com/nlb')
      await settled('aws')
    }
    await exposeCluster('aws')
    assert.equal((await service('aws'))['spec'].type, 'ClusterIP')
  })

  test('expose writes an Ingress from which OpenShift creates a passthrough Route', async () => {
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
    await host.client.create(resources.customresourcedefinitions, {
      metadata: { name: 'routes.route.openshift.io' },
      spec: { group: 'route.openshift.io', scope: 'Namespaced', names: { plural: 'routes', kind: 'Route' }, versions },
    })
    await eventually('the host serves routes', () => host.client.raw('GET', '/apis/route.openshift.io'))
    await exposeCluster('ocp', { ingress: { host: 'ocp.example' } })
    const { metadata, spec } = await host.client.get(resources.ingresses, 'ocp', at)
    assert.equal(metadata.annotations!['route.openshift.io/termination'], 'passthrough')
    const [{ path, pathType }] = spec.rules[0].http.paths
    assert.deepEqual([path, pathType, spec.tls], [undefined, 'ImplementationSpecific', undefined])
  })

  test('expose leaves an unrelated Ingress unchanged', async () => {
    const theirs = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'web' },
      spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
    }
    await host.client.create(resources.ingresses, theirs, at)
    await assert.rejects(exposeCluster('web', { ingress: { host: 'web.example' } }), ExposeError)
    assert.deepEqual((await host.client.get(resources.ingresses, 'web', at))['spec'], theirs.spec)
  })

  test('expose rejects contradictory settings and those that the host does not support', async () => {
    await assert.rejects(
      exposeCluster('gw', { gateway: { host: 'gw.example', name: 'edge' } }),
      /the host has no TLSRoute/,
    )
    await assert.rejects(
      exposeCluster('two', { nodePort: {}, loadBalancer: {} }),
      /loadBalancer and nodePort are mutually exclusive/,
    )
  })
})
