/** Collects the audit annotations of validating policies for one request. */
import type { AuditSink } from '../../contract.ts'

const MOST_VALUE_BYTES = 10 * 1024
const MOST_FAILURES = 50
const FAILURES = 'validation.policy.admission.k8s.io/validation_failure'

export interface ValidationFailure {
  readonly message: string
  readonly policy: string
  readonly binding: string
  readonly expressionIndex: number
  readonly validationActions: readonly string[]
}

export class AuditAnnotations {
  readonly #sink: AuditSink | undefined
  readonly #values = new Map<string, Set<string>>()
  readonly #failures: ValidationFailure[] = []

  /** Without an audit sink, nothing is recorded. */
  constructor(sink: AuditSink | undefined) {
    this.#sink = sink
  }

  /** Adds a value of `policy/key`. Values from several bindings and parameters are collected without duplicates. */
  add(key: string, value: string): void {
    if (this.#sink === undefined) return
    const bytes = Buffer.from(value)
    const text = bytes.length > MOST_VALUE_BYTES ? bytes.toString('utf8', 0, MOST_VALUE_BYTES) : value
    this.#values.set(key, (this.#values.get(key) ?? new Set<string>()).add(text))
  }

  /** Records a failed validation of a binding with the action Audit. */
  failure(failure: ValidationFailure): void {
    if (this.#sink !== undefined && this.#failures.length < MOST_FAILURES) this.#failures.push(failure)
  }

  publish(): void {
    for (const [key, values] of this.#values) this.#sink?.annotate(key, [...values].join(', '))
    if (this.#failures.length > 0) this.#sink?.annotate(FAILURES, JSON.stringify(this.#failures))
  }
}
