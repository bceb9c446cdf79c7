/**
 * Virtual clusters with mixed nodes: their own nodes as well as the host's. A pod selects the tenant's own nodes with
 * its node selector, which cannot be removed later, so such a pod is never synced to the host. The same holds for a pod
 * that names such a node.
 */
import type { KubeObject } from '../machinery/object.ts'
import { VIEW_ANNOTATION } from './cluster-quota/contract.ts'

/** Label and taint of nodes that have joined a virtual cluster whose other pods are the host's. */
export const NODES_LABEL = 'tenantry.dev/nodes'
export const OWN_NODES = 'own'

/** Whether a Node is mirrored from the host. */
export const isMirroredNode = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[VIEW_ANNOTATION] !== undefined

export const runsOnOwnNodes = (pod: KubeObject): boolean => pod['spec']?.nodeSelector?.[NODES_LABEL] === OWN_NODES

/** @param nodeOf looks up the cluster's Node by name */
export function isBoundToOwnNodes(pod: KubeObject, nodeOf: (name: string) => KubeObject | undefined): boolean {
  if (runsOnOwnNodes(pod)) return true
  const { nodeName = '' } = (pod['spec'] ?? {}) as { nodeName?: string }
  const node = nodeName === '' ? undefined : nodeOf(nodeName)
  return node !== undefined && !isMirroredNode(node)
}
