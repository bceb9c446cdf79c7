/**
 * Compiles a checked tree to closures. The plan has upstream's shape, because costs follow it: a chain of selects is
 * one attribute, constant lists cost nothing, and `in` with a constant list is a lookup.
 */
import { costOfCall } from '../costs/costs.ts'
import { iterate, quickLoop, shapeOf } from '../loops.ts'
import type { Call, Comprehension, Expr, ListExpr, MapExpr, Select, Struct } from '../syntax/ast.ts'
import type { Type } from '../types.ts'
import { ArrayList, Failure, List, Optional, TypeValue } from '../values.ts'
import { addQualifier, resolver } from './attributes.ts'
import { call, dispatcher, invoker, prepareRegex } from './calls.ts'
import type { Patterns } from './calls.ts'
import { constantOf, fill, immutable, makeMap, membershipKey, mutable, notOptionalEntry } from './literals.ts'
import { and, or, otherwise } from './logic.ts'
import { PlanError, quietContext } from './steps.ts'
import type { Attribute, Eval, Node, Qualifier, StructMaker } from './steps.ts'
import { plainName } from './variables.ts'

export interface Plan {
  readonly run: Eval
  /** Slots of an evaluation: the variables, in order, and those of loops. */
  readonly slots: number
  readonly variables: readonly string[]
}

const UNSET = Symbol('unset')

const CONVERSIONS: ReadonlySet<string> = new Set(
  'bool bytes double duration dyn int string timestamp type uint'.split(' '),
)

/** @throws PlanError */
export function plan(expr: Expr, makeStruct: StructMaker, patterns: Patterns): Plan {
  const planner = new Planner(makeStruct, patterns)
  const run = planner.run(planner.plan(expr))
  return { run, slots: planner.slots, variables: planner.variables }
}

class Planner {
  readonly variables: string[] = []
  slots = 0
  readonly #makeStruct: StructMaker
  readonly #patterns: Patterns
  readonly #slotOf = new Map<string, number>()
  readonly #locals: { readonly name: string; readonly read: Eval }[] = []

  constructor(makeStruct: StructMaker, patterns: Patterns) {
    this.#makeStruct = makeStruct
    this.#patterns = patterns
  }

  plan(e: Expr): Node {
    switch (e.kind) {
      case 'literal':
        return { kind: 'constant', value: e.value }
      case 'ident':
        return this.#ident(e.name, e.type!)
      case 'select':
        return this.#select(e)
      case 'call':
        return this.#call(e)
      case 'list':
        return this.#list(e)
      case 'map':
        return this.#map(e)
      case 'struct':
        return this.#struct(e)
      case 'comprehension':
        return this.#comprehension(e)
    }
  }

  /** Returns the closure of a node, which charges its cost. */
  run(node: Node): Eval {
    switch (node.kind) {
      case 'constant': {
        const { value } = node
        return () => value
      }
      case 'call':
        return node.run
      case 'attribute': {
        const { attribute, test } = node
        const resolve = resolver(attribute)
        if (test) {
          return (c) => {
            const value = resolve(c)
            return value instanceof Optional ? value.present : value
          }
        }
        if (!('root' in attribute)) return resolve
        if (attribute.qualifiers.length === 0) {
          return (c) => {
            c.charge(1)
            return resolve(c)
          }
        }
        return (c) => {
          const value = resolve(c)
          c.charge(1)
          return value
        }
      }
    }
  }

