/** The changes that turn a sandbox's current rules into the desired rules. */
import type { Rule, Rules } from './contract.ts'

export interface RulesDiff {
  readonly added: readonly Rule[]
  /** Rules whose endpoints or session affinity changed. */
  readonly changed: readonly Rule[]
  readonly removed: readonly Rule[]
}

/** @returns undefined if the rules are the same */
export function diffRules(from: Rules, to: Rules): RulesDiff | undefined {
  if (from === to) return undefined
  const added: Rule[] = []
  const changed: Rule[] = []
  for (const [key, rule] of to) {
    const before = from.get(key)
    if (before === undefined) added.push(rule)
    else if (before !== rule) changed.push(rule)
  }
  const gone = [...from].filter(([key]) => !to.has(key)).map(([, rule]) => rule)
  return added.length + changed.length + gone.length === 0 ? undefined : { added, changed, removed: gone }
}
