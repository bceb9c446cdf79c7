/** Composed variables of a policy: evaluated when an expression first reads them, once for a group of expressions. */
import type { CelBudget, CelResult, CelType, CelValues } from '../cel/contract.ts'
import { COMPUTE } from '../cel/contract.ts'
import type { Context } from '../cel/context.ts'
import { Failure, Opaque } from '../cel/values.ts'
import type { Steps } from '../schema/steps.ts'
import type { Scope } from './environment.ts'
import { VARIABLES } from './environment.ts'
import type { Values } from './evaluate.ts'
import type { Expression } from './expression.ts'
import { compileExpression, composedType } from './expression.ts'

export interface Variable {
  readonly name: string
  readonly expression: string
}

export interface Composed {
  readonly types: ReadonlyMap<string, CelType>
  /** Each is a separate CEL variable under its qualified name, `variables.NAME`. */
  readonly variables: ReadonlyMap<string, Expression>
}

/** Compiles variables in their order; each sees those before it. */
export function* compose(list: readonly Variable[], scope: Scope): Steps<Composed> {
  const types = new Map<string, CelType>()
  const variables = new Map<string, Expression>()
  for (const { name, expression: text } of list) {
    yield undefined
    const expression = yield* compileExpression(text, { ...scope, composed: types }, 'any')
    types.set(name, expression.ok ? composedType(expression.program.type) : { kind: 'dyn' })
    variables.set(`${VARIABLES}${name}`, expression)
  }
  return { types, variables }
}

/** The value of `variables` itself, for reads that the type checker does not resolve, such as `dyn(variables).name`. */
class Container extends Opaque {
  readonly type = 'kubernetes.variables'
  readonly #compute: NonNullable<CelValues[typeof COMPUTE]>

  constructor(compute: NonNullable<CelValues[typeof COMPUTE]>) {
    super()
    this.#compute = compute
  }

  override field(name: unknown, c: Context): unknown {
    if (typeof name !== 'string') return undefined
    const result = this.#compute(VARIABLES + name, { left: Math.max(c.limit - c.cost, 0) })
    if (result === undefined) return undefined
    c.charge(result.cost)
    return result.ok ? result.value : new Failure(result.error)
  }
}

/** The results of variables stay in memory, at up to 16 bytes for each unit of work. */
const MAX_VARIABLES_WORK = 3_000_000

/** Adds `variables` to the values. Call it once per group of expressions, because evaluated variables are cached. */
export function withVariables({ variables }: Composed, values: Values): Values {
  if (variables.size === 0) return values
  const results = new Map<string, CelResult>()
  let work = 0
  const compute = (qualifiedName: string, budget: CelBudget): CelResult | undefined => {
    const known = results.get(qualifiedName)
    if (known !== undefined) return { ...known, cost: 0 }
    const expression = variables.get(qualifiedName)
    if (expression === undefined) return undefined
    if (work > MAX_VARIABLES_WORK)
      return { ok: false, kind: 'budget', cost: 0, error: 'the variables of the policy exceed their cost limit' }
    const workBefore = budget.work ?? 0
    // Through `dyn(variables)`, a variable can refer to itself.
    results.set(qualifiedName, { ok: false, kind: 'runtime', cost: 0, error: `${qualifiedName} refers to itself` })
    const result = read(qualifiedName.slice(VARIABLES.length), expression, out, budget)
    work += (budget.work ?? 0) - workBefore
    results.set(qualifiedName, result)
    return result
  }
  const out: CelValues = { ...values, variables: new Container(compute), [COMPUTE]: compute }
  return out
}

function read(name: string, expression: Expression, values: Values, budget: CelBudget): CelResult {
  const fails = `composited variable ${JSON.stringify(name)} fails to`
  if (!expression.ok) return { ok: false, kind: 'runtime', cost: 0, error: `${fails} compile: ${expression.why}` }
  const result = expression.program.evaluate(values, budget)
  return result.ok || result.kind === 'budget' ? result : { ...result, error: `${fails} evaluate: ${result.error}` }
}
