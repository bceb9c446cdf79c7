/** Restores the clusters of a source: checks all of them, asks, and then continues after errors. */
import { ConnectionError } from '../../client/errors.ts'
import { identifyBackup } from '../../cluster/backup/format.ts'
import { readIncident } from '../../manager/api/lifecycle.ts'
import { RESTORED_BACKUP_ANNOTATION, type VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, isTenantryUnserved, toCliError } from '../errors.ts'
import { findLeaseExpiry } from '../manager-liveness.ts'
import { formatCount } from '../plural.ts'
import type { Host } from '../virtual-clusters.ts'
import { describeKeys, describeResult } from './plan-text.ts'
import { checkRestore, planRestore, type CheckedRestore, type RestorePlan } from './plan.ts'
import { AdoptedDataError, resolveTarget, restoreBackup, warnIfRecreated, type RestoreSettings } from './restore.ts'
import type { SavedCluster, Source } from './source.ts'
import { findTarget, isWaitingForBackup } from './target.ts'

type Verdict<T> = { readonly restore: T } | { readonly skip: string } | { readonly error: CliError }

export type Step<T extends CheckedRestore = RestorePlan> = Verdict<T> & {
  readonly saved: SavedCluster
  /** `namespace/name` of the cluster that gets the backup. */
  readonly target: string
  /** The time of the selected backup, in RFC 3339. */
  readonly taken: string
}

export interface BatchSettings extends RestoreSettings {
  /** Whether the user has selected the backups by a time, at which the name may have belonged to another cluster. */
  readonly isPointInTime: boolean
  /** Asks whether to replace clusters that the user has not named. @default they are replaced */
  readonly confirm?: ((steps: readonly Step[]) => Promise<boolean>) | undefined
}

const isBatch = ({ kind, clusters }: Source): boolean => kind === 'prefix' || clusters.length > 1

/** Returns the reason to leave a cluster as it is. A named cluster is always restored. @throws CliError */
async function findSkipReason(source: Source, saved: SavedCluster, existing: VirtualCluster | undefined) {
  if (saved.isNamed || !isBatch(source) || existing === undefined) return undefined
  const { metadata, status } = existing
  if (metadata.deletionTimestamp !== undefined && status?.endpoint !== undefined)
    throw new CliError(
      `virtual cluster "${metadata.name!}" is being deleted`,
      exitCodes.failed,
      'Wait until it is gone.',
    )
  if (metadata.deletionTimestamp !== undefined) return undefined
  if (isWaitingForBackup(existing) || readIncident(existing.status) !== undefined) return undefined
  // A restored cluster adds its own backups to the prefix, so the newest backup says nothing about an earlier run.
  if (source.kind === 'prefix') return `it exists in the phase ${status?.phase ?? 'Pending'}, and its data is not lost`
  const isRestored =
    existing.metadata.annotations?.[RESTORED_BACKUP_ANNOTATION] === identifyBackup((await saved.load()).head)
  return isRestored ? 'an earlier run has restored this backup' : undefined
}

/** @throws CliError if the host cannot be used at all */
async function checkCluster(
  host: Host,
  source: Source,
  saved: SavedCluster,
  settings: RestoreSettings,
): Promise<Step<CheckedRestore>> {
  const { namespace, name } = resolveTarget(saved, settings)
  let about = { saved, target: `${namespace}/${name}`, taken: saved.taken }
  try {
    const existing = await findTarget(host, namespace, name)
    const skip = settings.as === undefined ? await findSkipReason(source, saved, existing) : undefined
    if (skip !== undefined) return { ...about, skip }
    const backup = await saved.load()
    about = { ...about, taken: backup.head.taken }
    return { ...about, restore: await checkRestore(host, backup, settings) }
  } catch (error) {
    const failure = toCliError(error, `cannot restore virtual cluster "${name}"`)
    if (error instanceof ConnectionError || isTenantryUnserved(error)) throw failure
    return { ...about, error: failure }
  }
}

async function checkAll(host: Host, source: Source, settings: RestoreSettings): Promise<Step<CheckedRestore>[]> {
  const steps: Step<CheckedRestore>[] = []
  for (const saved of source.clusters) steps.push(await checkCluster(host, source, saved, settings))
  return rejectSharedStates(steps)
}

/** The first cluster would get the state id, and with it the claims that the host's backup tool restores for the other. */
function rejectSharedStates(steps: readonly Step<CheckedRestore>[]): Step<CheckedRestore>[] {
  const getId = (step: Step<CheckedRestore>): string | undefined =>
    'restore' in step && step.restore.action === 'create' ? step.restore.backup.head.state.id : undefined
  const byId = Map.groupBy(steps, getId)
  return steps.map((step) => {
    const { saved, target, taken } = step
    const other = getId(step) && byId.get(getId(step))!.find((one) => one.target !== target)
    if (!other) return step
    const message = `its backup has the same state id as that of ${other.target}, so one of the files was edited`
    const hint = 'Restore the cluster that owns the id first, by naming it.'
    return { saved, target, taken, error: new CliError(message, exitCodes.failed, hint) }
  })
}

