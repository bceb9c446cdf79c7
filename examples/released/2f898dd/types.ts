/** Uses of the types of commit 2f898dd that only have to compile. Never adapt this file to a change. */
import { resources } from 'tenantry'
import type { Client, HostCluster, KubeList, KubeObject, TestCluster } from 'tenantry'

export const create = <T extends KubeObject>(client: Client, object: KubeObject): Promise<T> =>
  client.create<T>(resources.pods, object)
export const createInferred = <T extends KubeObject>(client: Client, object: T): Promise<T> =>
  client.create(resources.pods, object)
export const update = <T extends KubeObject>(client: Client, object: T): Promise<T> =>
  client.update<T>(resources.pods, object)
export const list = <T extends KubeObject>(client: Client): Promise<KubeList<T>> => client.list<T>(resources.pods)
export const getUid = async <T extends KubeObject>(client: Client, object: T): Promise<string | undefined> =>
  (await client.create<T>(resources.pods, object)).metadata.uid

export async function addTenant(host: HostCluster, { client }: TestCluster): Promise<void> {
  await (
    await host.manager()
  ).syncer.add({
    uid: 'a',
    namespace: 'default',
    name: 'a',
    client,
    placement: {
      mode: 'single',
      namespace: () => 'default',
      name: (from, name) => `${from}-${name}`,
      labels: () => ({}),
    },
    nodeView: 'all',
    weight: 1,
    api: { host: '127.0.0.1', port: 443 },
  })
}
