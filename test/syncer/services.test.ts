/** A virtual cluster's Services have the host's addresses and ports from the create response onwards. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import {
  createCluster,
  createVirtualCluster,
  resources,
  StatusError,
  type HostCluster,
  type KubeObject,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { Host } from '../../src/syncer/host/host.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'

const at = { namespace: 'default' }

// Tests request addresses and node ports from the start of each range, which is never allocated at random.
const service = (name: string, spec: object = {}, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default', ...metadata },
  spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec },
})

async function getRejection(what: Promise<unknown>): Promise<string> {
  const error: unknown = await what.then(
    () => assert.fail('it was accepted'),
    (e: unknown) => e,
  )
  assert.ok(error instanceof StatusError, String(error))
  return `${error.code} ${error.message}`
}

for (const engine of ['packed', 'dedicated'] as const) {
  suite(`Services, engine ${engine}`, { skip: engine === 'dedicated' && SKIP_VARIANT }, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster

    before(async () => {
      host = await createCluster({ nodes: 1 })
      tenant = await createVirtualCluster({ host, name: 'acme', engine })
    })
    after(async () => {
      await tenant[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    })

    const create = (object: KubeObject, query: object = {}) =>
      tenant.client.create(resources.services, object, { ...at, ...query })
    const patch = (name: string, spec: object) =>
      tenant.client.patch(resources.services, name, { type: 'merge', body: { spec } }, at)
    const onHost = async (name: string): Promise<KubeObject | undefined> => {
      const { items } = await host.client.list(resources.services, {
        labelSelector: 'tenantry.dev/managed-by=tenantry',
      })
      return items.find((o) => o.metadata.annotations!['tenantry.dev/name'] === name)
    }
    /** Checks that the response matches the host Service and that no later write follows. */
    async function settled({ metadata, spec }: KubeObject): Promise<void> {
      const name = metadata.name!
      const copy = (await onHost(name))!
      assert.equal(copy.metadata.annotations!['tenantry.dev/uid'], metadata.uid)
      for (const field of ['type', 'clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'healthCheckNodePort'])
        assert.deepEqual(spec[field], copy['spec'][field], field)
      assert.deepEqual(spec.ports, copy['spec'].ports)
      await (await host.manager()).syncer.scan()
      await new Promise((resolve) => setTimeout(resolve, 150))
      assert.equal((await onHost(name))!.metadata.resourceVersion, copy.metadata.resourceVersion, 'the host Service')
      const now = await tenant.client.get(resources.services, name, at)
      assert.equal(now.metadata.resourceVersion, metadata.resourceVersion, 'the Service')
    }

    test('a created Service has the address of the host', async () => {
      const created = await create(service('plain'))
      assert.match(created['spec'].clusterIP, /^10\.96\./)
      await settled(created)
    })

    test('created with server-side apply, with a generated name, headless', async () => {
      const body = service('applied')
      await settled(
        await tenant.client.patch(
          resources.services,
          'applied',
          { type: 'apply', body },
          { ...at, fieldManager: 'test' },
        ),
      )
      const { name: _name, ...metadata } = service('x').metadata
      await settled(await create({ ...service('x'), metadata: { ...metadata, generateName: 'some-' } }))
      await settled(await create(service('headless', { clusterIP: 'None' })))
    })

    test('requested ports and addresses are used', async () => {
      const requested = {
        type: 'LoadBalancer',
        externalTrafficPolicy: 'Local',
        healthCheckNodePort: 30_033,
        loadBalancerIP: '192.0.2.9',
      }
      const created = await create(
        service('asked', { ...requested, clusterIP: '10.96.0.77', ports: [{ port: 80, nodePort: 30_011 }] }),
      )
      const { clusterIP, ports, ...spec } = created['spec']
      assert.deepEqual([clusterIP, ports[0].nodePort], ['10.96.0.77', 30_011])
      for (const [field, value] of Object.entries(requested)) assert.equal(spec[field], value, field)
      await settled(created)
      assert.equal((await onHost('asked'))!['spec'].loadBalancerIP, '192.0.2.9')
    })

    test('the host’s rejection is returned to the tenant', async () => {
      const taken = (await host.client.get(resources.services, 'kubernetes', at))['spec'].clusterIP
      assert.equal(
        await getRejection(create(service('thief', { clusterIP: taken }))),
        `422 Service "thief" is invalid: spec.clusterIPs: Invalid value: ["${taken}"]: failed to allocate IP ${taken}: provided IP is already allocated`,
      )
      assert.equal(
        await getRejection(create(service('thief', { type: 'NodePort', ports: [{ port: 80, nodePort: 30_011 }] }))),
        '422 Service "thief" is invalid: spec.ports[0].nodePort: Invalid value: 30011: provided port is already allocated',
      )
      assert.match(
        await getRejection(create(service('thief', { ipFamilies: ['IPv6'] }))),
        /^422 Service "thief" is invalid: .*not configured on this cluster$/,
      )
      assert.equal(await onHost('thief'), undefined)
    })

    test('a dry run creates nothing', async () => {
      const created = await create(service('dry', { type: 'NodePort' }), { dryRun: true })
      assert.ok(created['spec'].clusterIP !== undefined && created['spec'].ports[0].nodePort > 0)
      const inOtherNamespace = { ...service('dry'), metadata: { name: 'dry', namespace: 'kube-public' } }
      await tenant.client.create(resources.services, inOtherNamespace, { namespace: 'kube-public', dryRun: true })
      assert.equal(await onHost('dry'), undefined)
    })

    test('a change of type and its reversal reach the host', async () => {
      await create(service('turning', { type: 'ExternalName', externalName: 'db.example', ports: [] }))
      const first = await patch('turning', { type: 'ClusterIP', externalName: null, ports: [{ port: 80 }] })
      assert.match(first['spec'].clusterIP, /^10\.96\./)
      await settled(first)
      const second = await patch('turning', { type: 'NodePort' })
      assert.ok(second['spec'].ports[0].nodePort >= 30_000)
      await settled(second)
      const third = await patch('turning', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' })
      assert.ok(third['spec'].healthCheckNodePort >= 30_000)
      await settled(third)
      await patch('turning', { type: 'ClusterIP' })
      await eventually('the host follows', async () => (await onHost('turning'))!['spec'].type === 'ClusterIP')
      await patch('turning', { type: 'ExternalName', externalName: 'db.example' })
      await eventually('the host follows', async () => (await onHost('turning'))!['spec'].type === 'ExternalName')
      await settled(await patch('turning', { type: 'NodePort', externalName: null }))
    })

    test('an object that was just deleted causes no conflict', async () => {
      const spec = { type: 'NodePort', clusterIP: '10.96.0.99', ports: [{ port: 80, nodePort: 30_022 }] }
      await create(service('again', spec))
      await tenant.client.delete(resources.services, 'again', at)
      await create(service('again', spec))
      await tenant.client.delete(resources.services, 'again', at)
      await settled(await create(service('other', spec)))
    })

    test('a Service that the tenant cannot have leaves nothing on the host', async () => {
      const quota = {
        apiVersion: 'v1',
        kind: 'ResourceQuota',
        metadata: { name: 'few' },
        spec: { hard: { 'services.loadbalancers': '0' } },
      }
      const quotas = { group: '', version: 'v1', resource: 'resourcequotas', kind: 'ResourceQuota', namespaced: true }
      await tenant.client.create(quotas, quota, at)
      await eventually(
        'the quota counts',
        async () => (await tenant.client.get(quotas, 'few', at))['status']?.hard !== undefined,
      )
      assert.match(await getRejection(create(service('balanced', { type: 'LoadBalancer' }))), /exceeded quota: few/)
      assert.match(await getRejection(patch('plain', { type: 'LoadBalancer' })), /exceeded quota: few/)
      await eventually('the host Service is deleted', async () => (await onHost('balanced')) === undefined)
      await eventually(
        "the host Service's type is restored",
        async () => (await onHost('plain'))!['spec'].type === 'ClusterIP',
      )
      // Without a selector, the host would keep the endpoints that it has found before the rollback.
      await create(service('manual', { selector: undefined }))
      assert.match(
        await getRejection(patch('manual', { type: 'LoadBalancer', selector: { a: 'b' } })),
        /exceeded quota/,
      )
      await eventually('the update is rolled back', async () => (await onHost('manual')).spec.type === 'ClusterIP')
      assert.deepEqual((await onHost('manual')).spec.selector, { 'tenantry.dev/cluster-uid': 'none' })
      await tenant.client.delete(quotas, 'few', at)
    })

    test('of two concurrent creates with one name, one succeeds', async () => {
      const both = await Promise.allSettled([create(service('same')), create(service('same'))])
      const [created] = both.filter((one) => one.status === 'fulfilled')
      const [rejected] = both.filter((one) => one.status === 'rejected')
      assert.equal((rejected!.reason as Error).message, 'services "same" already exists')
      await settled(created!.value)
    })

    test('a Service whose addresses differ from the host’s gets those of the host', async () => {
      const created = await create(service('former', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }))
      const { clusterIP, healthCheckNodePort, ports } = created['spec']
      const { client } = (await host.manager()).controlPlane(tenant.object.metadata.uid!)!
      const wrong = {
        clusterIP: '10.9.9.9',
        clusterIPs: ['10.9.9.9'],
        healthCheckNodePort: 30_003,
        ports: [{ ...ports[0], nodePort: 30_004 }],
      }
      const body = { spec: { ...wrong, sessionAffinity: 'ClientIP' } }
      await client.patch(resources.services, 'former', { type: 'merge', body }, at)
      await eventually("the Service's addresses are corrected", async () => {
        const { spec } = await tenant.client.get(resources.services, 'former', at)
        return (
          spec.clusterIP === clusterIP &&
          spec.healthCheckNodePort === healthCheckNodePort &&
          spec.ports[0].nodePort === ports[0].nodePort
        )
      })
      await eventually(
        'the rest goes down',
        async () => (await onHost('former'))!['spec'].sessionAffinity === 'ClientIP',
      )
    })

    test('a deleted host Service is recreated with its address', async () => {
      const { spec } = await create(service('removed'))
      const { metadata } = (await onHost('removed'))!
      await host.client.delete(resources.services, metadata.name!, { namespace: metadata.namespace! })
      const again = await eventually('the host Service is recreated', () => onHost('removed'))
      assert.notEqual(again.metadata.uid, metadata.uid)
      assert.equal(again['spec'].clusterIP, spec.clusterIP)
    })

    test('the tenant sees the host’s ranges of cluster IPs, and when they change', async () => {
      const ranges = async (): Promise<string> => {
        const { items } = await tenant.client.list(resources.servicecidrs)
        return items
          .map((o) => `${o.metadata.name!}=${o['spec'].cidrs.join()}:${o['status'].conditions?.[0]?.status}`)
          .join(' ')
      }
      const usual = 'kubernetes=10.96.0.0/16:True'
      const own = {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'ServiceCIDR',
        metadata: { name: 'own' },
        spec: { cidrs: ['10.1.0.0/24'] },
      }
      await eventually('the usual one', async () => (await ranges()) === usual)
      await host.client.create(resources.servicecidrs, {
        ...own,
        metadata: { name: 'more' },
        spec: { cidrs: ['10.100.0.0/24', 'fd00::/112'] },
      })
      await eventually(
        'a second one',
        async () => (await ranges()) === `${usual} kubernetes-2=10.100.0.0/24,fd00::/112:True`,
      )
      await tenant.client.create(resources.servicecidrs, own)
      await host.client.delete(resources.servicecidrs, 'more')
      await eventually(
        'the deleted ServiceCIDR is no longer mirrored',
        async () => (await ranges()) === `${usual} own=10.1.0.0/24:undefined`,
      )
      await tenant.client.delete(resources.servicecidrs, 'own')
    })

    test('a hundred concurrent creates all succeed', async () => {
      const all = await Promise.all(Array.from({ length: 100 }, (_, i) => create(service(`many-${i}`))))
      assert.equal(new Set(all.map((one) => one['spec'].clusterIP)).size, 100)
      await settled(all[99]!)
    })
  })
}

