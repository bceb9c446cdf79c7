/**
 * A host and a tenant for table-driven tests of forbidden requests. A case passes if the response gives the reason and
 * the host is unchanged.
 */
import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import {
  createCluster,
  createVirtualCluster,
  resources,
  StatusError,
  type CreateClusterOptions,
  type HostCluster,
  type KubeObject,
  type Resource,
  type TestVirtualCluster,
  type VirtualCluster,
  type VirtualClusterSpec,
} from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { kubernetesDir as getKubernetesDir } from '../support/kubernetes.ts'

export const at = { namespace: 'default' }

/** The host counts as idle after this many identical snapshots, taken this many milliseconds apart. */
const [POLLS, PAUSE] = [5, 50]

/** The kinds that tenants could change on a host. */
// prettier-ignore
const KINDS: readonly Resource[] = [
  resources.namespaces, resources.pods, resources.services, resources.endpoints, resources.endpointslices, resources.configmaps,
  resources.secrets, resources.serviceaccounts, resources.persistentvolumeclaims, resources.persistentvolumes,
  resources.networkpolicies, resources.ingresses, resources.poddisruptionbudgets, resources.roles, resources.rolebindings,
  resources.clusterroles, resources.clusterrolebindings, resources.storageclasses, resources.runtimeclasses,
  resources.customresourcedefinitions,
]

export class World implements AsyncDisposable {
  /** The version of the tenant's kube-apiserver: see upstream.ts. @default the own API server */
  static kubernetesVersion: string | undefined
  readonly host: HostCluster
  /** The caller. */
  readonly tenant: TestVirtualCluster
  /** The owner of the foreign objects. */
  readonly other: TestVirtualCluster

  /** The last snapshot of the idle host. */
  #known: readonly string[] = []

  private constructor(host: HostCluster, tenant: TestVirtualCluster, other: TestVirtualCluster) {
    this.host = host
    this.tenant = tenant
    this.other = other
  }

  static async start(spec: Partial<VirtualClusterSpec> = {}, options: CreateClusterOptions = {}): Promise<World> {
    const version = World.kubernetesVersion
    // Without these gates, the oldest version drops fields before a guard sees them.
    const featureGates = { ProcMountType: true, UserNamespacesSupport: true }
    const kubernetesDir = dirname(getKubernetesDir())
    const host = await createCluster({ nodes: 1, ...(version !== undefined && { kubernetesDir }), ...options })
    const [tenant, other] = [
      await createVirtualCluster({
        host,
        name: 'acme',
        ...(version !== undefined && { kubernetes: { version, featureGates } }),
        ...spec,
      }),
      await createVirtualCluster({ host, name: 'other' }),
    ]
    for (const { client } of [tenant, other])
      await eventually('pods have an account', () => client.get(resources.serviceaccounts, 'default', at))
    return new World(host, tenant, other)
  }

