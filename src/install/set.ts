/** Parses `--set` as Helm does: `a.b=c,list[0].x=1,names={a,b}`. A backslash escapes the next character. */
import { isObject } from '../machinery/json-value.ts'
import type { Json } from './json.ts'

/** A mutable tree of values. */
export type Values = { [key: string]: Json }

/** A malformed `--set` argument. */
export class SetError extends Error {}

/** Helm's limits. */
const MAX_INDEX = 65_536
const MAX_DEPTH = 30

/** The part of an OpenAPI schema that decides the type of a value. */
export interface TypeSchema {
  readonly type?: string
  readonly properties?: Readonly<Record<string, TypeSchema>>
  readonly additionalProperties?: TypeSchema
  readonly items?: TypeSchema
}

/**
 * Parses a `--set` argument into `values`.
 * @param texts whether every value stays a string, as with `--set-string`
 * @param schema gives the types of the values. Where it has none, a value's form decides, as in Helm.
 * @throws SetError
 */
export function setInto(values: Values, text: string, texts = false, schema: TypeSchema = {}): void {
  const reader = new Reader(text, texts)
  while (!reader.done) reader.member(values, 0, schema)
}

class Reader {
  readonly #text: string
  readonly #texts: boolean
  #at = 0

  constructor(text: string, texts: boolean) {
    this.#text = text
    this.#texts = texts
  }

  get done(): boolean {
    return this.#at >= this.#text.length
  }

  /** Reads `key=value`, `key.…` or `key[0]…`, including the comma that follows. */
  member(into: Values, depth: number, { properties = {}, additionalProperties = {} }: TypeSchema): void {
    const { word: key, end } = this.#until('=[,.')
    const schema = Object.hasOwn(properties, key) ? properties[key]! : additionalProperties
    switch (end) {
      case '=':
        return put(into, key, this.#value(schema))
      case '[':
        return put(into, key, this.#item(getList(into, key), this.#index(), depth, schema))
      case '.': {
        if (depth >= MAX_DEPTH) throw new SetError(`a key has more than ${MAX_DEPTH} parts`)
        const inner = getObject(into, key)
        if (this.done) throw new SetError(`key ${JSON.stringify(`${key}.`)} has no value`)
        this.member(inner, depth + 1, schema)
        return put(into, key, inner)
      }
      default:
        throw new SetError(`key ${JSON.stringify(key)} has no value`)
    }
  }

  /** Reads what follows `[index]`. */
  #item(list: Json[], index: number, depth: number, { items = {} }: TypeSchema): Json[] {
    const { word, end } = this.#until('=[.')
    if (word !== '' || end === undefined)
      throw new SetError(`${JSON.stringify(word)} is not allowed after a list index`)
    // Gaps are filled with null, as in Helm.
    while (list.length <= index) list.push(null)
    const there = list[index]
    if (end === '=') list[index] = this.#value(items)
    else if (end === '[')
      list[index] = this.#item(Array.isArray(there) ? (there as Json[]) : [], this.#index(), depth, items)
    else {
      if (depth >= MAX_DEPTH) throw new SetError(`a key has more than ${MAX_DEPTH} parts`)
      const inner = isObject(there) ? there : createEmpty()
      this.member(inner, depth + 1, items)
      list[index] = inner
    }
    return list
  }

  #index(): number {
    const { word, end } = this.#until(']')
    const index = /^[0-9]+$/.test(word) ? Number(word) : -1
    if (end === undefined || index < 0) throw new SetError(`${JSON.stringify(word)} is not a list index`)
    if (index > MAX_INDEX) throw new SetError(`the index ${index} is greater than ${MAX_INDEX}`)
    return index
  }

  #value(schema: TypeSchema): Json {
    if (this.#text[this.#at] !== '{') return this.#typed(this.#until(',').word, schema)
    this.#at++
    const list: Json[] = []
    for (;;) {
      const { word, end } = this.#until(',}')
      if (end === undefined) throw new SetError('a list must end with "}"')
      list.push(this.#typed(word, schema.items ?? {}))
      if (end === ',') continue
      if (this.#text[this.#at] === ',') this.#at++
      if (list.length > 1 || word !== '') return list
      // Helm reads {} as a list of one empty string.
      return schema.type === 'object' ? {} : schema.type === 'array' ? [] : list
    }
  }

  #typed(word: string, { type }: TypeSchema): Json {
    if (this.#texts) return word
    const lower = word.toLowerCase()
    if (lower === 'null') return null
    if (type === 'string') return word
    if (lower === 'true' || lower === 'false') return lower === 'true'
    // A number with a leading zero stays a string, such as a postal code or a file mode.
    return word === '0' || /^[-+]?[1-9][0-9]{0,15}$/.test(word) ? Number(word) : word
  }

  /** Reads up to the first of the `stops` characters, and consumes it. */
  #until(stops: string): { readonly word: string; readonly end: string | undefined } {
    let word = ''
    while (!this.done) {
      const character = this.#text[this.#at++]!
      if (stops.includes(character)) return { word, end: character }
      if (character !== '\\') word += character
      else if (!this.done) word += this.#text[this.#at++]!
    }
    return { word, end: undefined }
  }
}

/** Returns an object without a prototype, so that `__proto__` is an ordinary key. */
function createEmpty(): Values {
  return Object.create(null) as Values
}

function getObject(values: Values, key: string): Values {
  const there = values[key]
  if (there === undefined) return createEmpty()
  if (!isObject(there)) throw new SetError(`${JSON.stringify(key)} already has a value that is not an object`)
  return there
}

function getList(values: Values, key: string): Json[] {
  const there = values[key]
  if (there === undefined) return []
  if (!Array.isArray(there)) throw new SetError(`${JSON.stringify(key)} already has a value that is not a list`)
  return there as Json[]
}

function put(values: Values, key: string, value: Json): void {
  if (key !== '') values[key] = value
}