test('a create that loses the race for a name leaves the host Service of the winner alone', async (t) => {
  await using host = await createCluster({ nodes: 1 })
  await using tenant = await createVirtualCluster({ host, name: 'acme' })
  const manager = await host.manager()
  const { client } = manager.controlPlane(tenant.object.metadata.uid!)!
  const [reached, looked] = [Promise.withResolvers<KubeObject>(), Promise.withResolvers<void>()]

  // The winner is on the host, but not stored, until the loser has looked for it in the tenant.
  const hostCreate = Host.prototype.create
  t.mock.method(Host.prototype, 'create', async function (this: Host, ...words: Parameters<Host['create']>) {
    const created = await hostCreate.apply(this, words)
    if (created.kind !== 'Service') return created
    reached.resolve(created)
    await looked.promise
    return created
  })
  const winner = tenant.client.create(resources.services, service('web'), at)
  const { metadata } = await reached.promise

  // The loser learns that the tenant has no such Service only when that is no longer true.
  const get = client.get.bind(client)
  t.mock.method(client, 'get', async (...words: Parameters<typeof get>) => {
    try {
      return await get(...words)
    } finally {
      if (words[0].resource === 'services') {
        looked.resolve()
        await winner
      }
    }
  })
  assert.match(
    await getRejection(tenant.client.create(resources.services, service('web'), at)),
    /^409 .*already exists/,
  )
  const kept = await host.client.get(resources.services, metadata.name!, { namespace: metadata.namespace! })
  assert.equal(kept.metadata.uid, metadata.uid)
})
