/** Uses of the types of commit 2f898dd that only have to compile. Never adapt this file to a change. */
import { resources } from 'tenantry'
import type { Client, KubeList, KubeObject } from 'tenantry'

export const create = <T extends KubeObject>(client: Client, object: KubeObject): Promise<T> =>
  client.create<T>(resources.pods, object)
export const createInferred = <T extends KubeObject>(client: Client, object: T): Promise<T> =>
  client.create(resources.pods, object)
export const update = <T extends KubeObject>(client: Client, object: T): Promise<T> =>
  client.update<T>(resources.pods, object)
export const list = <T extends KubeObject>(client: Client): Promise<KubeList<T>> => client.list<T>(resources.pods)
export const getUid = async <T extends KubeObject>(client: Client, object: T): Promise<string | undefined> =>
  (await client.create<T>(resources.pods, object)).metadata.uid
