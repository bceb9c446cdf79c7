/** Patterns in which `*` is the only wildcard. */

/** `*` matches any string, including the empty one. There is no backtracking, so no pattern can be slow. */
export function matchGlob(pattern: string, text: string): boolean {
  if (!pattern.includes('*')) return pattern === text
  const pieces = pattern.split('*')
  const first = pieces.shift()!
  const last = pieces.pop()!
  if (!text.startsWith(first)) return false
  let at = first.length
  for (const piece of pieces) {
    const found = text.indexOf(piece, at)
    if (found < 0) return false
    at = found + piece.length
  }
  return text.length - at >= last.length && text.endsWith(last)
}
