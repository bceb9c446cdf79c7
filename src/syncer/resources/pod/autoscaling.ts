/**
 * Tells node autoscalers of the host how to treat a tenant's pod.
 *
 * A host pod is owned by its namespace, so cluster-autoscaler takes it for a pod that nothing would recreate, and never removes
 * its node. The annotations here give it the verdict that it would reach for the tenant's pod. Karpenter recognises daemon pods
 * by their owner alone, which no annotation can replace.
 */
import type { Pod } from '../../../controllers/objects.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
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
  const disposable = metadata.annotations?.[LOCAL_VOLUMES_ANNOTATION]?.split(',') ?? []
  const volumes = (spec.volumes ?? []) as readonly { name: string; hostPath?: object; emptyDir?: { medium?: string } }[]
  return volumes.some(
    ({ name, hostPath, emptyDir }) =>
      (hostPath !== undefined || (emptyDir !== undefined && emptyDir.medium !== 'Memory')) &&
      !disposable.includes(name),
  )
}

/** Why the host's rules reject a DaemonSet's pod; undefined for an accepted pod. */
export function checkDaemonPod(pod: KubeObject, { daemonSets }: HostRules): string | undefined {
  return daemonSets || !isDaemonPod(pod)
    ? undefined
    : 'the host administrator does not allow pods of DaemonSets (rule daemonSets); use a Deployment'
}

/** Warns when a DaemonSet's pod keeps Karpenter from removing its node. */
export function getKarpenterWarnings(pod: KubeObject, view: Pick<TenantView, 'hostNode'>): string[] {
  if (!isDaemonPod(pod)) return []
  const [term] =
    (pod as Pod).spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const name = term?.matchFields?.[0]?.values?.[0]
  if (name === undefined || view.hostNode(name)?.metadata.labels?.[KARPENTER_NODE_LABEL] === undefined) return []
  return [
    `Karpenter does not recognise pods of a virtual cluster's DaemonSets, so this pod keeps node ${name} from being consolidated; restrict the DaemonSet to nodes without the label ${KARPENTER_NODE_LABEL}, or use a Deployment`,
  ]
}
