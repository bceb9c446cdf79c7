/** For tests of a kind's table of fields: it is complete, and what is carried arrives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FieldInfo } from '../../machinery/types/table.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { shortName, type Columns, type Fields } from './fields.ts'

export interface FieldsSuite {
  readonly fields: Fields
  /** Of the type table: `io.k8s.api.core.v1.PodSpec`. */
  readonly type: string
  /**
   * What the host gets for a value of that type that has one field alone, with what the field needs around it. Its answer is
   * compared with that for the same value without the field.
   */
  carry?(value: Record<string, unknown>): unknown
  readonly samples?: Samples
}

/**
 * Two values of a field (`SeccompProfile.type`) for which any text, number or map would not do, and what a type (`EnvVar+`) has
 * beside each of its fields.
 */
type Samples = Readonly<Record<string, readonly [unknown, unknown] | Readonly<Record<string, unknown>>>>

/** Every field in one column; with `carry`, every carried field makes a difference on the host. */
export function fieldsSuite({ fields, type, carry, samples = {} }: FieldsSuite): void {
  test(`each field of ${shortName(type)} is in one column, and none but these`, () => {
    const seen = new Set<string>()
    const problems = [...problemsOf(fields, type, seen)]
    for (const name of Object.keys(fields)) if (!seen.has(name)) problems.push(`${name}: nothing carried leads there`)
    assert.deepEqual(problems, [])
  })

  if (carry === undefined) return
  test(`each carried field of ${shortName(type)} reaches the host`, () => {
    const lost: string[] = []
    for (const { path, make } of leaves(fields, type, samples)) {
      const [whole, less] = [carry(make(true)), carry(make(false))].map((made) => JSON.stringify(made))
      if (whole === less) lost.push(`${path}: ${whole}`)
    }
    assert.deepEqual(lost, [])
  })
}

function columnsOf({ carried, given, served, offered, refused = {} }: Columns): string[] {
  return [carried, given, served, offered, Object.keys(refused).join(' ')].flatMap((names) => names?.split(' ') ?? [])
}

function* problemsOf(fields: Fields, type: string, seen: Set<string>): Generator<string> {
  const name = shortName(type)
  if (seen.has(name)) return
  seen.add(name)
  const columns = fields[name]
  if (columns === undefined) return yield `${name}: no columns`
  const listed = columnsOf(columns).filter((field) => field !== '')
  const known = typeTable.type(type).fields
  for (const field of known) {
    const times = listed.filter((one) => one === field.name).length
    if (times !== 1) yield `${name}.${field.name}: in ${times} columns`
  }
  for (const field of listed) if (!known.some((one) => one.name === field)) yield `${name}.${field}: no such field`
  for (const field of known) if (leads(columns, field)) yield* problemsOf(fields, field.type!, seen)
}

/** Whether a field's own type has to be in the table, too. */
function leads({ carried = '' }: Columns, { name, kind, type }: FieldInfo): boolean {
  const known = kind === 'object' && typeTable.type(type!).special === undefined && shortName(type!) !== 'ObjectMeta'
  return known && carried.split(' ').includes(name)
}

interface Leaf {
  readonly path: string
  /** A value of the root's type that leads to the leaf, with it or without. */
  make(whole: boolean): Record<string, unknown>
}

function* leaves(fields: Fields, type: string, samples: Samples, above: readonly string[] = []): Generator<Leaf> {
  const name = shortName(type)
  const columns = fields[name]!
  const { carried = '' } = columns
  const all = typeTable.type(type).fields
  for (const field of all) {
    if (!carried.split(' ').includes(field.name)) continue
    const { [field.name]: needed, ...beside } = least(type, samples)
    if (leads(columns, field)) {
      // Conditions of conditions: a type inside itself has nothing new.
      if (above.includes(field.type!)) continue
      for (const { path, make } of leaves(fields, field.type!, samples, [...above, type]))
        yield {
          path: `${field.name}.${path}`,
          make: (whole) => ({ ...beside, [field.name]: wrap(field, make(whole)) }),
        }
    } else
      yield {
        path: field.name,
        make: (whole) => ({
          ...beside,
          // What has to be there is another one instead.
          ...((whole || needed !== undefined) && { [field.name]: valueOf(name, field, samples, whole ? 0 : 1) }),
        }),
      }
  }
}

/** A value with what it must have. */
function least(type: string, samples: Samples): Record<string, unknown> {
  const name = shortName(type)
  const out: Record<string, unknown> = {}
  for (const field of typeTable.type(type).fields) {
    if (!field.required) continue
    const inner = field.kind === 'object' && typeTable.type(field.type!).special === undefined
    out[field.name] = inner ? wrap(field, least(field.type!, samples)) : valueOf(name, field, samples, 0)
  }
  return Object.assign(out, samples[`${name}+`])
}

function valueOf(type: string, field: FieldInfo, samples: Samples, which: 0 | 1): unknown {
  const own = samples[`${type}.${field.name}`] as readonly [unknown, unknown] | undefined
  return own === undefined ? wrap(field, sampleOf(field, which)) : own[which]
}

function wrap({ container }: FieldInfo, value: unknown): unknown {
  return container === 'list' ? [value] : container === 'map' ? { key: value } : value
}

function sampleOf({ kind, type }: FieldInfo, which: 0 | 1): unknown {
  if (kind === 'string' || kind === 'bytes') return ['sample', 'other'][which]
  if (kind === 'bool') return which === 0
  if (kind !== 'object') return 7 + which
  const { special } = typeTable.type(type!)
  return special === 'Quantity' || special === 'IntOrString' ? String(7 + which) : ['sample', 'other'][which]
}
