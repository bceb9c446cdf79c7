/**
 * Tells node autoscalers of the host how to treat a tenant's pod.
 *
 * A host pod is owned by its namespace, so cluster-autoscaler takes it for a pod that nothing would recreate, and never removes
 * its node. The annotations here give it the verdict that it would reach for the tenant's pod. Karpenter recognises daemon pods
 * by their owners alone: a DaemonSet, which the host does not have, or a Node.
 */
import type { KubeObject, ObjectMeta, OwnerReference, StringMap } from '../../../machinery/object.ts'
import type { Pod } from '../../../machinery/types/kinds.ts'
import type { TenantView } from '../../types.ts'
import type { HostRules } from '../../policy/host-rules.ts'

const SAFE_TO_EVICT_ANNOTATION = 'cluster-autoscaler.kubernetes.io/safe-to-evict'
const LOCAL_VOLUMES_ANNOTATION = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes'
const DAEMON_ANNOTATION = 'cluster-autoscaler.kubernetes.io/daemonset-pod'
export const KARPENTER_NODE_LABEL = 'karpenter.sh/nodepool'

const getController = ({ metadata }: KubeObject) => metadata.ownerReferences?.find((one) => one.controller === true)
const isDaemonPod = (pod: KubeObject): boolean => getController(pod)?.kind === 'DaemonSet'

export function getAutoscalerAnnotations(pod: KubeObject): StringMap | undefined {
  if (isDaemonPod(pod)) return { [DAEMON_ANNOTATION]: 'true', [SAFE_TO_EVICT_ANNOTATION]: 'true' }
  const declared = pod.metadata.annotations?.[SAFE_TO_EVICT_ANNOTATION]
  const isSafe =
    declared === 'true' || (declared !== 'false' && getController(pod) !== undefined && !hasLocalData(pod as Pod))
  return isSafe ? { [SAFE_TO_EVICT_ANNOTATION]: 'true' } : undefined
}

/** Whether an eviction would lose data on the node's disk that the pod has not declared disposable. */
function hasLocalData({ metadata, spec }: Pod): boolean {
  const disposable = new Set(metadata.annotations?.[LOCAL_VOLUMES_ANNOTATION]?.split(','))
  return (spec.volumes ?? []).some(
    ({ name, hostPath, emptyDir }) =>
      (hostPath !== undefined || (emptyDir !== undefined && emptyDir.medium !== 'Memory')) && !disposable.has(name),
  )
}

/** Why the host's rules reject a DaemonSet's pod; undefined for an accepted pod. */
export function checkDaemonPod(pod: KubeObject, { daemonSets }: HostRules): string | undefined {
  return daemonSets || !isDaemonPod(pod)
    ? undefined
    : 'the host administrator does not allow pods of DaemonSets (rule daemonSets); use a Deployment'
}

/** Returns the host node of a DaemonSet's pod, if Karpenter manages that node. */
function findKarpenterNode(pod: KubeObject, view: Pick<TenantView, 'hostNode'>): ObjectMeta | undefined {
  const [term] =
    (pod as Pod).spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const node = view.hostNode(term?.matchFields?.[0]?.values?.[0] ?? '')?.metadata
  return node?.labels?.[KARPENTER_NODE_LABEL] === undefined ? undefined : node
}

/**
 * Returns the node as a further owner of a DaemonSet's pod, so that Karpenter consolidates the node without rescheduling the pod.
 *
 * @param desired the translated pod
 */
export function getDaemonOwners(desired: KubeObject, view: Pick<TenantView, 'hostNode'>): OwnerReference[] {
  const node =
    desired.metadata.annotations?.[DAEMON_ANNOTATION] === 'true' ? findKarpenterNode(desired, view) : undefined
  return node === undefined ? [] : [{ apiVersion: 'v1', kind: 'Node', name: node.name!, uid: node.uid! }]
}

/** Warns when a host pod was created without that owner, by an earlier release or before Karpenter managed the node. */
export function getKarpenterWarnings(
  pod: KubeObject,
  view: Pick<TenantView, 'hostNode'>,
  host: KubeObject | undefined,
): string[] {
  const node = host !== undefined && isDaemonPod(pod) ? findKarpenterNode(pod, view) : undefined
  if (node === undefined || host!.metadata.ownerReferences?.some(({ kind }) => kind === 'Node')) return []
  return [`this pod keeps Karpenter from consolidating node ${node.name!}: delete it, and its replacement will not`]
}
