/** Warning headers: `299 - "text"`, escaped, without repeats, bounded. */
import { toByteString } from '../../machinery/text.ts'

const TOTAL = 4096
const SHORT = 256
/** Minimum length of one warning in the header, including its framing. */
const SHORTEST = 9

/** Replaces control characters and others that are invalid in a header with spaces. Escapes quotes and backslashes. */
function quoted(text: string): string {
  // oxlint-disable-next-line no-control-regex -- control characters are what is removed
  const clean = text.replace(/[\u0000-\u001f\u007f]+/g, ' ')
  return `"${clean.replace(/[\\"]/g, (c) => `\\${c}`)}"`
}

/**
 * The value of the Warning header, undefined for none. Beyond 4 KiB in all, warnings are cut to 256 characters, then
 * dropped.
 */
export function warningHeader(texts: readonly string[]): string | undefined {
  if (texts.length === 0) return undefined
  const unique = new Set<string>()
  let total = 0
  for (const text of texts) {
    if (unique.has(text)) continue
    unique.add(text)
    total += text.length
    // Further warnings cannot fit into the header.
    if (total > TOTAL && unique.size > TOTAL / SHORTEST) break
  }
  const parts: string[] = []
  let size = 0
  for (const text of unique) {
    const part = `299 - ${quoted(total > TOTAL ? Array.from(text).slice(0, SHORT).join('') : text)}`
    size += part.length
    if (size > TOTAL && parts.length > 0) break
    parts.push(part)
  }
  return toByteString(parts.join(', '))
}
