/** Reads which virtual clusters have objects on the host. */
import type { KubeObject } from '../../machinery/object.ts'
import { annotations, labels } from '../identity.ts'
import { selectorOf, type Host } from './host.ts'
import { keepIdentity } from './identity-only.ts'

export const listCachedObjects = (host: Host): KubeObject[] =>
  Object.values(host.informers).flatMap((informer): KubeObject[] => informer.list())

/** Returns the objects of all shards, with at least their identity. A replica reads them from the host. */
export async function listAllObjects(host: Host): Promise<KubeObject[]> {
  if (host.shards === undefined) return listCachedObjects(host)
  const listed = new AbortController()
  const informers = host.watchedKinds.map((kind) => {
    const resource = host.resource(kind)
    const selection = { labelSelector: selectorOf(resource), transform: keepIdentity, signal: listed.signal }
    return host.client.informer(resource, selection)
  })
  await Promise.all(informers.map((informer) => informer.ready())).finally(() => listed.abort())
  return informers.flatMap((informer) => informer.list())
}

/**
 * Maps each state id that has objects on the host to the virtual clusters (`namespace/name`) that these objects
 * name. A name counts only on a cluster-scoped object or on one in the VirtualCluster's own namespace, so forging it
 * requires permission to create those.
 */
export function listClusters(objects: readonly KubeObject[]): Map<string, Set<string>> {
  const out = new Map<string, Set<string>>()
  for (const { metadata } of objects) {
    const uid = metadata.labels![labels.cluster] ?? ''
    if (uid === '') continue
    let names = out.get(uid)
    if (names === undefined) out.set(uid, (names = new Set()))
    const claimed = metadata.annotations?.[annotations.cluster]
    if (claimed === undefined) continue
    if (metadata.namespace === undefined || claimed.startsWith(`${metadata.namespace}/`)) names.add(claimed)
  }
  return out
}

/** Whether a virtual cluster has a host object that is not being deleted. */
export function hasLiveObjects(host: Host, uid: string): boolean {
  return host.allKinds.some((kind) =>
    host.listByTenant(kind, uid).some(({ metadata }) => metadata.deletionTimestamp === undefined),
  )
}

/** Returns the highest revision of a virtual cluster that its host objects were synced from, or 0 if there are none. */
export function findNewestRevision(host: Host, uid: string): number {
  return getNewestRevision(host.kinds.all.flatMap((kind): KubeObject[] => host.listByTenant(kind, uid)))
}

/** Like {@link findNewestRevision}, also for a cluster of another replica. */
export async function readNewestRevision(host: Host, uid: string): Promise<number> {
  if (host.shards === undefined || host.shards.findHeld(uid) !== undefined) return findNewestRevision(host, uid)
  const lists = host.watchedKinds.map((kind) => host.listLive(host.resource(kind, uid), uid))
  return getNewestRevision((await Promise.all(lists)).flat())
}

/** Returns each `namespace/name` that a host object with this state id gives as its virtual cluster. */
export async function readOwners(host: Host, uid: string): Promise<string[]> {
  const lists =
    host.shards === undefined
      ? host.allKinds.map((kind): KubeObject[] => host.listByTenant(kind, uid))
      : await Promise.all(host.watchedKinds.map((kind) => host.listLive(host.resource(kind, uid), uid)))
  return [...new Set(lists.flat().flatMap(({ metadata }) => metadata.annotations?.[annotations.cluster] ?? []))]
}

function getNewestRevision(objects: readonly KubeObject[]): number {
  let newest = 0
  for (const { metadata } of objects) {
    const revision = Number(metadata.annotations?.[annotations.revision])
    if (revision > newest) newest = revision
  }
  return newest
}
