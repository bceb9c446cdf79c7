/**
 * Resource usage of pods and nodes for a cluster whose pods run on a host cluster.
 *
 * A virtual cluster's metrics.k8s.io lists its own pods and nodes, with the values that the host's metrics API reports
 * for their host objects (`manager/pod-proxy/resource-metrics.ts`). A host response is cached for five seconds for all
 * callers. A metrics server that the tenant registers takes precedence.
 */

export interface ObjectName {
  /** '' for nodes. */
  readonly namespace: string
  readonly name: string
}

type Amounts = Readonly<Record<string, string>>

/** The metrics.k8s.io fields of one pod or node, other than its name. */
export interface ResourceUsage {
  readonly timestamp: string
  /** As Go writes durations. */
  readonly window: string
  readonly usage?: Amounts
  readonly containers?: readonly { readonly name: string; readonly usage: Amounts }[]
}

export interface UsageSource {
  /** Returns one entry per name, null where there is no data. Returns undefined if the host has no metrics API. */
  used(kind: 'pods' | 'nodes', names: readonly ObjectName[]): Promise<readonly (ResourceUsage | null)[] | undefined>
}
