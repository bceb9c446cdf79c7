/** Plans function calls: overload resolution and cost. */
import { Context } from '../context.ts'
import type { CallCost } from '../costs/costs.ts'
import { accepts, typeName } from '../overload.ts'
import type { Implementation, Overload } from '../overload.ts'
import { compileRegex } from '../regex/regex.ts'
import type { Regex } from '../regex/regex.ts'
import type { Type } from '../types.ts'
import { ArrayList, Failure, isInt } from '../values.ts'
import { PlanError } from './steps.ts'
import type { Eval, Node } from './steps.ts'

/** Patterns that are compiled already. */
export type Patterns = ReadonlyMap<string, Regex | Failure>

/** Calls one overload, checking at run time what the type checker could not determine. */
export function invoker(overload: Overload, types: readonly Type[]): Implementation {
  const { run, name } = overload
  const guards: (readonly [number, Type])[] = []
  if (!overload.unguarded) {
    for (const [i, type] of overload.args.entries()) {
      if (type.kind === 'dyn' || type.kind === 'param') continue
      if (types[i]!.kind === 'dyn' || types[i]!.kind === 'param' || types[i]!.kind === 'null') guards.push([i, type])
    }
  }
  if (guards.length === 0) return run
  return (c, ...args) => {
    for (const [i, type] of guards) if (!accepts(type, args[i])) return noSuchOverload(name, args)
    return run(c, ...args)
  }
}

function noSuchOverload(name: string, args: readonly unknown[]): Failure {
  return new Failure(`no such overload: ${name}(${args.map(typeName).join(', ')})`)
}

/** Finds the overload when the types of the values are known. */
export function dispatcher(name: string, overloads: readonly Overload[]): Implementation {
  if (overloads.some((one) => one.unguarded)) return overloads[0]!.run
  return (c, ...args) => {
    for (const overload of overloads) {
      if (overload.args.every((type, i) => accepts(type, args[i]))) return overload.run(c, ...args)
    }
    return noSuchOverload(name, args)
  }
}

/** Plans a call with its cost. A failed argument becomes the result, and the call is still charged, as upstream. */
export function call(args: readonly Eval[], { before, after }: CallCost, run: Implementation, name: string): Eval {
  if (name === '@not_strictly_false') {
    const [arg] = args as [Eval]
    return (c) => {
      const value = arg(c)
      c.charge(1)
      return typeof value === 'boolean' ? value : true
    }
  }
  if (typeof before === 'number' && after === undefined && args.length <= 2) return simpleCall(args, before, run)
  const charge = (c: Context, values: readonly unknown[]) => {
    if (typeof before === 'number') c.charge(before)
    else if (before !== undefined) c.charge(before(c, values))
  }
  const finish = (c: Context, values: readonly unknown[], result: unknown) => {
    if (after !== undefined) c.charge(after(c, values, result))
    return result
  }
  if (args.length === 2) {
    const [left, right] = args as [Eval, Eval]
    return (c) => {
      const a = left(c)
      const b = right(c)
      const values = [a, b]
      charge(c, values)
      if (isFailure(a)) return finish(c, values, a)
      return finish(c, values, isFailure(b) ? b : run(c, a, b))
    }
  }
  return (c) => {
    const values: unknown[] = []
    for (const arg of args) {
      const value = arg(c)
      values.push(value)
      if (isFailure(value)) {
        // Arguments that were never evaluated leave the call without a cost.
        if (values.length < args.length) return value
        charge(c, values)
        return finish(c, values, value)
      }
    }
    charge(c, values)
    return finish(c, values, run(c, ...values))
  }
}

function isFailure(value: unknown): value is Failure {
  return typeof value === 'object' && value instanceof Failure
}

function simpleCall(args: readonly Eval[], cost: number, run: Implementation): Eval {
  const [left, right] = args
  if (left === undefined) {
    return (c) => {
      c.charge(cost)
      return run(c)
    }
  }
  if (right === undefined) {
    return (c) => {
      const value = left(c)
      c.charge(cost)
      return isFailure(value) ? value : run(c, value)
    }
  }
  return (c) => {
    const a = left(c)
    const b = right(c)
    c.charge(cost)
    return isFailure(a) ? a : isFailure(b) ? b : run(c, a, b)
  }
}

/** A literal pattern is compiled once, and rejected immediately if it is invalid. */
export function prepareRegex(
  name: string,
  args: readonly Node[],
  invoke: Implementation,
  patterns: Patterns,
): Implementation {
  const search = SEARCHES.get(name)
  const pattern = args[1]
  if (search === undefined || pattern?.kind !== 'constant' || typeof pattern.value !== 'string') return invoke
  const regex = patterns.get(pattern.value) ?? compileRegex(pattern.value)
  if (regex instanceof Failure) throw new PlanError(regex.message)
  return (c, text: unknown, _: unknown, limit: unknown) => {
    if (typeof text !== 'string' || (limit !== undefined && !isInt(limit))) return new Failure('no such overload')
    return search(c, regex, text, limit === undefined ? -1 : Number(limit))
  }
}

type Search = (c: Context, regex: Regex, text: string, limit: number) => unknown
const SEARCHES: ReadonlyMap<string, Search> = new Map<string, Search>([
  ['matches', (c, regex, text) => regex.test(c, text)],
  ['find', (c, regex, text) => regex.find(c, text)],
  ['findAll', (c, regex, text, limit) => new ArrayList(regex.findAll(c, text, limit))],
])
