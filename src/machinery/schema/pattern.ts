/**
 * Schema patterns use RE2, so matching time is linear in the input. A tenant controls both the pattern and the input,
 * so a match that would delay other tenants is rejected or deferred to a separate step.
 */
import { RE2JS } from 're2js'
import { BoundedCache } from '../bounded-cache.ts'
import { TOO_LARGE, rejectExpensivePattern } from '../pattern-weight.ts'

/** Maximum pattern length in characters. Every match pays for the length again. */
export const MAX_LENGTH = 4096
/** Maximum total instructions of all cached patterns. A short pattern can compile to thousands. */
const MAX_INSTRUCTIONS = 200_000
/** The fixed cost of a compiled pattern, in instructions. */
const BASE_INSTRUCTIONS = 50
/** Maximum work of one match, in characters times instructions: a tenth of a second at worst. */
const MAX_WORK = 1_200_000

const patterns = new BoundedCache<string, RE2JS>(MAX_INSTRUCTIONS)

/**
 * Returns a compiled pattern from the cache of the process. Callers must not keep it.
 * @throws Error with Go's message if the pattern is invalid or too large
 */
export function compilePattern(pattern: string): RE2JS {
  let compiled = patterns.get(pattern)
  if (compiled === undefined) {
    if (pattern.length > MAX_LENGTH) throw new Error(TOO_LARGE)
    rejectExpensivePattern(pattern)
    compiled = RE2JS.compile(pattern)
    patterns.set(pattern, compiled, BASE_INSTRUCTIONS + Math.max(compiled.programSize(), pattern.length))
  }
  return compiled
}

/** The worst-case cost of a match: characters times instructions. */
export function workOf(pattern: RE2JS, text: string): number {
  return (text.length + 1) * pattern.programSize()
}

/** Whether a match is too expensive to run. */
export const exceedsWorkLimit = (work: number): boolean => work > MAX_WORK
