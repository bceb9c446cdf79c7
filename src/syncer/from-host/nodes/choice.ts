/**
 * Pods that choose nodes by labels which the tenant itself has put on its views. The host knows no such labels: there the
 * nodes are named.
 */
import type { Node } from '../../../controllers/objects.ts'
import { matchesTerm } from '../../../controllers/scheduler/node-affinity.ts'
import type { NodeSelectorRequirement, NodeSelectorTerm, PodSpec } from '../../../machinery/types/generated/kinds.ts'

const HOSTNAME = 'kubernetes.io/hostname'
/** No node has such a name. */
const NONE = 'NONE'
const POSITIVE = new Set(['In', 'Exists', 'Gt', 'Lt'])

export interface LabelledNodes {
  /** Keys of labels that the tenant has put on nodes. */
  readonly keys: ReadonlySet<string>
  /** The host's nodes, with what the tenant has put on them. */
  nodes(): readonly Node[]
}

/**
 * Changes a host pod's spec.
 *
 * @returns sentences for events
 */
export function chooseByOwnLabels(spec: PodSpec, labelled: LabelledNodes): string[] {
  const { keys } = labelled
  if (keys.size === 0) return []
  const named = (requirement: NodeSelectorRequirement): NodeSelectorRequirement =>
    keys.has(requirement.key) ? byName(requirement, labelled.nodes()) : requirement
  const term = (one: NodeSelectorTerm): void => {
    if (one.matchExpressions !== undefined) one.matchExpressions = one.matchExpressions.map(named)
  }
  const { requiredDuringSchedulingIgnoredDuringExecution: required, preferredDuringSchedulingIgnoredDuringExecution } =
    spec.affinity?.nodeAffinity ?? {}
  for (const one of required?.nodeSelectorTerms ?? []) term(one)
  for (const { preference } of preferredDuringSchedulingIgnoredDuringExecution ?? []) term(preference)

  const own = Object.keys(spec.nodeSelector ?? {}).filter((key) => keys.has(key))
  if (own.length > 0) {
    const more = own.map((key) => named({ key, operator: 'In', values: [spec.nodeSelector![key]!] }))
    spec.nodeSelector = Object.fromEntries(Object.entries(spec.nodeSelector!).filter(([key]) => !keys.has(key)))
    spec.affinity ??= {}
    spec.affinity.nodeAffinity ??= {}
    const every: NodeSelectorTerm = {}
    const all = (spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution ??= {
      nodeSelectorTerms: [every],
    })
    for (const one of all.nodeSelectorTerms)
      // An empty term matches no node, and must go on doing so.
      if (one === every || (one.matchExpressions ?? []).length + (one.matchFields ?? []).length > 0)
        one.matchExpressions = [...(one.matchExpressions ?? []), ...more]
  }
  return topologies(spec)
    .filter((key) => keys.has(key))
    .map(
      (key) => `the topology ${key} is a label of yours that the host's scheduler does not see: take one of the host's`,
    )
}

/** The same nodes by their names. */
function byName(requirement: NodeSelectorRequirement, nodes: readonly Node[]): NodeSelectorRequirement {
  const positive = POSITIVE.has(requirement.operator)
  const values = nodes
    .filter((node) => matchesTerm({ matchExpressions: [requirement] }, node) === positive)
    .map(({ metadata }) => metadata.labels?.[HOSTNAME] ?? metadata.name!)
  return { key: HOSTNAME, operator: positive ? 'In' : 'NotIn', values: values.length > 0 ? values : [NONE] }
}

function topologies({ affinity, topologySpreadConstraints = [] }: PodSpec): string[] {
  const terms = (['podAffinity', 'podAntiAffinity'] as const).flatMap((kind) => [
    ...(affinity?.[kind]?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(affinity?.[kind]?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((one) => one.podAffinityTerm),
  ])
  return [...new Set([...terms, ...topologySpreadConstraints].map((one) => one.topologyKey))]
}
