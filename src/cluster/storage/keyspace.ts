/**
 * The range of a cluster. Its base is the same whoever opens it first: who runs the cluster, who expects it, and who saves it at
 * rest.
 */
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import type { Range, Store } from '../../store/contract.ts'

/** @param serviceCidr @default see ClusterOptions */
export function openRange(store: Store, id: string, serviceCidr: string | undefined): Promise<Range> {
  return store.open(id, { base: bootstrapEntries({ serviceCidr }) })
}
