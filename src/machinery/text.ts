/**
 * Caches the JSON of a value that two steps of one write need. Only the latest entry is kept, until the next replaces
 * it. The JSON of a shared value is kept as long as the value lives.
 */
let value: object | undefined
let text = ''

/** `JSON.stringify` of a value that nobody changes before it is encoded. */
export function jsonText(of: object): string {
  if (of !== value) {
    text = JSON.stringify(of)
    value = of
  }
  return text
}

/** The text, if it was made last. */
export function lastText(of: object): string | undefined {
  return of === value ? text : undefined
}

/** Texts of values that several objects share. */
const shared = new WeakMap<object, string>()

/** Says that several objects have this value, whose text will be asked for again. */
export function shareText(of: object, text: string): void {
  shared.set(of, text)
}

/** The text, if it is shared or was made last; of the last one it is forgotten then. */
export function takeText(of: unknown): string | undefined {
  if (typeof of !== 'object' || of === null) return undefined
  if (of !== value) return shared.get(of)
  value = undefined
  return text
}
