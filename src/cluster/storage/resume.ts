/**
 * Prepares the keyspace of a paused virtual cluster before its API server and controllers start.
 *
 * A pause deletes the host pods and leaves the tenant's Pod objects alone. Here those objects become unscheduled again, with
 * their uid, so the syncer creates new host pods for them. No controller sees a deletion or a failure: pods without a
 * controller come back, and Jobs use up no retries. The writes bypass admission, because the tenant's webhooks are not
 * running. Running this twice is harmless: the syncer binds a pod again if its host pod exists.
 */
import { objectOf } from '../../apiserver/contract.ts'
import { isBoundToOwnNodes } from '../../apiserver/mixed-nodes.ts'
import { prefixOf } from '../../apiserver/registry/key.ts'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import type { Pod, PodStatus } from '../../controllers/objects.ts'
import { isTerminal } from '../../controllers/pods.ts'
import { buildRestoredCondition, isRestored, namesItsNode } from '../../controllers/restored-pods.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Range } from '../../store/contract.ts'
import { rewriteEntries } from './batch.ts'
import { resetReadiness, WORKLOAD_PREFIXES } from './workload-readiness.ts'

export interface Pause {
  /** When the pause began and ended, in milliseconds since the epoch. */
  readonly since: number
  readonly until: number
}

/** @param mixed whether the cluster also has nodes of its own, whose pods kept running */
export async function prepareResume(range: Range, pause: Pause, mixed: boolean): Promise<void> {
  const getNode = (name: string): KubeObject | undefined => {
    const entry = range.get(prefixOf('', 'nodes') + name)
    return entry && objectOf(entry)
  }
  await rewriteAll(range, prefixOf('', 'pods'), (pod) =>
    mixed && isBoundToOwnNodes(pod, getNode) ? undefined : unschedulePod(pod as Pod),
  )
  for (const prefix of WORKLOAD_PREFIXES) await rewriteAll(range, prefix, resetReadiness)
  await rewriteAll(range, prefixOf('batch', 'jobs'), (job) => extendJobDeadline(job, pause))
}

/** Returns the pod as it was before scheduling, or undefined if it needs no change. */
function unschedulePod(pod: Pod): Pod | undefined {
  // The syncer completes a deletion that was in progress.
  if (pod.metadata.deletionTimestamp !== undefined || pod.spec.nodeName === undefined) return undefined
  const { nodeName: _, ...unbound } = pod.spec
  // A finished pod keeps its status. Without a node it also survives when the host has deleted its host pod meanwhile.
  if (isTerminal(pod)) return { ...pod, spec: unbound }
  const { qosClass, resourceClaimStatuses, conditions = [] } = pod.status ?? {}
  const gates = new Set(pod.spec.readinessGates?.map(({ conditionType }) => conditionType))
  const tenantConditions = conditions.filter(({ type }) => gates.has(type) || type.includes('/'))
  const status: PodStatus = {
    phase: 'Pending',
    ...(qosClass !== undefined && { qosClass }),
    ...(resourceClaimStatuses !== undefined && { resourceClaimStatuses }),
    conditions: isRestored(pod) ? tenantConditions : [...tenantConditions, buildRestoredCondition(pod)],
  }
  return { ...pod, spec: namesItsNode(pod) ? pod.spec : unbound, status }
}

interface JobTimes {
  readonly spec: { readonly activeDeadlineSeconds?: number }
  readonly status?: {
    readonly startTime?: string
    readonly conditions?: readonly { readonly type: string; readonly status: string }[]
  }
}

/** `activeDeadlineSeconds` counts from `status.startTime`, which moves forward by the length of the pause. */
function extendJobDeadline(job: KubeObject, { since, until }: Pause): KubeObject | undefined {
  const { spec, status } = job as KubeObject & JobTimes
  if (spec.activeDeadlineSeconds === undefined || status?.startTime === undefined) return undefined
  if (status.conditions?.some(({ type, status }) => type !== 'Suspended' && status === 'True')) return undefined
  const startTime = timestamp(Math.min(until, Date.parse(status.startTime) + Math.max(0, until - since)))
  return { ...job, status: { ...status, startTime } }
}

function rewriteAll(
  range: Range,
  prefix: string,
  rewrite: (object: KubeObject) => KubeObject | undefined,
): Promise<void> {
  return rewriteEntries(range, prefix, (entry) => {
    const object = rewrite(objectOf(entry))
    // The encoder sets the resourceVersion, and the decoded object is shared with readers.
    return (
      object && { type: 'put', key: entry.key, encode: createEncoder({ ...object, metadata: { ...object.metadata } }) }
    )
  })
}
