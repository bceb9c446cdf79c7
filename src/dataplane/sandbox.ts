/** A pod sandbox to which rules can be applied. */
import type { Rules } from './contract.ts'

export interface Sandbox {
  /** Identifies the sandbox. A recreated sandbox has a new id. */
  readonly id: string
  /**
   * Applies the rules atomically.
   * @param before the rules currently applied, if known
   */
  apply(rules: Rules, before?: Rules): Promise<void>
  close(): void
}
