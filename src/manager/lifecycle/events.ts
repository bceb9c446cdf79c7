/** Derives the events of a VirtualCluster from a change of its status, so that a repeated reconciliation records none. Pure. */
import { isAsleep } from '../api/lifecycle.ts'
import { hasVersionFailed } from '../api/readiness.ts'
import type { Condition, VirtualClusterStatus } from '../api/virtual-cluster.ts'

export type LifecycleEvent = readonly [type: 'Normal' | 'Warning', reason: string, message: string]

export interface EventFacts {
  readonly now: number
  /** The effective `spec.sleep.afterIdle`. */
  readonly afterIdle: string | undefined
  /** See `Plan`. */
  readonly wakeCause?: string | undefined
  /** Whether a client is about to upload a backup, so that the wait for it is expected. */
  readonly isUploading: boolean
}

const find = (status: VirtualClusterStatus | undefined, wanted: Condition['type']): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === wanted)

/** Whether `spec.engine: auto` has moved the control plane. */
export const hasEngineChanged = (before: VirtualClusterStatus | undefined, { engine }: VirtualClusterStatus): boolean =>
  before?.engine !== undefined && engine !== undefined && before.engine.name !== engine.name

const hasIpAddress = ({ hostname }: URL): boolean => /^([\d.]+|\[.+\])$/.test(hostname)

/** Returns both ports if nothing else of the endpoint has changed, apart from the IP address of the replica. */
function findPortChange(before: string | undefined, after: string | undefined): readonly [string, string] | undefined {
  if (before === after) return undefined
  const [from, to] = [URL.parse(before ?? ''), URL.parse(after ?? '')]
  if (from === null || to === null || from.port === to.port) return undefined
  if (from.hostname !== to.hostname && !(hasIpAddress(from) && hasIpAddress(to))) return undefined
  return [from.port || '443', to.port || '443']
}

export function* listEvents(
  before: VirtualClusterStatus | undefined,
  after: VirtualClusterStatus,
  { now, afterIdle, wakeCause, isUploading }: EventFacts,
): Generator<LifecycleEvent> {
  const findChanged = (type: Condition['type']): Condition | undefined =>
    find(after, type)?.message === find(before, type)?.message ? undefined : find(after, type)
  const { phase, endpoint, credentialsVersion, kubeconfigSecret } = after

  const quarantine = findChanged('Quarantined')
  if (find(before, 'Quarantined')?.status === 'True' && find(after, 'Quarantined')?.status !== 'True')
    yield ['Normal', 'QuarantineLifted', 'the quarantine was lifted']
  if (quarantine)
    yield ['Warning', quarantine.status === 'True' ? 'Quarantined' : quarantine.reason, quarantine.message]

  const ready = findChanged('Ready')
  const failure = (phase === 'Failed' ? ready : undefined) ?? findChanged('SpecValid')
  if (failure) yield ['Warning', 'Failed', failure.message]
  if (ready && phase === 'Waiting' && ready.reason !== 'WaitingForSource' && ready.reason !== 'SourceUnconfirmed')
    yield [isUploading && ready.reason === 'Restoring' ? 'Normal' : 'Warning', ready.reason, ready.message]
  if (wakeCause !== undefined && before !== undefined && isAsleep({ status: before }) && !isAsleep({ status: after }))
    yield ['Normal', 'Waking', `the virtual cluster is waking up because of ${wakeCause}`]
  if (phase === 'Running' && before?.phase !== phase)
    yield ['Normal', phase, `the API server is serving at ${endpoint!}`]
  // A cluster that has just been exposed still serves at its earlier endpoint.
  const ports = before?.endpoint === after.localEndpoint ? undefined : findPortChange(before?.endpoint, endpoint)
  if (ports !== undefined)
    yield [
      'Warning',
      'PortChanged',
      `the API server moved from port ${ports[0]} to port ${ports[1]}, because the old port is in use or spec.expose has changed; run "tenantry connect" again to update a kubeconfig`,
    ]
  if (phase === 'Paused' && before?.phase !== phase) yield ['Normal', phase, 'the virtual cluster was paused']
  if (before !== undefined && isAsleep({ status: after }) && !isAsleep({ status: before })) {
    const isScheduled = Date.parse(before.nextSleep?.time ?? '') <= now
    const cause = isScheduled ? 'of spec.sleep.schedule' : `it has had no API activity for ${afterIdle ?? ''}`
    yield ['Normal', 'Sleeping', `the virtual cluster is going to sleep because ${cause}`]
  }

  const [pod, applied] = [findChanged('ControlPlanePod'), findChanged('ClassApplied')]
  if (pod?.reason === 'Blocked') yield ['Warning', 'PodBlocked', pod.message]
  const chosen = findChanged('EngineChosen')
  if (chosen?.status === 'False' && chosen.reason !== 'WaitingForPod')
    yield ['Warning', 'EngineNotChanged', chosen.message]
  else if (chosen !== undefined && hasEngineChanged(before, after)) yield ['Normal', 'EngineChanged', chosen.message]
  const worker = findChanged('WorkerApplied')
  if (worker !== undefined) yield ['Warning', 'WorkerNotApplied', worker.message]
  const version = findChanged('VersionApplied')
  if (version !== undefined && hasVersionFailed(version)) yield ['Warning', 'VersionNotApplied', version.message]
  if (applied?.status === 'False') yield ['Warning', 'ClassNotApplied', applied.message]
  if (credentialsVersion !== before?.credentialsVersion)
    yield ['Normal', 'CredentialsRotated', `only the admin kubeconfig in the Secret ${kubeconfigSecret!} is valid`]
}
