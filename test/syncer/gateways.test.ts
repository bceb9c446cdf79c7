/** The Gateway API of the host in virtual clusters: Gateways of offered classes, routes to them and to the host's own. */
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
import { gatewayResource, installGatewayApi, type GatewayKind } from '../support/gateway-api.ts'

const at = { namespace: 'default' }
// As hosts have them that were set up some time ago.
const versions = { TLSRoute: 'v1alpha2', BackendTLSPolicy: 'v1alpha3', ReferenceGrant: 'v1beta1' }
const of = (kind: GatewayKind): Resource =>
  gatewayResource(kind, (versions as Partial<Record<GatewayKind, string>>)[kind])
const object = (kind: GatewayKind, name: string, spec: object): KubeObject => ({
  apiVersion: `gateway.networking.k8s.io/${of(kind).version}`,
  kind,
  metadata: { name },
  spec,
})

const mirrored = { resource: 'gateways.gateway.networking.k8s.io', kind: 'Gateway', version: 'v1', namespace: 'infra' }

for (const placement of ['namespaces', 'single'] as const) {
  suite(`gateways, placement ${placement}`, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    before(async () => {
      host = await createCluster({
        nodes: 0,
        rules: {
          gatewayClasses: ['shared'],
          gateways: ['infra/public', 'hidden/inner'],
          exclusiveHosts: true,
          fromHost: [mirrored, { ...mirrored, to: 'edge' }, { ...mirrored, namespace: 'hidden', to: 'shown' }],
        },
      })
      await installGatewayApi(host.client, versions)
      await host.client.create(
        of('GatewayClass'),
        object('GatewayClass', 'shared', { controllerName: 'example.com/one' }),
      )
      tenant = await createVirtualCluster({ host, name: 'acme', placement })
      for (const kind of ['Gateway', 'HTTPRoute', 'TLSRoute', 'BackendTLSPolicy', 'ReferenceGrant'] as const)
        await eventually(`the tenant has ${kind}`, () => tenant.client.list(of(kind)))
      await eventually('the class appears', () => tenant.client.get(of('GatewayClass'), 'shared'))
    })
    after(async () => {
      await tenant[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    })

    const create = (kind: GatewayKind, name: string, spec: object, namespace = 'default') =>
      tenant.client.create(of(kind), object(kind, name, spec), { namespace })
    async function find(resource: Resource, name: string): Promise<KubeObject | undefined> {
      const { items } = await host.client.list(resource, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
      return items.find(({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === name)
    }
    const waitForHostObject = (resource: Resource, name: string) =>
      eventually(`${name} is on the host`, () => find(resource, name))
    const waitForEvent = (about: string, what: string) =>
      eventually(`an event about ${about}: ${what}`, async () => {
        const { items } = await tenant.client.list(resources.events)
        return items.some((event) => event['involvedObject'].name === about && event['message'].includes(what))
      })
    const report = (resource: Resource, { metadata }: KubeObject, status: object) =>
      host.client.patch(
        resource,
        metadata.name!,
        { type: 'merge', body: { status } },
        { namespace: metadata.namespace!, subresource: 'status' },
      )

    test('a Gateway is synced with its certificate, and gets the host’s address', async () => {
      await tenant.client.create(
        resources.secrets,
        { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'cert' } },
        at,
      )
      const tls = { mode: 'Terminate', certificateRefs: [{ name: 'cert' }] }
      const listeners = [
        { name: 'own', port: 443, protocol: 'HTTPS', tls },
        { name: 'all', port: 80, protocol: 'HTTP', allowedRoutes: { namespaces: { from: 'All' } } },
      ]
      await create('Gateway', 'door', { gatewayClassName: 'shared', listeners })
      const hostObject = await waitForHostObject(of('Gateway'), 'door')
      const secret = await waitForHostObject(resources.secrets, 'cert')
      assert.equal(hostObject['spec'].listeners[0].tls.certificateRefs[0].name, secret.metadata.name)
      const condition = {
        type: 'Programmed',
        status: 'True',
        reason: 'Programmed',
        message: `${hostObject.metadata.namespace}/${hostObject.metadata.name} is up`,
        observedGeneration: hostObject.metadata.generation,
      }
      await report(of('Gateway'), hostObject, { addresses: [{ value: '192.0.2.7' }], conditions: [condition] })
      const status = await eventually('the address', async () => {
        const now = (await tenant.client.get(of('Gateway'), 'door', at))['status'] as KubeObject['status']
        return now?.addresses !== undefined && now
      })
      assert.deepEqual([status.addresses[0].value, status.conditions[0].message], ['192.0.2.7', 'default/door is up'])
    })

    test("a route to a Gateway gets translated Service names and its parent's status", async () => {
      const web = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
      await tenant.client.create(resources.services, web, at)
      const mirror = { type: 'RequestMirror', requestMirror: { backendRef: { name: 'web', port: 80 } } }
      const rules = [{ backendRefs: [{ name: 'web', port: 80 }], filters: [mirror] }]
      await create('HTTPRoute', 'shop', { parentRefs: [{ name: 'door' }], hostnames: ['shop.example'], rules })
      const hostObject = await waitForHostObject(of('HTTPRoute'), 'shop')
      const [service, gateway] = [
        await waitForHostObject(resources.services, 'web'),
        await waitForHostObject(of('Gateway'), 'door'),
      ]
      const [rule] = hostObject['spec'].rules
      assert.equal(rule.backendRefs[0].name, service.metadata.name)
      assert.equal(rule.filters[0].requestMirror.backendRef.name, service.metadata.name)
      assert.equal(hostObject['spec'].parentRefs[0].name, gateway.metadata.name)
      const accepted = { type: 'Accepted', status: 'True', reason: 'Accepted', message: '' }
      const parents = [
        { parentRef: hostObject['spec'].parentRefs[0], controllerName: 'example.com/one', conditions: [accepted] },
      ]
      await report(of('HTTPRoute'), hostObject, { parents })
      const status = await eventually('the parent’s status is copied', async () => {
        const now = (await tenant.client.get(of('HTTPRoute'), 'shop', at))['status'] as KubeObject['status']
        return now?.parents?.length === 1 && now
      })
      assert.deepEqual(status.parents[0].parentRef, { name: 'door' })
    })

    test("a BackendTLSPolicy is synced with its Service and CA, and its status has only the tenant's Gateways", async () => {
      await tenant.client.create(resources.configmaps, { metadata: { name: 'ca' }, data: { 'ca.crt': 'PEM' } }, at)
      const validation = {
        hostname: 'web.default.svc',
        caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }],
      }
      const targetRefs = [{ group: '', kind: 'Service', name: 'web', sectionName: 'https' }]
      await create('BackendTLSPolicy', 'web', { targetRefs, validation, options: { 'example.com/ciphers': 'all' } })
      const policy = await waitForHostObject(of('BackendTLSPolicy'), 'web')
      const [service, ca, gateway] = await Promise.all([
        waitForHostObject(resources.services, 'web'),
        waitForHostObject(resources.configmaps, 'ca'),
        waitForHostObject(of('Gateway'), 'door'),
      ])
      assert.deepEqual(policy['spec'], {
        targetRefs: [{ ...targetRefs[0], name: service.metadata.name }],
        validation: { ...validation, caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: ca.metadata.name }] },
      })
      await waitForEvent('web', 'spec.options is not synced')
      const ancestors = [
        gateway.metadata,
        { namespace: 'infra', name: 'public' },
        { namespace: 'other', name: 'door' },
      ].map(({ namespace, name }) => ({
        ancestorRef: { namespace, name },
        controllerName: 'example.com/one',
        conditions: [],
      }))
      await report(of('BackendTLSPolicy'), policy, { ancestors })
      const copied = await eventually(
        'the status',
        async () => (await tenant.client.get(of('BackendTLSPolicy'), 'web', at))['status'],
      )
      assert.deepEqual(
        copied.ancestors.map(({ ancestorRef }) => ancestorRef),
        [
          { namespace: 'default', name: 'door' },
          { namespace: 'infra', name: 'public' },
        ],
      )
    })

    test("the status of a BackendTLSPolicy has the tenant's namespaces", async () => {
      const gatewaySpec = { gatewayClassName: 'shared', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] }
      await host.client.create(resources.namespaces, { metadata: { name: 'hidden' } })
      await tenant.client.create(resources.namespaces, { metadata: { name: 'shown' } })
      await host.client.create(of('Gateway'), object('Gateway', 'inner', gatewaySpec), { namespace: 'hidden' })
      await eventually('the mirror', () => tenant.client.get(of('Gateway'), 'inner', { namespace: 'shown' }))
      await create('Gateway', 'far', gatewaySpec, 'kube-public')
      const validation = { hostname: 'a.example', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] }
      await create('BackendTLSPolicy', 'named', {
        targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
        validation,
      })
      const policy = await waitForHostObject(of('BackendTLSPolicy'), 'named')
      const locate = async (resource, name) => {
        const { metadata } = await waitForHostObject(resource, name)
        return `${metadata.namespace}/${metadata.name}`
      }
      const paths = [
        await locate(resources.services, 'web'),
        await locate(resources.configmaps, 'ca'),
        await locate(of('Gateway'), 'far'),
      ]
      const message = `${paths.join(', ')} and hidden/inner in namespace "${policy.metadata.namespace}"`
      const conditions = [{ type: 'Accepted', status: 'False', reason: 'Invalid', message }]
      const ancestorRef = { namespace: 'hidden', name: 'inner' }
      await report(of('BackendTLSPolicy'), policy, { ancestors: [{ ancestorRef, controllerName: 'a/b', conditions }] })
      const [ancestor] = await eventually(
        'the status',
        async () => (await tenant.client.get(of('BackendTLSPolicy'), 'named', at))['status']?.ancestors,
      )
      assert.deepEqual(
        [ancestor.ancestorRef.namespace, ancestor.conditions[0].message],
        ['shown', 'default/web, default/ca, kube-public/far and shown/inner in namespace "default"'],
      )
    })

    test("the status messages of a route and a Gateway have the tenant's names and namespaces", async () => {
      const elsewhere = { namespace: 'shown' }
      const from = ['HTTPRoute', 'Gateway'].map((kind) => ({ group: 'gateway.networking.k8s.io', kind, ...at }))
      const to = ['Service', 'Secret'].map((kind) => ({ group: '', kind }))
      await create('ReferenceGrant', 'shown', { from, to }, 'shown')
      const service = { metadata: { name: 'remote' }, spec: { ports: [{ port: 80 }] } }
      await tenant.client.create(resources.services, service, elsewhere)
      await tenant.client.create(resources.secrets, { metadata: { name: 'key' } }, elsewhere)
      const tls = { certificateRefs: [{ name: 'key', ...elsewhere }] }
      const listeners = [{ name: 'tls', port: 443, protocol: 'HTTPS', tls }]
      await create('Gateway', 'keyed', { gatewayClassName: 'shared', listeners })
      await create('HTTPRoute', 'rejected', {
        parentRefs: [{ name: 'inner', ...elsewhere }],
        hostnames: ['rejected.example'],
        rules: [{ backendRefs: [{ name: 'remote', port: 80, ...elsewhere }] }],
      })
      const { metadata: remote } = await waitForHostObject(resources.services, 'remote')
      const { metadata: key } = await waitForHostObject(resources.secrets, 'key')
      const route = await waitForHostObject(of('HTTPRoute'), 'rejected')
      const describe = (message: string) => [{ type: 'ResolvedRefs', status: 'False', reason: 'Invalid', message }]
      const readStatus = async (kind: GatewayKind, name: string) =>
        (await tenant.client.get(of(kind), name, at))['status']

      const conditions = describe(
        `hidden/inner has a hidden fault in namespace ${route.metadata.namespace}: ${remote.namespace}/${remote.name}, "${remote.name}", ${remote.name}.${remote.namespace}.svc`,
      )
      const parents = [{ parentRef: route['spec'].parentRefs[0], controllerName: 'a/b', conditions }]
      await report(of('HTTPRoute'), route, { parents })
      assert.equal(
        await eventually(
          'the route',
          async () => (await readStatus('HTTPRoute', 'rejected')).parents[0].conditions[0].message,
        ),
        'shown/inner has a hidden fault in namespace default: shown/remote, "remote", remote.shown.svc',
      )
      await report(of('Gateway'), await waitForHostObject(of('Gateway'), 'keyed'), {
        listeners: [{ name: 'tls', attachedRoutes: 0, conditions: describe(`${key.namespace}/${key.name} is empty`) }],
      })
      assert.equal(
        await eventually(
          'the Gateway',
          async () => (await readStatus('Gateway', 'keyed')).listeners[0].conditions[0].message,
        ),
        'shown/key is empty',
      )
    })

    test("a BackendTLSPolicy cannot target another tenant's Service or another kind", async () => {
      const validation = { hostname: 'a.example', wellKnownCACertificates: 'System' }
      await create('BackendTLSPolicy', 'foreign', {
        targetRefs: [{ group: '', kind: 'Service', name: 'theirs' }],
        validation,
      })
      assert.notEqual((await waitForHostObject(of('BackendTLSPolicy'), 'foreign'))['spec'].targetRefs[0].name, 'theirs')
      const target = { group: 'example.com', kind: 'Backend', name: 'theirs', namespace: 'other' }
      await create('BackendTLSPolicy', 'wide', { targetRefs: [target], validation })
      await waitForEvent('wide', 'spec.targetRefs[0].kind is "Backend", but only a Service can be the target')
      await waitForEvent('wide', 'spec.targetRefs[0].namespace is not supported')
      assert.equal(await find(of('BackendTLSPolicy'), 'wide'), undefined)
    })

    test('a route in another namespace needs a listener that allows it, and a ReferenceGrant for its Services', async () => {
      await tenant.client.create(resources.namespaces, {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: 'team' },
      })
      const rules = [{ backendRefs: [{ name: 'web', namespace: 'default', port: 80 }] }]
      const parentRefs = [{ name: 'door', namespace: 'default' }]
      await create('HTTPRoute', 'guest', { parentRefs, hostnames: ['guest.example'], rules }, 'team')
      await waitForEvent(
        'guest',
        'no ReferenceGrant in namespace default allows a HTTPRoute in team to refer to Service web',
      )
      const before = await waitForHostObject(of('HTTPRoute'), 'guest')
      assert.equal(before['spec'].parentRefs[0].sectionName, 'all')
      const service = await waitForHostObject(resources.services, 'web')
      assert.notEqual(before['spec'].rules[0].backendRefs[0].name, service.metadata.name)
      const from = [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'team' }]
      await create('ReferenceGrant', 'let', { from, to: [{ group: '', kind: 'Service', name: 'web' }] })
      await eventually('traffic is routed to the address', async () => {
        const now = await find(of('HTTPRoute'), 'guest')
        return now!['spec'].rules[0].backendRefs[0].name === service.metadata.name
      })
      if (placement === 'namespaces') {
        const grant = await waitForHostObject(of('ReferenceGrant'), 'let')
        assert.equal(grant['spec'].from[0].namespace, before.metadata.namespace)
        assert.equal(grant['spec'].to[0].name, service.metadata.name)
      }
    })

    test('a route attaches to a host Gateway only if the host rules offer it', async () => {
      const route = { hostnames: ['public.example'], rules: [{ backendRefs: [{ name: 'web', port: 443 }] }] }
      await create('TLSRoute', 'public', { parentRefs: [{ name: 'public', namespace: 'infra' }], ...route })
      const hostObject = await waitForHostObject(of('TLSRoute'), 'public')
      assert.deepEqual(
        [hostObject['spec'].parentRefs[0].namespace, hostObject['spec'].parentRefs[0].name],
        ['infra', 'public'],
      )
      await create('TLSRoute', 'secret', { parentRefs: [{ name: 'internal', namespace: 'infra' }], ...route })
      await waitForEvent(
        'secret',
        'there is no Gateway infra/internal, and the host offers none of that name; offered: infra/public',
      )
      await host.client.create(of('HTTPRoute'), object('HTTPRoute', 'bank', { hostnames: ['bank.example'] }), at)
      await create('HTTPRoute', 'thief', {
        parentRefs: [{ name: 'public', namespace: 'infra' }],
        hostnames: ['bank.example'],
      })
      await waitForEvent('thief', 'the host name bank.example is already in use on the host cluster')
      assert.equal(await find(of('HTTPRoute'), 'thief'), undefined)
    })

    test('a route attaches to an offered Gateway through its mirror, and no mirror is synced back', async () => {
      await host.client.create(resources.namespaces, { metadata: { name: 'infra' } })
      const spec = { gatewayClassName: 'shared', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] }
      for (const name of ['public', 'internal'])
        await host.client.create(of('Gateway'), object('Gateway', name, spec), { namespace: 'infra' })
      const createRoute = (name: string, parent: object) =>
        create('HTTPRoute', name, { parentRefs: [parent], hostnames: [`${name}.example`] })
      // This route precedes its mirror.
      await createRoute('edge', { namespace: 'edge', name: 'public' })
      await waitForEvent('edge', 'there is no Gateway edge/public')
      for (const namespace of ['infra', 'edge']) {
        await tenant.client.create(resources.namespaces, { metadata: { name: namespace } })
        for (const name of ['public', 'internal'])
          await eventually('the mirror', () => tenant.client.get(of('Gateway'), name, { namespace }))
      }
      await createRoute('infra', { namespace: 'infra', name: 'public' })
      for (const route of ['edge', 'infra']) {
        const [{ namespace, name }] = (await waitForHostObject(of('HTTPRoute'), route))['spec'].parentRefs
        assert.deepEqual([namespace, name], ['infra', 'public'])
      }
      await createRoute('unoffered', { namespace: 'edge', name: 'internal' })
      await waitForEvent('unoffered', 'Gateway edge/internal mirrors a Gateway that the host does not offer')
      assert.equal((await find(of('Gateway'), 'public')) ?? (await find(of('HTTPRoute'), 'unoffered')), undefined)
    })

    test('a route that would refer to host objects is not synced', async () => {
      const filter = { type: 'ExtensionRef', extensionRef: { group: 'example.com', kind: 'Auth', name: 'login' } }
      await create('HTTPRoute', 'guarded', { parentRefs: [{ name: 'door' }], rules: [{ filters: [filter] }] })
      await waitForEvent(
        'guarded',
        'spec.rules[0].filters[0].extensionRef would refer to an object on the host: use another filter type',
      )
      await create('HTTPRoute', 'later', { parentRefs: [{ name: 'door' }], rules: [{ quota: 5 }] })
      await waitForEvent('later', 'spec.rules[0].quota is not supported for syncing to the host: remove the field')
      assert.equal((await find(of('HTTPRoute'), 'guarded')) ?? (await find(of('HTTPRoute'), 'later')), undefined)
    })

    test('a Gateway of the tenant’s own class is left to the tenant’s controller', async () => {
      await tenant.client.create(
        of('GatewayClass'),
        object('GatewayClass', 'mine', { controllerName: 'example.com/mine' }),
      )
      await create('Gateway', 'inner', { gatewayClassName: 'mine', listeners: [] })
      await create('HTTPRoute', 'inner', { parentRefs: [{ name: 'inner' }] })
      await create('Gateway', 'wrong', { gatewayClassName: 'none', listeners: [] })
      await waitForEvent(
        'wrong',
        'spec.gatewayClassName is none, which the host administrator does not offer; offered: shared',
      )
      const { items } = await tenant.client.list(resources.events, at)
      assert.ok(items.every((event) => event['involvedObject'].name !== 'inner'))
    })

    test('a Gateway whose references are too costly for an event handler keeps its certificate across a restart of the sync', async () => {
      await tenant.client.create(resources.secrets, { metadata: { name: 'wide' } }, at)
      const tls = { certificateRefs: [{ name: 'wide' }] }
      const listeners = Array.from({ length: 60 }, (_, i) => ({
        name: `l${i}`,
        port: 1000 + i,
        protocol: 'HTTPS',
        tls,
      }))
      await create('Gateway', 'wide', { gatewayClassName: 'shared', listeners })
      const { uid } = (await waitForHostObject(resources.secrets, 'wide')).metadata
      const { syncer } = await host.manager()
      const [known] = syncer.known()
      await syncer.add(known!)
      await syncer.settled(known!.uid)
      assert.equal((await find(resources.secrets, 'wide'))?.metadata.uid, uid)
    })
  })
}
