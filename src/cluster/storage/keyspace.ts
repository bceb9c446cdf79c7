/**
 * Opens a cluster's keyspace. Starting, prewarming and backing up a cluster all use this function, so the keyspace has
 * the same base entries whichever of them opens it first.
 */
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import type { Range, Store } from '../../store/contract.ts'

/** @param serviceCidr see `ClusterOptions.serviceCidr` */
export function openRange(store: Store, id: string, serviceCidr: string | undefined): Promise<Range> {
  return store.open(id, { base: bootstrapEntries({ serviceCidr }) })
}
