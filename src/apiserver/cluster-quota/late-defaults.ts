/** Completes a pod that predates the quota or the limits of its cluster, and so has not got their defaults from admission. */
import type { KubeObject } from '../../machinery/object.ts'
import { parseQuantity } from '../../machinery/quantity.ts'
import { evaluatorFor } from '../../machinery/quota/usage.ts'
import { StatusError } from '../../machinery/status.ts'
import type { Container, PodSpec, ResourceRequirements } from '../../machinery/types/generated/kinds.ts'
import { checkWork, podProblems, type Limit } from '../admission/limit-ranger.ts'
import type { ClusterQuota } from './contract.ts'

/**
 * Returns `pod` with the defaults of `limits` for the amounts that `stored` lacks. A pod that is acceptable without
 * defaults gets none, because a new memory limit can kill its containers.
 *
 * @param stored the tenant's pod, if `pod` is derived from it; what a patch has added or removed is not completed
 */
export function addLateDefaults<T extends KubeObject>(pod: T, rules: ClusterQuota, stored: KubeObject = pod): T {
  if (!needsDefaults(stored, rules)) return pod
  const defaults = rules.limits!.filter(({ type }) => type === 'Container')
  const spec: Partial<PodSpec> = { ...pod['spec'] }
  for (const list of ['containers', 'initContainers'] as const) {
    const containers = spec[list]
    if (!containers) continue
    const own = new Map(((stored['spec']?.[list] ?? []) as Container[]).map((one) => [one.name, one.resources ?? {}]))
    spec[list] = containers.map((one) => (own.has(one.name) ? complete(one, own.get(one.name)!, defaults) : one))
  }
  return { ...pod, spec }
}

function needsDefaults(pod: KubeObject, { quota = {}, limits }: ClusterQuota): boolean {
  if (limits === undefined) return false
  try {
    checkWork(pod, limits)
  } catch (error) {
    // Admission would reject such a pod too. The caller reports the amounts that the pod lacks.
    if (error instanceof StatusError) return false
    throw error
  }
  const missing = evaluatorFor('', 'pods')!.missing!(new Set(Object.keys(quota)), pod)
  return missing !== undefined || podProblems(pod, limits).length > 0
}

function complete(container: Container, stored: ResourceRequirements, defaults: readonly Limit[]): Container {
  const resources = { ...container.resources }
  const [requests, limits] = [{ ...resources.requests }, { ...resources.limits }]
  for (const { default: defaultLimit = {}, defaultRequest = {} } of defaults) {
    // The host takes a container's own limit for a missing request, and rejects a limit below the request.
    for (const [name, amount] of Object.entries(defaultRequest))
      if (stored.requests?.[name] === undefined) requests[name] ??= limits[name] ?? amount
    for (const [name, amount] of Object.entries(defaultLimit))
      if (stored.limits?.[name] === undefined && toNanos(requests[name]) <= toNanos(amount)) limits[name] ??= amount
  }
  if (Object.keys(requests).length > 0) resources.requests = requests
  if (Object.keys(limits).length > 0) resources.limits = limits
  return { ...container, resources }
}

const toNanos = (amount: string | number = 0): bigint => parseQuantity(String(amount))?.nanos ?? 0n
