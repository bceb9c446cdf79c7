/**
 * Serializes JSON values as YAML. All strings are double-quoted, because YAML 1.1 parsers read `y`, `on` and `0777` as
 * other types. Keys are quoted only if necessary.
 */
import { replaceCharacters } from '../../quote.ts'

const PLAIN_KEY = /^[A-Za-z][\w./-]*$/
/** Words that YAML 1.1 reads as a boolean or null. */
const WORDS = /^(?:y|n|yes|no|on|off|true|false|null)$/i

/** Serializes a value with a trailing newline. Each line but the first is indented by `indent` spaces. */
export function writeYaml(value: unknown, indent = 0): string {
  const out: string[] = []
  write(out, value, indent, '')
  return out.join('')
}

/** `prefix` separates the value from the preceding text on its line. */
function write(out: string[], value: unknown, indent: number, prefix: string): void {
  if (typeof value !== 'object' || value === null) {
    out.push(prefix, scalar(value), '\n')
  } else if (Array.isArray(value)) {
    writeList(out, value, indent, prefix)
  } else {
    writeMap(out, value as Record<string, unknown>, indent, prefix)
  }
}

function writeList(out: string[], list: readonly unknown[], indent: number, prefix: string): void {
  if (list.length === 0) {
    out.push(prefix, '[]\n')
    return
  }
  const margin = ' '.repeat(indent)
  if (prefix !== '') out.push('\n')
  for (const [i, item] of list.entries()) {
    if (i > 0 || prefix !== '') out.push(margin)
    out.push('-')
    writeItem(out, item, indent + 2)
  }
}

/** After a dash, a map or list starts on the same line. */
function writeItem(out: string[], item: unknown, indent: number): void {
  if (typeof item !== 'object' || item === null || isEmpty(item)) return write(out, item, indent, ' ')
  out.push(' ')
  write(out, item, indent, '')
}

function writeMap(out: string[], map: Record<string, unknown>, indent: number, prefix: string): void {
  const margin = ' '.repeat(indent)
  let first = true
  for (const [key, value] of Object.entries(map)) {
    if (value === undefined) continue
    if (first && prefix !== '') out.push('\n')
    if (!first || prefix !== '') out.push(margin)
    first = false
    out.push(keyOf(key), ':')
    // List items have the same indentation as their key.
    write(out, value, Array.isArray(value) ? indent : indent + 2, ' ')
  }
  if (first) out.push(prefix, '{}\n')
}

const isEmpty = (value: object): boolean =>
  Array.isArray(value) ? value.length === 0 : Object.values(value).every((each) => each === undefined)

function keyOf(key: string): string {
  return PLAIN_KEY.test(key) && !WORDS.test(key) ? key : scalar(key)
}

/** JSON is YAML, except for some characters that YAML rejects or takes for line breaks. */
export function escapeJsonForYaml(json: string): string {
  return replaceCharacters(
    json,
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

function scalar(value: unknown): string {
  return typeof value === 'string' ? escapeJsonForYaml(JSON.stringify(value)) : (JSON.stringify(value) ?? 'null')
}