  #slot(name: string): number {
    const known = this.#slotOf.get(name)
    if (known !== undefined) return known
    const slot = this.slots++
    this.#slotOf.set(name, slot)
    this.variables[slot] = name
    return slot
  }

  #ident(name: string, type: Type): Node {
    const local = name.startsWith('.') ? undefined : this.#locals.findLast((one) => one.name === name)
    if (local !== undefined) {
      return { kind: 'attribute', attribute: { root: local.read, qualifiers: [] }, test: false }
    }
    const plain = plainName(name)
    if (type.kind === 'type') {
      const named = type.params[0]
      if (named?.kind === 'struct') throw new PlanError(`reference to undefined type: ${plain}`)
      return { kind: 'constant', value: new TypeValue(named?.name ?? 'type') }
    }
    const slot = this.#slot(plain)
    const root: Eval = (c) => {
      const value = c.slots[slot]
      return value === undefined ? c.load(slot) : value
    }
    return { kind: 'attribute', attribute: { root, qualifiers: [] }, test: false }
  }

  /** Returns a node's attribute. Any other value becomes the root of a new attribute. */
  #attribute(node: Node): Attribute {
    if (node.kind === 'attribute' && !node.test) return node.attribute
    return { root: this.run(node), qualifiers: [] }
  }

  #select(e: Select): Node {
    if (e.resolved !== undefined) return this.#ident(e.resolved.name, e.resolved.type!)
    const attribute = this.#attribute(this.plan(e.operand))
    const qualifier: Qualifier = { optional: false, test: e.test, key: e.field }
    return { kind: 'attribute', attribute: addQualifier(attribute, qualifier), test: e.test }
  }

  #index(args: readonly Node[], optional: boolean): Node {
    const [operand, key] = args as [Node, Node]
    const attribute = this.#attribute(operand)
    let qualifier: Qualifier
    if (key.kind === 'constant') {
      const { value } = key
      qualifier =
        typeof value === 'string' || typeof value === 'number'
          ? { optional, test: false, key: value }
          : { optional, test: false, key: undefined, constant: value }
    } else {
      // The key of an attribute is read without the cost of a name.
      const read = key.kind === 'attribute' && !key.test ? resolver(key.attribute) : this.run(key)
      qualifier = { optional, test: false, key: read }
    }
    return { kind: 'attribute', attribute: addQualifier(attribute, qualifier), test: false }
  }

  #call(e: Call): Node {
    const args = [...(e.target === undefined ? [] : [e.target]), ...e.args].map((one) => this.plan(one))
    switch (e.name) {
      case '_&&_':
        return { kind: 'call', run: and(this.run(args[0]!), this.run(args[1]!)) }
      case '_||_':
        return { kind: 'call', run: or(this.run(args[0]!), this.run(args[1]!)) }
      case '_?_:_': {
        const [condition, yes, no] = args as [Node, Node, Node]
        const attribute: Attribute = {
          condition: this.run(condition),
          yes: this.#attribute(yes),
          no: this.#attribute(no),
        }
        return { kind: 'attribute', attribute, test: false }
      }
      case '_[_]':
        return this.#index(args, false)
      case '_[?_]':
      case '_?._':
        return this.#index(args, true)
      default:
        return this.#function(e, args)
    }
  }

  #function(e: Call, args: readonly Node[]): Node {
    const overloads = e.overloads!
    if ((e.name === 'or' || e.name === 'orValue') && args.length === 2) {
      return { kind: 'call', run: otherwise(this.run(args[0]!), this.run(args[1]!), e.name === 'orValue') }
    }
    const only = overloads.length === 1 ? overloads[0]! : undefined
    const id = only?.id ?? ''
    if (id === 'in_list') {
      const node = this.#membership(args)
      if (node !== undefined) return node
    }
    const cost = costOfCall(e.name, id)
    const types = [...(e.target === undefined ? [] : [e.target]), ...e.args].map((one) => one.type!)
    const invoke = only === undefined ? dispatcher(e.name, overloads) : invoker(only, types)
    if (CONVERSIONS.has(e.name) && args.length === 1 && args[0]!.kind === 'constant') {
      const value: unknown = invoke(quietContext(), args[0]!.value)
      if (value instanceof Failure) throw new PlanError(value.message)
      return { kind: 'constant', value }
    }
    const prepared = prepareRegex(e.name, args, invoke, this.#patterns)
    return {
      kind: 'call',
      run: call(
        args.map((one) => this.run(one)),
        cost,
        prepared,
        e.name,
      ),
    }
  }

  /** Plans `x in [constants]` as a lookup. Returns undefined if the list must be scanned. */
  #membership(args: readonly Node[]): Node | undefined {
    const [value, list] = args as [Node, Node]
    if (list.kind !== 'constant') return undefined
    const items = list.value as List
    if (items.length === 0) return { kind: 'constant', value: false }
    const known = new Set<unknown>()
    for (let i = 0; i < items.length; i++) {
      const key = membershipKey(items.at(i))
      if (key === undefined) return undefined
      known.add(key)
    }
    const run = this.run(value)
    return {
      kind: 'call',
      run: (c) => {
        const found = run(c)
        return found instanceof Failure ? found : known.has(membershipKey(found))
      },
    }
  }

  #list(e: ListExpr): Node {
    const nodes = e.elements.map((one) => this.plan(one))
    const optionals = e.optionals.size === 0 ? undefined : e.elements.map((_, i) => e.optionals.has(i))
    const runs = nodes.map((one) => this.run(one))
    const run: Eval = (c) => {
      const items: unknown[] = []
      const value = fill(c, runs, optionals, items)
      c.charge(10)
      return value ?? new ArrayList(items)
    }
    return nodes.every((one) => one.kind === 'constant') ? constantOf(run) : { kind: 'call', run }
  }

  #map(e: MapExpr): Node {
    const keys = e.entries.map((one) => this.plan(one.key))
    const values = e.entries.map((one) => this.plan(one.value))
    const runs = e.entries.map((one, i) => ({
      key: this.run(keys[i]!),
      value: this.run(values[i]!),
      optional: one.optional,
    }))
    const run: Eval = (c) => {
      const value = makeMap(c, runs)
      c.charge(30)
      return value
    }
    return [...keys, ...values].every((one) => one.kind === 'constant') ? constantOf(run) : { kind: 'call', run }
  }

  #struct(e: Struct): Node {
    const fields = e.fields.map((one) => ({
      name: one.name,
      optional: one.optional,
      run: this.run(this.plan(one.value)),
    }))
    const type = e.type!
    const build = this.#makeStruct
    const run: Eval = (c) => {
      const values = new Map<string, unknown>()
      let failure: Failure | undefined
      for (const { name, optional, run: read } of fields) {
        let value = read(c)
        if (value instanceof Failure) {
          failure = value
          break
        }
        if (optional) {
          if (!(value instanceof Optional)) {
            failure = notOptionalEntry(name, value)
            break
          }
          if (!value.present) {
            values.delete(name)
            continue
          }
          value = value.value
        }
        values.set(name, value)
      }
      c.charge(40)
      return failure ?? build(type, values)
    }
    return { kind: 'call', run }
  }

  /** The usual macros without their accumulator, at the same costs; undefined for other loops. */
  #quickLoop(e: Comprehension, over: Eval, slot: number): Eval | undefined {
    const shape = shapeOf(e)
    if (shape === undefined) return undefined
    const body = this.#within([[e.iter, (c) => c.slots[slot]]], () => this.plan(shape.body))
    if (shape.kind === 'map' && body.kind === 'constant') return undefined
    return quickLoop(shape.kind, over, slot, this.run(body))
  }

  /** A name for a slot within `body`. */
  #within<T>(locals: readonly (readonly [string, Eval])[], body: () => T): T {
    for (const [name, read] of locals) this.#locals.push({ name, read })
    const result = body()
    this.#locals.length -= locals.length
    return result
  }

  #comprehension(e: Comprehension): Node {
    const init = this.run(this.plan(e.init))
    const range = this.run(this.plan(e.range))
    const accu = this.slots++
    const one = this.slots++
    const two = e.iter2 === '' ? -1 : this.slots++
    // Check this first, because planning the parts twice would double the work with every level of nesting.
    const quick = two === -1 ? this.#quickLoop(e, range, one) : undefined
    if (quick !== undefined) return { kind: 'call', run: quick }
    const readAccu: Eval = (c) => {
      const value = c.slots[accu]
      return value === UNSET ? (c.slots[accu] = mutable(init(c))) : value
    }
    const readOne: Eval = (c) => c.slots[one]
    const readTwo: Eval = (c) => c.slots[two]
    const { condition, step, result } = this.#within([[e.accu, readAccu]], () => {
      const names: (readonly [string, Eval])[] = [[e.iter, readOne]]
      if (two !== -1) names.push([e.iter2, readTwo])
      const loop = this.#within(names, () => ({
        condition: this.run(this.plan(e.condition)),
        step: this.run(this.plan(e.step)),
      }))
      return { ...loop, result: this.run(this.plan(e.result)) }
    })
    const run: Eval = (c) => {
      const over = range(c)
      if (over instanceof Failure) return over
      c.slots[accu] = UNSET
      const failure = iterate(c, over, two !== -1, (first, second) => {
        c.slots[one] = first
        if (two !== -1) c.slots[two] = second
        c.labour(2)
        if (condition(c) === false) return false
        c.slots[accu] = step(c)
        return true
      })
      return failure ?? immutable(result(c))
    }
    return { kind: 'call', run }
  }
}
