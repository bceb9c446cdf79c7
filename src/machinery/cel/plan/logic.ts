/** Logical operators, which can absorb an error in one operand. */
import { Failure, Optional } from '../values.ts'
import { noOverload } from './steps.ts'
import type { Eval } from './steps.ts'

export function and(left: Eval, right: Eval): Eval {
  return (c) => {
    const a = left(c)
    if (a === false) return false
    const b = right(c)
    if (b === false) return false
    return a === true ? (b === true ? true : noOverload(b)) : noOverload(a)
  }
}

export function or(left: Eval, right: Eval): Eval {
  return (c) => {
    const a = left(c)
    if (a === true) return true
    const b = right(c)
    if (b === true) return true
    return a === false ? (b === false ? false : noOverload(b)) : noOverload(a)
  }
}

/** `a.or(b)` and `a.orValue(b)`: the second operand is evaluated only when needed, and the call is free. */
export function otherwise(left: Eval, right: Eval, value: boolean): Eval {
  return (c) => {
    const found = left(c)
    if (found instanceof Failure) return found
    if (!(found instanceof Optional)) return new Failure('no such overload')
    return found.present ? (value ? found.value : found) : right(c)
  }
}
