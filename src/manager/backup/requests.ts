/** The requests for transfers in TRANSFER_ANNOTATION, and the clusters that wait for a backup because of one. */
import type { InformerEvent } from '../../client/contract.ts'
import { hasHadData, isRestoreTarget } from '../api/data-history.ts'
import { getUid } from '../api/ids.ts'
import { readIncident } from '../api/lifecycle.ts'
import { TRANSFER_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import type { ExpectedTransfer } from './server.ts'

const REQUEST_PATTERN = /^(backup|restore):([0-9a-f]{64})$/

export function parseRequest({
  metadata,
}: VirtualCluster): { readonly verb: ExpectedTransfer['verb']; readonly hash: string } | undefined {
  const [, verb, hash] = REQUEST_PATTERN.exec(metadata.annotations?.[TRANSFER_ANNOTATION] ?? '') ?? []
  return hash === undefined ? undefined : { verb: verb as ExpectedTransfer['verb'], hash }
}

export class AwaitingClusters {
  /** The uids of the clusters without data whose wait for a backup the status does not show yet. */
  readonly #unrecorded = new Set<string>()

  /**
   * Whether a cluster that has never had a state must wait for a backup. Unlike the request, this outlasts the backups and the
   * failed restores of earlier clients, which replace or remove the annotation.
   */
  has(object: VirtualCluster): boolean {
    return (
      isRestoreTarget(object) || this.#unrecorded.has(getUid(object)) || readIncident(object.status) === 'Restoring'
    )
  }

  /** Must be called for each informer event, because a request may be gone by the time of the first reconciliation. */
  observe({ type, object }: Pick<InformerEvent<VirtualCluster>, 'type' | 'object'>): void {
    if (type === 'delete' || hasHadData(object) || readIncident(object.status) !== undefined)
      this.#unrecorded.delete(getUid(object))
    else if (parseRequest(object)?.verb === 'restore') this.#unrecorded.add(getUid(object))
  }
}
