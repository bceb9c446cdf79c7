/** What the status of a VirtualCluster records about its host rules. */
import { expandHostNames } from '../../../syncer/policy/host-name-rules.ts'
import { defaultRules, type HostRules } from '../../../syncer/policy/host-rules.ts'
import type { IsolationPolicy } from '../../../syncer/policy/isolation.ts'
import { ENFORCE_LABEL, weakensPodSecurity } from '../../../syncer/policy/namespace-metadata.ts'
import { listNamedObjects } from '../../../syncer/resources/named-objects.ts'
import type { RuleProblem } from '../../../syncer/policy/tenant-rules.ts'
import { findWithdrawnRules, type WithdrawnRules } from '../../../syncer/policy/withdrawn-rules.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { ActionResult } from '../../lifecycle/status.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'

/** No watch reports a granted permission, so rules that wait for the host are checked again after this long. */
const RECHECK_MS = 15_000
const MAX_LISTED_PROBLEMS = 20

/** Returns what `rules` withdraw from the rules in the status. The status keeps the result across restarts. */
export function resolveWithdrawnRules({ status }: VirtualCluster, rules: HostRules): WithdrawnRules | undefined {
  // A cluster that has never run has no endpoint.
  if (status?.endpoint === undefined) return undefined
  return findWithdrawnRules(rules, { ...defaultRules, ...status.rules }, status.withdrawnRules)
}

/** Returns the condition RulesApplied, which a cluster has only if it has rules of its own or a rule has no effect. */
export async function describeRules(
  context: ReconcileContext,
  { object, owner, state, runtime }: Reconciliation,
  rules: HostRules,
  isolation: IsolationPolicy,
): Promise<ActionResult> {
  const own = object.spec.rules
  const applied = (message: string): ActionResult => ({
    conditions: own ? [['RulesApplied', 'True', 'Applied', message]] : [],
  })
  if (object.spec.nodes === 'own')
    return applied('no rule has an effect, because spec.nodes: own syncs nothing to the host')
  const problems = findConflicts(object, rules, isolation)
  let recheckMs: number | undefined
  if (own !== undefined) {
    // The manager's rules include defaults, such as all snapshot classes, that many hosts do not serve.
    const found = await context.syncer.findRuleProblems({ uid: state.id, ...owner, rules })
    const unavailable = found.filter(({ rule }) => Object.hasOwn(own, rule))
    if (unavailable.length > 0) recheckMs = RECHECK_MS
    problems.push(...unavailable)
  }
  const named = listNamedObjects(rules, owner, object.spec.placement === 'single' ? owner.namespace : undefined)
  runtime.namedObjects = named
  if (named.length > 0) problems.push(...(await context.syncer.findMissingObjects(named)))
  if (problems.length > 0) {
    const lines = new Set(problems.map(({ rule, message }) => `rule ${rule}: ${message}`))
    const more = lines.size - MAX_LISTED_PROBLEMS
    const listed = [...lines.values().take(MAX_LISTED_PROBLEMS), ...(more > 0 ? [`${more} more`] : [])]
    return { conditions: [['RulesApplied', 'False', 'Incomplete', listed.join('; ')]], recheckMs }
  }
  return applied('the rules in status.rules are in effect')
}

/** Returns the rules that other settings of the virtual cluster keep from applying as written. */
function findConflicts(
  { metadata, spec }: VirtualCluster,
  rules: HostRules,
  isolation: IsolationPolicy,
): RuleProblem[] {
  const problems: RuleProblem[] = []
  const cluster = { namespace: metadata.namespace!, name: metadata.name! }
  if (expandHostNames(rules.hostNames, cluster).length < rules.hostNames.length)
    problems.push({
      rule: 'hostNames',
      message:
        'patterns with {name} allow nothing, because metadata.name has a dot: write the domain out in spec.rules',
    })
  if (spec.placement === 'single') {
    for (const rule of ['namespaceLabels', 'namespaceAnnotations'] as const)
      if (Object.keys(spec.rules?.[rule] ?? {}).length > 0)
        problems.push({
          rule,
          message: `placement single creates no host namespaces: set the keys on the namespace ${cluster.namespace} yourself`,
        })
  } else if (weakensPodSecurity(rules, isolation.podSecurity))
    problems.push({
      rule: 'namespaceLabels',
      message: `${ENFORCE_LABEL} is baseline instead of privileged, because isolation.podSecurity is ${isolation.podSecurity}: change one of them`,
    })
  return problems
}
