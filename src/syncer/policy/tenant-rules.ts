/** The host rules of one virtual cluster: the manager's rules, replaced key by key by `spec.rules`. */
import type { HostRules } from './host-rules.ts'
import { checkRules, RuleSetError } from './rule-validation.ts'
import { checkPatches } from './patches/compile.ts'

/** Why a rule does not have its full effect. */
export interface RuleProblem {
  readonly rule: string
  readonly message: string
}

/** The rules that cannot differ between virtual clusters, each with the reason. */
const MANAGER_RULES: Readonly<Partial<Record<keyof HostRules, string>>> = {
  clusterDomain: 'it describes the host cluster',
  exclusiveHosts: 'it decides between virtual clusters',
}

/** Validates the value of `spec.rules`. @throws TypeError that names the invalid field */
export function checkTenantRules(
  value: unknown,
  inherited?: Partial<HostRules>,
  path = 'spec.rules',
): Partial<HostRules> {
  let rules: Partial<HostRules>
  try {
    rules = checkRules(value)
    if (rules.patches !== undefined) checkPatches(rules.patches, rules.customResources ?? inherited?.customResources)
  } catch (error) {
    const namesRule = error instanceof TypeError && !(error instanceof RuleSetError)
    throw new TypeError(`${path}${namesRule ? '.' : ': '}${(error as Error).message}`, { cause: error })
  }
  for (const [key, reason] of Object.entries(MANAGER_RULES))
    if (Object.hasOwn(rules, key))
      throw new TypeError(
        `${path}.${key} can only be set for the whole manager, because ${reason}; move it to the manager's --rules`,
      )
  return rules
}

/** Returns `base` itself if nothing replaces a rule, so that such virtual clusters share one object. */
export function mergeRules(base: HostRules, overrides: Partial<HostRules> | undefined): HostRules {
  return overrides === undefined || overrides === base ? base : { ...base, ...overrides }
}
