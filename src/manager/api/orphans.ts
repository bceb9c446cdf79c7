/**
 * The protocol of `tenantry orphans`. An orphan is a stored state that no VirtualCluster names, so the request is an
 * annotation of the manager's Lease. The permission to patch the Lease, which can also stop the manager, authorizes it.
 */

/** `REQUEST list [AFTER_ID]` or `REQUEST delete ID`. REQUEST is random. The manager removes it with its response. */
export const ORPHANS_REQUEST_ANNOTATION = 'tenantry.dev/orphans-request'
/** An `OrphansResponse` as JSON. The client removes it. */
export const ORPHANS_RESPONSE_ANNOTATION = 'tenantry.dev/orphans-response'

export interface Orphan {
  /** The state id. */
  readonly id: string
  /** The `namespace/name` of the VirtualCluster that had the state, if the store records it. */
  readonly virtualCluster?: string
  readonly created?: string
  readonly sizeBytes: number
}

export interface OrphansResponse {
  /** The value of the request annotation. */
  readonly request: string
  /** One page, ordered by id. */
  readonly orphans?: readonly Orphan[]
  readonly hasMore?: boolean
  readonly error?: string
}
