/** Waits for the manager to finish a fork. */
import { findUnappliedVersion, hasVersionFailed } from '../manager/api/readiness.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes } from './errors.ts'
import { waitForExpiry } from './expiry.ts'
import { hasAdoptedState } from './orphans.ts'
import { undoCreation } from './undo-creation.ts'
import { waitFor, type Host } from './virtual-clusters.ts'

/** Deletes a fork that the manager has rejected, so that the command can be repeated. @throws CliError */
export async function waitUntilForked(
  host: Host,
  { metadata }: VirtualCluster,
  seconds: number,
): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = metadata
  const cancelNotice = host.notifyOnInterrupt?.(
    () => `the manager finishes the fork "${name}"; to remove it, run "${host.again(`delete ${name}`)}"`,
  )
  const findReady = (now: VirtualCluster) => now.status?.conditions?.find(({ type }) => type === 'Ready')
  const rejections = ['Invalid', 'InitFailed', 'StateOrphaned']
  const isSettled = (now: VirtualCluster): boolean =>
    hasVersionFailed(findUnappliedVersion(now)) ||
    ['Serving', 'Paused', 'Sleeping', ...rejections].includes(findReady(now)?.reason ?? '')
  const subject = `virtual cluster "${name}"`
  const done = (now: VirtualCluster | undefined) => (now !== undefined && isSettled(now) ? now : undefined)
  const fork = await waitFor(host, { namespace, name, seconds, subject, done }).finally(cancelNotice)
  // The condition Ready of a paused fork does not show an invalid spec.
  const invalid = fork.status?.conditions?.find(({ type, reason }) => type === 'SpecValid' && reason === 'Invalid')
  const version = findUnappliedVersion(fork)
  const { reason, message } = invalid ?? version ?? findReady(fork)!
  if (hasAdoptedState(fork))
    throw new CliError(
      `virtual cluster "${name}" is not a fork: it continues with the data of an earlier one of this name, whose VirtualCluster was lost`,
      exitCodes.failed,
      `Choose another name, or delete that data with "${host.again(`delete ${name}`)}" and fork again.`,
    )
  if (!rejections.includes(reason) && !hasVersionFailed(version)) return waitForExpiry(host, fork)
  const isDeleted = await undoCreation(host, fork)
  const hint = isDeleted ? 'The fork was deleted.' : `To remove it, run "${host.again(`delete ${name}`)}".`
  throw new CliError(`virtual cluster "${name}" failed: ${message}`, exitCodes.failed, hint)
}
