/** What an object counts in the cluster-wide quota. Admission, the check of copies and the syncer all count this way. */
import type { KubeObject } from '../../machinery/object.ts'
import { podRequests, quantities, type Quantities } from '../../machinery/pod-resources.ts'
import { compareQuantities, type Quantity } from '../../machinery/quantity.ts'
import { formatAmounts } from '../../machinery/quota/charge.ts'
import { evaluatorFor, type Evaluator } from '../../machinery/quota/usage.ts'
import type { Container, PodSpec } from '../../machinery/types/generated/kinds.ts'
import { runsOnOwnNodes } from '../mixed-nodes.ts'
import type { ClusterQuota } from './contract.ts'
import { withProjectedObjects } from './projected.ts'

const NOTHING: Quantities = new Map()

/** Counts an object with the objects that the syncer creates for it. The syncer itself counts those on the host. */
export function createAdmissionEvaluator(...args: Parameters<typeof createEvaluator>): Evaluator | undefined {
  const evaluator = createEvaluator(...args)
  return evaluator?.covers('pods') === true ? withProjectedObjects(evaluator) : evaluator
}

/**
 * Pod overhead comes from the host's RuntimeClass, not from the cluster's own class of that name.
 *
 * @param mixed whether to exclude pods that run on the tenant's own nodes
 */
export function createEvaluator(
  { runtimeClass, overheads = {} }: ClusterQuota,
  { group, resource }: { readonly group: string; readonly resource: string },
  mixed = false,
): Evaluator | undefined {
  const evaluator = evaluatorFor(group, resource)
  if (evaluator === undefined || group !== '' || resource !== 'pods') return evaluator
  const most = formatAmounts(selectLargest(Object.values(overheads).map(quantities)))
  return {
    ...evaluator,
    usage: (pod, now) => {
      if (mixed && runsOnOwnNodes(pod)) return NOTHING
      const name = (pod['spec']?.runtimeClassName ?? runtimeClass) as string | undefined
      const known = name !== undefined && Object.hasOwn(overheads, name)
      const overhead = known ? overheads[name] : name && most
      return evaluator.usage({ ...pod, spec: { ...defaultRequests(pod), overhead } }, now)
    },
  }
}

/** Returns the largest amount of each resource. */
export function selectLargest(all: readonly Quantities[]): Quantities {
  const most = new Map<string, Quantity>()
  for (const [name, amount] of all.flatMap((amounts) => [...amounts])) {
    const known = most.get(name)
    if (known === undefined || compareQuantities(amount, known) > 0) most.set(name, amount)
  }
  return most
}

/** The host takes a limit for a missing request. A pod from an edited backup has not passed that defaulting. */
function defaultRequests(pod: KubeObject): Partial<PodSpec> {
  const { containers = [], initContainers = [], resources } = (pod['spec'] ?? {}) as Partial<PodSpec>
  const complete = (container: Container): Container => {
    const { limits, requests } = container.resources ?? {}
    return limits === undefined
      ? container
      : { ...container, resources: { limits, requests: { ...limits, ...requests } } }
  }
  const spec = { containers: containers.map(complete), initContainers: initContainers.map(complete) }
  if (resources === undefined) return spec
  const requests = { ...resources.limits, ...formatAmounts(podRequests({ metadata: {}, spec })), ...resources.requests }
  return { ...spec, resources: { ...resources, requests } }
}
