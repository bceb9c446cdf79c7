/** Serves the requests of api/orphans.ts. Every replica sees a request, and the holder of the orphan's name responds. */
import type { Client } from '../../client/contract.ts'
import { follow } from '../../client/follow.ts'
import { listAll } from '../../client/list-all.ts'
import { resources } from '../../client/resources.ts'
import type { Log } from '../../controllers/contract.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Store } from '../../store/contract.ts'
import { replaceAnnotations } from '../api/annotations.ts'
import { toStateId, type StateId } from '../api/ids.ts'
import {
  ORPHANS_REQUEST_ANNOTATION,
  ORPHANS_RESPONSE_ANNOTATION,
  type Orphan,
  type OrphansResponse,
} from '../api/orphans.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import { MANAGER_LEASE_NAME } from '../leader-election/elector.ts'
import { getKeyspaceId } from './keyspaces.ts'
import { NO_CLUSTER, type StateRegistry, type Tombstone } from './registry.ts'

export interface OrphanRequestOptions {
  readonly host: Client
  /** The namespace of the Lease. */
  readonly namespace: string
  readonly store: Store
  readonly states: StateRegistry
  readonly log: Log
  /** Runs the work unless another replica holds the virtual cluster of this `namespace/name`. */
  runIfHeld(cluster: string, work: (signal: AbortSignal) => Promise<void>): Promise<void> | undefined
  /** Deletes a state that has a tombstone, and its host objects. */
  finishDeletion(tombstone: Tombstone, signal: AbortSignal): Promise<void>
}

type Result = Omit<OrphansResponse, 'request'>

/** An object has room for 256 KiB of annotations. */
const PAGE_SIZE = 200

/** Returns a function that stops serving. Each renewal of the Lease repeats a request that no replica has responded to. */
export function serveOrphanRequests(options: OrphanRequestOptions): () => void {
  const { host, namespace, states, log } = options
  const count = states.listOrphans().length
  if (count > 0) log.warn('the store has data without a VirtualCluster; see "tenantry orphans"', { states: count })
  let accepted: string | undefined
  const onChange = (lease: KubeObject): void => {
    const request = lease.metadata.annotations?.[ORPHANS_REQUEST_ANNOTATION]
    if (request === undefined || request === accepted) return
    const [, verb, argument = ''] = request.split(' ')
    const id = toStateId(argument)
    const of = (verb === 'delete' ? states.getOwner(id) : undefined) ?? NO_CLUSTER
    const execute = async (signal: AbortSignal): Promise<Result> => {
      await states.loadStoredIds()
      if (verb === 'list') return listPage(options, id)
      if (verb === 'delete') return deleteOrphan(options, { id, of }, signal)
      return { error: 'the manager does not know this request; use the command of its release' }
    }
    const respond = async (signal: AbortSignal): Promise<void> => {
      accepted = request
      const result = await execute(signal).catch((error: Error) => ({ error: error.message }))
      signal.throwIfAborted()
      await replaceAnnotations(host, resources.leases, lease, ORPHANS_REQUEST_ANNOTATION, {
        [ORPHANS_RESPONSE_ANNOTATION]: JSON.stringify({ request, ...result } satisfies OrphansResponse),
      })
    }
    options.runIfHeld(of, respond)?.catch((error: unknown) => {
      if (accepted === request) accepted = undefined
      log.warn('cannot respond to "tenantry orphans"', { error: String(error) })
    })
  }
  return follow(host, resources.leases, { namespace, fieldSelector: `metadata.name=${MANAGER_LEASE_NAME}` }, onChange)
}

async function listPage({ store, states }: OrphanRequestOptions, after: StateId): Promise<Result> {
  const ids = states.listOrphans().filter((id) => id > after)
  const orphans: Orphan[] = []
  for (const id of ids.toSorted().slice(0, PAGE_SIZE)) {
    const virtualCluster = states.getOwner(id)
    const stored = await store.describe(getKeyspaceId(id))
    const { storedBytes, eventBytes } = await store.measure(getKeyspaceId(id))
    orphans.push({
      id,
      ...(virtualCluster !== undefined && { virtualCluster }),
      ...(stored && { created: timestamp(stored.createdAt) }),
      sizeBytes: storedBytes + eventBytes,
    })
  }
  return { orphans, hasMore: ids.length > PAGE_SIZE }
}

async function deleteOrphan(options: OrphanRequestOptions, tombstone: Tombstone, signal: AbortSignal): Promise<Result> {
  const { host, states, log } = options
  // The cache may lack a VirtualCluster that was just created.
  const items = await listAll<VirtualCluster>(host, resources.virtualclusters)
  if (!(await states.addOrphanTombstone(tombstone, items))) {
    const isOwned = tombstone.of !== NO_CLUSTER && !states.isDeleted(tombstone.id)
    const cause = isOwned ? `belongs to the VirtualCluster ${tombstone.of}` : 'is not a stored orphan'
    return { error: `the state ${tombstone.id} ${cause}` }
  }
  log.info('deleting a state without a VirtualCluster', { id: tombstone.id, virtualCluster: tombstone.of })
  await options.finishDeletion(tombstone, signal)
  return {}
}
