/** Other host and foreign resources that tenants must not route to, take over or use. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { resources, type KubeObject, type Resource } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { at, pod, World } from './world.ts'

const service = (name: string, spec: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { ports: [{ port: 80 }], ...spec },
})
const slice = (name: string, address: string): KubeObject => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name, labels: { 'kubernetes.io/service-name': 'out' } },
  addressType: address.includes(':') ? 'IPv6' : 'IPv4',
  ports: [{ port: 80 }],
  endpoints: [{ addresses: [address] }],
})
const claim = (name: string, spec: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
})
const ingress = (name: string, spec: object): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name },
  spec: {
    rules: [
      {
        host: 'x.example',
        http: {
          paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'out', port: { number: 80 } } } }],
        },
      },
    ],
    ...spec,
  },
})

suite('objects of tenants', () => {
  let world: World
  before(async () => {
    world = await World.start({}, { rules: { endpoints: ['192.0.2.0/24'] } })
    await world.tenant.client.create(resources.services, service('out'), at)
    await world.runs(world.other, 'theirs')
  })
  after(() => world[Symbol.asyncDispose]())

  suite('do not route to addresses inside the host cluster', () => {
    /** No request is sent to these addresses. They are only compared with the host's objects. */
    const ADDRESSES: Readonly<
      Record<string, readonly [address: (world: World) => string | Promise<string>, message: RegExp]>
    > = {
      'a pod of another tenant': [
        ({ other }) =>
          eventually('the Service has an address', async () => {
            const { status } = (await other.client.get(resources.pods, 'theirs', at)) as KubeObject & {
              status: KubeObject
            }
            return status['podIP'] as string | undefined
          }),
        /it belongs to a pod outside this virtual cluster$/,
      ],
      'a node': [
        async ({ host }) => {
          const { items } = await host.client.list(resources.nodes)
          return items[0]!['status'].addresses.find(({ type }: { type: string }) => type === 'InternalIP').address
        },
        /it belongs to a node or API server of the host cluster$/,
      ],
      'a Service of the host': [() => '10.96.0.1', /it is in the Service CIDR of the host cluster$/],
      'what the operator has not allowed': [
        () => '203.0.113.9',
        /the host administrator allows only your own pods and addresses in/,
      ],
    }
    for (const [what, [address, pattern]] of Object.entries(ADDRESSES))
      test(what, async () => {
        await world.tenant.client.create(resources.endpointslices, slice('out-1', await address(world)), at)
        const { message } = (await world.waitForEvent('out-1', pattern)) as KubeObject & { message: string }
        assert.match(message, /is not synced to the host/)
        const hostObject = await world.getHostObject(resources.endpointslices, 'out-1').catch(() => undefined)
        assert.deepEqual(hostObject?.['endpoints'] ?? [], [])
        await world.tenant.client.delete(resources.endpointslices, 'out-1', at)
        await world.tenant.client.deleteCollection(resources.events, at)
      })
  })

  suite('get nothing that is not offered', () => {
    const KEPT: Readonly<Record<string, readonly [resource: Resource, object: KubeObject, message: RegExp]>> = {
      'an ingress class of the host': [
        resources.ingresses,
        ingress('web', { ingressClassName: 'public' }),
        /ingressClassName|ingress class/,
      ],
      'no ingress class at all': [resources.ingresses, ingress('web-2', {}), /ingress ?class/i],
      'a storage class of the host': [
        resources.persistentvolumeclaims,
        claim('fast', { storageClassName: 'secret' }),
        /storage class|storageClassName/,
      ],
      'a volume of others by its name': [
        resources.persistentvolumeclaims,
        claim('theirs', { volumeName: 'pvc-1', storageClassName: '' }),
        /volumeName|volume/,
      ],
      'a node that is not there': [
        resources.pods,
        pod('there', { nodeName: 'control-plane' }),
        /spec\.nodeName is control-plane, which is not a node of the host/,
      ],
    }
    for (const [what, [resource, object, message]] of Object.entries(KEPT))
      test(what, () => world.assertNotSynced(resource, object, message))
  })

  suite('have names that are names', () => {
    for (const name of [
      '../x',
      'a/b',
      '..',
      'A',
      'a_b',
      'a b',
      '-a',
      'a-',
      'a..b',
      'x'.repeat(254),
      'ä',
      'a\n',
      '%2e%2e',
    ])
      test(JSON.stringify(name.slice(0, 20)), () =>
        world.assertRejected(
          () =>
            world.tenant.client.create(
              resources.configmaps,
              { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } },
              at,
            ),
          /^422 .*metadata\.name: Invalid value/,
        ),
      )
    for (const name of ['kube:system', 'Default', 'a.b', 'n'.repeat(64)])
      test(`a namespace ${name.slice(0, 20)}`, () =>
        world.assertRejected(
          () =>
            world.tenant.client.create(resources.namespaces, {
              apiVersion: 'v1',
              kind: 'Namespace',
              metadata: { name },
            }),
          /^422 .*metadata\.name: Invalid value/,
        ))
  })
})
