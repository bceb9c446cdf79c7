/** Returns `word` as a POSIX shell reads it back, with quotes only where it needs them. */
export function quoteShellWord(word: string): string {
  return /^[\w./:@+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
