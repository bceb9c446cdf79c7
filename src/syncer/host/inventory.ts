/** Reads from the host caches which virtual clusters have objects on the host. */
import { annotations, labels } from '../identity.ts'
import { SUPPORT_KINDS, type Host } from './host.ts'

/**
 * Maps each state id that has objects on the host to the virtual clusters (`namespace/name`) that these objects
 * name. A name counts only on a cluster-scoped object or on one in the VirtualCluster's own namespace, so forging it
 * requires permission to create those.
 */
export function listClusters(host: Host): Map<string, Set<string>> {
  const out = new Map<string, Set<string>>()
  for (const informer of Object.values(host.informers)) {
    for (const { metadata } of informer.list()) {
      const uid = metadata.labels![labels.cluster] ?? ''
      if (uid === '') continue
      let names = out.get(uid)
      if (names === undefined) out.set(uid, (names = new Set()))
      const claimed = metadata.annotations?.[annotations.cluster]
      if (claimed === undefined) continue
      if (metadata.namespace === undefined || claimed.startsWith(`${metadata.namespace}/`)) names.add(claimed)
    }
  }
  return out
}

/** Whether a virtual cluster has a host object that is not being deleted. */
export function hasLiveObjects(host: Host, uid: string): boolean {
  return [...SUPPORT_KINDS, ...host.kinds.all].some((kind) =>
    host.listByTenant(kind, uid).some(({ metadata }) => metadata.deletionTimestamp === undefined),
  )
}

/** Returns the highest revision of a virtual cluster that its host objects were synced from, or 0 if there are none. */
export function findNewestRevision(host: Host, uid: string): number {
  let newest = 0
  for (const kind of host.kinds.all) {
    for (const { metadata } of host.listByTenant(kind, uid)) {
      const revision = Number(metadata.annotations?.[annotations.revision])
      if (revision > newest) newest = revision
    }
  }
  return newest
}
