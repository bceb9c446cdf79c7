/** Selects a node for a pod by filtering and then scoring. Pure. */
import {
  isCordoned,
  scoreNodeAffinity,
  findUntoleratedTaint,
  selectsNode,
  tolerates,
  TOLERATIONS,
} from './node-affinity.ts'
import type { Node } from '../objects.ts'
import type { NodeState } from './node-state.ts'
import type { PodInfo } from './pod-info.ts'
import { type NamespaceLabels, topologyView, type TopologyView } from './topology.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'

const RESOURCES: Cost = { cause: 'comparing its requests with the nodes', fix: 'request fewer kinds of resources' }

export type Choice =
  | { readonly fits: true; readonly node: NodeState }
  /** `message` is worded as upstream's event. */
  | { readonly fits: false; readonly message: string }

export interface SchedulingContext {
  readonly states: readonly NodeState[]
  /** Whether any running pod has such rules. */
  readonly antiAffinity: boolean
  readonly preferences: boolean
  readonly namespaceLabels: NamespaceLabels
  /** The nominated node of the pod, which is preferred if the pod fits. */
  readonly nominated?: NodeState | undefined
  /** Returns why the pod's volumes are unavailable on a node. @default the pod has no volumes */
  readonly volumes?: ((node: Node) => string | undefined) | undefined
  /** A number in [0, 1), for breaking ties. */
  random(): number
}

export function chooseNode(facts: PodInfo, around: SchedulingContext): Choice {
  const { states } = around
  if (states.length === 0) return { fits: false, message: 'no nodes available to schedule pods' }
  const view = topologyView(facts, states, around, around.namespaceLabels)
  const reasons = new Map<string, number>()
  const fitting: NodeState[] = []
  for (const state of states) {
    const alone = state.nominated.size === 0
    let problems = alone ? problemsOf(facts, state, view) : problemsWithNominatedPods(facts, state, view)
    const problem = problems.length === 0 ? around.volumes?.(state.node!) : undefined
    if (problem !== undefined) problems = [problem]
    if (problems.length === 0) fitting.push(state)
    for (const reason of problems) reasons.set(reason, (reasons.get(reason) ?? 0) + 1)
  }
  if (fitting.length === 0) {
    const parts = [...reasons].map(([reason, count]) => `${count} ${reason}`).toSorted()
    return { fits: false, message: `0/${states.length} nodes are available: ${parts.join(', ')}.` }
  }
  const { nominated } = around
  if (nominated !== undefined && fitting.includes(nominated)) return { fits: true, node: nominated }
  return { fits: true, node: best(facts, fitting, view, around) }
}

/** Pods that are nominated for a node and that this pod may not overtake. */
export function rivalsOf(facts: PodInfo, { nominated, pods }: NodeState): readonly PodInfo[] {
  if (nominated.size === 0) return NO_PODS
  return [...nominated.values()].filter(
    ({ uid, priority }) => uid !== facts.uid && priority >= facts.priority && !pods.has(uid),
  )
}

const NO_PODS: readonly PodInfo[] = []

/** Counts the nominated pods as if they were already on the node. */
function problemsWithNominatedPods(facts: PodInfo, state: NodeState, view: TopologyView): string[] {
  const rivals = rivalsOf(facts, state)
  for (const rival of rivals) state.add(rival)
  try {
    return problemsOf(facts, state, view)
  } finally {
    for (const { uid } of rivals) state.remove(uid)
  }
}

/** Why a pod does not fit a node: the reasons of the first failing filter. */
export function problemsOf(facts: PodInfo, state: NodeState, view: TopologyView): string[] {
  const never = findNodeMismatch(facts, state)
  if (never !== undefined) return [never]
  if (facts.hostPorts.some((port) => state.hasPort(port))) {
    return ["node(s) didn't have free ports for the requested pod ports"]
  }
  const lacking = insufficient(facts, state)
  if (lacking.length > 0) return lacking
  const problem = view.problem(state)
  return problem === undefined ? [] : [problem]
}

