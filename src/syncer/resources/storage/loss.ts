/** Describes data that the host lacks. A deletion in the tenant ends the recovery, so every message names the recovery first. */
import { formatDocsLink } from '../../../build/links.ts'
import type { Informer } from '../../../client/contract.ts'
import type { PersistentVolumeClaim } from '../../../machinery/types/kinds.ts'

const LOST_INDEX = 'lost-on-host'

export const formatRecoveryLink = (): string =>
  formatDocsLink('operations/backup-and-restore.md#recover-from-the-loss-of-the-host')

/** @param lastResort what the tenant can do if the data does not return */
export const describeLoss = (subject: string, lastResort: string): string =>
  `the host lacks the data of ${subject}; it returns when the host administrator restores it with the host's backup tool: see ${formatRecoveryLink()} (only if its data is lost for good, ${lastResort})`

/** Every mirrored volume is named after the uid of a claim, so any other name is that of a tenant-created volume. */
export const hasHostVolume = ({ spec: { volumeName } }: PersistentVolumeClaim): boolean =>
  volumeName === undefined || volumeName.startsWith('pvc-')

/** Counts the claims whose host claim is missing. The index keeps the other claims from being decoded each time. */
export function countLostClaims(informers: { readonly PersistentVolumeClaim: Informer }): number {
  const claims = informers.PersistentVolumeClaim
  claims.addIndex(LOST_INDEX, (object) => {
    const claim = object as PersistentVolumeClaim
    return claim.status?.phase === 'Lost' && hasHostVolume(claim) ? ['yes'] : []
  })
  return claims.byIndex(LOST_INDEX, 'yes').length
}
