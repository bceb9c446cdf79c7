/** Summarizes the status of a pod for a table row. */
import type { KubeObject } from '../machinery/object.ts'
import type { ContainerStatus } from '../machinery/types/kinds.ts'
import type { PodRow } from './contract.ts'
import { getRequests } from './measures.ts'

/** Waiting reasons that are part of a normal start. */
const STARTUP_REASONS = new Set(['ContainerCreating', 'PodInitializing'])

type State = Pick<
  PodRow,
  'phase' | 'reason' | 'ready' | 'containers' | 'restarts' | 'created' | 'node' | 'requested' | 'problem'
>

export function stateOf(pod: KubeObject): State {
  const { metadata, spec, status } = pod
  const statuses = (status?.containerStatuses ?? []) as ContainerStatus[]
  const problem = findProblem(status)
  const reason = metadata.deletionTimestamp === undefined ? findContainerReason(status) : undefined
  return {
    phase:
      metadata.deletionTimestamp === undefined ? ((status?.phase as string | undefined) ?? 'Pending') : 'Terminating',
    ready: statuses.filter(({ ready }) => ready === true).length,
    containers: spec.containers.length as number,
    restarts: statuses.reduce((sum, { restartCount }) => sum + (restartCount ?? 0), 0),
    created: Date.parse(metadata.creationTimestamp ?? ''),
    requested: getRequests(pod),
    ...(spec.nodeName !== undefined && { node: spec.nodeName as string }),
    ...(reason !== undefined && { reason }),
    ...(problem !== undefined && { problem }),
  }
}

/** Returns the reason of the first failing container, with the prefix `Init:` for an init container. */
function findContainerReason(status: KubeObject['status']): string | undefined {
  const find = (statuses: readonly ContainerStatus[] = []): string | undefined => {
    for (const { state: { waiting, terminated } = {} } of statuses) {
      if (waiting?.reason !== undefined && !STARTUP_REASONS.has(waiting.reason)) return waiting.reason
      if (terminated !== undefined && terminated.exitCode !== 0) return terminated.reason ?? 'Error'
    }
    return undefined
  }
  const init = find(status?.initContainerStatuses)
  return init === undefined ? find(status?.containerStatuses) : `Init:${init}`
}

/** Returns why a pod is stuck or has failed, or undefined if it is healthy. */
export function findProblem(status: KubeObject['status']): string | undefined {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])] as ContainerStatus[]
  for (const { name, state } of statuses) {
    const { waiting, terminated } = state ?? {}
    if (waiting?.reason !== undefined && !STARTUP_REASONS.has(waiting.reason))
      return formatProblem(name, waiting.reason, waiting.message)
    if (terminated !== undefined && terminated.exitCode !== 0)
      return formatProblem(name, terminated.reason ?? 'Error', terminated.message ?? `exit code ${terminated.exitCode}`)
  }
  const conditions = (status?.conditions ?? []) as { type: string; status: string; reason?: string; message?: string }[]
  const unscheduled = conditions.find(({ type, status: is }) => type === 'PodScheduled' && is === 'False')
  if (unscheduled !== undefined) return `${unscheduled.reason ?? 'not scheduled'}: ${unscheduled.message ?? ''}`
  return status?.phase === 'Failed' ? `${status.reason ?? 'Failed'}: ${status.message ?? ''}` : undefined
}

const formatProblem = (container: string, reason: string, message = ''): string =>
  `${container}: ${reason}${message === '' ? '' : `, ${message}`}`
