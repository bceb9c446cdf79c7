/**
 * Estimates the cost of compiling an RE2 pattern. Compilation cannot be interrupted, and a tenant's pattern of 100,000
 * characters can take seconds.
 */

/** Heavier patterns are not compiled, which bounds how long the event loop is blocked. */
export const MAX_WEIGHT = 25_000
/** Go's error message. */
export const TOO_LARGE = 'error parsing regexp: expression too large'

/** @throws Error with Go's message when compiling would take too long */
export function rejectExpensivePattern(pattern: string): void {
  if (patternWeight(pattern) > MAX_WEIGHT) throw new Error(TOO_LARGE)
}

/** The weight of a Unicode class, negated or not. Case folding increases it. */
const CLASS = 28
const FOLDED = 80
const NEGATED = 30

/** A repetition count: `{2}`, `{2,5}`, `{2,}`. */
const TIMES = /\{(\d{1,4})(?:,(\d{0,4}))?\}/y

/** The parsing cost of a subexpression and its instruction count, which repetitions multiply. A unit is 1 µs. */
interface Part {
  read: number
  generated: number
}

/** Estimates the compile time in microseconds, erring on the high side. */
export function patternWeight(pattern: string): number {
  const property = /\(\?[a-zA-Z]*i/.test(pattern) ? FOLDED : CLASS
  /** For each open group, the cost of the part before it. */
  const outer: Part[] = []
  let sum: Part = { read: 0, generated: 0 }
  /** The operand of a following repetition. */
  let last: Part = { read: 0, generated: 0 }
  const add = (read: number, generated = 1): void => {
    sum.read += last.read
    sum.generated += last.generated
    last.read = read
    last.generated = generated
  }
  for (let i = 0; i < pattern.length; i++) {
    switch (pattern[i]) {
      case '\\':
        i++
        add(pattern[i] === 'p' || pattern[i] === 'P' ? property : 1)
        break
      case '[': {
        const end = classEnd(pattern, i)
        const properties = pattern.slice(i, end).split(/\\[pP]/).length - 1
        const ranges = (end - i) * (property === FOLDED ? 12 : 0.5)
        add(2 + ranges + properties * property + (pattern[i + 1] === '^' ? NEGATED : 0))
        i = end
        break
      }
      case '(':
        add(0, 0)
        outer.push(sum)
        sum = { read: 1, generated: 0 }
        break
      case ')':
        add(1, 2)
        add(0, 0)
        last = sum
        sum = outer.pop() ?? { read: 0, generated: 0 }
        break
      case '{': {
        TIMES.lastIndex = i
        const [all, least = '', most = ''] = TIMES.exec(pattern) ?? []
        if (all === undefined) {
          add(1)
          break
        }
        last.generated *= Math.max(1, Number(least), Number(most))
        i += all.length - 1
        break
      }
      case '*':
      case '+':
      case '?':
      case '|':
        last.read += 1
        last.generated += 2
        break
      default:
        add(0)
    }
  }
  return [...outer, sum, last].reduce((total, { read, generated }) => total + read + generated, 0)
}

/** Where the class that starts at `from` ends. */
function classEnd(pattern: string, from: number): number {
  let i = from + 1
  if (pattern[i] === '^') i++
  // A leading bracket is a literal member of the class.
  if (pattern[i] === ']') i++
  for (; i < pattern.length; i++) {
    if (pattern[i] === '\\') i++
    else if (pattern[i] === '[' && pattern[i + 1] === ':') i = Math.max(i, pattern.indexOf(':]', i) + 1)
    else if (pattern[i] === ']') return i
  }
  return pattern.length
}
