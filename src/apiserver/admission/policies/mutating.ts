/** Applies one mutating policy with one parameter to one write. */
import type { KubeObject } from '../../../machinery/object.ts'
import { withVariables } from '../../../machinery/policy/composition.ts'
import type { Checked } from '../../../machinery/policy/evaluate.ts'
import { BINDING_BUDGET, OutOfBudgetError, evaluate } from '../../../machinery/policy/evaluate.ts'
import { MutationError, configurationOf, operationsOf } from '../../../machinery/policy/mutation.ts'
import type { ServedResource } from '../../contract.ts'
import type { RequestView } from '../match/request-view.ts'
import { buildActivation } from './activation.ts'
import type { CompiledMutating } from './compiled.ts'
import { replaceObject } from './object.ts'
import type { Pause } from './time-slicing.ts'
import { applyConfiguration, applyOperations } from './patch.ts'
import type { WorkBudget } from '../../../machinery/work-budget.ts'

export interface MutationResult {
  readonly changed: boolean
  /** The mutations that failed, with their reasons. */
  readonly failed: readonly string[]
}

/**
 * Applies each mutation to the request's object in order. Failed mutations are reported; the others take effect.
 * @throws StatusError when the result is not a valid object of the kind
 */
export function* mutateOne(
  policy: CompiledMutating,
  view: RequestView,
  matched: ServedResource,
  params: KubeObject | null,
  work: WorkBudget,
): Generator<Pause, MutationResult> {
  const failed: string[] = []
  let changed = false
  for (const mutation of policy.mutations) {
    yield view.ready(matched)
    const { object } = view.in(matched)
    if (object === null) continue
    work.charge(MUTATION_STEPS)
    chargeValues(object, work)
    const values = withVariables(policy.composed, buildActivation(view, matched, params, false))
    try {
      const value = valueOf(mutation, values, work)
      const mutated =
        mutation.type === 'JSONPatch'
          ? applyOperations(object, chargeValues(operationsOf(value), work))
          : applyConfiguration(object, chargeValues(configurationOf(value), work), matched, view.subresource)
      checkVersion(view, matched)
      if (mutated !== object && (yield* replaceObject(view, matched, mutated))) changed = true
    } catch (error) {
      if (!(error instanceof MutationError || error instanceof OutOfBudgetError)) throw error
      failed.push(error.message)
    }
    yield
  }
  return { changed, failed }
}

/** The fixed work of a mutation, however small the object. */
const MUTATION_STEPS = 2000
/** Each mutation copies, decodes and compares every value of the object. */
const VALUE_STEPS = 16

function chargeValues<T>(value: T, work: WorkBudget): T {
  work.charge(VALUE_STEPS + (typeof value === 'string' ? value.length >> 4 : 0))
  if (typeof value === 'object' && value !== null) for (const item of Object.values(value)) chargeValues(item, work)
  return value
}

/** Upstream cannot convert a built-in object back if the policy matched another version than the request's. */
function checkVersion({ requested }: RequestView, matched: ServedResource): void {
  if (matched === requested || matched.custom !== undefined) return
  const name = ({ info }: ServedResource): string => `${info.version}.${info.kind}`
  throw new MutationError(`converting (${name(matched)}) to (${name(requested)}): unknown conversion`)
}

/** @throws MutationError when the expression does not compile or fails */
function valueOf(mutation: Checked, values: Readonly<Record<string, unknown>>, work: WorkBudget): unknown {
  if (!mutation.expression.ok) throw new MutationError(mutation.expression.why)
  const budget = { left: BINDING_BUDGET, work: 0 }
  const outcome = evaluate(mutation, values, budget)
  work.charge(BINDING_BUDGET - budget.left + budget.work)
  if (!outcome.ok) throw new MutationError(outcome.error)
  return outcome.value
}
