/** The metrics of virtual clusters that have a backup schedule. They are read at each scrape. */
import type { Registry } from '../../../apiserver/metrics/registry.ts'
import type { BackupState } from './scheduler.ts'

export function registerBackupMetrics(registry: Registry, listStates: () => readonly BackupState[]): void {
  const gauge = (name: string, help: string) =>
    registry.gauge({ name, help, labels: ['virtual_cluster'], series: Infinity })
  const success = gauge(
    'tenantry_backup_last_success_timestamp_seconds',
    'When a scheduled backup of a virtual cluster last succeeded, or was skipped because nothing had changed; 0 before the first.',
  )
  const size = gauge('tenantry_backup_last_size_bytes', 'The size of the last scheduled backup.')
  const failing = gauge('tenantry_backup_failing', '1 if the condition BackedUp of a virtual cluster is False.')
  let shown: readonly BackupState[] = []
  registry.onRender(() => {
    for (const { cluster } of shown) for (const each of [success, size, failing]) each.delete([cluster])
    shown = listStates()
    for (const { cluster, last, isFailing } of shown) {
      success.set(Date.parse(last?.lastSuccessTime ?? '') / 1000 || 0, [cluster])
      size.set(last?.sizeBytes ?? 0, [cluster])
      failing.set(Number(isFailing), [cluster])
    }
  })
}
