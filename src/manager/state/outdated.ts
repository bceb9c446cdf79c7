/** Detects a stored state that is older than what the host has seen of it, without loading or taking its keyspace. */
import { StaleStateError } from '../../cluster/storage/revision-check.ts'
import type { Store } from '../../store/contract.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import type { StateId } from '../api/ids.ts'
import { LOST_STATE_ANNOTATION, type VirtualCluster, type VirtualClusterStatus } from '../api/virtual-cluster.ts'
import { getKeyspaceId } from './keyspaces.ts'

export interface RevisionSources {
  readonly store: Pick<Store, 'describe'>
  readonly syncer: Pick<Syncer, 'readNewestOnHost'>
  /** An in-memory state starts empty in every process, which is not a data loss. */
  readonly volatile: boolean
}

/** Returns the newest revision of a held state that the status or the host objects record, or 0. */
export function findSeenRevision(
  syncer: Pick<Syncer, 'newestOnHost'>,
  { status }: VirtualCluster,
  id: StateId,
): number {
  return Math.max(status?.state?.revision ?? 0, syncer.newestOnHost(id))
}

/**
 * Returns the revision that the host has seen if the stored state is older, or undefined if it is current or not stored. It costs the holder one
 * read of the store, and any replica may call it in any state of the cluster. It considers neither a decision to discard nor an upload.
 */
export async function findMissingRevision(
  { store, syncer, volatile }: RevisionSources,
  object: VirtualCluster,
  id: StateId,
): Promise<number | undefined> {
  // The host is read first, because a running cluster advances both revisions.
  const seen = volatile ? 0 : Math.max(object.status?.state?.revision ?? 0, await syncer.readNewestOnHost(id))
  const stored = seen === 0 ? undefined : await store.describe(getKeyspaceId(id))
  return stored !== undefined && stored.revision < seen ? seen : undefined
}

export const describeMissingRevision = (revision: number): string => new StaleStateError(revision).message

/** Returns why the stored state is outdated, or undefined. See {@link findMissingRevision}. */
export async function explainOutdated(
  sources: RevisionSources,
  object: VirtualCluster,
  id: StateId,
): Promise<string | undefined> {
  const revision = await findMissingRevision(sources, object, id)
  return revision === undefined ? undefined : describeMissingRevision(revision)
}

/** Returns the error message of a backup or a fork. @param cause the result of {@link explainOutdated} */
export function describeOutdatedCopy(cluster: string, cause: string): string {
  return `the data of ${cluster} is outdated: ${cause}. Bring the newer data back first, for example with "tenantry restore", or accept the older data with the annotation ${LOST_STATE_ANNOTATION}=discard; see its condition Ready`
}

/** Returns `status.state` with the stored revision, so that a copy of the store from before this call counts as outdated. */
export async function describeStoredState(
  store: RevisionSources['store'],
  { status }: VirtualCluster,
  id: StateId,
): Promise<VirtualClusterStatus['state']> {
  const known = status?.state
  if (known === undefined || known.volatile === true) return known
  return { revision: Math.max(known.revision, (await store.describe(getKeyspaceId(id)))?.revision ?? 0) }
}
