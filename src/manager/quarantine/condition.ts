/** The conditions that follow from `status.quarantine`. Pure. */
import {
  findLatestBlame,
  getQuarantineLevel,
  isSyncStopped,
  listStrikes,
  type Strike,
  type Suspicion,
} from '../api/quarantine.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'

const WORK: Record<Strike['work'], string> = {
  ControlPlane: 'control plane',
  Sync: 'syncer',
  Reconcile: 'reconciliation',
}
const EFFECTS = {
  isolated: ['Isolated', 'its control plane is dedicated, and spec.init, forks and restores are stopped'],
  unsynced: [
    'SyncStopped',
    'its control plane is dedicated and nothing is synced, and spec.init, forks and restores are stopped',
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
  const { suspicion } = status.quarantine
  if (latest === undefined) return suspicion && ['Quarantined', 'False', 'Suspected', describeSuspicion(suspicion)]
  const what = `the virtual cluster's ${WORK[latest.work]} ${describeFault(latest)} at ${latest.time}`
  const since = findLatestBlame(status.quarantine) === suspicion ? `; since then, ${describeIncident(suspicion!)}` : ''
  if (level === 'none')
    return ['Quarantined', 'False', 'FirstStrike', `${what}; a second strike within a day quarantines it${since}`]
  const lift = `the host administrator lifts the quarantine with: kubectl patch virtualcluster ${metadata.name!} -n ${metadata.namespace!} --subresource status --type merge -p '{"status":{"quarantine":null}}'`
  const [reason, effect] = EFFECTS[level]
  return ['Quarantined', 'True', reason, `${what}, not for the first time, so ${effect}${since}; ${lift}`]
}

function describeFault({ cause, worker, blocks }: Strike): string {
  const process = worker === undefined ? 'the manager' : `the worker ${worker}`
  if (blocks !== undefined) return `blocked ${process} ${blocks} times for over a second, most recently`
  if (cause === 'OutOfMemory')
    return `exhausted ${worker === undefined ? "the manager's memory" : `the memory of ${process}`}`
  return `${cause === 'Crash' ? 'crashed' : 'stalled'} ${process}`
}

function describeIncident({ time, worker, blocks }: Suspicion): string {
  const process = worker === undefined ? 'a manager' : `the worker ${worker}`
  return blocks === undefined
    ? `${process} exited at ${time} without a known culprit, and this virtual cluster was among the most active in it`
    : `${process} was blocked ${blocks} times for over a second, most recently at ${time}, each time after work for this virtual cluster`
}

function describeSuspicion(suspicion: Suspicion): string {
  const end =
    suspicion.worker === undefined
      ? 'if the manager keeps running'
      : 'within an hour, and until then the virtual cluster stays out of the shared workers'
  return `${describeIncident(suspicion)}; the suspicion ends by itself ${end}`
}
