/**
 * Disruption budgets: drains and autoscalers of the host keep to them. The host's pods have no controllers there whose scale
 * a percentage could be of, so that the host gets the number that the tenant's cluster has worked out.
 */
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Descriptor } from '../types.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import { labels } from '../identity.ts'
import { hostSelector } from '../translate/metadata.ts'

/** More pods than there can be: no disruption is allowed. */
const ALL = 2 ** 31 - 1

export const budgets: Descriptor = {
  kind: 'PodDisruptionBudget',
  resource: resources.poddisruptionbudgets,
  paired: true,

  toHost(budget, view) {
    const { placement, uid } = view.tenant
    const namespace = budget.metadata.namespace!
    const { selector, unhealthyPodEvictionPolicy } = budget['spec']
    const own = hostSelector(view, selector ?? {})
    return {
      object: {
        apiVersion: 'policy/v1',
        kind: 'PodDisruptionBudget',
        metadata: { name: placement.name(namespace, budget.metadata.name!), namespace: placement.namespace(namespace) },
        spec: {
          minAvailable: fails(budget) ? ALL : budget['status'].desiredHealthy,
          // An empty selector means the tenant's pods, whoever else has some there.
          selector: {
            ...own,
            matchLabels: { ...own.matchLabels, ...placement.labels(namespace), [labels.cluster]: uid },
          },
          ...(unhealthyPodEvictionPolicy !== undefined && { unhealthyPodEvictionPolicy }),
        },
      },
    }
  },

  change(desired, host) {
    const spec = mergeDiff(host['spec'], desired['spec'])
    return spec === undefined ? undefined : { type: 'merge', body: { spec } }
  },
}

/** Whether a budget holds for any pod, as far as the tenant's cluster has worked it out. */
export function isInForce(budget: KubeObject): boolean {
  const { observedGeneration, expectedPods } = budget['status'] ?? {}
  return observedGeneration !== undefined && (expectedPods > 0 || fails(budget))
}

/** Nobody knows how many pods there should be: upstream allows no disruption then. */
function fails(budget: KubeObject): boolean {
  const conditions: readonly KubeObject[] = budget['status']?.conditions ?? []
  return conditions.some((c) => c['type'] === 'DisruptionAllowed' && c['reason'] === 'SyncFailed')
}
