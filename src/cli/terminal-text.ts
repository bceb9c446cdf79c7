/**
 * Escapes text before it reaches a terminal. Tenants control names, annotations, events and error messages, and a raw
 * control character in any of them could clear, recolour or reorder the host administrator's screen.
 */

/** C0, DEL, C1, bidirectional controls, and the Unicode line and paragraph separators. */
const CONTROL_CHARACTERS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

export interface EscapeOptions {
  /** Keeps line feeds, for text that is already laid out in lines. Leave it off for a single value. */
  readonly keepNewlines?: boolean
}

/**
 * Replaces each control character with its JSON escape, such as `\u001b`. Escaping twice changes nothing, and escaped
 * JSON text still parses to the same value.
 */
export function escapeForTerminal(text: string, { keepNewlines = false }: EscapeOptions = {}): string {
  return text.replace(CONTROL_CHARACTERS, (character) => {
    if (character === '\n') return keepNewlines ? character : '\\n'
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}

/** Escapes a message and indents its continuation lines, so that none of them can pass for a message of its own. */
export function escapeMessage(message: string): string {
  return escapeForTerminal(message, { keepNewlines: true }).replace(/\n(?=.)/g, '\n  ')
}
