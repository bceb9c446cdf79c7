/** Evaluates one validating policy with one parameter against one write. */
import type { KubeObject } from '../../../machinery/object.ts'
import { withVariables } from '../../../machinery/policy/composition.ts'
import { meetsConditions } from '../../../machinery/policy/conditions.ts'
import type { Outcome, Values } from '../../../machinery/policy/evaluate.ts'
import { BINDING_BUDGET, OutOfBudgetError, evaluate } from '../../../machinery/policy/evaluate.ts'
import type { CelBudget } from '../../../machinery/cel/contract.ts'
import type { ServedResource } from '../../contract.ts'
import type { RequestView } from '../match/request-view.ts'
import { buildActivation } from './activation.ts'
import type { CompiledValidating } from './compiled.ts'

/** The result of one validation. `index` is its position in the policy, or 0 if the whole policy failed. */
export interface Denial {
  readonly index: number
  readonly message: string
  readonly reason: string
}

export interface ValidationResult {
  readonly denials: readonly Denial[]
  /** Values for the audit log. */
  readonly annotations: readonly { readonly key: string; readonly value: string }[]
  /** Failed validations that the failure policy ignores. */
  readonly ignored: readonly string[]
  /** Audit annotations that failed. They deny the request regardless of the binding's actions. */
  readonly errors: readonly string[]
}

const NOTHING: ValidationResult = { denials: [], annotations: [], errors: [], ignored: [] }
const MOST_MESSAGE_BYTES = 5 * 1024

export function* validateOne(
  name: string,
  policy: CompiledValidating,
  view: RequestView,
  matched: ServedResource,
  params: KubeObject | null,
): Generator<void, ValidationResult> {
  const { ignore, composed } = policy
  const failed = (message: string): ValidationResult =>
    ignore ? { ...NOTHING, ignored: [message] } : { ...NOTHING, denials: [{ index: 0, message, reason: '' }] }
  if (policy.conditions.length > 0) {
    const since = performance.now()
    const values = withVariables(composed, buildActivation(view, matched, params, true))
    const met = yield* meetsConditions(policy.conditions, values, ignore)
    if (!met.matches) {
      const { state, operation } = view.request
      const outcome = 'failed' in met ? 'failed' : 'excluded'
      const seconds = (performance.now() - since) / 1000
      state.metrics.admission.conditions('policy', name, 'validate', operation, outcome, seconds)
      return 'error' in met ? failed(met.error) : NOTHING
    }
  }
  const values = buildActivation(view, matched, params, false)
  try {
    const found = yield* validations(policy, values)
    return { ...found, ...(yield* annotations(policy, values)) }
  } catch (error) {
    if (error instanceof OutOfBudgetError) return failed(error.message)
    throw error
  }
}

function* validations(
  policy: CompiledValidating,
  values: Values,
): Generator<void, Pick<ValidationResult, 'denials' | 'ignored'>> {
  const { composed, ignore } = policy
  const budget = { left: BINDING_BUDGET }
  const own = withVariables(composed, values)
  const outcomes: Outcome[] = []
  for (const validation of policy.validations) {
    outcomes.push(evaluate(validation, own, budget))
    yield
  }
  const { authorizer: _hidden, 'authorizer.requestResource': _too, ...seen } = values
  const messageValues = withVariables(composed, seen)
  const out: Denial[] = []
  const ignored: string[] = []
  for (const [index, outcome] of outcomes.entries()) {
    if (!outcome.ok) {
      if (ignore) ignored.push(outcome.error)
      else out.push({ index, message: outcome.error, reason: '' })
    } else if (outcome.value !== true) {
      const denial = denied(policy, index, messageValues, budget)
      if (denial !== undefined) out.push(denial)
      yield
    }
  }
  return { denials: out, ignored }
}

function denied(policy: CompiledValidating, index: number, values: Values, budget: CelBudget): Denial | undefined {
  const { spec, messageExpression } = policy.validations[index]!
  let message = ''
  try {
    const outcome = messageExpression === undefined ? undefined : evaluate(messageExpression, values, budget)
    if (outcome?.ok === true && typeof outcome.value === 'string') message = usable(outcome.value)
  } catch (error) {
    if (!(error instanceof OutOfBudgetError)) throw error
    return policy.ignore ? undefined : { index, message: `failed messageExpression: ${error.message}`, reason: '' }
  }
  if (message === '') message = (spec.message ?? '').trim()
  if (message === '') message = `failed expression: ${spec.expression.trim()}`
  return { index, message, reason: spec.reason ?? '' }
}

/** Returns the message if it is a single line of at most 5 KiB. */
function usable(message: string): string {
  const text = message.trim()
  if (text.length > MOST_MESSAGE_BYTES) return ''
  return text.includes('\n') || Buffer.byteLength(text) > MOST_MESSAGE_BYTES ? '' : text
}

function* annotations(
  policy: CompiledValidating,
  values: Values,
): Generator<void, Pick<ValidationResult, 'annotations' | 'errors'>> {
  const { composed, ignore } = policy
  const budget = { left: BINDING_BUDGET }
  const { authorizer: _hidden, 'authorizer.requestResource': _too, ...seen } = values
  const own = withVariables(composed, seen)
  const out: { key: string; value: string }[] = []
  const errors: string[] = []
  for (const annotation of policy.annotations) {
    const outcome = evaluate(annotation, own, budget)
    if (!outcome.ok) {
      if (!ignore) errors.push(outcome.error)
    } else if (typeof outcome.value === 'string' && outcome.value.trim() !== '') {
      out.push({ key: annotation.key, value: outcome.value.trim() })
    }
    yield
  }
  return { annotations: out, errors }
}
