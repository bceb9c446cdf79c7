/** The metrics of virtual clusters that have a backup schedule. They are read at each scrape. */
import type { Registry } from '../../../apiserver/metrics/registry.ts'
import type { BackupState } from './scheduler.ts'

export function registerBackupMetrics(registry: Registry, listStates: () => readonly BackupState[]): void {
  const register = (name: string, help: string, read: (state: BackupState) => number): void =>
    registry.addListedGauge({ name, help, labels: ['virtual_cluster'] }, function* () {
      for (const state of listStates()) yield [[state.cluster], read(state)]
    })
  register(
    'tenantry_backup_last_success_timestamp_seconds',
    'When a scheduled backup of a virtual cluster last succeeded, or was skipped because nothing had changed; 0 before the first.',
    ({ last }) => Date.parse(last?.lastSuccessTime ?? '') / 1000 || 0,
  )
  register(
    'tenantry_backup_last_size_bytes',
    'The size of the last scheduled backup.',
    ({ last }) => last?.sizeBytes ?? 0,
  )
  register('tenantry_backup_failing', '1 if the condition BackedUp of a virtual cluster is False.', ({ isFailing }) =>
    Number(isFailing),
  )
}
