/**
 * Caches the compiled expressions of policies and webhooks. They take about 70 bytes for each character, which no store limit
 * counts, so they are dropped when memory is short and compiled again on their next use.
 */
import { BoundedCache } from '../../machinery/bounded-cache.ts'
import type { Steps } from '../../machinery/schema/steps.ts'
import { memoryPressure } from '../../store/pressure.ts'

/** The characters of source text whose compiled form is kept for other clusters with the same text. */
const MAX_SHARED_CHARACTERS = 256 << 10
const BYTES_PER_CHARACTER = 70

/** Create one per process and kind of source: an instance is never freed. */
export class CompiledCache<Source extends object, Compiled> {
  readonly #formatText: (source: Source) => string
  readonly #compile: (source: Source) => Steps<Compiled>
  #bySource = new WeakMap<Source, Compiled>()
  #byText = new BoundedCache<string, Compiled>(MAX_SHARED_CHARACTERS)

  /** @param formatText returns everything that the compiled form depends on */
  constructor(formatText: (source: Source) => string, compile: (source: Source) => Steps<Compiled>) {
    this.#formatText = formatText
    this.#compile = compile
    memoryPressure.onShortage(() => {
      this.#bySource = new WeakMap()
      this.#byText = new BoundedCache(MAX_SHARED_CHARACTERS)
    })
  }

  /** @param source part of a stored object, which never changes */
  *get(source: Source): Steps<Compiled> {
    let compiled = this.#bySource.get(source)
    if (compiled !== undefined) return compiled
    const text = this.#formatText(source)
    compiled = this.#byText.get(text)
    if (compiled === undefined) {
      compiled = yield* this.#compile(source)
      memoryPressure.allocated(text.length * BYTES_PER_CHARACTER)
    }
    this.#bySource.set(source, this.#byText.set(text, compiled, text.length))
    return compiled
  }
}
