/** Compiles the expressions of policies and match conditions, with upstream's result types and error messages. */
import { compileInSteps } from '../cel/compile.ts'
import type { CelProgram, CelType } from '../cel/contract.ts'
import type { Steps } from '../schema/steps.ts'
import type { Scope } from './environment.ts'
import { declarations } from './environment.ts'

/** The allowed result type of an expression. */
export type ResultRule = 'bool' | 'string' | 'string or null' | 'any' | 'apply configuration' | 'json patch'

export type Expression =
  | { readonly ok: true; readonly program: CelProgram }
  /** `compilation failed: …`, `must evaluate to bool but got int` */
  | { readonly ok: false; readonly why: string }

const EXPECTED: Readonly<Record<ResultRule, readonly string[]>> = {
  bool: ['bool'],
  string: ['string'],
  'string or null': ['string', 'null_type'],
  any: [],
  'apply configuration': ['Object'],
  'json patch': ['list(JSONPatch)'],
}

/** `text` is not trimmed, so columns in messages include its leading whitespace. */
export function* compileExpression(text: string, scope: Scope, rule: ResultRule): Steps<Expression> {
  const patches = rule === 'apply configuration' || rule === 'json patch'
  const profile = patches ? 'mutation' : 'admission'
  const compiled = yield* compileInSteps(text, { profile, variables: declarations(scope, text) })
  if (!compiled.ok) {
    const what = compiled.stage === 'program' ? 'program instantiation failed' : 'compilation failed'
    return { ok: false, why: `${what}: ${compiled.issues}` }
  }
  const expected = EXPECTED[rule]
  const got = typeText(compiled.program.type)
  if (expected.length === 0 || expected.includes(got)) return compiled
  const one = expected.length === 1
  const wanted = one ? expected[0]! : `one of [${expected.join(' ')}]`
  return { ok: false, why: `must evaluate to ${wanted} but got ${got}` }
}

/** A type as messages have it: `map(string, dyn)`. */
function typeText(type: CelType): string {
  switch (type.kind) {
    case 'null':
      return 'null_type'
    case 'timestamp':
      return 'google.protobuf.Timestamp'
    case 'duration':
      return 'google.protobuf.Duration'
    case 'list':
      return `list(${typeText(type.item)})`
    case 'map':
      return `map(${typeText(type.key)}, ${typeText(type.value)})`
    case 'optional':
      return `optional_type(${typeText(type.value)})`
    case 'object':
    case 'opaque':
      return type.name
    default:
      return type.kind
  }
}

/** The type of a composed variable as other expressions see it. Message types are erased. */
export function composedType(type: CelType): CelType {
  switch (type.kind) {
    case 'list':
      return { kind: 'list', item: composedType(type.item) }
    case 'map':
      return { kind: 'map', key: composedType(type.key), value: composedType(type.value) }
    case 'optional':
    case 'object':
    case 'opaque':
    case 'type':
      return { kind: 'dyn' }
    default:
      return type
  }
}
