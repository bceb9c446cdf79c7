/** Regular expressions of RE2: linear time, whatever the pattern, and every step is charged. */
import { BoundedCache } from '../../bounded-cache.ts'
import type { Context } from '../context.ts'
import { RegexFinder } from './find.ts'
import { readRegex } from './program.ts'
import { RegexTest } from './matches.ts'
import { Failure } from '../values.ts'

const MAX_PATTERNS = 1000
/** Longer patterns are not cached: they are rare and would use too much memory. */
const MAX_KEPT = 1000

/** Instructions of all compiled programs. A pattern of a few characters can have thousands. */
const MAX_INSTRUCTIONS = 200_000
/** The fixed cost of a program, in instructions. */
const BASE_INSTRUCTIONS = 20
/** The work charged for recompiling one instruction. */
const INSTRUCTION_LABOUR = 30

interface Engines {
  readonly tester: RegexTest
  readonly finder: RegexFinder
}

/** Expressions keep their Regex for as long as they live, so the programs are kept here instead. */
const engines = new BoundedCache<string, Engines>(MAX_INSTRUCTIONS)

/** @throws Error for an invalid pattern */
function getEngines(pattern: string, c?: Context): Engines {
  const known = engines.get(pattern)
  if (known !== undefined) return known
  const program = readRegex(pattern)
  const size = Math.max(program.instructions.length, pattern.length)
  const compiled = engines.set(
    pattern,
    { tester: new RegexTest(program), finder: new RegexFinder(program) },
    BASE_INSTRUCTIONS + size,
  )
  c?.labour(size * INSTRUCTION_LABOUR)
  return compiled
}

/** A compiled pattern. Searches hold no evaluation state, only cached automaton states. */
export class Regex {
  readonly #pattern: string

  constructor(pattern: string) {
    getEngines(pattern)
    this.#pattern = pattern
  }

  test(c: Context, text: string): boolean {
    return getEngines(this.#pattern, c).tester.test(c, text)
  }

  /** The first match, empty when there is none. */
  find(c: Context, text: string): string {
    const found = getEngines(this.#pattern, c).finder.find(c, text, 0)
    return found === undefined ? '' : text.slice(found.start, found.end)
  }

  /** The first `limit` matches; all when it is negative. */
  findAll(c: Context, text: string, limit: number): string[] {
    const { finder } = getEngines(this.#pattern, c)
    const matches: string[] = []
    let at = 0
    let last = -1
    while (at <= text.length && (limit < 0 || matches.length < limit)) {
      // Each iteration restarts the search and allocates a string.
      c.labour(30)
      const found = finder.find(c, text, at)
      if (found === undefined) break
      const { start, end } = found
      // Go leaves out an empty match right after another match.
      if (end > start || start !== last) matches.push(text.slice(start, end))
      last = end
      at = end > start ? end : end + ((text.codePointAt(end) ?? 0) > 0xffff ? 2 : 1)
    }
    return matches
  }
}

const compiled = new Map<string, Regex | Failure>()

/** Returns a compiled pattern, or a Failure with Go's message. Compiling an uncached pattern is charged to `c`. */
export function compileRegex(pattern: string, c?: Context): Regex | Failure {
  const known = compiled.get(pattern)
  if (known !== undefined) return known
  c?.labour(10_000 + pattern.length * 300)
  let result: Regex | Failure
  try {
    result = new Regex(pattern)
  } catch (error) {
    result = new Failure((error as Error).message)
  }
  if (pattern.length <= MAX_KEPT) {
    if (compiled.size >= MAX_PATTERNS) compiled.delete(compiled.keys().next().value!)
    compiled.set(pattern, result)
  }
  return result
}
