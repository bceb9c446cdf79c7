/** Bounds the work and the result of one translation, in either direction. */
import { exceedsSize, type Weights } from '../../machinery/codec/decoded-size.ts'
import { isObject } from '../../machinery/json-value.ts'
import { limitBatch, runWithBudget, WorkBudget, WorkBudgetError } from '../../machinery/work-budget.ts'

/** No API server accepts a longer request body. */
export const MAX_TRANSLATED_BYTES = 3 << 20
/** The steps for one small object or string that a translation builds. They also bound its memory, to about 50 MiB. */
export const ITEM_STEPS = 40

/** Quotes or brackets, and a separator. */
const JSON_WEIGHTS: Weights = { scalar: 3, container: 2, indent: 0 }
const MAX_FIELD_DEPTH = 6

/** Runs a synchronous part of a sync with a budget of its own. @throws WorkBudgetError */
export const runTranslation = <T>(work: () => T, maxSteps?: number): T =>
  runWithBudget(new WorkBudget('the translation of the object', maxSteps), work)

/** Like {@link runTranslation}, but returns the error. */
export function tryTranslation<T>(work: () => T, maxSteps?: number): T | WorkBudgetError {
  try {
    return runTranslation(work, maxSteps)
  } catch (error) {
    if (error instanceof WorkBudgetError) return error
    throw error
  }
}

/** Measures a result before it is serialized or hashed. The walk copies nothing and stops at the limit. @throws WorkBudgetError */
export function checkTranslatedSize(result: object): void {
  if (!exceedsSize(result, limitBatch(MAX_TRANSLATED_BYTES), JSON_WEIGHTS)) return
  throw new WorkBudgetError('the translated object', `${MAX_TRANSLATED_BYTES >> 20} MiB that an API server accepts`, {
    cause: `writing ${findLargestField(result) || 'its fields'}`,
    fix: 'use fewer or shorter entries there, or split the object',
  })
}

/** Returns the deepest field with over half of the limit. It enters no list, because the items may share large parts. */
function findLargestField(value: unknown, path: readonly string[] = []): string {
  const fields = isObject(value) && path.length < MAX_FIELD_DEPTH ? Object.entries(value) : []
  const largest = fields.find(([, inner]) => exceedsSize(inner, MAX_TRANSLATED_BYTES / 2, JSON_WEIGHTS))
  return largest === undefined ? path.join('.') : findLargestField(largest[1], [...path, largest[0].slice(0, 64)])
}
