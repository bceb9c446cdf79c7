/** Pauses or resumes virtual clusters and waits for the result. */
import { resources } from '../client/resources.ts'
import { isAsleep, WAKE_ANNOTATION } from '../manager/api/sleep.ts'
import type { Phase, VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, toCliError } from './errors.ts'
import { checkManagerLease } from './manager-liveness.ts'
import { getVirtualCluster, waitFor, type Host } from './virtual-clusters.ts'

/** A pause waits for the pods, whose grace period the manager limits to 600 s. */
export const PAUSE_TIMEOUT_SECONDS = 660

interface Change {
  readonly namespace: string
  readonly name: string
  readonly paused: boolean
  readonly phase: Phase
  /** In seconds. */
  readonly timeout: number
}

export async function setOnePaused(host: Host, { namespace, name, paused, phase, timeout }: Change): Promise<void> {
  try {
    const before = await getVirtualCluster(host, namespace, name)
    const { uid } = before.metadata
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
    await waitFor(host, {
      namespace,
      name,
      seconds: timeout,
      subject: `virtual cluster "${name}"`,
      done(now) {
        // The status may still describe the previous generation.
        if ((now?.status?.observedGeneration ?? 0) < metadata.generation!) return undefined
        const ready = now!.status!.conditions?.find(({ type }) => type === 'Ready')
        if (ready?.reason === 'Invalid') throw new CliError(`virtual cluster "${name}": ${ready.message}`)
        return now!.status!.phase === phase ? true : undefined
      },
    })
  } catch (error) {
    throw toCliError(error, `cannot ${paused ? 'pause' : 'resume'} virtual cluster "${name}"`)
  }
  host.notify(
    paused
      ? `virtual cluster "${name}" is paused; resume it with "${host.again(`resume ${name}`)}"`
      : `virtual cluster "${name}" is running; its pods are starting again`,
  )
}
