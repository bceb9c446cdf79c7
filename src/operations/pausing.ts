/** Pauses or resumes virtual clusters and waits for the result. */
import { resources } from '../client/resources.ts'
import { parseHasTerminatingPods } from '../manager/api/earlier-messages.ts'
import { isAsleep, isServingPreviousSpec, readStop } from '../manager/api/lifecycle.ts'
import { isSyncStopped } from '../manager/api/quarantine.ts'
import { WAKE_ANNOTATION } from '../manager/api/sleep.ts'
import type { Phase, VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, toCliError } from './errors.ts'
import { checkManagerLease } from './manager-liveness.ts'
import { getVirtualCluster, waitFor, type Host } from './virtual-clusters.ts'

/** A pause waits for the pods, whose grace period the manager limits to 600 s. */
export const PAUSE_TIMEOUT_SECONDS = 660

interface Change {
  readonly namespace: string
  readonly name: string
  /** Restricts the request to this object, so that it spares a newer virtual cluster of the same name. */
  readonly uid?: string | undefined
  readonly paused: boolean
  readonly phase: Phase
  /** In seconds. */
  readonly timeout: number
}

export async function setOnePaused(host: Host, change: Change): Promise<void> {
  const { namespace, name, paused, phase, timeout } = change
  let result: VirtualCluster
  try {
    const before = await getVirtualCluster(host, namespace, name)
    const { uid } = before.metadata
    if (uid !== (change.uid ?? uid)) throw new CliError(`virtual cluster "${name}" was replaced`, exitCodes.notFound)
    const wake = !paused && isAsleep(before) && { annotations: { [WAKE_ANNOTATION]: new Date().toISOString() } }
    const body = { metadata: { uid, ...wake }, spec: { paused: paused || null } }
    const { metadata } = await host.client.patch<VirtualCluster>(
      resources.virtualclusters,
      name,
      { type: 'merge', body },
      { namespace },
    )
    const managerWarning = await checkManagerLease(host.client)
    if (managerWarning !== undefined) host.notify(managerWarning)
    result = await waitFor(host, {
      namespace,
      name,
      seconds: timeout,
      subject: `virtual cluster "${name}"`,
      done(now) {
        if (now === undefined) throw new CliError(`virtual cluster "${name}" was deleted`, exitCodes.notFound)
        // The status may still describe the previous generation.
        if ((now.status?.observedGeneration ?? 0) < metadata.generation!) return undefined
        const ready = now.status!.conditions?.find(({ type }) => type === 'Ready')
        if (paused ? readStop(now.status)?.drained === true : isServingPreviousSpec(now)) return now
        if (ready?.reason === 'Invalid') throw new CliError(`virtual cluster "${name}": ${ready.message}`)
        return now.status!.phase === phase ? now : undefined
      },
    })
  } catch (error) {
    throw toCliError(error, `cannot ${paused ? 'pause' : 'resume'} virtual cluster "${name}"`)
  }
  const isUnsynced = isSyncStopped(result.status?.quarantine)
  const subject = `virtual cluster "${name}"`
  if (paused) host.notify(`${subject} is paused; resume it with "${host.again(`resume ${name}`)}"`)
  else host.notify(isUnsynced ? `${subject} is running` : `${subject} is running; its pods are starting again`)
  if (isUnsynced)
    host.notify(
      `warning: ${subject} is quarantined, so its pods do not start until the host administrator lifts the quarantine`,
    )
  const { lifecycle, conditions = [] } = result.status ?? {}
  const hasTerminatingPods = lifecycle?.hasTerminatingPods ?? parseHasTerminatingPods(conditions)
  for (const { type, reason, message } of conditions) {
    const hasCaveat = paused && type === 'Ready' && (reason !== 'Paused' || hasTerminatingPods)
    if (hasCaveat || type === 'SpecValid') host.notify(`warning: ${subject}: ${message}`)
  }
}
