/** The paths of patches, such as `spec.containers[*].image` and `metadata.annotations["example.com/team"]`. */
import { isObject } from '../../../machinery/json-value.ts'

/** Stands for every item of a list and every key of a map. */
export const EVERY = Symbol('*')

/** A field or map key, a list index, or all items. */
export type PathStep = string | number | typeof EVERY
export type Path = readonly PathStep[]
/** The place of one value in an object. */
export type Location = readonly (string | number)[]

const STEP_PATTERN = /\.([\w-]+)|\.\*|\[\*\]|\[(\d{1,6})\]|\["([^"]+)"\]|\['([^']+)'\]/y

/** @throws TypeError that names the first character that does not fit */
export function parsePath(text: string): Path {
  const dotted = /^[.[]/.test(text) ? text : `.${text}`
  const steps: PathStep[] = []
  for (let at = 0; at < dotted.length; at = STEP_PATTERN.lastIndex) {
    STEP_PATTERN.lastIndex = at
    const match = STEP_PATTERN.exec(dotted)
    if (match === null)
      throw new TypeError(
        `cannot be read at ${JSON.stringify(dotted.slice(at))}; write it like spec.containers[*].image or metadata.annotations["example.com/team"]`,
      )
    const [, field, index, doubleQuoted, singleQuoted] = match
    steps.push(index === undefined ? (field ?? doubleQuoted ?? singleQuoted ?? EVERY) : Number(index))
  }
  return steps
}

export function formatPath(path: Path): string {
  const parts = path.map((step) => {
    if (typeof step !== 'string') return `[${step === EVERY ? '*' : step}]`
    return /^[A-Za-z_][\w-]*$/.test(step) ? `.${step}` : `[${JSON.stringify(step)}]`
  })
  return parts.join('').replace(/^\./, '')
}

/** Returns the new value for a location. `value` is undefined if the object has none there; undefined removes it. */
export type Update = (value: unknown, location: Location) => unknown

/**
 * Returns a copy of `value` with new values at a path, which shares all unchanged parts. Missing maps on the way to a new
 * value are created; missing lists and list items are not.
 */
export function updateAtPath(value: unknown, path: Path, update: Update, location: Location = []): unknown {
  const present = value ?? undefined
  const step = path[location.length]
  if (step === undefined) {
    const next = update(present, location)
    return next === present ? value : next
  }
  if (Array.isArray(present)) {
    const items = present.map((item: unknown, index) =>
      step === EVERY || step === index ? updateAtPath(item, path, update, [...location, index]) : item,
    )
    return items.every((item, index) => item === present[index]) ? value : items.filter((item) => item !== undefined)
  }
  if (typeof step === 'number' || (present !== undefined && !isObject(present))) return value
  const entries = new Map(Object.entries(present ?? {}))
  let isChanged = false
  for (const key of step === EVERY ? [...entries.keys()] : [step]) {
    const next = updateAtPath(entries.get(key), path, update, [...location, key])
    isChanged ||= next !== entries.get(key)
    if (next === undefined) entries.delete(key)
    else entries.set(key, next)
  }
  return isChanged ? Object.fromEntries(entries) : value
}

/** Returns the values that an object has at a path. */
export function listAtPath(object: unknown, path: Path): unknown[] {
  const found: unknown[] = []
  updateAtPath(object, path, (value) => {
    if (value !== undefined) found.push(value)
    return value
  })
  return found
}

/** Whether `path` leads to a value at `prefix`, or to a part of one. */
export const isWithin = (path: Path, prefix: Path): boolean =>
  prefix.length <= path.length && prefix.every((step, at) => step === EVERY || step === path[at])
