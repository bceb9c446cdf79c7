/**
 * Translates node affinity, pod affinity and topology spread constraints. Pod selectors match only the same tenant's
 * pods.
 */
import type { StringMap } from '../../../machinery/object.ts'
import type {
  LabelSelector,
  LabelSelectorRequirement,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  Pod,
  PodAffinityTerm,
  PodSpec,
} from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { labels } from '../../identity.ts'
import { translateSelector } from '../../translate/metadata.ts'
import { KARPENTER_NODE_LABEL } from './autoscaling.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'
import { listMissing } from '../../../machinery/lookups.ts'
import { ITEM_STEPS } from '../../translate/budget.ts'

const CLOSED_NODES_COST: Cost = {
  cause: 'adding the cordoned and tainted nodes to each term in spec.affinity.nodeAffinity',
  fix: 'use fewer terms, or close fewer nodes',
}

const TERMS_COST: Cost = {
  cause: 'listing the namespaces of each term in spec.affinity',
  fix: 'use fewer terms, or an empty namespaceSelector for all namespaces',
}

/** Maximum number of namespaces in one affinity term. The host pod lists each one by name. */
const MAX_NAMESPACES = 500
/** Not a valid namespace name, so it matches no namespace. */
const NO_NAMESPACE = 'NONE'
const NODE_NAME_FIELD = 'metadata.name'
const HOSTNAME_LABEL = 'kubernetes.io/hostname'

/**
 * Restricts pod (anti-)affinity and topology spreading to the tenant namespaces that they refer to, even in a shared
 * host namespace.
 *
 * @returns an error message if a term cannot be expressed on the host
 */
export function restrictAffinity(spec: PodSpec, view: TenantView, { metadata }: Pod): string | undefined {
  const { placement } = view.tenant
  const { namespace = '', labels: labelsOf = {} } = metadata
  for (const term of listAffinityTerms(spec)) {
    expandLabelKeys(term, labelsOf)
    const names = resolveNamespaces(term, namespace, view)
    if (names !== undefined && names.length > MAX_NAMESPACES)
      return `a namespaceSelector of spec.affinity selects ${names.length} namespaces, more than ${MAX_NAMESPACES}: narrow it, or leave it empty to select all namespaces`
    chargeWork((names?.length ?? 0) * 2 * ITEM_STEPS, TERMS_COST)
    delete term.namespaces
    delete term.namespaceSelector
    if (term.labelSelector !== undefined)
      term.labelSelector = translateSelector(view, term.labelSelector) as LabelSelector
    if (placement.mode === 'namespaces') {
      const own = { matchLabels: { [labels.cluster]: view.tenant.uid } }
      const none = { ...own, matchExpressions: [{ key: labels.cluster, operator: 'DoesNotExist' }] }
      if (names === undefined) term.namespaceSelector = own
      else if (names.length > 0) term.namespaces = names.map((n) => placement.namespace(n))
      else term.namespaceSelector = none
      continue
    }
    // A term without a selector matches no pod. Adding a selector would change that.
    if (term.labelSelector === undefined) continue
    const { 'vcluster.loft.sh/namespace': _, ...own } = placement.labels(namespace)
    const byLabel = {
      key: 'vcluster.loft.sh/namespace',
      operator: 'In',
      values: names?.length === 0 ? [NO_NAMESPACE] : names!,
    }
    term.labelSelector = {
      ...term.labelSelector,
      matchLabels: { ...term.labelSelector.matchLabels, ...own },
      matchExpressions: [...(term.labelSelector.matchExpressions ?? []), ...(names === undefined ? [] : [byLabel])],
    }
  }
  for (const spread of spec.topologySpreadConstraints ?? []) {
    expandLabelKeys(spread, labelsOf)
    if (spread.labelSelector === undefined) continue
    const selector = translateSelector(view, spread.labelSelector) as LabelSelector
    spread.labelSelector = {
      ...selector,
      ...(placement.mode === 'single' && {
        matchLabels: { ...selector.matchLabels, ...placement.labels(namespace) },
      }),
    }
  }
  return undefined
}

/**
 * Returns the tenant namespaces that a term covers, or undefined for all. A namespace selector is resolved when the
 * host pod is created.
 */
function resolveNamespaces(term: PodAffinityTerm, own: string, view: TenantView): string[] | undefined {
  const { namespaces = [], namespaceSelector: selector } = term
  if (selector === undefined) return namespaces.length > 0 ? namespaces : [own]
  const { matchLabels = {}, matchExpressions = [] } = selector
  if (Object.keys(matchLabels).length + matchExpressions.length === 0) return undefined
  return [...new Set([...namespaces, ...view.selectNamespaces(selector)])]
}

