import { getEffectiveSpec } from './effective-spec.ts'
import type { UpstreamServer } from './kubernetes.ts'
import { findLatestBlame, getQuarantineLevel, isQuarantined } from './quarantine.ts'
import { revertUnappliedEdits } from './spec-in-force.ts'
import type { VirtualCluster } from './virtual-cluster.ts'
import type { WorkerChoice } from './worker.ts'

/** Whether kube-apiserver or a quarantine rules out the packed engine, whatever `spec.engine` is. */
const requiresDedicated = (object: VirtualCluster, server: UpstreamServer | undefined): boolean =>
  server !== undefined || getQuarantineLevel(object.status?.quarantine) !== 'none'

/** Whether the control plane runs in the manager's process, or may move there at any time. */
export const mayRunPacked = (object: VirtualCluster, server: UpstreamServer | undefined): boolean =>
  object.spec.engine !== 'dedicated' && !requiresDedicated(object, server)

/** Returns the version of kube-apiserver that has last served or, until the first start, the one that is requested. */
export function getShownVersion({ spec, status }: VirtualCluster): string | undefined {
  if (status?.version !== undefined) return status.kubernetes?.version
  return (spec.kubernetes?.version ?? status?.class?.defaults.kubernetes?.version) || undefined
}

/** Returns the engine to show to a user, such as `auto/packed`. A quarantine has a condition of its own. */
export function getShownEngine(object: VirtualCluster): string {
  const { spec, status } = revertUnappliedEdits(object)
  if (getShownVersion(object) !== undefined) return 'dedicated'
  const isChosen = spec.engine === 'auto' && status?.conditions?.some(({ type }) => type === 'EngineChosen') === true
  return isChosen && status.engine !== undefined ? `auto/${status.engine.name}` : spec.engine
}

/** Returns the kind of worker to show to a user. A quarantine has a condition of its own. */
export function getShownWorker(object: VirtualCluster): WorkerChoice {
  const isUnapplied = object.status?.conditions?.some(({ type }) => type === 'WorkerApplied') === true
  return isUnapplied ? 'shared' : (getEffectiveSpec(revertUnappliedEdits(object)).worker ?? 'shared')
}

/** Lists the shown settings that do not apply now, because of a suspicion, a strike or a quarantine. */
export function listOverriddenSettings(object: VirtualCluster): ('engine' | 'worker')[] {
  const hasWorkers = findLatestBlame(object.status?.quarantine)?.worker !== undefined
  return [
    ...(isQuarantined(object) && !getShownEngine(object).endsWith('dedicated') ? (['engine'] as const) : []),
    ...(hasWorkers && getShownWorker(object) === 'shared' ? (['worker'] as const) : []),
  ]
}

/** Whether the spec or the class asks for a worker of its own. An edit that is not in force can only add that wish. */
export function wantsOwnWorker(object: VirtualCluster): boolean {
  const candidates = object.status?.unappliedFields === undefined ? [object] : [object, revertUnappliedEdits(object)]
  return candidates.some((one) => getEffectiveSpec(one).worker === 'dedicated')
}
