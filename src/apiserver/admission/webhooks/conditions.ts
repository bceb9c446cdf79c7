/** Match conditions of webhooks: expressions that decide whether one is called. */
import { compileConditions, meetsConditions } from '../../../machinery/policy/conditions.ts'
import type { MatchCondition, Matched } from '../../../machinery/policy/conditions.ts'
import type { Checked, Values } from '../../../machinery/policy/evaluate.ts'
import type { ServedResource } from '../../contract.ts'
import type { RequestView } from '../match/request-view.ts'
import type { HookPass } from '../../metrics/admission.ts'
import { buildActivation } from '../policies/activation.ts'
import { runInTimeSlices, type Pause } from '../policies/time-slicing.ts'
import { CompiledCache } from '../compiled-cache.ts'
import { admissionDenied } from '../errors.ts'
import type { Hook } from './hook.ts'

const compiled = new CompiledCache<readonly MatchCondition[], readonly Checked[]>(
  (conditions) => JSON.stringify(conditions.map(({ expression }) => expression)),
  (conditions) => compileConditions(conditions, { params: false, authorizer: true }),
)

function* evaluateConditions(
  conditions: readonly MatchCondition[],
  values: Values,
  ignore: boolean,
): Generator<Pause, Matched> {
  return yield* meetsConditions(yield* compiled.get(conditions), values, ignore)
}

/**
 * Whether the match conditions allow calling a selected webhook.
 * @throws StatusError 403 when conditions fail under the policy Fail
 */
export function evaluateMatchConditions(
  hook: Hook,
  view: RequestView,
  matched: ServedResource,
  type: HookPass,
): boolean | Promise<boolean> {
  const { matchConditions, ignore } = hook
  if (matchConditions.length === 0) return true
  const since = performance.now()
  const values = buildActivation(view, matched, null, true)
  const outcome = runInTimeSlices(evaluateConditions(matchConditions, values, ignore), view.request.call)
  const decide = (met: Awaited<typeof outcome>): boolean => {
    if (!met.matches) {
      const { state, operation } = view.request
      const outcome = 'failed' in met ? 'failed' : 'excluded'
      const seconds = (performance.now() - since) / 1000
      state.metrics.admission.conditions('webhook', hook.name, type, operation, outcome, seconds)
    }
    if ('error' in met) throw admissionDenied(view.request, met.error)
    return met.matches
  }
  return outcome instanceof Promise ? outcome.then(decide) : decide(outcome)
}
