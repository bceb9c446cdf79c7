/** Compiles expressions to programs. */
import { getCached, putCached } from './cache.ts'
import { checkInSteps } from './check.ts'
import { Context, LimitReachedError } from './context.ts'
import type {
  CelAuthorizer,
  CelBudget,
  CelProgram,
  CelResult,
  CelType,
  CelValues,
  CompileOptions,
  Compiled,
} from './contract.ts'
import { COMPUTE } from './contract.ts'
import { scopeOf } from './environment.ts'
import { worstCostInSteps } from './costs/estimate.ts'
import { formatIssues } from './issues.ts'
import { adapt } from './json.ts'
import { AuthorizerValue } from './library/authz.ts'
import { makeMutation } from './library/mutation.ts'
import { DEVICE_MACROS, MACROS } from './syntax/macros.ts'
import { parseInSteps } from './syntax/parser.ts'
import type { Plan } from './plan/plan.ts'
import { plan } from './plan/plan.ts'
import { PlanError } from './plan/steps.ts'
import { variablesOf } from './plan/variables.ts'
import type { Steps } from '../schema/steps.ts'
import { finish } from '../schema/steps.ts'
import { toDeclared } from './types.ts'
import { validateInSteps } from './validate.ts'
import { Failure } from './values.ts'

/** Upstream's limit of one evaluation. */
const PER_CALL = 1_000_000
/** The work of all evaluations under one budget: about half a second. */
const MAX_BUDGET_WORK = 50_000_000
const AUTHORIZER = 'kubernetes.authorization.Authorizer'
const NO_LIMITS: ReadonlyMap<string, CelType> = new Map()
const LIMIT_TEXT = 'operation cancelled: actual cost limit exceeded'

/**
 * Compiles an expression once for all callers with the same profile and types. Types are compared by identity, so reuse
 * them. Never throws.
 */
export function compile(expression: string, options: CompileOptions): Compiled {
  return getCached(expression, options) ?? finish(compileInSteps(expression, options))
}

/** Compiles in steps, because an expression of 100,000 characters takes a fifth of a second. */
export function* compileInSteps(expression: string, options: CompileOptions): Steps<Compiled> {
  const found = getCached(expression, options)
  if (found !== undefined) return found
  const compiled = yield* compileNow(expression, options)
  putCached(expression, options, compiled)
  return compiled
}

function* compileNow(expression: string, options: CompileOptions): Steps<Compiled> {
  const { profile, variables } = options
  const parsed = yield* parseInSteps(expression, profile === 'devices' ? DEVICE_MACROS : MACROS)
  if (!parsed.ok) return { ok: false, issues: formatIssues(parsed.issues, parsed.source) }
  const { expr, source } = parsed
  const { type, issues } = yield* checkInSteps(expr, scopeOf(profile, variables))
  if (issues.length > 0) return { ok: false, issues: formatIssues(issues, source) }
  const { issues: invalid, patterns } = yield* validateInSteps(expr)
  if (invalid.length > 0) return { ok: false, issues: formatIssues(invalid, source) }
  // Only schemas and devices declare limits from which a cost can be bounded.
  const limits = profile === 'schema' || profile === 'devices' ? variables : NO_LIMITS
  const cost = yield* worstCostInSteps(expr, limits, options.assumedSize)
  const uses = variablesOf(expr)
  yield undefined
  try {
    return {
      ok: true,
      program: new Program(plan(expr, makeMutation, patterns), toDeclared(type), uses, cost, variables),
    }
  } catch (error) {
    if (!(error instanceof PlanError)) throw error
    return { ok: false, issues: error.message, stage: 'program' }
  }
}

class Program implements CelProgram {
  readonly type: CelType
  readonly uses: ReadonlySet<string>
  readonly worstCost: number
  readonly #plan: Plan
  readonly #types: readonly CelType[]

  constructor(
    compiled: Plan,
    type: CelType,
    uses: ReadonlySet<string>,
    worstCost: number,
    variables: ReadonlyMap<string, CelType>,
  ) {
    this.type = type
    this.uses = uses
    this.worstCost = worstCost
    this.#plan = compiled
    this.#types = compiled.variables.map((name) => variables.get(name) ?? { kind: 'dyn' })
  }

  evaluate(values: CelValues, budget: CelBudget): CelResult {
    if ((budget.work ?? 0) > MAX_BUDGET_WORK) return { ok: false, error: LIMIT_TEXT, kind: 'budget', cost: 0 }
    const perCall = budget.perCall ?? PER_CALL
    const left = Math.max(budget.left, 0)
    const slots: unknown[] = []
    slots.length = this.#plan.slots
    const c = new Context(Math.min(perCall, left), slots, (context, slot) => this.#load(context, slot, values, budget))
    let value: unknown
    try {
      value = this.#plan.run(c)
    } catch (error) {
      if (!(error instanceof LimitReachedError)) throw error
      const cost = Math.min(c.cost, left)
      budget.left -= cost
      return { ok: false, error: LIMIT_TEXT, kind: c.cost > perCall || left >= perCall ? 'cost' : 'budget', cost }
    } finally {
      budget.work = (budget.work ?? 0) + c.work
    }
    budget.left -= c.cost
    return value instanceof Failure
      ? { ok: false, error: value.message, kind: 'runtime', cost: c.cost }
      : { ok: true, value, cost: c.cost }
  }

  #load(c: Context, slot: number, values: CelValues, budget: CelBudget): unknown {
    const name = this.#plan.variables[slot]!
    const given = Object.hasOwn(values, name) ? values[name] : undefined
    if (given !== undefined) {
      const type = this.#types[slot]!
      const wraps = type.kind === 'opaque' && type.name === AUTHORIZER && !(given instanceof AuthorizerValue)
      return wraps ? new AuthorizerValue(given as CelAuthorizer) : adapt(given, type)
    }
    // A separate budget, so that the cost is charged only once.
    const inner: CelBudget = { ...budget, left: Math.max(c.limit - c.cost, 0) }
    const computed = values[COMPUTE]?.(name, inner)
    if (computed === undefined) return new Failure(`no such attribute(s): ${name}`)
    c.charge(computed.cost)
    return computed.ok ? computed.value : new Failure(computed.error)
  }
}
