/** A row of the table of vcluster.yaml keys. A row covers everything below its keys that no other row names. */
import type { Outcome, Setting } from './setting.ts'
import type { Target } from './target.ts'

export type Converter = (setting: Setting, target: Target) => void

export interface Row {
  /** Paths with dots. */
  readonly keys: readonly string[]
  readonly outcome: Outcome
  /** The equivalent, the reason, or what to use instead. Markdown code spans are allowed. */
  readonly text: string
  /** Runs for each key, also for an absent one. A key that it does not read is rejected as unknown. */
  readonly convert?: Converter
  /** Whether an unsupported key requests nothing that Tenantry lacks. @default the value is empty or turned off */
  readonly isHarmless?: (setting: Setting) => boolean
}

/** Expands `a.{b,c}.d` to `a.b.d` and `a.c.d`. Spaces separate several patterns. */
function expand(patterns: string): string[] {
  return patterns.split(' ').flatMap((pattern) => {
    const [, before, choices, after] = /^([^{]*)\{([^}]*)\}(.*)$/.exec(pattern) ?? []
    return choices === undefined ? [pattern] : choices.split(',').flatMap((choice) => expand(before + choice + after))
  })
}

export const mapped = (keys: string, text: string, convert: Converter): Row => ({
  keys: expand(keys),
  outcome: 'mapped',
  text,
  convert,
})

export const unnecessary = (keys: string, text: string): Row => ({ keys: expand(keys), outcome: 'unnecessary', text })

export const unsupported = (keys: string, text: string, isHarmless?: Row['isHarmless']): Row => ({
  keys: expand(keys),
  outcome: 'unsupported',
  text,
  ...(isHarmless && { isHarmless }),
})

/** For a section that is off unless its key `enabled` is true. */
export const isNotEnabled = (section: Setting): boolean => !section.isOn

/** For a switch that is on by default, and that Tenantry cannot turn off. */
export const isLeftOn = (flag: Setting): boolean => flag.isOn
