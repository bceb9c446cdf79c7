/** The manager's cache of VirtualClusters. Every replica has all of them. */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isApplyEntry } from './effective-spec.ts'
import type { VirtualCluster } from './virtual-cluster.ts'

/** Returns the shared informer. Its objects lack some managed fields, so they must be patched and never replaced. */
export function watchVirtualClusters(host: Client): Informer<VirtualCluster> {
  return host.informer<VirtualCluster>(resources.virtualclusters, { transform: trimManagedFields })
}

/** Keeps the managed fields that decide the effective spec. The others take more memory than the rest of the object. */
export function trimManagedFields<T extends KubeObject>(object: T): T {
  const managedFields = object.metadata.managedFields?.filter(isApplyEntry)
  return managedFields === undefined ? object : { ...object, metadata: { ...object.metadata, managedFields } }
}
