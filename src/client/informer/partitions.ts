/** The part of a resource that informers cache, by the value of one label. It can change while they run. */

/** A requirement for a second label, which narrows all partitions. */
export interface Restriction {
  readonly label: string
  readonly operator: 'in' | 'notin'
  /** Not empty with the operator `in`. */
  readonly values: ReadonlySet<string>
}

const NO_RESTRICTION: Restriction = { label: '', operator: 'notin', values: new Set() }

/**
 * Only objects in a partition that is not selected are left out. An object without the label, or with an unknown value, is
 * in every cache, so a writer that does not know the label hides nothing.
 */
export class Partitions {
  readonly label: string
  readonly #values: readonly string[]
  #excluded: ReadonlySet<string>
  #restriction: Restriction
  #change = new AbortController()

  /** No partition is selected at first. */
  constructor(label: string, values: readonly string[], restriction = NO_RESTRICTION) {
    this.#restriction = restriction
    this.label = label
    this.#values = values
    this.#excluded = new Set(values)
  }

  /** The values that are not selected. A change replaces the set. */
  get excluded(): ReadonlySet<string> {
    return this.#excluded
  }

  /** A change replaces the object, and keeps its label and its operator. */
  get restriction(): Restriction {
    return this.#restriction
  }

  /** Aborted at the next change of {@link excluded} or {@link restriction}. */
  get changed(): AbortSignal {
    return this.#change.signal
  }

  /** From now on, `ready` and `synced` of the informers refer to these partitions. */
  select(values: ReadonlySet<string>): void {
    const excluded = new Set(this.#values.filter((value) => !values.has(value)))
    if (excluded.symmetricDifference(this.#excluded).size === 0) return
    this.#excluded = excluded
    this.#announceChange()
  }

  /** Like {@link select}, for the values of the restriction. */
  restrict(values: ReadonlySet<string>): void {
    if (values.symmetricDifference(this.#restriction.values).size === 0) return
    this.#restriction = { ...this.#restriction, values: new Set(values) }
    this.#announceChange()
  }

  #announceChange(): void {
    const change = this.#change
    this.#change = new AbortController()
    change.abort()
  }
}
