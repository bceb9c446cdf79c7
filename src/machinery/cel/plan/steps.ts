/** The building blocks of an evaluation plan. */
import { Context } from '../context.ts'
import type { Type } from '../types.ts'
import { Failure } from '../values.ts'

export type Eval = (c: Context) => unknown

/** An invalid constant, for which the program is rejected. */
export class PlanError extends Error {}

/** Reads or tests a part of a value. `present` is called only when the part is there. */
export interface Qualifier {
  /** Whether the step is optional, as in `a.?b` and `a[?b]`. */
  readonly optional: boolean
  /** Whether the step is a presence test, as in `has(a.b)`. */
  readonly test: boolean
  readonly key: Eval | string | number | undefined
  /** Neither text nor a small int. */
  readonly constant?: unknown
}

export type Attribute =
  | { readonly root: Eval; readonly qualifiers: readonly Qualifier[] }
  | { readonly condition: Eval; readonly yes: Attribute; readonly no: Attribute }

export type Node =
  | { readonly kind: 'constant'; readonly value: unknown }
  | { readonly kind: 'attribute'; readonly attribute: Attribute; readonly test: boolean }
  | { readonly kind: 'call'; readonly run: Eval }

/** Constructs values of message types; undefined when the profile has none. */
export type StructMaker = (type: Type, fields: ReadonlyMap<string, unknown>) => unknown

/** For values computed at compile time, whose size is bounded by the source. */
export function quietContext(): Context {
  return new Context(Number.POSITIVE_INFINITY, [], () => undefined)
}

export function noOverload(value: unknown): Failure {
  return value instanceof Failure ? value : new Failure('no such overload')
}
