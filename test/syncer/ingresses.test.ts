/** Tenant Ingresses on the host, with the classes that the host administrator offers. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type HostCluster,
  type KubeObject,
  type Resource,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const ingressClass = (name: string, metadata: object = {}): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name, ...metadata },
  spec: { controller: `example.com/${name}` },
})
const ingress = (name: string, host: string, spec: object = {}, metadata: object = {}): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name, ...metadata },
  spec: {
    rules: [
      {
        host,
        http: {
          paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
        },
      },
    ],
    ...spec,
  },
})

for (const placement of ['namespaces', 'single'] as const) {
  suite(`ingresses, placement ${placement}`, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    let other: TestVirtualCluster
    before(async () => {
      const annotations = ['nginx.ingress.kubernetes.io/auth-secret']
      host = await createCluster({ nodes: 0, rules: { ingressClasses: ['web*'], exclusiveHosts: true, annotations } })
      await host.client.create(
        resources.ingressclasses,
        ingressClass('web', { annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } }),
      )
      await host.client.create(resources.ingressclasses, ingressClass('internal'))
      tenant = await createVirtualCluster({ host, name: 'acme', placement })
      other = await createVirtualCluster({ host, name: 'other', placement })
    })
    after(async () => {
      await other[Symbol.asyncDispose]()
      await tenant[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    })

    async function findHostObject(name: string, resource: Resource = resources.ingresses, of = tenant) {
      const selector = `tenantry.dev/cluster-uid=${of.object.metadata.annotations!['tenantry.dev/state'] ?? of.object.metadata.uid!}`
      const { items } = await host.client.list(resource, { labelSelector: selector })
      return items.find(({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === name)
    }
    const waitForEvent = (of: TestVirtualCluster, about: string, what: string) =>
      eventually(`an event about ${about}: ${what}`, async () => {
        const { items } = await of.client.list(resources.events, at)
        return items.some((event) => event['involvedObject'].name === about && event['message'].includes(what))
      })

    test('offered IngressClasses are mirrored, including the default', async () => {
      const names = async (): Promise<string> =>
        (await tenant.client.list(resources.ingressclasses)).items.map(({ metadata }) => metadata.name!).join()
      await eventually('the class', async () => (await names()) === 'web')
      await host.client.create(resources.ingressclasses, ingressClass('web-2'))
      await eventually('another one', async () => (await names()) === 'web,web-2')
      await host.client.delete(resources.ingressclasses, 'web-2')
      await eventually('only the first Ingress remains', async () => (await names()) === 'web')
    })

    test('an Ingress gets host names for its references, and the load balancer’s address comes back', async () => {
      await tenant.client.create(
        resources.services,
        { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } },
        at,
      )
      const annotations = { 'nginx.ingress.kubernetes.io/auth-secret': 'users' }
      const tls = [{ hosts: ['shop.example'], secretName: 'cert' }]
      const created = await tenant.client.create(
        resources.ingresses,
        ingress('shop', 'shop.example', { tls }, { annotations }),
        at,
      )
      assert.equal(created['spec'].ingressClassName, 'web')
      for (const name of ['cert', 'users'])
        await tenant.client.create(
          resources.secrets,
          { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data: {} },
          at,
        )
      const hostObject = await eventually('the Ingress', () => findHostObject('shop'))
      const [cert, users] = await Promise.all(
        ['cert', 'users'].map((name) =>
          eventually(`the Secret ${name}`, () => findHostObject(name, resources.secrets)),
        ),
      )
      const service = await eventually('the Service', () => findHostObject('web', resources.services))
      assert.equal(hostObject['spec'].tls[0].secretName, cert!.metadata.name)
      assert.equal(hostObject.metadata.annotations!['nginx.ingress.kubernetes.io/auth-secret'], users!.metadata.name)
      assert.equal(hostObject['spec'].rules[0].http.paths[0].backend.service.name, service.metadata.name)
      const status = { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } }
      await host.client.patch(
        resources.ingresses,
        hostObject.metadata.name!,
        { type: 'merge', body: { status } },
        { namespace: hostObject.metadata.namespace!, subresource: 'status' },
      )
      await eventually('the address', async () => {
        const { status: own } = await tenant.client.get(resources.ingresses, 'shop', at)
        return (own as KubeObject['status']).loadBalancer.ingress?.[0].ip === '192.0.2.7'
      })
      const event = {
        apiVersion: 'v1',
        kind: 'Event',
        metadata: { name: 'e', namespace: hostObject.metadata.namespace! },
        involvedObject: {
          kind: 'Ingress',
          name: hostObject.metadata.name!,
          namespace: hostObject.metadata.namespace!,
          uid: hostObject.metadata.uid!,
        },
        reason: 'Sync',
        message: `Scheduled for ${hostObject.metadata.namespace!}/${hostObject.metadata.name!}`,
        type: 'Normal',
      }
      await host.client.create(resources.events, event, { namespace: hostObject.metadata.namespace! })
      await waitForEvent(tenant, 'shop', 'Scheduled for default/shop')
    })

    test('a host name belongs to its first user', async () => {
      await other.client.create(resources.ingresses, ingress('thief', '*.example', { ingressClassName: 'web' }), at)
      await waitForEvent(other, 'thief', 'the host name *.example is already in use on the host cluster')
      assert.equal(await findHostObject('thief', resources.ingresses, other), undefined)
      await tenant.client.delete(resources.ingresses, 'shop', at)
      await eventually('the released host name is synced for the other tenant', () =>
        findHostObject('thief', resources.ingresses, other),
      )
    })

    test('an Ingress of the tenant’s own class, or of a class that is not offered, is not synced', async () => {
      await tenant.client.create(
        resources.ingresses,
        ingress('inner', 'inner.test', { ingressClassName: 'internal' }),
        at,
      )
      await waitForEvent(
        tenant,
        'inner',
        'spec.ingressClassName is internal, which the host administrator does not offer; offered: web',
      )
      await tenant.client.create(resources.ingressclasses, ingressClass('own'))
      await tenant.client.create(resources.ingresses, ingress('served', 'served.test', { ingressClassName: 'own' }), at)
      await tenant.client.create(resources.ingresses, ingress('moving', 'moving.test'), at)
      await eventually('the Ingress is on the host', () => findHostObject('moving'))
      await tenant.client.patch(
        resources.ingresses,
        'moving',
        { type: 'merge', body: { spec: { ingressClassName: 'own' } } },
        at,
      )
      await eventually('the host has it no more', async () => (await findHostObject('moving')) === undefined)
      const { items } = await tenant.client.list(resources.events, at)
      assert.ok(items.every((event) => !['served', 'moving'].includes(event['involvedObject'].name)))
    })
  })
}