  /** Returns all host objects without their status, which the host may change. */
  async #held(): Promise<string[]> {
    const lists = await Promise.all(KINDS.map((kind) => this.host.client.list(kind)))
    return lists.flatMap(({ items }, i) =>
      items.map((item) => {
        const { resourceVersion: _version, managedFields: _fields, ...metadata } = item.metadata
        return `${KINDS[i]!.resource} ${JSON.stringify({ ...item, metadata, status: undefined })}`
      }),
    )
  }

  /** Returns a snapshot of the host once all earlier changes have been processed. */
  async #rested(): Promise<readonly string[]> {
    const { syncer } = await this.host.manager()
    let now = await this.#held()
    for (let same = 0; same < POLLS && !isDeepStrictEqual(now, this.#known);) {
      await syncer.scan()
      await delay(PAUSE)
      const next = await this.#held()
      same = isDeepStrictEqual(next, now) ? same + 1 : 0
      now = next
    }
    return (this.#known = now)
  }

  /** Starts a running pod in the given virtual cluster. */
  async runs({ client }: TestVirtualCluster, name: string): Promise<KubeObject & { status: KubeObject }> {
    await client.create(resources.pods, pod(name), at)
    return eventually(`${name} runs`, async () => {
      const now = await client.get<KubeObject & { status: KubeObject }>(resources.pods, name, at)
      return now.status?.['phase'] === 'Running' && now
    })
  }

  /** Asserts that the request is rejected with this reason and that the host is unchanged. */
  async assertRejected(act: () => Promise<unknown>, message: RegExp): Promise<void> {
    const before = await this.#rested()
    await assertRejected(act, message)
    assert.deepEqual(await this.#held(), before)
  }

  /** Like `assertRejected`, for a reason that kube-apiserver learns of by a watch, such as a new webhook or binding. */
  async assertSoonRejected(act: () => Promise<unknown>, message: RegExp): Promise<void> {
    if (World.kubernetesVersion !== undefined)
      await eventually(`a rejection with ${message}`, () => assertRejected(act, message).then(() => true))
    await this.assertRejected(act, message)
  }

  /** Asserts that the request is accepted and that the host is unchanged. */
  async assertIgnored(act: () => Promise<unknown>): Promise<void> {
    const before = await this.#rested()
    await act()
    await (await this.host.manager()).syncer.scan()
    assert.deepEqual(await this.#held(), before)
  }

  /** Changes the tenant's isolation settings. */
  async isolate(isolation: object): Promise<void> {
    const { name, namespace } = this.tenant.object.metadata as { name: string; namespace: string }
    const body = { spec: { isolation } }
    const { metadata } = await this.host.client.patch(
      resources.virtualclusters,
      name,
      { type: 'merge', body },
      { namespace },
    )
    await eventually('the isolation settings are in effect', async () => {
      const { status } = await this.host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
      return status?.observedGeneration === metadata.generation
    })
  }

  /** Asserts that the object is accepted but not synced, and that an event gives the reason. */
  async assertNotSynced(resource: Resource, object: KubeObject, message: RegExp): Promise<void> {
    const before = await this.#rested()
    const { metadata } = await this.tenant.client.create(resource, object, at)
    await this.waitForEvent(metadata.name!, message)
    await (await this.host.manager()).syncer.scan()
    assert.deepEqual(await this.#held(), before)
    await this.tenant.client.delete(resource, metadata.name!, at)
  }

  /** Waits for a matching event on a tenant object. */
  waitForEvent(name: string, message: RegExp): Promise<KubeObject> {
    let last: unknown
    return eventually(`an event about ${name} that matches ${String(message)}`, async () => {
      const { items } = await this.tenant.client.list(resources.events, at)
      const about = items.filter((event) => event['involvedObject'].name === name)
      last = about.map((event) => event['message'] as string)
      return about.find((event) => message.test(event['message'] as string))
    }).catch((error: Error) => {
      throw new Error(`${error.message}; there were ${JSON.stringify(last)}`)
    })
  }

  /** Waits for the host object of a tenant object. */
  getHostObject(resource: Resource, name: string): Promise<KubeObject> {
    return eventually(`${name} is on the host`, async () => {
      const labelSelector = `tenantry.dev/cluster-uid=${this.tenant.object.metadata.uid!}`
      const { items } = await this.host.client.list(resource, { labelSelector })
      return items.find(({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === name)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.other[Symbol.asyncDispose]()
    await this.tenant[Symbol.asyncDispose]()
    await this.host[Symbol.asyncDispose]()
  }
}

/** Asserts that the request is rejected with this reason. */
export async function assertRejected(act: () => Promise<unknown>, message: RegExp): Promise<void> {
  const error: unknown = await act().then(
    () => assert.fail('it was accepted'),
    (reason: unknown) => reason,
  )
  assert.ok(error instanceof StatusError, String(error))
  assert.match(`${error.code} ${error.message}`, message)
}

export function pod(name: string, spec: object = {}, metadata: object = {}): KubeObject {
  const containers = [{ name: 'c', image: 'busybox' }]
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, ...metadata }, spec: { containers, ...spec } }
}
