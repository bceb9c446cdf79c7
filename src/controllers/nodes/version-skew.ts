/** The version skew policy of Kubernetes, for kubelets that join a cluster. */
import { parseJson } from '../../machinery/codec/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Node } from '../../machinery/types/kinds.ts'
import type { ControllerContext } from '../contract.ts'
import type { EventRecorder } from '../recorder.ts'

/** A kubelet may be this many minor versions older than its API server, and never newer. */
const MAX_SKEW_MINORS = 3
/** Half the lifetime of an event. */
const REPEAT_MS = 30 * 60_000

/** @param version such as `v1.37.1` */
export const parseMinor = (version: string): number => Number(/^v?1\.(\d+)/.exec(version)?.[1])

export const describeKubelets = (minor: number): string => `v1.${minor - MAX_SKEW_MINORS} to v1.${minor}`

const getKubeletVersion = (node: KubeObject): string => (node as Partial<Node>).status?.nodeInfo?.kubeletVersion ?? ''

/** Returns the minor version of a node's kubelet if an API server of the minor version `minor` does not support it. */
export function findSkewedMinor(node: KubeObject, minor: number): number | undefined {
  const own = parseMinor(getKubeletVersion(node))
  return own > minor || own < minor - MAX_SKEW_MINORS ? own : undefined
}

/** Returns a function that records a Warning event on each unsupported node, and repeats it before the event expires. */
export function createSkewReporter(
  { client, steady }: ControllerContext,
  recorder: EventRecorder,
): (nodes: readonly KubeObject[]) => Promise<void> {
  let version: string | undefined
  /** When each unsupported node was last reported, by uid. */
  let reported = new Map<string, number>()
  return async (nodes) => {
    if (nodes.every((node) => getKubeletVersion(node) === '')) return
    version ??= (parseJson(await client.raw('GET', '/version')) as { gitVersion: string }).gitVersion
    const minor = parseMinor(version)
    const before = reported
    reported = new Map()
    for (const node of nodes) {
      const own = findSkewedMinor(node, minor)
      if (own === undefined) continue
      const last = before.get(node.metadata.uid!) ?? -Infinity
      const isDue = steady() - last >= REPEAT_MS
      reported.set(node.metadata.uid!, isDue ? steady() : last)
      const message = `Kubernetes ${version} does not support this node's kubelet (v1.${own}); install a kubelet of ${describeKubelets(minor)}`
      if (isDue) recorder.event(node, 'Warning', 'KubeletVersionSkew', message)
    }
  }
}
