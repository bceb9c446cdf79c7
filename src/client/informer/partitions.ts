/** The part of a resource that informers cache, by the value of one label. It can change while they run. */
import type { KubeObject } from '../../machinery/object.ts'

/**
 * Only objects in a partition that is not selected are left out. An object without the label, or with an unknown value, is
 * in every cache, so a writer that does not know the label hides nothing.
 */
export class Partitions {
  readonly label: string
  readonly #values: readonly string[]
  #excluded: ReadonlySet<string>
  #change = new AbortController()

  /** No partition is selected at first. */
  constructor(label: string, values: readonly string[]) {
    this.label = label
    this.#values = values
    this.#excluded = new Set(values)
  }

  /** The values that are not selected. A change replaces the set. */
  get excluded(): ReadonlySet<string> {
    return this.#excluded
  }

  /** Aborted at the next change of {@link excluded}. */
  get changed(): AbortSignal {
    return this.#change.signal
  }

  /** From now on, `ready` and `synced` of the informers refer to these partitions. */
  select(values: ReadonlySet<string>): void {
    const excluded = new Set(this.#values.filter((value) => !values.has(value)))
    if (excluded.symmetricDifference(this.#excluded).size === 0) return
    const change = this.#change
    this.#excluded = excluded
    this.#change = new AbortController()
    change.abort()
  }

  getValue({ metadata }: KubeObject): string {
    return metadata.labels?.[this.label] ?? ''
  }
}
