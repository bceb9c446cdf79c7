/** Merges the status of a host pod into the tenant pod. Some conditions belong to the host, others to the tenant. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod, PodCondition } from '../../../machinery/types/generated/kinds.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'

/** Translates a host pod's status: removes what the host injected, and keeps the conditions that the tenant owns. */
export function toTenantPodStatus(pod: KubeObject, host: KubeObject): Record<string, unknown> {
  const status: Record<string, unknown> = { ...host['status'] }
  status['qosClass'] = pod['status']?.qosClass ?? status['qosClass']
  if (status['observedGeneration'] !== undefined) {
    const caughtUp = status['observedGeneration'] === host.metadata.generation
    status['observedGeneration'] = caughtUp
      ? pod.metadata.generation
      : (pod['status']?.observedGeneration ?? pod.metadata.generation)
  }
  if (status['nominatedNodeName'] === '') delete status['nominatedNodeName']
  for (const [field, list] of CONTAINER_STATUS_FIELDS) {
    const states = status[field] as readonly KubeObject[] | undefined
    const own = (pod as Pod).spec[list] ?? []
    if (states === undefined || states.length <= own.length) continue
    // Sidecars that the host injected are not containers of the tenant pod.
    status[field] = states.filter((state) => own.some((container) => container.name === state['name']))
    if (own.length === 0) delete status[field]
  }
  const gates = getReadinessGates(pod)
  const there: readonly KubeObject[] = host['status']?.conditions ?? []
  const conditions = there
    .filter((c) => !gates.has(c['type']) && isSyncedHostCondition(c['type']))
    .map((c) =>
      c['observedGeneration'] === undefined
        ? c
        : { ...c, observedGeneration: status['observedGeneration'] ?? pod.metadata.generation },
    )
  conditions.push(...getTenantConditions(pod, host))
  if (conditions.length > 0 || status['conditions'] !== undefined) status['conditions'] = conditions
  return status
}

const CONTAINER_STATUS_FIELDS = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const

/** Conditions that the kubelet and the scheduler own. A tenant cannot set them. */
const BUILT_IN_CONDITIONS = new Set([
  'PodScheduled', 'Initialized', 'ContainersReady', 'Ready', 'PodReadyToStartContainers', 'PodResizePending',
  'PodResizeInProgress', 'AllContainersRestarting',
]) // prettier-ignore

/**
 * Whether a host condition is synced. Conditions with a domain prefix belong to third-party controllers on the host and
 * are not.
 */
function isSyncedHostCondition(type: string): boolean {
  return !type.includes('/')
}

/** Whether a host pod's status reports only that the pod is scheduled. */
export function isOnlyScheduled({ status = {} }: KubeObject): boolean {
  const { phase, startTime, conditions = [] } = status
  if (phase !== 'Pending' || startTime !== undefined) return false
  return (conditions as readonly KubeObject[]).every((c) => c['type'] === 'PodScheduled' && c['status'] === 'True')
}

/**
 * Whether the tenant pod has no container statuses and no tenant-owned conditions yet. Its status is then replaced
 * whole, which is cheaper than a patch.
 */
export function canReplaceStatus(pod: KubeObject, host: KubeObject): boolean {
  return pod['status']?.containerStatuses === undefined && getTenantConditions(pod, host).length === 0
}

/** Returns the conditions that are owned in the virtual cluster, for example by operators or by an eviction. */
function getTenantConditions(pod: KubeObject, host: KubeObject): KubeObject[] {
  const conditions: readonly KubeObject[] = pod['status']?.conditions ?? []
  const there: readonly KubeObject[] = host['status']?.conditions ?? []
  const gates = getReadinessGates(pod)
  return conditions.filter(({ type }: KubeObject) => {
    if (BUILT_IN_CONDITIONS.has(type)) return false
    return gates.has(type) || !isSyncedHostCondition(type) || !there.some((c) => c['type'] === type)
  })
}

/** Lists that a strategic merge patch merges instead of replacing. */
const MERGED_LISTS = ['hostIPs', 'podIPs', 'resourceClaimStatuses', 'nodeAllocatableResourceClaimStatuses']

/**
 * Returns a strategic merge patch from one status to another. Conditions are patched individually, so concurrent writes
 * to other conditions survive.
 */
export function buildPodStatusPatch(
  from: Record<string, unknown>,
  to: Record<string, unknown>,
): Record<string, unknown> {
  const { conditions: before = [], ...old } = from as { conditions?: readonly KubeObject[]; [field: string]: unknown }
  const { conditions: after = [], ...now } = to as { conditions?: readonly KubeObject[] }
  const patch = (mergeDiff(old, now) ?? {}) as Record<string, unknown>
  for (const field of MERGED_LISTS)
    if (Array.isArray(patch[field]) && old[field] !== undefined)
      patch[field] = [{ $patch: 'replace' }, ...(patch[field] as object[])]
  const changes: Record<string, unknown>[] = []
  for (const condition of after) {
    const type = condition['type'] as string
    const change = mergeDiff(before.find((c) => c['type'] === type) ?? {}, condition) as object | undefined
    if (change !== undefined) changes.push({ ...change, type })
  }
  for (const { type } of before as readonly { type?: string }[])
    if (!after.some((c) => c['type'] === type)) changes.push({ $patch: 'delete', type })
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
export function getReadinessGates(pod: KubeObject): ReadonlySet<string> {
  const gates = (pod as Pod).spec.readinessGates ?? []
  return new Set(
    gates.map((g) => g.conditionType).filter((type) => !BUILT_IN_CONDITIONS.has(type) && type !== 'DisruptionTarget'),
  )
}
