/** Who decides what in a pod's status. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod, PodCondition } from '../../../machinery/types/generated/kinds.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'

/** The host's status in the tenant's terms: without what the host has added, with what the tenant decides itself. */
export function tenantStatus(pod: KubeObject, host: KubeObject): Record<string, unknown> {
  const status: Record<string, unknown> = { ...host['status'] }
  status['qosClass'] = pod['status']?.qosClass ?? status['qosClass']
  if (status['observedGeneration'] !== undefined) {
    const caughtUp = status['observedGeneration'] === host.metadata.generation
    status['observedGeneration'] = caughtUp
      ? pod.metadata.generation
      : (pod['status']?.observedGeneration ?? pod.metadata.generation)
  }
  if (status['nominatedNodeName'] === '') delete status['nominatedNodeName']
  for (const [field, list] of STATUSES) {
    const states = status[field] as readonly KubeObject[] | undefined
    const own = (pod as Pod).spec[list] ?? []
    if (states === undefined || states.length <= own.length) continue
    // Sidecars that the host has put in are none of the pod's containers here.
    status[field] = states.filter((state) => own.some((container) => container.name === state['name']))
    if (own.length === 0) delete status[field]
  }
  const gates = gatesOf(pod)
  const there: readonly KubeObject[] = host['status']?.conditions ?? []
  const conditions = there
    .filter((c) => !gates.has(c['type']) && decidesHost(c['type']))
    .map((c) =>
      c['observedGeneration'] === undefined
        ? c
        : { ...c, observedGeneration: status['observedGeneration'] ?? pod.metadata.generation },
    )
  conditions.push(...ownConditions(pod, host))
  if (conditions.length > 0 || status['conditions'] !== undefined) status['conditions'] = conditions
  return status
}

const STATUSES = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const

/** Conditions that kubelet and scheduler own: nobody in a virtual cluster may decide them. */
const BUILT_IN = new Set([
  'PodScheduled', 'Initialized', 'ContainersReady', 'Ready', 'PodReadyToStartContainers', 'PodResizePending',
  'PodResizeInProgress', 'AllContainersRestarting',
]) // prettier-ignore

/** Conditions of others on the host have a domain: they speak of what only the host has. */
function decidesHost(type: string): boolean {
  return !type.includes('/')
}

/** Whether the host says no more of a pod than that it has a node. */
export function isOnlyScheduled({ status = {} }: KubeObject): boolean {
  const { phase, startTime, conditions = [] } = status
  if (phase !== 'Pending' || startTime !== undefined) return false
  return (conditions as readonly KubeObject[]).every((c) => c['type'] === 'PodScheduled' && c['status'] === 'True')
}

/** Whether nobody in the virtual cluster has had anything to say of a pod yet: then its status is written in the cheapest way. */
export function isNews(pod: KubeObject, host: KubeObject): boolean {
  return pod['status']?.containerStatuses === undefined && ownConditions(pod, host).length === 0
}

/** The conditions that somebody in the virtual cluster keeps: operators, and evictions there. */
function ownConditions(pod: KubeObject, host: KubeObject): KubeObject[] {
  const conditions: readonly KubeObject[] = pod['status']?.conditions ?? []
  const there: readonly KubeObject[] = host['status']?.conditions ?? []
  const gates = gatesOf(pod)
  return conditions.filter(({ type }: KubeObject) => {
    if (BUILT_IN.has(type)) return false
    return gates.has(type) || !decidesHost(type) || !there.some((c) => c['type'] === type)
  })
}

/** Lists that a strategic merge patch would put together with what is there. */
const MERGED = ['hostIPs', 'podIPs', 'resourceClaimStatuses', 'nodeAllocatableResourceClaimStatuses']

/**
 * A strategic merge patch that leads from one status to another. Conditions are named one by one: those that somebody writes
 * meanwhile stay.
 */
export function statusPatch(from: Record<string, unknown>, to: Record<string, unknown>): Record<string, unknown> {
  const { conditions: before = [], ...old } = from as { conditions?: readonly KubeObject[]; [field: string]: unknown }
  const { conditions: after = [], ...now } = to as { conditions?: readonly KubeObject[] }
  const patch = (mergeDiff(old, now) ?? {}) as Record<string, unknown>
  for (const field of MERGED)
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

export const DECIDED = ['status', 'reason', 'message'] as const

/** The conditions that the tenant decides. */
export function gatesOf(pod: KubeObject): ReadonlySet<string> {
  const gates = (pod as Pod).spec.readinessGates ?? []
  return new Set(gates.map((g) => g.conditionType).filter((type) => !BUILT_IN.has(type) && type !== 'DisruptionTarget'))
}
