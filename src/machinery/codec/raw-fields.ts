/**
 * The text of raw fields (RawExtension). Go keeps such a field as bytes, and clients compare them: the StatefulSet
 * controller does so with `ControllerRevision.data`. A parsed value lacks the escapes, the form of numbers and the position
 * of integer-like keys, so these functions work on the JSON of whole objects, which must be valid.
 */
import { isObject } from '../json-value.ts'
import { parseJson } from './json.ts'

/** Where the raw fields of an object are: `true` for a raw field, the members that lead to some, or the shape of a list's items. */
export type RawShape = true | readonly [RawShape] | { readonly [member: string]: RawShape }

const CONFIG = { config: [{ opaque: { parameters: true } }] } as const

/**
 * By `GROUP/RESOURCE`. The JSON values of a CRD's schema are missing, because kube-apiserver parses them and writes them
 * again in each response.
 */
export const RAW_SHAPES: ReadonlyMap<string, RawShape> = new Map<string, RawShape>([
  ['apps/controllerrevisions', { data: true }],
  ['resource.k8s.io/deviceclasses', { spec: CONFIG }],
  [
    'resource.k8s.io/resourceclaims',
    { spec: { devices: CONFIG }, status: { allocation: { devices: CONFIG }, devices: [{ data: true }] } },
  ],
  ['resource.k8s.io/resourceclaimtemplates', { spec: { spec: { devices: CONFIG } } }],
])

const isListShape = (shape: RawShape): shape is readonly [RawShape] => Array.isArray(shape)

interface Span {
  readonly from: number
  readonly to: number
}

/** Returns the raw fields that are not null, in the order of the text. */
export function findRawSpans(text: string, shape: RawShape): Span[] {
  const spans: Span[] = []
  const visit = (start: number, node: RawShape | undefined): number => {
    const from = skipSpace(text, start)
    const opening = text[from]
    if (node === undefined || node === true || opening !== (isListShape(node) ? '[' : '{')) {
      const to = skipValue(text, from)
      if (node === true && opening !== 'n') spans.push({ from, to })
      return to
    }
    let at = skipSpace(text, from + 1)
    while (at < text.length && text[at] !== '}' && text[at] !== ']') {
      if (isListShape(node)) at = visit(at, node[0])
      else {
        const keyEnd = skipString(text, at)
        const key = text.slice(at + 1, keyEnd - 1)
        at = visit(skipSpace(text, keyEnd) + 1, Object.hasOwn(node, key) ? node[key] : undefined)
      }
      at = skipSpace(text, at)
      if (text[at] === ',') at = skipSpace(text, at + 1)
    }
    return at + 1
  }
  visit(0, shape)
  return spans
}

export const listRawFields = (text: string, shape: RawShape): string[] =>
  findRawSpans(text, shape).map(({ from, to }) => text.slice(from, to))

/** Returns the text with the result of `replace` in place of each raw field. */
export function replaceRawFields(
  text: string,
  shape: RawShape,
  replace: (field: string, index: number) => string,
): string {
  let [out, done] = ['', 0]
  for (const [index, { from, to }] of findRawSpans(text, shape).entries()) {
    out += text.slice(done, from) + replace(text.slice(from, to), index)
    done = to
  }
  return out + text.slice(done)
}

/** Whether `text` is another spelling of `plain`, which is a result of `JSON.stringify`. */
export const isSpellingOf = (text: string | undefined, plain: string): text is string =>
  text !== undefined && (text === plain || JSON.stringify(parseJson(text)) === plain)

/** Whether JSON has no white space outside its strings, like all that Go writes. */
export function isCompact(text: string): boolean {
  for (let at = 0; at < text.length; at = text[at] === '"' ? skipString(text, at) : at + 1)
    if (text.charCodeAt(at) <= 0x20) return false
  return true
}

function skipSpace(text: string, from: number): number {
  let at = from
  while (text.charCodeAt(at) <= 0x20) at++
  return at
}

function skipString(text: string, from: number): number {
  let at = from + 1
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1
  return at + 1
}

function skipValue(text: string, from: number): number {
  let [at, depth] = [from, 0]
  while (at < text.length) {
    const sign = text[at]!
    if (depth === 0 && (sign === ',' || sign === '}' || sign === ']' || sign <= ' ')) break
    if (sign === '{' || sign === '[') depth++
    else if (sign === '}' || sign === ']') depth--
    at = sign === '"' ? skipString(text, at) : at + 1
  }
  return at
}

/** Adds the escapes that Go's encoder writes and `JSON.stringify` does not. JSON has these characters only in strings. */
export const escapeLikeGo = (text: string): string =>
  text.replace(/[&<>\u2028\u2029]/g, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`)

const INDEX_KEY = /^(?:0|[1-9]\d*)$/
/** Go sorts the keys of a map by their UTF-8 bytes. */
const compareKeys = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b))

/**
 * Returns the text that Go has most likely written for a result of `JSON.stringify`. JavaScript moves integer-like keys to
 * the front. An object whose other keys are sorted is taken for a Go map, in which all keys are.
 */
export function restoreGoJson(plain: string): string {
  return escapeLikeGo(/[{,]"\d+":/.test(plain) ? stringifyInGoOrder(parseJson(plain)) : plain)
}

function stringifyInGoOrder(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(stringifyInGoOrder).join()}]`
  if (!isObject(value)) return JSON.stringify(value)
  const keys = Object.keys(value)
  const others = keys.filter((key) => !INDEX_KEY.test(key))
  if (others.length < keys.length && others.every((key, i) => i === 0 || compareKeys(others[i - 1]!, key) < 0))
    keys.sort(compareKeys)
  return `{${keys.map((key) => `${JSON.stringify(key)}:${stringifyInGoOrder(value[key])}`).join()}}`
}
