/**
 * Patterns of schemas: RE2, so that matching takes time in proportion to the text. Both factors are a tenant's to
 * choose; what would keep others waiting is refused here, or put off to a step of its own.
 */
import { RE2JS } from 're2js'
import { BoundedCache } from '../bounded-cache.ts'
import { TOO_LARGE, rejectExpensivePattern } from '../pattern-weight.ts'

/** Characters of a pattern, which its matches cost again and again. */
export const MAX_LENGTH = 4096
/** Instructions of all compiled patterns. A pattern of a few characters can have thousands. */
const MAX_INSTRUCTIONS = 200_000
/** What a compiled pattern costs without any instruction, in instructions. */
const BASE_INSTRUCTIONS = 50
/** Characters times instructions of one match: a tenth of a second at worst. */
const MAX_WORK = 1_200_000

const patterns = new BoundedCache<string, RE2JS>(MAX_INSTRUCTIONS)

/** Returns a compiled pattern from the cache of the process. Callers must not keep it. @throws Error in Go's words when it is none, or too large */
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

/** What a match costs at most: characters times instructions. */
export function workOf(pattern: RE2JS, text: string): number {
  return (text.length + 1) * pattern.programSize()
}

/** Whether a match may be made at all. */
export const exceedsWorkLimit = (work: number): boolean => work > MAX_WORK
