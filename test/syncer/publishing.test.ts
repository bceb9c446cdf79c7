/** Host names, access control and ownership labels, with two tenants and a manager that restarts. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import type { Client, Resource } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { labelSelectorOf, matchesLabels } from '../../src/machinery/selector/labels.ts'
import { createServiceResolver } from '../../src/manager/pod-proxy/service-resolver.ts'
import { eventually } from '../support/eventually.ts'
import { gatewayResource, installGatewayApi } from '../support/gateway-api.ts'
import { ManagedHost, type RunningManager } from '../support/managers.ts'

const at = { namespace: 'default' }
const routes = gatewayResource('HTTPRoute')
const DENY_LIST = 'haproxy.org/deny-list'
const VAULT_SECRET = 'vault.hashicorp.com/tls-secret'
const rules = {
  annotations: ['*', DENY_LIST, VAULT_SECRET],
  ingressClasses: ['web'],
  gatewayClasses: ['web'],
  gateways: ['edge/shared'],
  exclusiveHosts: true,
}
const TAKEN = 'is already in use on the host cluster'
const ALLOW_LIST = 'nginx.ingress.kubernetes.io/whitelist-source-range'

const rulesFor = (...hosts: string[]) =>
  hosts.map((host) => ({
    host,
    http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }] },
  }))
const ingressSpec = (...hosts: string[]) => ({ ingressClassName: 'web', rules: rulesFor(...hosts) })
const routeSpec = (...hostnames: string[]) => ({ parentRefs: [{ namespace: 'edge', name: 'shared' }], hostnames })

const create = (client: Client, resource: Resource, name: string, spec: object, metadata = {}) => {
  const apiVersion = resource.group === '' ? resource.version : `${resource.group}/${resource.version}`
  const object = { apiVersion, kind: resource.kind, metadata: { name, ...metadata }, spec }
  return client.create<KubeObject>(resource, object, resource.namespaced ? at : {})
}
const patch = (client: Client, resource: Resource, name: string, body: object, namespace = 'default') =>
  client.patch(resource, name, { type: 'merge', body }, { namespace })
const warned = (client: Client, name: string, text: string) =>
  eventually(`${name} has a warning with "${text}"`, async () => {
    const { items } = await client.list(resources.events, at)
    return items.some((event) => event['involvedObject'].name === name && event['message'].includes(text))
  })

suite('publishing', () => {
  let host: ManagedHost
  let running: RunningManager
  let first: Client
  let second: Client

  async function start(): Promise<void> {
    // Over HTTPS, as in an installation: only then does the cache of the host shorten the values of ConfigMaps.
    running = await host.manager('state', { rules, route: host.kubeconfig })
    const connect = (name: string) =>
      eventually(`${name} serves routes`, async () => {
        const client = running.manager.controlPlane((await host.get(name)).metadata.uid!)?.client
        return client !== undefined && (await client.list(routes)) && client
      })
    first = await connect('first')
    second = await connect('second')
  }

  before(async () => {
    host = await ManagedHost.start()
    await installGatewayApi(host.client)
    await create(host.client, resources.ingressclasses, 'web', { controller: 'example.com/web' })
    await create(host.client, gatewayResource('GatewayClass'), 'web', { controllerName: 'example.com/web' })
    await host.create('first')
    await host.create('second', { spec: { placement: 'single' } })
    await start()
  })
  after(async () => {
    await running[Symbol.asyncDispose]()
    await host[Symbol.asyncDispose]()
  })

  async function find(resource: Resource, name: string): Promise<KubeObject | undefined> {
    const { items } = await host.client.list(resource, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
    return items.find(({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === name)
  }
  const synced = (resource: Resource, name: string) => eventually(`${name} is on the host`, () => find(resource, name))
  const hostsOn = async (name: string) =>
    (await find(resources.ingresses, name))?.['spec'].rules.map((rule: KubeObject) => rule['host'])
  /** Resolves when the syncer has translated an Ingress once more and kept its host object. */
  async function assertKept(client: Client, name: string, uid: string | undefined): Promise<void> {
    const note = crypto.randomUUID()
    await patch(client, resources.ingresses, name, { metadata: { annotations: { note } } })
    const now = await eventually(`${name} has the note`, async () => {
      const object = await find(resources.ingresses, name)
      return object?.metadata.annotations!['note'] === note && object
    })
    assert.equal(now.metadata.uid, uid)
  }
  async function isReserved(name: string): Promise<boolean> {
    const { items } = await host.client.list(resources.configmaps, {
      labelSelector: 'tenantry.dev/reserves-host-names',
    })
    return items.some(({ data }) => data.object.includes(name))
  }
  const unreserved = (name: string) =>
    eventually(`the reservation of ${name} is deleted`, async () => {
      await running.manager.syncer.scan()
      return !(await isReserved(name))
    })
  /** Creation times have a resolution of one second. */
  const nextSecond = ({ metadata }: KubeObject) =>
    eventually('a second has passed', () => Date.now() >= Date.parse(metadata.creationTimestamp!) + 1000)

  test('the holder keeps a name when older objects are edited to claim it, also after a restart', async () => {
    await create(host.client, resources.ingresses, 'operators', ingressSpec('operator.test'))
    await create(second, gatewayResource('Gateway'), 'own', {
      gatewayClassName: 'web',
      listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }],
    })
    await create(second, routes, 'private', { parentRefs: [{ name: 'own' }], hostnames: ['private.test'] })
    await create(second, resources.ingresses, 'older', ingressSpec('older.test'))
    await nextSecond(await synced(routes, 'private'))
    await nextSecond(await synced(resources.ingresses, 'older'))
    await create(first, resources.ingresses, 'holder', ingressSpec('shop.test'))
    const { uid } = (await synced(resources.ingresses, 'holder')).metadata

    await patch(second, resources.ingresses, 'older', { spec: ingressSpec('older.test', 'shop.test') })
    await warned(second, 'older', `shop.test ${TAKEN}`)
    assert.deepEqual(await hostsOn('older'), ['older.test'])

    // A route at the tenant's own Gateway may have any name, but cannot take the name to the shared Gateway.
    await patch(second, routes, 'private', { spec: { hostnames: ['shop.test'] } })
    await eventually(
      'the route has the name',
      async () => (await find(routes, 'private'))?.['spec'].hostnames[0] === 'shop.test',
    )
    await assertKept(first, 'holder', uid)
    await patch(second, routes, 'private', { spec: routeSpec('shop.test') })
    await warned(second, 'private', `shop.test ${TAKEN}`)

    await patch(host.client, resources.ingresses, 'operators', { spec: ingressSpec('shop.test') })
    await assertKept(first, 'holder', uid)
    await running[Symbol.asyncDispose]()
    await start()
    await assertKept(second, 'older', (await find(resources.ingresses, 'older'))!.metadata.uid)
    await assertKept(first, 'holder', uid)
    assert.deepEqual([await hostsOn('older'), await find(routes, 'private')], [['older.test'], undefined])

    await host.client.delete(resources.ingresses, 'operators', at)
    await first.delete(resources.ingresses, 'holder', at)
    await eventually('the name goes to the tenant that waited', async () => (await hostsOn('older')).length === 2)
  })

  test('of two tenants that claim a name at once, only one ever has it on the host', async () => {
    const owners = new Map<string, Set<string>>()
    const informer = host.client.informer(resources.ingresses)
    const stop = informer.onEvent(({ object: { metadata, spec } }) => {
      const name = spec.rules[0].host as string
      if (name.startsWith('race-')) owners.set(name, (owners.get(name) ?? new Set<string>()).add(metadata.namespace!))
    })
    const names = Array.from({ length: 10 }, (_, i) => `race-${i}`)
    await Promise.all(
      names.flatMap((name) =>
        [first, second].map((client) => create(client, resources.ingresses, name, ingressSpec(`${name}.test`))),
      ),
    )
    await eventually('each name has a holder and a rejected claim', async () => {
      const lists = await Promise.all([first, second].map((client) => client.list(resources.events, at)))
      const messages = lists.flatMap(({ items }) => items.map((event) => event['message'] as string)).join()
      return names.every((name) => owners.has(`${name}.test`) && messages.includes(`${name}.test ${TAKEN}`))
    })
    stop()
    assert.deepEqual(
      [...owners].filter(([, namespaces]) => namespaces.size > 1),
      [],
    )
  })

  test('wildcards and empty lists of routes follow the Gateway API', async () => {
    await create(first, routes, 'wildcard', routeSpec('*.mall.example'))
    await create(first, resources.ingresses, 'one-label', ingressSpec('*.flat.example'))
    await Promise.all([synced(routes, 'wildcard'), synced(resources.ingresses, 'one-label')])
    await create(second, routes, 'deep', routeSpec('www.eu.mall.example'))
    await create(second, routes, 'wider', routeSpec('*.example'))
    await create(second, routes, 'empty', routeSpec())
    await create(second, routes, 'beyond', routeSpec('www.eu.flat.example'))
    await Promise.all([
      warned(second, 'deep', TAKEN),
      warned(second, 'wider', TAKEN),
      warned(second, 'empty', 'spec.hostnames'),
    ])
    await synced(routes, 'beyond')
    for (const name of ['deep', 'wider', 'empty']) assert.equal(await find(routes, name), undefined, name)
  })

  test('an Ingress leaves the host when it gets a restriction that is not allowed, and keeps its name, also after a restart', async () => {
    await create(first, resources.ingresses, 'admin', ingressSpec('admin.test'))
    await synced(resources.ingresses, 'admin')
    await patch(first, resources.ingresses, 'admin', { metadata: { annotations: { [ALLOW_LIST]: '198.51.100.0/24' } } })
    await warned(first, 'admin', ALLOW_LIST)
    await eventually('the Ingress is withdrawn', async () => (await find(resources.ingresses, 'admin')) === undefined)
    await create(second, resources.ingresses, 'taker', ingressSpec('admin.test'))
    await warned(second, 'taker', TAKEN)
    await running[Symbol.asyncDispose]()
    await start()
    await create(second, resources.ingresses, 'later', ingressSpec('admin.test'))
    await warned(second, 'later', TAKEN)
    await patch(first, resources.ingresses, 'admin', { metadata: { annotations: { [ALLOW_LIST]: null } } })
    await synced(resources.ingresses, 'admin')
    await unreserved('admin.test')
    assert.equal(await find(resources.ingresses, 'taker'), undefined)
  })

  test('a route that is off the host gives up its name when it is deleted', async () => {
    await create(first, routes, 'gone', routeSpec('gone.test'))
    await synced(routes, 'gone')
    await patch(first, routes, 'gone', { metadata: { annotations: { [ALLOW_LIST]: '198.51.100.0/24' } } })
    await eventually('the route is withdrawn', async () => (await find(routes, 'gone')) === undefined)
    assert.ok(await isReserved('gone.test'))
    await create(second, routes, 'heir', routeSpec('gone.test'))
    await warned(second, 'heir', TAKEN)
    await first.delete(routes, 'gone', at)
    await unreserved('gone.test')
    await synced(routes, 'heir')
  })

  test("an Ingress leaves the host when its backend becomes an ExternalName in the host's network", async () => {
    await create(first, resources.services, 'outside', { type: 'ExternalName', externalName: 'www.example.com' })
    const [rule] = rulesFor('outside.test')
    rule!.http.paths[0]!.backend.service.name = 'outside'
    await create(first, resources.ingresses, 'proxy', { ingressClassName: 'web', rules: [rule] })
    await synced(resources.ingresses, 'proxy')
    await patch(first, resources.services, 'outside', { spec: { externalName: 'db.corp.internal' } })
    await warned(first, 'proxy', 'rule externalNames')
    await eventually('the Ingress is withdrawn', async () => (await find(resources.ingresses, 'proxy')) === undefined)
    await eventually('the host Service resolves to nothing', async () =>
      (await find(resources.services, 'outside'))!['spec'].externalName.endsWith('.invalid'),
    )
    // The tenant's API server has an egress policy of its own, and still resolves the name for webhooks.
    const options = { syncer: () => running.manager.syncer } as Parameters<typeof createServiceResolver>[0]
    const resolver = createServiceResolver(options, (await host.get('first')).metadata.uid!)
    assert.deepEqual(await resolver.resolve('default', 'outside', 443), { host: 'db.corp.internal.', port: 443 })
  })

  test('the Secret that an allowed annotation of a pod names is on the host under that name', async () => {
    await second.create(resources.secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'ca' } }, at)
    await eventually('the pod is accepted', () =>
      create(
        second,
        resources.pods,
        'agent',
        { containers: [{ name: 'c', image: 'i' }] },
        { annotations: { [VAULT_SECRET]: 'ca' } },
      ),
    )
    const { annotations } = (await synced(resources.pods, 'agent')).metadata
    assert.equal(annotations![VAULT_SECRET], (await synced(resources.secrets, 'ca')).metadata.name)
  })

  test('an Ingress leaves the host when the host rejects its new restriction', async () => {
    const admission = (kind: string, resource: string): Resource => ({
      group: 'admissionregistration.k8s.io',
      version: 'v1',
      kind,
      resource,
      namespaced: false,
    })
    await create(host.client, admission('ValidatingAdmissionPolicy', 'validatingadmissionpolicies'), 'lists', {
      matchConstraints: {
        resourceRules: [
          {
            apiGroups: ['networking.k8s.io'],
            apiVersions: ['*'],
            operations: ['CREATE', 'UPDATE'],
            resources: ['ingresses'],
          },
        ],
      },
      validations: [
        {
          expression: `!has(object.metadata.annotations) || !('${DENY_LIST}' in object.metadata.annotations)`,
          message: 'no lists here',
        },
      ],
    })
    await create(
      host.client,
      admission('ValidatingAdmissionPolicyBinding', 'validatingadmissionpolicybindings'),
      'lists',
      { policyName: 'lists', validationActions: ['Deny'] },
    )
    await create(first, resources.ingresses, 'listed', ingressSpec('listed.test'))
    await synced(resources.ingresses, 'listed')
    await patch(first, resources.ingresses, 'listed', { metadata: { annotations: { [DENY_LIST]: '198.51.100.0/24' } } })
    await warned(first, 'listed', 'no lists here')
    await eventually('the Ingress is withdrawn', async () => (await find(resources.ingresses, 'listed')) === undefined)
  })

  test('an Ingress leaves the host when its backend gets a restriction that is not allowed', async () => {
    await create(first, resources.services, 'guarded', { ports: [{ port: 80 }] })
    const [rule] = rulesFor('guarded.test')
    rule!.http.paths[0]!.backend.service.name = 'guarded'
    await create(first, resources.ingresses, 'front', { ingressClassName: 'web', rules: [rule] })
    await synced(resources.ingresses, 'front')
    await patch(first, resources.services, 'guarded', {
      metadata: { annotations: { 'haproxy.org/allow-list': '198.51.100.0/24' } },
    })
    await warned(first, 'front', 'Service default/guarded')
    await eventually('the Ingress is withdrawn', async () => (await find(resources.ingresses, 'front')) === undefined)
    assert.ok(await find(resources.services, 'guarded'))
  })

  test('a load balancer is never on the host without a restriction that the tenant stored', async () => {
    const key = 'service.beta.kubernetes.io/aws-load-balancer-security-groups'
    const spec = { type: 'LoadBalancer', ports: [{ port: 80 }] }
    const annotations = { [key]: 'sg-1' }
    await assert.rejects(
      create(first, resources.services, 'closed', spec, { annotations }),
      /not published.*security-groups/,
    )
    await create(first, resources.services, 'open', spec)
    const ranges = { 'service.beta.kubernetes.io/load-balancer-source-ranges': '198.51.100.0/24' }
    await patch(first, resources.services, 'open', { metadata: { annotations: ranges } })
    await eventually(
      'the host Service has the source ranges',
      async () => (await find(resources.services, 'open'))?.['spec'].loadBalancerSourceRanges,
    )
    await patch(first, resources.services, 'open', { metadata: { annotations } })
    await warned(first, 'open', key)
    await eventually('the Service is withdrawn', async () => (await find(resources.services, 'open')) === undefined)
  })

  test('an ExternalName follows the Service that it names to the host', async () => {
    await create(second, resources.services, 'alias', {
      type: 'ExternalName',
      externalName: 'db.default.svc.cluster.local',
    })
    assert.match((await synced(resources.services, 'alias'))['spec'].externalName, /\.tenantry\.svc\./)
    await create(second, resources.services, 'db', { ports: [{ port: 5432 }] })
    const { name, namespace } = (await synced(resources.services, 'db')).metadata
    await eventually('the alias names the host Service', async () =>
      (await find(resources.services, 'alias'))!['spec'].externalName.startsWith(`${name!}.${namespace!}.svc.`),
    )
  })

  test('pods of an earlier release stay selected while ownership labels are renamed', async () => {
    const INSTANCE = 'app.kubernetes.io/instance'
    const RENAMED = 'app.kubernetes.io.label.tenantry.dev/instance'
    const labels = { [INSTANCE]: 'redis' }
    const kinds = [resources.pods, resources.services, resources.networkpolicies]
    await eventually('the pod is accepted', () =>
      create(first, resources.pods, 'redis', { containers: [{ name: 'c', image: 'i' }] }, { labels }),
    )
    await create(first, resources.services, 'redis', { selector: labels, ports: [{ port: 80 }] }, { labels })
    await create(first, resources.networkpolicies, 'redis', { podSelector: { matchLabels: labels } }, { labels })
    const objects = await Promise.all(kinds.map((kind) => synced(kind, 'redis')))
    await running[Symbol.asyncDispose]()

    // Earlier releases wrote the label under its own key, and recorded it so.
    const plain = { [INSTANCE]: 'redis', [RENAMED]: null }
    const specs = [
      {},
      { selector: { ...plain, 'tenantry.dev/cluster-uid': null } },
      { podSelector: { matchLabels: plain } },
    ]
    for (const [i, { metadata }] of objects.entries()) {
      const { [`labels/${RENAMED}`]: digest, ...parts } = JSON.parse(metadata.annotations!['tenantry.dev/parts']!)
      const annotations = {
        'tenantry.dev/parts': JSON.stringify({ ...parts, [`labels/${INSTANCE}`]: digest }),
        'tenantry.dev/applied': 'earlier',
        'tenantry.dev/fields': null,
      }
      objects[i] = await patch(
        host.client,
        kinds[i]!,
        'redis',
        { metadata: { labels: plain, annotations }, spec: specs[i] },
        metadata.namespace,
      )
    }
    const { uid } = objects[0]!.metadata

    const writes: { readonly index: number; readonly object: KubeObject }[] = []
    const informers = kinds.map((kind) => host.client.informer(kind))
    await Promise.all(informers.map((informer) => informer.ready()))
    const stops = informers.map((informer, index) =>
      informer.onEvent(({ object }) => void (object.metadata.name === 'redis' && writes.push({ index, object }))),
    )
    await start()
    await eventually('only the pod still has the original label', () =>
      [1, 2].every((i) =>
        writes.some(
          ({ index, object }) =>
            index === i &&
            object.metadata.labels![RENAMED] &&
            object.metadata.labels![INSTANCE] !== 'redis' &&
            Number(object.metadata.resourceVersion) > Number(objects[i]!.metadata.resourceVersion),
        ),
      ),
    )
    for (const stop of stops) stop()

    const revisionOf = ({ metadata }: KubeObject): number => Number(metadata.resourceVersion)
    for (const { index, object } of writes.toSorted((a, b) => revisionOf(a.object) - revisionOf(b.object))) {
      if (revisionOf(object) < revisionOf(objects[index]!)) continue
      objects[index] = object
      const [pod, service, policy] = objects as [KubeObject, KubeObject, KubeObject]
      for (const selector of [{ matchLabels: service['spec'].selector }, policy['spec'].podSelector])
        assert.ok(matchesLabels(labelSelectorOf(selector), pod.metadata.labels), JSON.stringify(selector))
    }
    // New pods have only the renamed label.
    for (const selector of [objects[1]!['spec'].selector, objects[2]!['spec'].podSelector.matchLabels])
      assert.deepEqual([selector[INSTANCE], selector[RENAMED]], [undefined, 'redis'])
    const { metadata } = (await find(resources.pods, 'redis'))!
    assert.deepEqual([metadata.uid, metadata.labels![INSTANCE], metadata.labels![RENAMED]], [uid, 'redis', 'redis'])
  })
})