/** Returns why a pod cannot run on a node, regardless of the other pods there. */
export function findNodeMismatch(facts: PodInfo, state: NodeState): string | undefined {
  const { spec } = facts.pod
  const node = state.node!
  if (spec.nodeName !== undefined && spec.nodeName !== state.name) return "node(s) didn't match the requested node name"
  if (isCordoned(spec, node)) return 'node(s) were unschedulable'
  if (node.spec?.taints !== undefined && findUntoleratedTaint(spec, node) !== undefined) {
    return 'node(s) had untolerated taint(s)'
  }
  return selectsNode(spec, node) ? undefined : "node(s) didn't match Pod's node affinity/selector"
}

function insufficient(facts: PodInfo, state: NodeState): string[] {
  chargeWork(2 + 10 * facts.requests.size, RESOURCES)
  const out: string[] = []
  if (state.pods.size + 1 > (state.allocatable.get('pods') ?? 0)) out.push('Too many pods')
  for (const [name, wanted] of facts.requests) {
    if (wanted === 0) continue
    const free = (state.allocatable.get(name) ?? 0) - (state.requested.get(name) ?? 0)
    if (wanted > free) out.push(`Insufficient ${name}`)
  }
  return out
}

const WEIGHTS = { taints: 3, nodeAffinity: 2, podAffinity: 2, spread: 2, owner: 2, resources: 1, balance: 1 } as const

/** The node with the highest weighted sum of scores from 0 to 100. Ties are broken at random. */
function best(facts: PodInfo, states: readonly NodeState[], view: TopologyView, around: SchedulingContext): NodeState {
  if (states.length === 1) return states[0]!
  const { spec } = facts.pod
  const totals = new Float64Array(states.length)
  const add = (weight: number, raw: (state: NodeState) => number, lowIsGood = false): void => {
    const values = states.map((state) => raw(state))
    const [low, high] = [Math.min(...values), Math.max(...values)]
    if (low === high) return
    values.forEach((value, i) => {
      const part = (value - low) / (high - low)
      totals[i]! += weight * 100 * (lowIsGood ? 1 - part : part)
    })
  }
  if (states.some(({ node }) => node!.spec?.taints !== undefined)) {
    add(WEIGHTS.taints, (state) => softTaints(facts, state), true)
  }
  if (spec.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution !== undefined) {
    add(WEIGHTS.nodeAffinity, (state) => scoreNodeAffinity(spec, state.node!))
  }
  if (view.scores) {
    add(WEIGHTS.podAffinity, (state) => view.affinityScore(state))
    add(WEIGHTS.spread, (state) => view.spreadCost(state), true)
  }
  if (facts.owner !== '') add(WEIGHTS.owner, (state) => state.owners.get(facts.owner) ?? 0, true)
  states.forEach((state, i) => {
    const cpu = usedShare(state.scoredCpu + facts.scoredCpu, state.allocatable.get('cpu'))
    const memory = usedShare(state.scoredMemory + facts.scoredMemory, state.allocatable.get('memory'))
    totals[i]! += WEIGHTS.resources * 100 * (1 - (cpu + memory) / 2)
    totals[i]! += WEIGHTS.balance * 100 * (1 - Math.abs(cpu - memory) / 2)
  })
  let chosen = 0
  let equals = 1
  for (let i = 1; i < states.length; i++) {
    if (totals[i]! > totals[chosen]!) {
      chosen = i
      equals = 1
    } else if (totals[i] === totals[chosen] && around.random() * ++equals < 1) {
      chosen = i
    }
  }
  return states[chosen]!
}

function usedShare(used: number, of: number | undefined): number {
  return of === undefined || of === 0 ? 1 : Math.min(1, used / of)
}

function softTaints({ pod }: PodInfo, { node }: NodeState): number {
  let count = 0
  chargeWork((node!.spec?.taints?.length ?? 0) / 2, TOLERATIONS)
  for (const taint of node!.spec?.taints ?? []) {
    if (taint.effect === 'PreferNoSchedule' && !tolerates(pod.spec.tolerations, taint)) count++
  }
  return count
}
