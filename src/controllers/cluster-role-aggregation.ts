/** ClusterRoles with an aggregation rule get the rules of the ClusterRoles that it selects. */
import { hash } from 'node:crypto'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { labelSelectorOf, matchesLabels } from '../machinery/selector/labels.ts'
import type { ClusterRole as ApiClusterRole } from '../machinery/types/kinds.ts'
import { chargeWork, type Cost } from '../machinery/work-budget.ts'
import type { Controller, ControllerContext } from './contract.ts'
import { sameValue } from './meta.ts'

const RULES: Cost = { cause: 'aggregating rules', fix: 'select fewer ClusterRoles, or give them fewer rules' }

type ClusterRole = KubeObject & Partial<Pick<ApiClusterRole, 'aggregationRule' | 'rules'>>
type Rule = NonNullable<ClusterRole['rules']>[number]

/** The field manager of the aggregated rules, as seen by clients that apply roles. */
const MANAGER = 'clusterrole-aggregation-controller'
const WATCH = 'watch'
const AGGREGATE = 'aggregate'
const ROLE = 'role/'
/** V8 hashes a very long string by its length alone, so a Set would compare all long rules of one length. */
const MAX_RULE_KEY_LENGTH = 1000
/** A cluster with fewer writes still has its bootstrap roles, which are already aggregated. */
const YOUNG = 20

/**
 * Keys: `watch`, `aggregate` and `role/<name>`. A cluster has many roles from its creation and they rarely change, so they are read on
 * each change instead of being cached.
 */
export function clusterRoleAggregationController(context: ControllerContext): Controller {
  const { client, signal } = context
  return {
    name: 'clusterrole-aggregation',
    findSubject: (key) =>
      key.startsWith(ROLE) ? { resource: resources.clusterroles, key: key.slice(ROLE.length) } : undefined,
    start: () => context.enqueue(WATCH),
    async reconcile(key) {
      if (key.startsWith(ROLE)) return aggregate(key.slice(ROLE.length))
      if (key === AGGREGATE) {
        for (const { aggregationRule, metadata } of await listRoles('"aggregationRule"'))
          if (aggregationRule !== undefined) context.enqueue(ROLE + metadata.name!)
        return
      }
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

  async function listRoles(word?: string): Promise<ClusterRole[]> {
    const roles = client.informer<ClusterRole>(resources.clusterroles)
    if (!roles.synced) await roles.ready()
    return roles.list('', word)
  }

  async function aggregate(name: string): Promise<void> {
    const roles = await listRoles()
    const role = roles.find(({ metadata }) => metadata.name === name)
    if (role?.aggregationRule === undefined) return
    const rules = aggregatedRules(role, roles)
    if (sameValue(rules, role.rules)) return
    const body = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name }, rules }
    await client.patch(resources.clusterroles, name, { type: 'apply', body, force: true }, { fieldManager: MANAGER })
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
function aggregatedRules(role: ClusterRole, all: readonly ClusterRole[]): Rule[] {
  const left = new Set(all.toSorted((a, b) => (a.metadata.name! < b.metadata.name! ? -1 : 1)))
  left.delete(role)
  const rules = new Map<string, Rule>()
  for (const selector of (role.aggregationRule?.clusterRoleSelectors ?? []).map((one) => labelSelectorOf(one))) {
    for (const other of left) {
      if (!matchesLabels(selector, other.metadata.labels)) continue
      left.delete(other)
      for (const rule of other.rules ?? []) rules.set(identifyRule(rule), rule)
    }
  }
  return [...rules.values()]
}

function identifyRule({ verbs, apiGroups, resources: names, resourceNames, nonResourceURLs }: Rule): string {
  const text = JSON.stringify([verbs, apiGroups, names, resourceNames, nonResourceURLs].map((list) => list ?? []))
  chargeWork(60 + text.length / 4, RULES)
  return text.length > MAX_RULE_KEY_LENGTH ? hash('sha256', text) : text
}
