/**
 * What pods and nodes use, of a cluster whose pods run in another one.
 *
 * metrics.k8s.io of a virtual cluster has its own pods and nodes, with what the host's metrics API says of their twins
 * (`manager/pod-proxy/resource-metrics.ts`); an answer of the host is good for five seconds, whoever asks. A metrics server that a tenant
 * registers itself comes first.
 */

export interface Named {
  /** '' for nodes. */
  readonly namespace: string
  readonly name: string
}

type Amounts = Readonly<Record<string, string>>

/** What metrics.k8s.io says of one pod or node beside its name. */
export interface Used {
  readonly timestamp: string
  /** As Go writes durations. */
  readonly window: string
  readonly usage?: Amounts
  readonly containers?: readonly { readonly name: string; readonly usage: Amounts }[]
}

export interface UsageSource {
  /**
   * One entry for each name, null for what nothing is known of.
   * `undefined`: the other cluster does not measure.
   */
  used(kind: 'pods' | 'nodes', names: readonly Named[]): Promise<readonly (Used | null)[] | undefined>
}
