/**
 * Translates scheduling constraints on labels that the tenant added to mirrored nodes. The host's nodes do not have
 * these labels, so the host pod selects the matching nodes by hostname.
 */
import type { Node } from '../../../controllers/objects.ts'
import { matchesTerm } from '../../../controllers/scheduler/node-affinity.ts'
import type { NodeSelectorRequirement, NodeSelectorTerm, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { LabelledNodes } from '../../types.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const NODES_COST: Cost = {
  cause: 'replacing the node labels in spec.nodeSelector and spec.affinity.nodeAffinity with lists of nodes',
  fix: 'use fewer terms, keys or values',
}

const HOSTNAME_LABEL = 'kubernetes.io/hostname'
/** Not a valid node name, so it matches no node. */
const NO_NODE = 'NONE'
const POSITIVE_OPERATORS = new Set(['In', 'Exists', 'Gt', 'Lt'])

/**
 * Rewrites the node selector and node affinity of a host pod's spec in place.
 *
 * @returns messages for Warning events
 */
export function translateTenantNodeLabels(spec: PodSpec, labelled: LabelledNodes): string[] {
  const { keys } = labelled
  if (keys.size === 0) return []
  let nodes: readonly Node[] | undefined
  const named = (requirement: NodeSelectorRequirement): NodeSelectorRequirement =>
    keys.has(requirement.key) ? toHostnameRequirement(requirement, (nodes ??= labelled.nodes())) : requirement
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
    chargeWork(all.nodeSelectorTerms.length * more.length * 8, NODES_COST)
    for (const one of all.nodeSelectorTerms)
      // An empty term matches no node. Adding a requirement would change that.
      if (one === every || (one.matchExpressions ?? []).length + (one.matchFields ?? []).length > 0)
        one.matchExpressions = [...(one.matchExpressions ?? []), ...more]
  }
  return listTopologyKeys(spec)
    .filter((key) => keys.has(key))
    .map(
      (key) =>
        `the topology key ${key} is a node label that exists only in the virtual cluster, so the host scheduler cannot use it: use a label of the host's nodes`,
    )
}

/** Returns a requirement that selects the same nodes by hostname. */
function toHostnameRequirement(requirement: NodeSelectorRequirement, nodes: readonly Node[]): NodeSelectorRequirement {
  chargeWork(nodes.length * (8 + (requirement.values?.length ?? 0)), NODES_COST)
  const positive = POSITIVE_OPERATORS.has(requirement.operator)
  const values = nodes
    .filter((node) => matchesTerm({ matchExpressions: [requirement] }, node) === positive)
    .map(({ metadata }) => metadata.labels?.[HOSTNAME_LABEL] ?? metadata.name!)
  return { key: HOSTNAME_LABEL, operator: positive ? 'In' : 'NotIn', values: values.length > 0 ? values : [NO_NODE] }
}

function listTopologyKeys({ affinity, topologySpreadConstraints = [] }: PodSpec): string[] {
  const terms = (['podAffinity', 'podAntiAffinity'] as const).flatMap((kind) => [
    ...(affinity?.[kind]?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(affinity?.[kind]?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((one) => one.podAffinityTerm),
  ])
  return [...new Set([...terms, ...topologySpreadConstraints].map((one) => one.topologyKey))]
}
