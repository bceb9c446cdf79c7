/** Decides which nodes should run a DaemonSet pod, and builds the pod. Pure. */
import { NODES_LABEL, OWN_NODES } from '../../apiserver/mixed-nodes.ts'
import { REVISION_HASH } from '../history.ts'
import { annotation, controllerReference, label, parseTime } from '../meta.ts'
import type { Node, NodeSelectorTerm, Pod, PodSpec, Toleration } from '../objects.ts'
import { isTerminal } from '../pods.ts'
import { findUntoleratedTaint, selectsNode, tolerates, TOLERATIONS } from '../scheduler/node-affinity.ts'
import type { DaemonSet } from './objects.ts'
import { chargeWork } from '../../machinery/work-budget.ts'

const GENERATION_LABEL = 'pod-template-generation'
const GENERATION_ANNOTATION = 'deprecated.daemonset.template.generation'
const HOST_NAME = 'metadata.name'

/** The node conditions that DaemonSet pods tolerate. */
const TOLERATED: readonly (readonly [key: string, effect: string])[] = [
  ['not-ready', 'NoExecute'],
  ['unreachable', 'NoExecute'],
  ['disk-pressure', 'NoSchedule'],
  ['memory-pressure', 'NoSchedule'],
  ['pid-pressure', 'NoSchedule'],
  ['unschedulable', 'NoSchedule'],
]

/** The DaemonSet's own tolerations and the default tolerations of all DaemonSet pods. */
export function daemonTolerations({ tolerations = [], hostNetwork }: PodSpec): Toleration[] {
  const wanted = [...TOLERATED, ...(hostNetwork === true ? [['network-unavailable', 'NoSchedule'] as const] : [])]
  chargeWork(20 + 2 * tolerations.length, TOLERATIONS)
  const out = [...tolerations]
  for (const [name, effect] of wanted) {
    const key = `node.kubernetes.io/${name}`
    const own: Toleration = { key, operator: 'Exists', effect }
    const at = out.findIndex((one) => one.key === key && one.effect === effect && (one.value ?? '') === '')
    if (at < 0) out.push(own)
    else out[at] = own
  }
  return out
}

export interface Placement {
  /** Whether a missing pod should be created. */
  readonly run: boolean
  /** Whether an existing pod may stay. */
  readonly keep: boolean
}

/** Whether a node should have a pod of the set. */
export function placementOn(node: Node, set: DaemonSet): Placement {
  const { spec } = set.spec.template
  const onOtherNode = (spec.nodeName ?? '') !== '' && spec.nodeName !== node.metadata.name
  if (onOtherNode || !selectsNode(spec, node)) return { run: false, keep: false }
  const tolerations = daemonTolerations(spec)
  if (findUntoleratedTaint({ ...spec, tolerations }, node) === undefined) return { run: true, keep: true }
  const taints = node.spec?.taints ?? []
  return { run: false, keep: taints.every((taint) => taint.effect !== 'NoExecute' || tolerates(tolerations, taint)) }
}

/** @param isOwn whether the node is one of the virtual cluster's own nodes rather than a host node */
export function daemonPod(set: DaemonSet, node: string, hash: string, isOwn = false): Pod {
  const { metadata = {}, spec } = set.spec.template
  const generation = annotation(set, GENERATION_ANNOTATION)
  const term: NodeSelectorTerm = { matchFields: [{ key: HOST_NAME, operator: 'In', values: [node] }] }
  const nodeAffinity = {
    ...spec.affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] },
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      generateName: `${set.metadata.name!}-`.slice(0, 248),
      namespace: set.metadata.namespace!,
      labels: {
        ...metadata.labels,
        [REVISION_HASH]: hash,
        ...(generation === undefined ? {} : { [GENERATION_LABEL]: generation }),
      },
      ...(metadata.annotations === undefined ? {} : { annotations: metadata.annotations }),
      ...(metadata.finalizers === undefined ? {} : { finalizers: metadata.finalizers }),
      ownerReferences: [controllerReference('apps/v1', 'DaemonSet', set)],
    },
    spec: {
      ...spec,
      tolerations: daemonTolerations(spec),
      affinity: { ...spec.affinity, nodeAffinity },
      ...(isOwn && { nodeSelector: { ...spec.nodeSelector, [NODES_LABEL]: OWN_NODES } }),
    },
  }
}

/** The node that the pod is bound to or targets; '' if there is none. */
export function nodeOf({ spec }: Pod): string {
  if ((spec.nodeName ?? '') !== '') return spec.nodeName!
  const terms = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  for (const { matchFields = [] } of terms) {
    const field = matchFields.find(({ key, operator }) => key === HOST_NAME && operator === 'In')
    if (field?.values?.length === 1) return field.values[0]!
  }
  return ''
}

export type ByNode = ReadonlyMap<string, readonly Pod[]>

/** Groups pods by node, the preferred pod first: scheduled before unscheduled, older before younger. */
export function groupByNode(pods: readonly Pod[]): ByNode {
  const out = new Map<string, Pod[]>()
  for (const pod of pods) {
    if (pod.metadata.deletionTimestamp !== undefined && isTerminal(pod)) continue
    const node = nodeOf(pod)
    const list = out.get(node)
    if (list === undefined) out.set(node, [pod])
    else list.push(pod)
  }
  for (const list of out.values()) list.sort(compare)
  return out
}

function compare(a: Pod, b: Pod): number {
  const [here, there] = [(a.spec.nodeName ?? '') !== '', (b.spec.nodeName ?? '') !== '']
  if (here !== there) return here ? -1 : 1
  const age = parseTime(a.metadata.creationTimestamp) - parseTime(b.metadata.creationTimestamp)
  return age !== 0 ? age : a.metadata.name! < b.metadata.name! ? -1 : 1
}

/** Whether the pod was created from the set's current template. */
export function isUpdated(pod: Pod, set: DaemonSet, hash: string): boolean {
  const generation = annotation(set, GENERATION_ANNOTATION)
  return label(pod, REVISION_HASH) === hash || (generation !== undefined && label(pod, GENERATION_LABEL) === generation)
}
