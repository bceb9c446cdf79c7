/** Decodes an object without its managed fields, which are a third of a pod's size and half of its decoding time. */
import { parseJson } from '../../machinery/codec/json.ts'

const MANAGED_FIELDS_START = ',"managedFields":['

/**
 * Parses JSON and, where possible, omits the first `managedFields` list. Use it only for kinds that have such a list
 * nowhere but in their metadata.
 *
 * @throws SyntaxError
 */
export function parseUnmanaged(text: string): unknown {
  const start = text.indexOf(MANAGED_FIELDS_START)
  const end = start < 0 ? -1 : findListEnd(text, start + MANAGED_FIELDS_START.length)
  if (end < 0) return parseJson(text)
  try {
    return parseJson(text.slice(0, start) + text.slice(end))
  } catch {
    // The match was inside a string. Cutting there always unbalances the quotes, so the error is reliable.
    return parseJson(text)
  }
}

/**
 * Finds the end of the list: `}]` before another member or the end of the object. Quotes in strings are always escaped.
 */
function findListEnd(text: string, from: number): number {
  for (let at = text.indexOf('}]', from); at >= 0; at = text.indexOf('}]', at + 2)) {
    const next = text.charAt(at + 2)
    if (next === '}' || (next === ',' && text.charAt(at + 3) === '"')) return at + 2
  }
  return -1
}
