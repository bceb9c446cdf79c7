/** Describes which versions the nodes of a virtual cluster need. */
import { isMirroredNode } from '../../apiserver/mixed-nodes.ts'
import { describeKubelets, findSkewedMinor, parseMinor } from '../../controllers/nodes/version-skew.ts'
import type { KubeObject } from '../../machinery/object.ts'

const MAX_LISTED_NODES = 10

/** @param version of the virtual cluster, such as `v1.37.1` */
export function describeRequiredVersions(version: string): string {
  const minor = parseMinor(version)
  return `the node needs kubeadm v1.${minor} and a kubelet of ${describeKubelets(minor)}`
}

/** Returns a warning about joined nodes whose kubelet is not supported, or undefined if there are none. */
export function describeSkewedNodes(version: string, nodes: readonly KubeObject[]): string | undefined {
  const minor = parseMinor(version)
  const skewed = nodes.flatMap((node) => {
    const own = isMirroredNode(node) ? undefined : findSkewedMinor(node, minor)
    return own === undefined ? [] : [`${node.metadata.name!} (v1.${own})`]
  })
  if (skewed.length === 0) return undefined
  const more = skewed.length > MAX_LISTED_NODES ? ` and ${skewed.length - MAX_LISTED_NODES} more` : ''
  return `Kubernetes ${version} does not support the kubelet of ${skewed.slice(0, MAX_LISTED_NODES).join(', ')}${more}; install a kubelet of ${describeKubelets(minor)} there`
}
