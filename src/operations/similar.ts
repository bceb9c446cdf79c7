/** Finds "did you mean" suggestions. */

/** The edit distance, counting insertions, deletions, substitutions and transpositions. */
function computeEditDistance(a: string, b: string): number {
  let before: number[] = []
  let last = Array.from({ length: b.length + 1 }, (_, j) => j)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const other = a[i - 1] === b[j - 1] ? 0 : 1
      row[j] = Math.min(last[j]! + 1, row[j - 1]! + 1, last[j - 1]! + other)
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      if (swapped) row[j] = Math.min(row[j]!, before[j - 2]! + 1)
    }
    before = last
    last = row
  }
  return last[b.length]!
}

/** Returns the closest candidate, or undefined if more than a third of the letters differ for all of them. */
export function findSimilar(word: string, words: readonly string[]): string | undefined {
  const near = words
    .map((one) => ({ one, far: one.startsWith(word) && word.length > 1 ? 0 : computeEditDistance(word, one) }))
    .filter(({ one, far }) => far <= Math.max(1, Math.floor(one.length / 3)))
  return near.sort((a, b) => a.far - b.far)[0]?.one
}
