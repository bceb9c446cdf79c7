/** Fairness between tenants in one syncer, and the effect of failures in one sync direction on the other. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { FairShare } from '../../src/apiserver/fairshare/fairshare.ts'
import { createFairQueue } from '../../src/client/fair-queue.ts'
import type { Client } from '../../src/client/contract.ts'
import {
  createCluster,
  createVirtualCluster,
  resources,
  StatusError,
  type HostCluster,
  type KubeObject,
  type TestVirtualCluster,
} from '../../src/index.ts'
import type { Tenant } from '../../src/syncer/types.ts'
import { placement } from '../../src/syncer/translate/placement.ts'
import { Syncer } from '../../src/syncer/syncer.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const MANY = 600

/**
 * This type of Service is stored without a request to the host, which these tenants cannot reach before they join a
 * syncer.
 */
const service = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { type: 'ExternalName', externalName: `${name}.example`, selector: { app: name } },
})

/** The client with one call changed. */
function changed(client: Client, calls: Partial<Client>): Client {
  return new Proxy(client, {
    get(target, name) {
      const own = (calls as Record<string | symbol, unknown>)[name]
      if (own !== undefined) return own
      const value = Reflect.get(target, name) as unknown
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
}

const createError = () =>
  new StatusError({
    apiVersion: 'v1',
    kind: 'Status',
    metadata: {},
    status: 'Failure',
    reason: 'InternalError',
    message: 'trouble',
    code: 500,
  })

suite('fairness between tenants', () => {
  let host: HostCluster
  let greedy: TestVirtualCluster
  let small: TestVirtualCluster

  before(async () => {
    host = await createCluster({ nodes: 1 })
    greedy = await createVirtualCluster({ host, name: 'greedy' })
    small = await createVirtualCluster({ host, name: 'small' })
    const { syncer } = await host.manager()
    for (const tenant of [greedy, small]) {
      // Its own syncer starts on first use.
      await tenant.client.get(resources.namespaces, 'default')
      syncer.remove(tenant.object.metadata.uid!)
    }
  })
  after(async () => {
    await greedy[Symbol.asyncDispose]()
    await small[Symbol.asyncDispose]()
    await host[Symbol.asyncDispose]()
  })

  async function asTenant(cluster: TestVirtualCluster, change: (client: Client) => Client = (c) => c): Promise<Tenant> {
    const { namespace, name, uid } = cluster.object.metadata as { namespace: string; name: string; uid: string }
    const plane = (await host.manager()).controlPlane(uid)!
    const place = placement({ mode: 'namespaces', uid, namespace, name })
    return {
      uid,
      namespace,
      name,
      client: change(plane.client),
      placement: place,
      nodeView: 'needed',
      weight: 1,
      api: plane.endpoint,
    }
  }

  async function onHost(cluster: TestVirtualCluster): Promise<KubeObject[]> {
    const uid = cluster.object.metadata.uid!
    return (await host.client.list(resources.services, { labelSelector: `tenantry.dev/cluster-uid=${uid}` })).items
  }

  async function run<T>(client: Client, body: (syncer: Syncer, waits: Map<string, number>) => Promise<T>): Promise<T> {
    const waits = new Map<string, number>()
    const syncer = new Syncer({
      host: client,
      newQueue: () => createFairQueue({ flowConcurrency: 64 }),
      scanInterval: 0,
      onWait: (direction, tenant, milliseconds) => {
        const key = `${direction} ${tenant.uid}`
        waits.set(key, Math.max(waits.get(key) ?? 0, milliseconds))
      },
    })
    await syncer.start()
    try {
      return await body(syncer, waits)
    } finally {
      await syncer.stop()
    }
  }

  test("a tenant's pod reserves its share of the event loop before it is stored, and a host pod does not", async (t) => {
    const reserve = t.mock.method(FairShare.prototype, 'reserve')
    const pod = { metadata: { name: 'early' }, spec: { containers: [{ name: 'c', image: 'i' }] } }
    await host.client.create(resources.pods, pod, { ...at, dryRun: true })
    assert.equal(reserve.mock.callCount(), 0)
    await small.client.create(resources.pods, pod, { ...at, dryRun: true })
    assert.equal(reserve.mock.callCount(), 1)
    assert.ok(reserve.mock.calls[0]!.arguments[0].includes(small.object.metadata.uid!))
  })

  test('sync to host: a busy tenant does not delay another', async () => {
    for (let i = 0; i < MANY; i++) await greedy.client.create(resources.services, service(`s${i}`), at)
    const [mine, theirs] = [small, greedy].map((one) => one.object.metadata.uid!) as [string, string]
    /** Whose Services the host gets, one after another. */
    const order: string[] = []
    /** The small tenant starts once this many of the greedy tenant's objects are in flight. */
    const BEFORE = 20
    let released: Promise<unknown> | undefined
    const slow: Client['create'] = async (...args) => {
      const [{ resource }, { metadata }] = args
      if (resource === 'services') order.push(metadata.labels!['tenantry.dev/cluster-uid']!)
      if (order.length === BEFORE) released ??= small.client.create(resources.services, service('only'), at)
      await released
      await sleep(10)
      return host.client.create(...args)
    }
    await run(changed(host.client, { create: slow }), async (syncer, waits) => {
      await syncer.add(await asTenant(small), true)
      await syncer.add(await asTenant(greedy), true)
      await eventually('all Services are on the host', async () => (await onHost(greedy)).length === MANY)
      assert.equal((await onHost(small)).length, 1)
      const ahead = order.indexOf(mine) - BEFORE
      assert.ok(ahead < MANY / 3, `${ahead} of ${MANY} were served first`)
      assert.ok(waits.has(`down ${mine}`) && waits.has(`down ${theirs}`), 'the wait times are reported')
    })
  })

  test('status sync: a busy tenant does not delay another', async () => {
    const order: string[] = []
    const go = Promise.withResolvers<void>()
    const delayPatches = (cluster: TestVirtualCluster) => (client: Client) =>
      changed(client, {
        patch: async (...args) => {
          if (args[0].resource === 'services') order.push(cluster.object.metadata.uid!)
          await go.promise
          return client.patch(...args)
        },
      })
    const status = (text: string) => ({
      conditions: [
        { type: 'Seen', status: 'True', reason: text, message: '', lastTransitionTime: '2030-01-01T00:00:00Z' },
      ],
    })
    const listServices = async (cluster: TestVirtualCluster) =>
      (await cluster.client.list(resources.services, at)).items.filter((s) => s['status']?.conditions?.length > 0)
        .length
    const mark = (one: KubeObject) =>
      host.client.patch(
        resources.services,
        one.metadata.name!,
        { type: 'merge', body: { status: status('Yes') } },
        { namespace: one.metadata.namespace!, subresource: 'status' },
      )
    await run(host.client, async (syncer) => {
      try {
        await syncer.add(await asTenant(small, delayPatches(small)))
        await syncer.add(await asTenant(greedy, delayPatches(greedy)))
        await Promise.all((await onHost(greedy)).map((one) => mark(one)))
        await eventually('the busy tenant’s sync is in flight', () => order.length > 20)
        for (const one of await onHost(small)) await mark(one)
      } finally {
        go.resolve()
      }
      await eventually('the small one knows', async () => (await listServices(small)) === 1)
      const ahead = order.indexOf(small.object.metadata.uid!)
      assert.ok(ahead < MANY / 2, `${ahead} of ${MANY} were served first`)
      await eventually('the tenant lists all Services', async () => (await listServices(greedy)) === MANY)
    })
  })

  test("an unresponsive tenant does not delay another's status sync", async () => {
    const never = new AbortController()
    const hung = (client: Client) =>
      changed(client, {
        patch: async (...args) => {
          await new Promise((resolve) => never.signal.addEventListener('abort', resolve))
          return client.patch(...args)
        },
      })
    const mark = (one: KubeObject, reason: string) =>
      host.client.patch(
        resources.services,
        one.metadata.name!,
        {
          type: 'merge',
          body: {
            status: {
              conditions: [
                { type: 'Hung', status: 'True', reason, message: '', lastTransitionTime: '2030-01-01T00:00:00Z' },
              ],
            },
          },
        },
        { namespace: one.metadata.namespace!, subresource: 'status' },
      )
    await run(host.client, async (syncer) => {
      await syncer.add(await asTenant(greedy, hung))
      await syncer.add(await asTenant(small), true)
      try {
        for (const one of await onHost(greedy)) await mark(one, 'A')
        for (const one of await onHost(small)) await mark(one, 'B')
        await eventually('the other is served', async () => {
          const one = await small.client.get(resources.services, 'only', at)
          return one['status'].conditions?.[0]?.type === 'Hung'
        })
      } finally {
        never.abort()
      }
    })
  })

  test('a failing status write does not block the sync of the spec', async () => {
    const failing = (client: Client) =>
      changed(client, {
        patch: async (resource, name, patch, query) => {
          if (query?.subresource === 'status') throw createError()
          return client.patch(resource, name, patch, query)
        },
      })
    await run(host.client, async (syncer) => {
      await syncer.add(await asTenant(small, failing))
      await small.client.create(resources.services, service('new'), at)
      await eventually('the new one is there', async () => (await onHost(small)).length === 2)
      const body = { spec: { selector: { app: 'other' } } }
      await small.client.patch(resources.services, 'only', { type: 'merge', body }, at)
      await eventually('the change is there', async () =>
        (await onHost(small)).some((s) => s['spec'].selector.app === 'other'),
      )
    })
  })

  test('a failing spec write does not block the sync of the status', async () => {
    const reject = () => Promise.reject(createError())
    await run(changed(host.client, { create: reject, patch: reject }), async (syncer) => {
      await syncer.add(await asTenant(small), true)
      await small.client.create(resources.services, service('stuck'), at)
      const [one] = await onHost(small)
      await host.client.patch(
        resources.services,
        one!.metadata.name!,
        {
          type: 'merge',
          body: {
            status: {
              conditions: [
                { type: 'Late', status: 'True', reason: 'C', message: '', lastTransitionTime: '2030-01-01T00:00:00Z' },
              ],
            },
          },
        },
        { namespace: one!.metadata.namespace!, subresource: 'status' },
      )
      await eventually('the status came', async () => {
        const now = await small.client.get(resources.services, one!.metadata.name!, at)
        return now['status'].conditions?.[0]?.type === 'Late'
      })
      assert.equal(
        (await onHost(small)).some((s) => s.metadata.name === 'stuck'),
        false,
      )
    })
  })
})
