/** Merges the status of a host pod into the tenant pod. Some conditions belong to the host, others to the tenant. */
import { hasRecovered, RESTORED_CONDITION_TYPE } from '../../../controllers/restored-pods.ts'
import type { Pod, PodCondition, PodStatus } from '../../../machinery/types/generated/kinds.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import { createTypeLookup } from '../../../machinery/lookups.ts'

/** Translates a host pod's status: removes what the host injected, and keeps the conditions that the tenant owns. */
export function toTenantPodStatus(pod: Pod, host: Pod): PodStatus {
  const status: PodStatus = { ...host.status }
  const generation = pod.metadata.generation!
  if (pod.status?.qosClass !== undefined) status.qosClass = pod.status.qosClass
  if (status.observedGeneration !== undefined) {
    const caughtUp = status.observedGeneration === host.metadata.generation
    status.observedGeneration = caughtUp ? generation : (pod.status?.observedGeneration ?? 1)
  }
  if (status.nominatedNodeName === '') delete status.nominatedNodeName
  for (const [field, list] of CONTAINER_STATUS_FIELDS) {
    const states = status[field]
    const own = pod.spec[list] ?? []
    if (states === undefined || states.length <= own.length) continue
    // Sidecars that the host injected are not containers of the tenant pod.
    const names = new Set(own.map(({ name }) => name))
    status[field] = states.filter(({ name }) => names.has(name))
    if (own.length === 0) delete status[field]
  }
  const gates = getReadinessGates(pod)
  const conditions = (host.status?.conditions ?? [])
    .filter(({ type }) => !gates.has(type) && isSyncedHostCondition(type))
    .map((condition) =>
      condition.observedGeneration === undefined
        ? condition
        : { ...condition, observedGeneration: status.observedGeneration ?? generation },
    )
  let isRecovered: boolean | undefined
  for (const condition of getTenantConditions(pod, host))
    if (condition.type !== RESTORED_CONDITION_TYPE || !(isRecovered ??= hasRecovered(pod, host)))
      conditions.push(condition)
  if (conditions.length > 0 || status.conditions !== undefined) status.conditions = conditions
  return status
}

/** Whether the spec has changed since the generation that the status reports. A deletion also raises the generation. */
export function hasUnobservedChange({ metadata: { generation = 1, deletionTimestamp }, status }: Pod): boolean {
  return generation - Number(deletionTimestamp !== undefined) > (status?.observedGeneration ?? 1)
}

export const CONTAINER_STATUS_FIELDS = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const

/** Conditions that the kubelet and the scheduler own. A tenant cannot set them. */
// prettier-ignore
const BUILT_IN_CONDITIONS = new Set([
  'PodScheduled', 'Initialized', 'ContainersReady', 'Ready', 'PodReadyToStartContainers', 'PodResizePending',
  'PodResizeInProgress', 'AllContainersRestarting',
])

/**
 * Whether a host condition is synced. Conditions with a domain prefix belong to third-party controllers on the host and
 * are not.
 */
function isSyncedHostCondition(type: string): boolean {
  return !type.includes('/')
}

/** Whether a host pod's status reports only that the pod is scheduled. */
export function isOnlyScheduled({ status }: Pod): boolean {
  const { phase, startTime, conditions = [] } = status ?? {}
  if (phase !== 'Pending' || startTime !== undefined) return false
  return conditions.every((c) => c.type === 'PodScheduled' && c.status === 'True')
}

/**
 * Whether the tenant pod has no container statuses and no tenant-owned conditions yet. Its status is then replaced
 * whole, which is cheaper than a patch.
 */
export function canReplaceStatus(pod: Pod, host: Pod): boolean {
  return pod.status?.containerStatuses === undefined && getTenantConditions(pod, host).length === 0
}

/** Returns the conditions that are owned in the virtual cluster, for example by operators or by an eviction. */
function getTenantConditions(pod: Pod, host: Pod): PodCondition[] {
  const conditions = pod.status?.conditions ?? []
  const findOnHost = createTypeLookup(host.status?.conditions)
  const gates = getReadinessGates(pod)
  return conditions.filter(({ type }) => {
    if (BUILT_IN_CONDITIONS.has(type)) return false
    return gates.has(type) || !isSyncedHostCondition(type) || findOnHost(type) === undefined
  })
}

/** Lists that a strategic merge patch merges instead of replacing. */
const MERGED_LISTS = ['hostIPs', 'podIPs', 'resourceClaimStatuses', 'nodeAllocatableResourceClaimStatuses'] as const

/**
 * Returns a strategic merge patch from one status to another. Conditions are patched individually, so concurrent writes
 * to other conditions survive.
 */
export function buildPodStatusPatch(
  { conditions: before = [], ...old }: PodStatus,
  { conditions: after = [], ...now }: PodStatus,
): Record<string, unknown> {
  const patch = (mergeDiff(old, now) ?? {}) as Record<string, unknown>
  for (const field of MERGED_LISTS)
    if (Array.isArray(patch[field]) && old[field] !== undefined)
      patch[field] = [{ $patch: 'replace' }, ...(patch[field] as object[])]
  const changes: Record<string, unknown>[] = []
  const [findBefore, findAfter] = [createTypeLookup(before), createTypeLookup(after)]
  for (const condition of after) {
    const { type } = condition
    const change = mergeDiff(findBefore(type) ?? {}, condition) as object | undefined
    if (change !== undefined) changes.push({ ...change, type })
  }
  for (const { type } of before) if (findAfter(type) === undefined) changes.push({ $patch: 'delete', type })
  if (changes.length > 0) patch['conditions'] = changes
  return patch
}

export function withoutGeneration(condition: PodCondition): Record<string, unknown> {
  const out: Record<string, unknown> = { ...condition }
  delete out['observedGeneration']
  return out
}

export const CONDITION_FIELDS = ['status', 'reason', 'message'] as const

/** Returns the condition types of the pod's readiness gates, which the tenant owns. */
export function getReadinessGates(pod: Pod): ReadonlySet<string> {
  const gates = pod.spec.readinessGates ?? []
  return new Set(
    gates.map((g) => g.conditionType).filter((type) => !BUILT_IN_CONDITIONS.has(type) && type !== 'DisruptionTarget'),
  )
}
