/** Operators that grow one place of any JSON value to a given length. They know nothing about the meaning of a field. */
import type { Random } from '../server/fuzz/random.ts'

export const times = <T>(count: number, build: (n: number) => T): T[] =>
  Array.from({ length: Math.max(1, Math.floor(count)) }, (_, n) => build(n))

export const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value)
export const isText = (value) => typeof value === 'string'
const isList = (value) => Array.isArray(value) && value.length > 0
const isMap = (value) => isObject(value) && Object.keys(value).length > 0
export const lengthOf = (value) => JSON.stringify(value).length + 1

/** Returns a copy whose name, or else whose first field, is unique. */
function vary(value, n) {
  if (isText(value)) return `${value}${n}`
  if (typeof value === 'number') return value + n
  if (!isMap(value)) return value
  const key = 'name' in value ? 'name' : Object.keys(value)[0]
  return { ...value, [key]: vary(value[key], n) }
}

function widen(map, count, value) {
  const [key] = Object.keys(map)
  return { ...map, ...Object.fromEntries(times(count, (n) => [`${key}${n}`, value])) }
}

const varyItems = ([item], bytes) => times(bytes / (lengthOf(item) + 4), (n) => (n === 0 ? item : vary(item, n)))
const findLists = (map) => Object.keys(map).filter((key) => isList(map[key]))

/** Integers, and strings such as `1Gi`, `50%` and `0-2`. */
const isAmount = (value) => Number.isInteger(value) || (isText(value) && /^(\d+-)?\d+([A-Za-z]{0,2}|%)$/.test(value))
const setAmount = (value, amount) => (isText(value) ? value.replace(/\d+(?=\D*$)/, amount) : amount)

const OPERATORS = {
  // Lists of one object often stand for all their combinations.
  cross: [
    (value) => isMap(value) && findLists(value).length > 1,
    (map, bytes) => ({
      ...map,
      ...Object.fromEntries(findLists(map).map((key, _, all) => [key, varyItems(map[key], bytes / all.length)])),
    }),
  ],
  vary: [isList, varyItems],
  repeat: [isList, ([item], bytes) => times(bytes / lengthOf(item), () => item)],
  blank: [isList, ([item], bytes) => times(bytes / 3, () => (isText(item) ? '' : {}))],
  widen: [isMap, (map, bytes) => widen(map, bytes / (lengthOf(Object.entries(map)[0]) + 3), Object.values(map)[0])],
  rename: [isMap, (map, bytes) => ({ ...map, ['k'.repeat(bytes)]: Object.values(map)[0] })],
  lengthen: [isText, (text, bytes) => text + 'a'.repeat(bytes)],
  escape: [isText, (text, bytes) => text + '<\x7f'.repeat(bytes / 2)],
  nest: [isList, (_, bytes) => JSON.parse(`${'{"a":'.repeat(400)}[${'0,'.repeat(bytes / 2)}0]${'}'.repeat(400)}`)],
  // Some numbers are valid up to 100,000, and most others up to the largest int32.
  raise: [isAmount, (value, bytes) => setAmount(value, Math.floor(0.8 * bytes))],
  maximize: [isAmount, (value) => setAmount(value, 2 ** 31 - 1)],
  // The result is short only in an encoding with aliases.
  share: [
    (value) => (isList(value) || isMap(value)) && isText(Object.values(value)[0]),
    (value, bytes) => {
      const text = 'a'.repeat(bytes / 2)
      return isList(value) ? times(bytes / 24, () => text) : widen(value, bytes / 24, text)
    },
  ],
}

/** By name: whether the operator applies to a value, and the function that grows the value to a length. */
export type Operators = Record<string, [(value) => boolean, (value, bytes: number) => unknown]>

export const NUMBER_OPERATORS = { raise: OPERATORS.raise, maximize: OPERATORS.maximize }

export interface Growth {
  readonly path: readonly string[]
  readonly operator: string
}

/** Returns every operator at every place where it applies, outermost first. */
export function listGrowths(value, operators: Operators = OPERATORS, path: readonly string[] = []): Growth[] {
  const own = Object.entries(operators).flatMap(([operator, [applies]]) => (applies(value) ? [{ path, operator }] : []))
  const keys = isList(value) || isMap(value) ? Object.keys(value) : []
  return [...own, ...keys.flatMap((key) => listGrowths(value[key], operators, [...path, key]))]
}

export function grow(
  value,
  { path: [key, ...path], operator }: Growth,
  bytes: number,
  operators: Operators = OPERATORS,
) {
  if (key === undefined) return operators[operator][1](value, bytes)
  const inner = grow(value[key], { path, operator }, bytes, operators)
  return Array.isArray(value) ? value.with(Number(key), inner) : { ...value, [key]: inner }
}

/** Writes YAML in which each repetition of a long string is an alias. */
export function writeWithAliases(root): string {
  const anchors = new Map()
  const write = (value) => {
    if (Array.isArray(value)) return `[${value.map(write).join()}]`
    if (isObject(value))
      return `{${Object.entries(value)
        .map(([key, item]) => `? ${JSON.stringify(key)}: ${write(item)}`)
        .join()}}`
    if (!isText(value) || value.length < 64) return JSON.stringify(value)
    if (anchors.has(value)) return `*a${anchors.get(value)}`
    anchors.set(value, anchors.size)
    return `&a${anchors.size - 1} ${JSON.stringify(value).replaceAll('\x7f', '\\x7f')}`
  }
  return write(root)
}

const CEL_STEPS = [
  '[x, x, x, x]',
  '{"a": x, "b": x}',
  'x + x',
  'lists.range(100).map(i, x)',
  '[x, x].join(x)',
  'x.replace("a", x)',
  '"%s%s".format([x, x])',
]

/** Returns a CEL expression that passes a value through one step several times. */
export function buildExpression(random: Random, source: string): string {
  const step = `.map(x, dyn(${random.of(CEL_STEPS)}))`
  return `[dyn(${source})]${step.repeat(random.of([1, 2, 6, 14, 24]))}[0]`
}

const PATH_STEPS = ['..*', '..a', '.*', '[*]', '[?(@..a)]', '[0:]']

/** Returns a JSONPath below `.spec`. */
export const buildPath = (random: Random): string =>
  `.spec${times(1 + random.int(3), () => random.of(PATH_STEPS)).join('')}`
