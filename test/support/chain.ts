/** An in-process host with simulated nodes and one tenant, with clients for both. */
import type { Resource } from '../../src/client/contract.ts'
import {
  createCluster,
  createVirtualCluster,
  resources,
  type HostCluster,
  type KubeObject,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { placement } from '../../src/syncer/translate/placement.ts'
import { eventually } from './eventually.ts'
import type { Placement } from '../../src/syncer/types.ts'

export const at = { namespace: 'default' }

export interface Chain extends AsyncDisposable {
  readonly host: HostCluster
  readonly tenant: TestVirtualCluster
  readonly uid: string
  readonly place: Placement
  /** The host namespace that holds the objects of the tenant's namespace `default`. */
  readonly hostAt: { readonly namespace: string }
  /** The host object of a tenant's object, once there is one. */
  getHostObject(resource: Resource, name: string): Promise<KubeObject>
  /** Lists the tenant's current objects on the host. */
  onHost(resource: Resource): Promise<KubeObject[]>
  /** Creates a tenant pod and waits until it runs. */
  run(name: string, spec?: object, metadata?: object): Promise<KubeObject>
  /** Waits for a state of a tenant's pod. */
  pod(name: string, what: string, is: (pod: KubeObject) => boolean): Promise<KubeObject>
  /** Returns the events of a tenant object as `Reason: message`. */
  events(name: string): Promise<string[]>
}

export function podOf(name: string, spec: object = {}, metadata: object = {}): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, ...metadata },
    spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'registry.example/c:1' }], ...spec },
  }
}

export async function startChain(mode: 'namespaces' | 'single', nodes = 2): Promise<Chain> {
  const host = await createCluster({ nodes })
  const tenant = await createVirtualCluster({ host, name: 'acme', placement: mode })
  const { uid, namespace } = tenant.object.metadata as { uid: string; namespace: string }
  const place = placement({ mode, uid, namespace, name: 'acme' })
  const onHost = async (resource: Resource): Promise<KubeObject[]> =>
    (await host.client.list(resource, { labelSelector: `tenantry.dev/cluster-uid=${uid}` })).items
  const pod = (name: string, what: string, is: (pod: KubeObject) => boolean): Promise<KubeObject> =>
    eventually(`${name} ${what}`, async () => {
      const now = await tenant.client.get(resources.pods, name, at)
      return is(now) && now
    })
  // Pods need it.
  await eventually('the service account exists', () => tenant.client.get(resources.serviceaccounts, 'default', at))
  return {
    host,
    tenant,
    uid,
    place,
    hostAt: { namespace: place.namespace('default') },
    onHost,
    pod,
    getHostObject: (resource, name) =>
      eventually(`${name} is on the host`, async () =>
        (await onHost(resource)).find(
          ({ metadata: { annotations = {} } }) =>
            annotations['tenantry.dev/name'] === name && annotations['tenantry.dev/namespace'] === 'default',
        ),
      ),
    async run(name, spec, metadata) {
      await tenant.client.create(resources.pods, podOf(name, spec, metadata), at)
      return pod(name, 'runs', (now) => now['status'].phase === 'Running')
    },
    async events(name) {
      const { items } = await tenant.client.list(resources.events, at)
      return items.filter((e) => e['involvedObject'].name === name).map((e) => `${e['reason']}: ${e['message']}`)
    },
    async [Symbol.asyncDispose]() {
      await tenant[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    },
  }
}
