/** The syntax tree of an expression, built by the parser and annotated by the checker. */
import type { Type } from '../types.ts'
import type { Overload } from '../overload.ts'

interface Base {
  /** The offset in code points, for error messages. */
  readonly pos: number
  /** Set by the checker. */
  type?: Type
  /** Set by the parser: levels of the grammar below it that count for its limit. Absent: none. */
  depth?: number
}

export interface Literal extends Base {
  readonly kind: 'literal'
  /** A value in the representation of values.ts. */
  readonly value: unknown
}
export interface Ident extends Base {
  readonly kind: 'ident'
  name: string
  /** Set if the identifier names a type instead of a variable. */
  constant?: unknown
}
export interface Select extends Base {
  readonly kind: 'select'
  readonly operand: Expr
  readonly field: string
  /** Whether the select is the argument of `has()`. */
  readonly test: boolean
  /** The whole select is the name of a variable or a type. */
  resolved?: Ident
}
export interface Call extends Base {
  readonly kind: 'call'
  name: string
  /** Undefined once the checker has found the name to be a qualified function's. */
  target: Expr | undefined
  readonly args: readonly Expr[]
  /** The overloads that match the argument types. */
  overloads?: readonly Overload[]
}
export interface ListExpr extends Base {
  readonly kind: 'list'
  readonly elements: readonly Expr[]
  /** Indexes of the elements with `?`. */
  readonly optionals: ReadonlySet<number>
}
/** No element has a `?`. */
export const NONE: ReadonlySet<number> = new Set()

export interface Entry {
  readonly pos: number
  readonly key: Expr
  readonly value: Expr
  readonly optional: boolean
}
export interface MapExpr extends Base {
  readonly kind: 'map'
  readonly entries: readonly Entry[]
}
export interface FieldInit {
  readonly pos: number
  readonly name: string
  readonly value: Expr
  readonly optional: boolean
}
export interface Struct extends Base {
  readonly kind: 'struct'
  readonly name: string
  readonly fields: readonly FieldInit[]
}
/** A loop, as macros expand to. `iter2` is empty in loops of one variable. */
export interface Comprehension extends Base {
  readonly kind: 'comprehension'
  readonly range: Expr
  readonly iter: string
  readonly iter2: string
  readonly accu: string
  readonly init: Expr
  readonly condition: Expr
  readonly step: Expr
  readonly result: Expr
}
export type Expr = Literal | Ident | Select | Call | ListExpr | MapExpr | Struct | Comprehension

/** The accumulator of macros. No expression can refer to this name. */
export const ACCU = '@result'

/** All direct parts of an expression. */
export function childrenOf(e: Expr): readonly Expr[] {
  switch (e.kind) {
    case 'literal':
    case 'ident':
      return []
    case 'select':
      return e.resolved === undefined ? [e.operand] : []
    case 'call':
      return e.target === undefined ? e.args : [e.target, ...e.args]
    case 'list':
      return e.elements
    case 'map':
      return e.entries.flatMap((one) => [one.key, one.value])
    case 'struct':
      return e.fields.map((one) => one.value)
    case 'comprehension':
      return [e.range, e.init, e.condition, e.step, e.result]
  }
}
