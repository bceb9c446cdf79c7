/** Keeps a manager away from data that a later release has written. The stores check the layout of their tables themselves. */
import type { Log } from '../../controllers/contract.ts'
import type { RegistryEntries } from './registry-entries.ts'

const KEY = 'tenantry.internal/format//'

/** Increase the format when the previous release would misread or ignore something that is stored, such as a revocation. */
const DATA_FORMAT = 1

/** Records the format of this release. @throws Error if the data has a newer format */
export function claimDataFormat(entries: RegistryEntries, log: Log): void {
  const stored = Number(entries.get(KEY) ?? 0)
  if (stored === DATA_FORMAT) return
  if (!(stored < DATA_FORMAT))
    throw new Error(
      `the stored data has format ${stored} of a later release, and this manager reads formats up to ${DATA_FORMAT}; run the later release, or restore a copy of the data from before the upgrade`,
    )
  // A manager must start on a full volume too, so that a virtual cluster can be deleted.
  entries
    .update((read) => (Number(read(KEY) ?? 0) < DATA_FORMAT ? [[KEY, String(DATA_FORMAT)]] : []))
    .catch((error: unknown) => log.warn('cannot record the format of the stored data', { error: String(error) }))
}