/**
 * Expands `matchLabelKeys` and `mismatchLabelKeys` into selector requirements. API servers do this on admission and
 * reject a pod that has both forms; some older versions leave it to the scheduler.
 */
function expandLabelKeys(
  term: Pick<PodAffinityTerm, 'labelSelector' | 'matchLabelKeys' | 'mismatchLabelKeys'>,
  own: StringMap,
): void {
  const { matchLabelKeys = [], mismatchLabelKeys = [] } = term
  delete term.matchLabelKeys
  delete term.mismatchLabelKeys
  if (term.labelSelector === undefined) return
  const existing = term.labelSelector.matchExpressions ?? []
  const keys = (list: readonly string[], operator: string): LabelSelectorRequirement[] =>
    list.filter((key) => Object.hasOwn(own, key)).map((key) => ({ key, operator, values: [own[key]!] }))
  const added = listMissing([...keys(matchLabelKeys, 'In'), ...keys(mismatchLabelKeys, 'NotIn')], existing)
  if (added.length > 0) term.labelSelector = { ...term.labelSelector, matchExpressions: [...existing, ...added] }
}

/** Returns all required and preferred terms of pod affinity and anti-affinity. */
export function listAffinityTerms(spec: PodSpec): PodAffinityTerm[] {
  return (['podAffinity', 'podAntiAffinity'] as const).flatMap((kind) => {
    const affinity = spec.affinity?.[kind]
    return [
      ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((p) => p.podAffinityTerm),
    ]
  })
}

/**
 * Keeps a new pod off the nodes that the tenant cordoned or tainted. A node is named by its hostname label, which may differ from
 * its name; only a node without that label needs `matchFields`. Each node has its own requirement, because a gated pod may gain
 * requirements but not change them.
 */
export function avoidClosedNodes(spec: PodSpec, closed: readonly string[], view: Pick<TenantView, 'hostNode'>): void {
  for (const name of closed) {
    const hostname = view.hostNode(name)?.metadata.labels?.[HOSTNAME_LABEL]
    if (hostname === undefined)
      addNodeRequirement(spec, 'matchFields', { key: NODE_NAME_FIELD, operator: 'NotIn', values: [name] })
    else addNodeRequirement(spec, 'matchExpressions', { key: HOSTNAME_LABEL, operator: 'NotIn', values: [hostname] })
  }
}

/**
 * Returns a warning for an unschedulable pod that avoids closed nodes on a host with Karpenter. Karpenter provisions no node for
 * a pod that names nodes, whether by `matchFields` or by the hostname label, and Kubernetes has no third way to exclude a node.
 */
export function checkScaleUp(pod: Pod, view: Pick<TenantView, 'closedNodes' | 'labelledNodes'>): string | undefined {
  const { spec } = pod
  const closed = spec.nodeName === undefined ? view.closedNodes(spec.tolerations ?? []) : []
  if (closed.length === 0) return undefined
  if (view.labelledNodes.nodes().every(({ metadata }) => metadata.labels?.[KARPENTER_NODE_LABEL] === undefined))
    return undefined
  return `Karpenter adds no node for this pod while it has to avoid nodes that are cordoned or tainted in the virtual cluster, such as ${closed[0]!}; uncordon them, or remove their taints`
}

/**
 * Restricts a pod to the node that was chosen in the virtual cluster. The host scheduler still binds the pod, so taints
 * and free capacity are checked.
 */
export function pinToNode(spec: PodSpec, node: string): void {
  addNodeRequirement(spec, 'matchFields', { key: NODE_NAME_FIELD, operator: 'In', values: [node] })
}

function addNodeRequirement(
  spec: PodSpec,
  list: 'matchExpressions' | 'matchFields',
  requirement: NodeSelectorRequirement,
): void {
  spec.affinity ??= {}
  spec.affinity.nodeAffinity ??= {}
  const every: NodeSelectorTerm = {}
  const required = (spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution ??= {
    nodeSelectorTerms: [every],
  })
  chargeWork(required.nodeSelectorTerms.length * ITEM_STEPS, CLOSED_NODES_COST)
  for (const term of required.nodeSelectorTerms) {
    // An empty term from the tenant matches no node. Adding a requirement would change that.
    if (term !== every && (term.matchExpressions ?? []).length + (term.matchFields ?? []).length === 0) continue
    term[list] ??= []
    term[list].push(requirement)
  }
}
