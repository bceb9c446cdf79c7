/** Collects the results of a validation. */
import type { RE2JS } from 're2js'
import { MAX_ERROR_CHARACTERS, MAX_ERRORS, type FieldError } from '../field.ts'
import { exceedsWorkLimit, workOf } from './pattern.ts'
import type { Steps } from './steps.ts'
import { WorkBudget } from '../work-budget.ts'

/** Pattern work (see pattern.ts) that runs in one step: ten milliseconds at worst. */
const AT_ONCE = 120_000

const ERROR_STEPS = 64

interface Match {
  readonly pattern: RE2JS
  readonly text: string
  readonly wrong: () => FieldError
}

export class Report {
  readonly list: FieldError[] = []
  /** Caches which values are unchanged, for ratcheting. */
  readonly same = new Map<object, boolean>()
  /** Shared with the reports of alternatives. */
  readonly budget: WorkBudget
  readonly #work: { done: number }
  /** Whether this is the report of an alternative, whose result is needed immediately. */
  readonly #inner: boolean
  /** The length of the errors' text up to each index. Ratcheting shortens `list`, so one total would not do. */
  #totals: number[] | undefined
  #late: Match[] | undefined

  /** @param of the report of the whole, for alternatives below it */
  constructor(of?: Report) {
    this.#work = of === undefined ? { done: 0 } : of.#work
    this.budget = of?.budget ?? new WorkBudget('validating the object against its schema')
    this.#inner = of !== undefined
  }

  push(...errors: FieldError[]): void {
    for (const error of errors) {
      // Alternatives and ratcheting discard errors, so the size of the list does not bound them.
      if (this.#inner || !this.full) this.budget.charge(ERROR_STEPS + error.message.length)
      if (this.full) return
      const characters = this.#characters + error.field.length + error.message.length
      ;(this.#totals ??= [])[this.list.length] = characters
      this.list.push(error)
    }
  }

  /** Removes duplicates among the errors found since then, because alternatives repeat the schema's own errors. */
  deduplicate(since: number): void {
    const { list } = this
    if (list.length < since + 2) return
    const seen = new Set<string>()
    let end = since
    for (let i = since; i < list.length; i++) {
      const key = `${list[i]!.field}\n${list[i]!.message}`
      if (!seen.has(key)) list[end++] = list[i]!
      seen.add(key)
    }
    list.length = end
  }

  get #characters(): number {
    return this.list.length === 0 ? 0 : (this.#totals?.[this.list.length - 1] ?? 0)
  }

  get full(): boolean {
    return this.list.length >= MAX_ERRORS || this.#characters > MAX_ERROR_CHARACTERS
  }

  /**
   * Matches a string, now or in {@link rest}.
   *
   * @param unchanged whether the string is unchanged by the update, in which case a deferred match is skipped
   */
  match(pattern: RE2JS, text: string, field: string, unchanged: boolean, wrong: () => FieldError): void {
    const work = workOf(pattern, text)
    this.#work.done += work
    if (exceedsWorkLimit(work) || (this.#inner && exceedsWorkLimit(this.#work.done))) {
      if (unchanged) return
      const message = 'Invalid value: is too long to be matched against its pattern'
      this.push({ type: 'FieldValueInvalid', field, message })
      return
    }
    if (this.#inner || this.#work.done <= AT_ONCE) {
      if (!pattern.test(text)) this.push(wrong())
    } else if (!unchanged) (this.#late ??= []).push({ pattern, text, wrong })
  }

  /** Runs the deferred matches, one per step. */
  *rest(): Steps<void> {
    for (const { pattern, text, wrong } of this.#late ?? []) {
      yield undefined
      if (this.full) return
      if (!pattern.test(text)) this.push(wrong())
    }
  }
}