async function addPlans(host: Host, checked: readonly Step<CheckedRestore>[], settings: RestoreSettings) {
  const steps: Step[] = []
  for (const step of checked) {
    if (!('restore' in step)) {
      steps.push(step)
      continue
    }
    const { restore, ...about } = step
    try {
      steps.push({ ...about, restore: await planRestore(host, restore, settings) })
    } catch (error) {
      steps.push({ ...about, error: toCliError(error) })
    }
  }
  return steps
}

/** Returns what {@link restoreAll} would do. @throws CliError */
export async function planAll(host: Host, source: Source, settings: RestoreSettings): Promise<Step[]> {
  return addPlans(host, await checkAll(host, source, settings), settings)
}

export const replacesUnnamed = (step: Step<CheckedRestore>): boolean =>
  'restore' in step && step.restore.action === 'replace' && !step.saved.isNamed

/** Restores one cluster, and reports its keys and volumes. @throws CliError */
export async function applyPlan(
  host: Host,
  plan: RestorePlan,
  settings: RestoreSettings,
): Promise<{ readonly object: VirtualCluster; readonly result: RestorePlan }> {
  const warning = describeKeys(plan)
  if (warning !== undefined) host.notify(warning)
  let result = plan
  const onAdopted = (): void => {
    result = { ...plan, newerVolumes: [], changes: 'they belong to an earlier virtual cluster of this name' }
  }
  const object = await restoreBackup(host, plan.backup, { ...settings, onAdopted })
  for (const line of describeResult(result, settings)) host.notify(line)
  return { object, result }
}

/** @throws CliError if any cluster has failed, or the user has declined */
export async function restoreAll(host: Host, source: Source, settings: BatchSettings): Promise<void> {
  let steps = await checkAll(host, source, settings)
  if (settings.confirm !== undefined && steps.some(replacesUnnamed)) {
    const planned = await addPlans(host, steps, settings)
    if (planned.some(replacesUnnamed) && !(await settings.confirm(planned)))
      throw new CliError('nothing was restored', exitCodes.failed, 'To restore only some clusters, name them.')
    steps = planned
  }
  const failures = new Map<string, CliError>()
  const fail = ({ saved, target }: Step<CheckedRestore>, error: CliError): void => {
    if (!isBatch(source)) throw error
    failures.set(`${saved.namespace}/${saved.name}`, error)
    host.notify([`error: ${target}: ${error.message}`, error.hint].filter(Boolean).join('\n'))
  }
  for (const step of steps) if ('error' in step) fail(step, step.error)
  let restored = 0
  let outage: CliError | undefined
  for (const step of steps) {
    if ('error' in step) continue
    try {
      if (outage !== undefined && 'restore' in step) throw outage
      const skip = 'skip' in step ? step.skip : await runStep(host, source, step, settings)
      if (skip === undefined) restored++
      else host.notify(`skipped ${step.target}: ${skip}; to roll it back, name it in the command`)
    } catch (error) {
      const failure = toCliError(error)
      fail(step, failure)
      // Without a manager, every further cluster would use up the timeout too.
      const expiry = failure.code === exitCodes.timeout ? await findLeaseExpiry(host.client) : undefined
      if (expiry !== undefined) outage ??= new CliError(expiry, exitCodes.timeout, 'Start the manager.')
    }
  }
  if (!isBatch(source)) return
  const skipped = steps.length - restored - failures.size
  const summary = `restored ${restored}, skipped ${skipped}, failed ${failures.size} of ${formatCount(steps.length, 'virtual cluster')}`
  const [first] = failures.values()
  if (first === undefined) return host.notify(summary)
  throw new CliError(
    `${summary}: ${[...failures.keys()].join(', ')}`,
    first.code,
    source.clusters.some(({ isNamed }) => isNamed)
      ? 'Correct the errors above, and repeat the command with only these names.'
      : 'Correct the errors above, and repeat the command. It skips the restored clusters.',
  )
}

/** Checks again, because the question and the earlier clusters take time. Returns the reason for a skip. @throws CliError */
async function runStep(
  host: Host,
  source: Source,
  earlier: Step<CheckedRestore>,
  settings: BatchSettings,
): Promise<string | undefined> {
  const step = await checkCluster(host, source, earlier.saved, settings)
  if ('error' in step) throw step.error
  if ('skip' in step) return step.skip
  if (settings.confirm !== undefined && replacesUnnamed(step) && !replacesUnnamed(earlier))
    throw new CliError(
      `virtual cluster ${step.target} was created meanwhile`,
      exitCodes.failed,
      'Name it to replace it.',
    )
  if (settings.isPointInTime) await warnIfRecreated(host, step.restore.backup.head)
  const isUnconfirmed = source.kind === 'prefix' || (settings.confirm !== undefined && !replacesUnnamed(step))
  const keepsAdoptedData = !step.saved.isNamed && isUnconfirmed
  try {
    await applyPlan(host, await planRestore(host, step.restore, settings), { ...settings, keepsAdoptedData })
    return undefined
  } catch (error) {
    if (error instanceof AdoptedDataError && source.kind === 'prefix') return error.message
    throw error
  }
}
