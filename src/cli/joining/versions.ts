/** The version skew policy of Kubernetes, for nodes that join a virtual cluster. */
import { isMirroredNode } from '../../apiserver/mixed-nodes.ts'
import type { KubeObject } from '../../machinery/object.ts'

/** A kubelet may be this many minor versions older than its API server, and never newer. */
const MAX_SKEW_MINORS = 3
const MAX_LISTED_NODES = 10

const parseMinor = (version: string): number => Number(/^v?1\.(\d+)/.exec(version)?.[1])

const describeKubelets = (minor: number): string => `v1.${minor - MAX_SKEW_MINORS} to v1.${minor}`

/** @param version of the virtual cluster, such as `v1.37.1` */
export function describeRequiredVersions(version: string): string {
  const minor = parseMinor(version)
  return `the node needs kubeadm v1.${minor} and a kubelet of ${describeKubelets(minor)}`
}

/** Returns a warning about joined nodes whose kubelet is not supported, or undefined if there are none. */
export function describeSkewedNodes(version: string, nodes: readonly KubeObject[]): string | undefined {
  const minor = parseMinor(version)
  const skewed = nodes.flatMap((node) => {
    const own = parseMinor((node['status']?.nodeInfo?.kubeletVersion as string | undefined) ?? '')
    const isSkewed = !isMirroredNode(node) && (own > minor || own < minor - MAX_SKEW_MINORS)
    return isSkewed ? [`${node.metadata.name!} (v1.${own})`] : []
  })
  if (skewed.length === 0) return undefined
  const more = skewed.length > MAX_LISTED_NODES ? ` and ${skewed.length - MAX_LISTED_NODES} more` : ''
  return `Kubernetes ${version} does not support the kubelet of ${skewed.slice(0, MAX_LISTED_NODES).join(', ')}${more}; install a kubelet of ${describeKubelets(minor)} there`
}
