/** Ownership of host objects when foreign objects share a namespace with a tenant's objects. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import type { Client, Resource } from '../../src/client/contract.ts'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type HostCluster,
  type KubeObject,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { placement } from '../../src/syncer/translate/placement.ts'
import { eventually } from '../support/eventually.ts'
import type { Placement } from '../../src/syncer/types.ts'

const at = { namespace: 'default' }

const object = (kind: string, name: string, fields: object, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, ...metadata },
  ...fields,
})
const pod = (name: string, spec: object = {}, metadata: object = {}): KubeObject =>
  object(
    'Pod',
    name,
    { spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'nginx' }], ...spec } },
    metadata,
  )
const quotas: Resource = {
  group: '',
  version: 'v1',
  resource: 'resourcequotas',
  kind: 'ResourceQuota',
  namespaced: true,
}

for (const mode of ['namespaces', 'single'] as const) {
  suite(`ownership of host objects, placement ${mode}`, () => {
    let host: HostCluster
    let tenant: TestVirtualCluster
    let place: Placement
    let uid: string
    let hostAt: { namespace: string }

    before(async () => {
      host = await createCluster({ nodes: 2 })
      tenant = await createVirtualCluster({ host, name: 'acme', placement: mode })
      uid = tenant.object.metadata.uid!
      place = placement({ mode, uid, namespace: tenant.object.metadata.namespace!, name: 'acme' })
      hostAt = { namespace: place.namespace('default') }
      await eventually('the account is there', () => tenant.client.get(resources.serviceaccounts, 'default', at))
      await run('first')
    })
    after(async () => {
      await tenant[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    })

    async function findHostObject(resource: Resource, name: string, namespace = 'default'): Promise<KubeObject> {
      return eventually(`${name} is on the host`, async () => {
        const { items } = await host.client.list(resource, { labelSelector: `tenantry.dev/cluster-uid=${uid}` })
        return items.find(
          ({ metadata: { annotations = {} } }) =>
            annotations['tenantry.dev/name'] === name && annotations['tenantry.dev/namespace'] === namespace,
        )
      })
    }

    /** A running pod and its host pod. */
    async function run(name: string, spec: object = {}, metadata: object = {}): Promise<KubeObject> {
      await tenant.client.create(resources.pods, pod(name, spec, metadata), at)
      await running(tenant.client, name)
      return findHostObject(resources.pods, name)
    }

    const running = (client: Client, name: string): Promise<KubeObject> =>
      eventually(`${name} runs`, async () => {
        const now = await client.get(resources.pods, name, at)
        return now['status'].phase === 'Running' && now
      })

    test('objects that replicators copy to every namespace are not read, not replaced and cause no conflict', async () => {
      const foreign = [
        [resources.secrets, object('Secret', 'regcred', { data: { key: 'aG9zdA==' } })],
        [resources.configmaps, object('ConfigMap', 'istio-ca-root-cert', { data: { key: 'host' } })],
        [resources.services, object('Service', 'gateway', { spec: { ports: [{ port: 1 }] } })],
      ] as const
      for (const [resource, one] of foreign) await host.client.create(resource, one, hostAt)
      const volumes = [
        { name: 's', secret: { secretName: 'regcred', optional: true } },
        { name: 'c', configMap: { name: 'istio-ca-root-cert', optional: true } },
        { name: 'p', persistentVolumeClaim: { claimName: 'data' } },
      ]
      await tenant.client.create(
        resources.pods,
        pod('curious', { volumes, imagePullSecrets: [{ name: 'regcred' }] }),
        at,
      )
      const { spec } = await findHostObject(resources.pods, 'curious')
      const names = [
        spec.volumes[0].secret.secretName,
        spec.volumes[1].configMap.name,
        spec.volumes[2].persistentVolumeClaim.claimName,
        spec.imagePullSecrets[0].name,
        spec.serviceAccountName,
      ] as string[]
      for (const name of names) assert.match(name, /-[0-9a-f]{10}$/)
      const secrets = await host.client.list(resources.secrets, hostAt)
      assert.ok(!secrets.items.some((s) => names.includes(s.metadata.name!)), 'nothing of the host answers to it')

      await tenant.client.create(resources.secrets, object('Secret', 'regcred', { data: { key: 'bWluZQ==' } }), at)
      await tenant.client.create(
        resources.configmaps,
        object('ConfigMap', 'istio-ca-root-cert', { data: { key: 'mine' } }),
        at,
      )
      await tenant.client.create(
        resources.services,
        object('Service', 'gateway', { spec: { ports: [{ port: 2 }] } }),
        at,
      )
      const mine = [
        await findHostObject(resources.secrets, 'regcred'),
        await findHostObject(resources.configmaps, 'istio-ca-root-cert'),
      ]
      assert.deepEqual(
        mine.map((o) => [o.metadata.name, o['data'].key]),
        [
          [names[0], 'bWluZQ=='],
          [names[1], 'mine'],
        ],
      )
      assert.equal((await findHostObject(resources.services, 'gateway'))['spec'].ports[0].port, 2)
      for (const [resource, one] of foreign) {
        const now = await host.client.get(resource, one.metadata.name!, hostAt)
        assert.deepEqual(now['data'] ?? now['spec'].ports[0].port, one['data'] ?? 1)
      }
    })

    test('a host pod has a ServiceAccount without permissions, and its namespace as the owner', async () => {
      const { spec, metadata } = await findHostObject(resources.pods, 'first')
      const account = await host.client.get(resources.serviceaccounts, spec.serviceAccountName as string, hostAt)
      assert.equal(account['automountServiceAccountToken'], false)
      const namespace = await host.client.get(resources.namespaces, hostAt.namespace)
      const [owner] = metadata.ownerReferences!
      assert.deepEqual([owner!.kind, owner!.uid, owner!.controller], ['Namespace', namespace.metadata.uid, true])
    })

    if (mode === 'namespaces')
      test('the host administrator’s quota holds whatever the tenant deletes and recreates', async () => {
        const shop = { namespace: 'shop' }
        const inHostNamespace = { namespace: place.namespace('shop') }
        const create = async (): Promise<void> => {
          await eventually('the namespace is created', () =>
            tenant.client.create(resources.namespaces, object('Namespace', 'shop', {})),
          )
          await eventually('the default ServiceAccount exists', () =>
            tenant.client.get(resources.serviceaccounts, 'default', shop),
          )
          await tenant.client.create(resources.pods, pod('one'), shop)
          await findHostObject(resources.pods, 'one', 'shop')
        }
        const gone = (resource: Resource, name: string, where = {}): Promise<true> =>
          eventually(`${name} is gone`, async () => {
            const { items } = await tenant.client.list(resource, where)
            return !items.some((o) => o.metadata.name === name)
          })
        await create()
        const first = await host.client.get(resources.namespaces, inHostNamespace.namespace)
        await host.client.create(
          quotas,
          object('ResourceQuota', 'most', { spec: { hard: { pods: '1' } } }),
          inHostNamespace,
        )

        await tenant.client.delete(resources.pods, 'one', shop)
        await gone(resources.pods, 'one', shop)
        await tenant.client.delete(resources.namespaces, 'shop')
        await gone(resources.namespaces, 'shop')
        await create()
        const second = await host.client.get(resources.namespaces, inHostNamespace.namespace)
        assert.equal(second.metadata.uid, first.metadata.uid)
        await tenant.client.create(resources.pods, pod('two'), shop)
        await eventually('the exceeded quota is reported', async () => {
          const { items } = await tenant.client.list(resources.events, shop)
          return items.some((e) => /exceeded quota: most/.test(e['message'] as string))
        })

        await host.client.delete(quotas, 'most', inHostNamespace)
        await tenant.client.delete(resources.namespaces, 'shop')
        await gone(resources.namespaces, 'shop')
        await eventually('the host namespace is deleted', async () => {
          const { items } = await host.client.list(resources.namespaces)
          return !items.some((n) => n.metadata.name === inHostNamespace.namespace)
        })
      })

    test('no selector of the host’s own objects matches a tenant’s pod', { skip: mode === 'namespaces' }, async () => {
      const labels = { app: 'billing', 'app.kubernetes.io/name': 'billing' }
      await run('impostor', {}, { labels })
      for (const [i, selector] of [{ app: 'billing' }, { 'app.kubernetes.io/name': 'billing' }].entries())
        await host.client.create(
          resources.services,
          object('Service', `own-${i}`, { spec: { selector, ports: [{ port: 1 }] } }),
          hostAt,
        )
      const mine = object('Service', 'billing', { spec: { selector: { app: 'billing' }, ports: [{ port: 1 }] } })
      await tenant.client.create(resources.services, mine, at)
      const addresses = async (service: string): Promise<number> => {
        const labelSelector = `kubernetes.io/service-name=${service}`
        const { items } = await host.client.list(resources.endpointslices, { ...hostAt, labelSelector })
        return items.flatMap((slice) => (slice['endpoints'] ?? []) as unknown[]).length
      }
      const name = (await findHostObject(resources.services, 'billing')).metadata.name!
      await eventually('the tenant’s Service has its pod', async () => (await addresses(name)) === 1)
      assert.deepEqual([await addresses('own-0'), await addresses('own-1')], [0, 0])
    })

    test('values that the host sets are kept, without repeated writes', async () => {
      await tenant.client.create(resources.configmaps, object('ConfigMap', 'sentinel', { data: { by: 'tenant' } }), at)
      const volumes = [{ name: 'sentinel', configMap: { name: 'sentinel' } }]
      const { metadata } = await run('quiet', { volumes }, { labels: { app: 'quiet', tier: 'a' } })
      const key = mode === 'single' ? 'label.tenantry.dev/tier' : 'tier'
      const mirror = {
        metadata: { labels: { [key]: 'host' } },
        spec: { containers: [{ name: 'c', image: 'mirror.example/nginx' }] },
      }
      const changed = await host.client.patch(
        resources.pods,
        metadata.name!,
        { type: 'strategic', body: mirror },
        hostAt,
      )
      // The syncer takes up edits on the host in order, so it has seen the pod when it has reverted this later one.
      const sentinel = (await findHostObject(resources.configmaps, 'sentinel')).metadata.name!
      await host.client.patch(resources.configmaps, sentinel, { type: 'merge', body: { data: { by: 'host' } } }, hostAt)
      await eventually(
        'the edit is reverted',
        async () => (await findHostObject(resources.configmaps, 'sentinel'))['data'].by === 'tenant',
      )
      await (await host.manager()).syncer.settled(uid)
      const now = await findHostObject(resources.pods, 'quiet')
      assert.equal(now['spec'].containers[0].image, 'mirror.example/nginx')
      assert.equal(now.metadata.labels![key], 'host')
      assert.equal(now.metadata.generation, changed.metadata.generation)
      const body = { metadata: { labels: { more: 'yes' } } }
      await tenant.client.patch(resources.pods, 'quiet', { type: 'merge', body }, at)
      const more = mode === 'single' ? 'label.tenantry.dev/more' : 'more'
      const last = await eventually('the tenant’s change comes', async () => {
        const pod_ = await findHostObject(resources.pods, 'quiet')
        return pod_.metadata.labels![more] === 'yes' && pod_
      })
      assert.equal(last['spec'].containers[0].image, 'mirror.example/nginx')
      assert.equal(last.metadata.labels![key], 'host')
    })
  })
}
