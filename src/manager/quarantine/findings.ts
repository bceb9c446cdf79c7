/** Brings findings to the host. */
import type { Client } from '../../client/contract.ts'
import { isReason } from '../../machinery/status.ts'
import { patchStatus } from '../api/status-fields.ts'
import type { Finding } from './blame.ts'

/** Idempotent. A VirtualCluster that was deleted or recreated is skipped. */
export async function reportFindings(host: Client, findings: readonly Finding[]): Promise<void> {
  const report = async ({ namespace, name, uid, patch }: Finding): Promise<void> => {
    // A merge patch would keep the optional fields of an earlier suspicion.
    const quarantine = patch.suspicion
      ? { ...patch, suspicion: { worker: null, blocks: null, ...patch.suspicion } }
      : patch
    try {
      await patchStatus(host, 'watchdog', { namespace, name, uid }, { quarantine })
    } catch (error) {
      if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict') && !isReason(error, 'Invalid')) throw error
    }
  }
  await Promise.all(findings.map(report))
}
