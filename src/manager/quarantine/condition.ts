/** The conditions that follow from `status.quarantine`. Pure. */
import { getQuarantineLevel, isSyncStopped, listStrikes, type Strike } from '../api/quarantine.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'

const CAUSES: Record<Strike['cause'], string> = {
  Crash: 'crashed the manager',
  Stall: 'stalled the manager',
  OutOfMemory: "exhausted the manager's memory",
}
const WORK: Record<Strike['work'], string> = {
  ControlPlane: 'control plane',
  Sync: 'syncer',
  Reconcile: 'reconciliation',
}
const EFFECTS = {
  isolated: ['Isolated', 'its control plane is dedicated, and spec.init and restores are stopped'],
  unsynced: [
    'SyncStopped',
    'its control plane is dedicated and nothing is synced, and spec.init and restores are stopped',
  ],
  stopped: ['Stopped', 'its control plane, its sync, spec.init, backups and restores are stopped'],
} as const

/** Returns the condition Synced of a running cluster whose pods run on the host. */
export function describeSync(status: VirtualCluster['status']): ConditionUpdate {
  if (isSyncStopped(status?.quarantine))
    return ['Synced', 'False', 'Quarantined', 'nothing is synced; see the condition Quarantined']
  const count = status?.heldBackObjects ?? 0
  if (count === 0) return ['Synced', 'True', 'Syncing', 'pods are synced to the host cluster']
  const message = `spec.isolation.quota or spec.isolation.limits holds back ${count} ${count === 1 ? 'object' : 'objects'} from the host; the events NotSynced and SyncDelayed in the virtual cluster give the cause and the fix`
  return ['Synced', 'False', 'HeldBack', message]
}

/** Returns the condition Quarantined, or undefined for a cluster without strikes and suspicion. */
export function describeQuarantine({ metadata, status }: VirtualCluster): ConditionUpdate | undefined {
  if (status?.quarantine === undefined) return undefined
  const level = getQuarantineLevel(status.quarantine)
  const latest = listStrikes(status.quarantine).at(-1)
  if (latest === undefined) {
    const time = status.quarantine.suspicion?.time
    const message = `a manager exited at ${time} for an unknown cause, and this virtual cluster had been active in it; the suspicion ends by itself if the manager keeps running`
    return time === undefined ? undefined : ['Quarantined', 'False', 'Suspected', message]
  }
  const what = `the virtual cluster's ${WORK[latest.work]} ${CAUSES[latest.cause]} at ${latest.time}`
  if (level === 'none')
    return ['Quarantined', 'False', 'FirstStrike', `${what}; a second strike within a day quarantines it`]
  const lift = `the host administrator lifts the quarantine with: kubectl patch virtualcluster ${metadata.name!} -n ${metadata.namespace!} --subresource status --type merge -p '{"status":{"quarantine":null}}'`
  const [reason, effect] = EFFECTS[level]
  return ['Quarantined', 'True', reason, `${what}, not for the first time, so ${effect}; ${lift}`]
}
