/** ClusterRoles with an aggregation rule get the rules of the ClusterRoles that it selects. */
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { labelSelectorOf, matchesLabels } from '../machinery/selector/labels.ts'
import type { ClusterRole as ApiClusterRole } from '../machinery/types/kinds.ts'
import type { Controller, ControllerContext } from './contract.ts'
import { sameValue } from './meta.ts'

type ClusterRole = KubeObject & Partial<Pick<ApiClusterRole, 'aggregationRule' | 'rules'>>

/** The field manager of the aggregated rules, as seen by clients that apply roles. */
const MANAGER = 'clusterrole-aggregation-controller'
const WATCH = 'watch'
const AGGREGATE = 'aggregate'
/** A cluster with fewer writes still has its bootstrap roles, which are already aggregated. */
const YOUNG = 20

/**
 * Keys: `watch` and `aggregate`. A cluster has many roles from its creation and they rarely change, so they are read on
 * each change instead of being cached.
 */
export function clusterRoleAggregationController(context: ControllerContext): Controller {
  const { client, signal } = context
  return {
    name: 'clusterrole-aggregation',
    start: () => context.enqueue(WATCH),
    async reconcile(key) {
      if (key === AGGREGATE) return aggregate()
      const { metadata } = await client.list(resources.clusterroles, { limit: 1, signal })
      if (!(Number(metadata.resourceVersion) < YOUNG)) context.enqueue(AGGREGATE)
      void follow(metadata.resourceVersion)
    },
  }

  async function follow(from: string): Promise<void> {
    try {
      for await (const event of client.watch(resources.clusterroles, { resourceVersion: from, signal })) {
        if (event.type === 'ERROR') break
        if (event.type !== 'BOOKMARK') context.enqueue(AGGREGATE, 10)
      }
    } catch (error) {
      if (!signal.aborted) context.log.debug('watch of roles ended', { error: String(error) })
    }
    // The next list picks up any changes that were missed.
    context.enqueue(AGGREGATE, 1000)
    context.enqueue(WATCH, 1000)
  }

  async function aggregate(): Promise<void> {
    const { items } = await client.list<ClusterRole>(resources.clusterroles)
    for (const role of items) {
      if (role.aggregationRule === undefined) continue
      const name = role.metadata.name!
      const rules = aggregatedRules(role, items)
      if (sameValue(rules, role.rules)) continue
      const body = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name }, rules }
      await client.patch(resources.clusterroles, name, { type: 'apply', body, force: true }, { fieldManager: MANAGER })
    }
  }
}

/** The same controller, started lazily because a role has changed. */
export function lateClusterRoleAggregation(context: ControllerContext): Controller {
  const controller = clusterRoleAggregationController(context)
  return {
    ...controller,
    start() {
      controller.start()
      context.enqueue(AGGREGATE)
    },
  }
}

/** The deduplicated rules of all selected roles except the role itself, ordered by role name. */
export function aggregatedRules(role: ClusterRole, all: readonly ClusterRole[]): object[] {
  const sorted = all.toSorted((a, b) => (a.metadata.name! < b.metadata.name! ? -1 : 1))
  const rules: object[] = []
  for (const selector of (role.aggregationRule?.clusterRoleSelectors ?? []).map((one) => labelSelectorOf(one))) {
    for (const other of sorted) {
      if (other.metadata.name === role.metadata.name || !matchesLabels(selector, other.metadata.labels)) continue
      for (const rule of other.rules ?? []) if (!rules.some((known) => sameValue(known, rule))) rules.push(rule)
    }
  }
  return rules
}
