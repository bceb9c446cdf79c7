/**
 * Restores an upload into the store of a cluster whose control plane is stopped. The upload stays until the store has all
 * of it, and a restore is idempotent, so the next call completes an interrupted one.
 */
import { bootstrapEntries, DEFAULT_SERVICE_CIDR } from '../../apiserver/bootstrap/entries.ts'
import { IDENTITY_KEY } from '../../cluster/pki/identity.ts'
import type { Store } from '../../store/contract.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import type { StateId } from '../api/ids.ts'
import { isQuarantined } from '../api/quarantine.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import { measureWithBackup } from '../memory/restore.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'
import { findSeenRevision } from '../state/outdated.ts'
import type { StateRegistry } from '../state/registry.ts'
import type { PendingRestore } from './pending-restores.ts'
import type { Transfers } from './transfers.ts'

export interface StoppedRestoreContext {
  readonly store: Store
  readonly budget: MemoryBudget
  readonly syncer: Pick<Syncer, 'newestOnHost' | 'serviceRange' | 'giveUpStorage'>
  readonly states: StateRegistry
  readonly transfers: Transfers
}

/**
 * Returns whether it has restored an upload, which a quarantine prevents. The caller must not start the control plane meanwhile.
 * @param forgetInit removes `status.init`, because the next start must not assume that the restored data has the initial content
 * @throws RecoveryRequiredError if the data does not fit into memory; the budget enqueues the cluster once it does
 */
export async function restoreStopped(
  context: StoppedRestoreContext,
  object: VirtualCluster,
  id: StateId,
  forgetInit: () => Promise<void>,
): Promise<boolean> {
  const { states, transfers } = context
  if (!transfers.hasUpload(id) || isQuarantined(object)) return false
  await transfers.consumeUpload(object, id, async (upload) => {
    if (object.status?.init !== undefined) await forgetInit()
    await writeKeyspace(context, object, id, upload)
    if (upload.deleteNewerVolumes === true) await context.syncer.giveUpStorage(id)
    // An existing record has the settings that the state was created with, which the spec may contradict.
    if (states.getCreationSettings(object, id).id === undefined) await states.record(object, id)
    else await states.loadStoredIds()
  })
  return !transfers.hasUpload(id)
}

async function writeKeyspace(
  { store, budget, syncer }: StoppedRestoreContext,
  object: VirtualCluster,
  stateId: StateId,
  upload: PendingRestore,
): Promise<void> {
  const { restore } = await import('../../cluster/backup/restore.ts')
  const { name = '', namespace = '' } = object.metadata
  const { nodes, serviceCIDR, storeLimit } = getEffectiveSpec(object)
  const id = getKeyspaceId(stateId)
  const hostedServices = nodes !== 'own'
  const serviceCidr = (hostedServices ? (serviceCIDR ?? syncer.serviceRange) : undefined) ?? DEFAULT_SERVICE_CIDR
  const source = { ...upload, running: false, hostedServices, ownsServiceCidr: serviceCIDR !== undefined }
  budget.admit(
    { stateId, namespace, name, storeLimit },
    'packed',
    await measureWithBackup(await store.measure(id), source),
  )
  try {
    const seen = findSeenRevision(syncer, object, stateId)
    const range = await restore({ store, id, base: bootstrapEntries({ serviceCidr }), seen }, source)
    // The restore may have advanced the revision without changing an object, and only a write stores the revision.
    const bytes = range.get(IDENTITY_KEY)?.bytes
    if (bytes !== undefined) await range.write([{ type: 'put', key: IDENTITY_KEY, encode: () => ({ bytes }) }])
  } finally {
    if (await store.release(id)) budget.release(stateId)
  }
}
