/** Connects the backup scheduler to the reconciler, which knows whether a cluster's state is the one to back up. */
import type { Clock } from '../../client/clock.ts'
import type { Log } from '../../controllers/contract.ts'
import type { BackupSpec } from '../api/backup.ts'
import { getUid } from '../api/ids.ts'
import { MANAGER_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import type { BackupJobOptions, BackupResult } from '../backup/scheduled/job.ts'
import { BackupScheduler } from '../backup/scheduled/scheduler.ts'
import { keyOf } from '../state/registry.ts'
import type { RunIfHeld } from './queue.ts'
import type { ReconcileContext } from '../runtime/context.ts'
import type { StatusWriter } from '../runtime/status-writer.ts'
import type { Runtimes } from '../runtime/runtimes.ts'
import { describeStoredState } from '../state/outdated.ts'

export interface ScheduledBackupsOptions extends Omit<BackupJobOptions, 'now'> {
  readonly runtimes: Runtimes
  readonly statusWriter: StatusWriter
  /** The value of MANAGER_ANNOTATION on the virtual clusters of this manager. */
  readonly identity: string
  /** See `status.replica`. */
  readonly replica: string | undefined
  readonly runIfHeld: RunIfHeld
  /** Whether this process holds a cluster. The workers of a replica share its name. */
  isHeld(cluster: string): boolean
  readonly clock: Clock
  readonly log: Log
  readonly event: ReconcileContext['event']
}

export function createBackupScheduler(options: ScheduledBackupsOptions): BackupScheduler {
  const { identity, replica, statusWriter, clock, log } = options
  return new BackupScheduler({
    clock,
    log,
    isOwn: (object) =>
      object.metadata.annotations?.[MANAGER_ANNOTATION] === identity &&
      object.status?.replica === replica &&
      options.isHeld(keyOf(object)),
    takeBackup: async (object, backup) =>
      options.runIfHeld(keyOf(object), (signal) =>
        takeBackup(options, object, backup, signal).catch((error: unknown) => {
          if (!signal.aborted) throw error
          return undefined
        }),
      ),
    // A reconciliation may write the conditions at the same time.
    writeStatus: (object, { backup, condition }) =>
      statusWriter.updateStatus('backups', statusWriter.getLatest(object), {
        fields: { ...(backup && { backup }) },
        conditions: { BackedUp: condition },
        isGuarded: true,
      }),
  })
}

/** A lost, outdated or half restored state is never saved, because its backups would displace the good ones. */
async function takeBackup(
  options: ScheduledBackupsOptions,
  cached: VirtualCluster,
  backup: BackupSpec,
  signal: AbortSignal,
): Promise<BackupResult | undefined> {
  const { runtimes, transfers, statusWriter, clock } = options
  const { runBackup } = await import('../backup/scheduled/job.ts')
  const object = statusWriter.getLatest(cached)
  const runtime = runtimes.findByUid(getUid(object))
  // A start interrupts a backup that is read from the store.
  if (runtime === undefined || runtime.state === 'Starting' || runtime.state === 'Restoring') return undefined
  if (runtime.hasCurrentData && !transfers.hasUpload(runtime.id)) {
    // After a rollback of the store, the backups of the older data would otherwise displace this one.
    const state = await describeStoredState(options.store, object, runtime.id)
    if (state !== undefined && state.revision > (statusWriter.getLatest(object).status?.state?.revision ?? Infinity))
      await statusWriter.updateStatus('backups', object, { fields: { state } })
    const request = { object, stateId: runtime.id, backup, signal }
    const result = await runBackup({ ...options, now: () => clock.now() }, request)
    if (result.retentionWarning !== undefined)
      options.event(object, 'Warning', 'RetentionLowered', result.retentionWarning)
    return result
  }
  const isNeverStarted = runtime.state === 'Paused' && !transfers.hasUpload(runtime.id)
  if (runtime.state !== 'Blocked' && !isNeverStarted) return undefined
  throw new Error(
    `the virtual cluster is ${object.status!.phase} and has no current state to save; see the condition Ready`,
  )
}
