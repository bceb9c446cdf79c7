/** Quotes strings as Go does, for messages that clients display and match. */

const PLAIN = /^[\x20\x21\x23-\x5b\x5d-\x7e]*$/
const NOT_PLAIN = /[^\x20\x21\x23-\x5b\x5d-\x7e]/gu
const PIECE = /.{1,4096}/gsu
const PRINTABLE = /[\p{L}\p{M}\p{N}\p{P}\p{S}]/u

/** Go's `%q`: unprintable characters are escaped as in a Go literal, such as `\x01` and `\u00a0`. */
export function goQuote(text: string): string {
  if (PLAIN.test(text)) return `"${text}"`
  return `"${replaceCharacters(text, NOT_PLAIN, (c) => (c === '"' ? '\\"' : goEscape(c)))}"`
}

/** Like `replace` for a pattern of one character. V8 holds about 100 bytes for each match until a call ends. */
export function replaceCharacters(text: string, pattern: RegExp, replace: (c: string) => string): string {
  if (text.search(pattern) < 0) return text
  return text.replace(PIECE, (piece) => piece.replace(pattern, replace))
}

/** Escapes one code point for a quoted string. A quote character is left unchanged. */
export function goEscape(c: string): string {
  const code = c.codePointAt(0)!
  if (c === '\\') return '\\\\'
  if (code >= 0x20 && code < 0x7f) return c
  const short = ESCAPES.get(code)
  if (short !== undefined) return short
  if (code < 0x20 || code === 0x7f) return `\\x${code.toString(16).padStart(2, '0')}`
  if (PRINTABLE.test(c)) return c
  return code < 0x1_0000 ? `\\u${code.toString(16).padStart(4, '0')}` : `\\U${code.toString(16).padStart(8, '0')}`
}

/** JSON as Go's encoder writes it. */
export function escapeHtml(json: string): string {
  return replaceCharacters(json, /[<>&\u2028\u2029]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

const ESCAPES: ReadonlyMap<number, string> = new Map([
  [7, '\\a'],
  [8, '\\b'],
  [9, '\\t'],
  [10, '\\n'],
  [11, '\\v'],
  [12, '\\f'],
  [13, '\\r'],
])
