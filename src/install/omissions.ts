/**
 * Rejects a list that would replace a stored one and lacks a setting for isolation or the database. A new list is usually
 * meant to add an item, so an omission is no request to drop one. An empty list is.
 */
import { contains } from '../machinery/ip.ts'
import { isObject, own } from '../machinery/json-value.ts'
import { quoteIsolation } from '../manager/api/quantities.ts'
import { findWeakerSettings, type ManagerSettings } from '../manager/isolation/manager-settings.ts'
import { validateIsolationDefaults } from '../manager/isolation/profiles.ts'
import { checkRules } from '../syncer/policy/rule-validation.ts'
import type { Json } from './json.ts'
import { listFlagValues, parseInlineSettings, parseIsolation } from './manager-defaults.ts'
import { OptionError, type ChosenOptions } from './values.ts'

/** Each flag is listed with its aliases. */
const RANGE_FLAGS = [['--deny-calls', '--egress-deny'], ['--pod-cidr']]
/** The manager's flags that confine tenants or locate their data. */
const GUARDED_FLAGS: readonly (readonly string[])[] = [
  ['--isolation'],
  ['--sandbox-class'],
  ['--rules'],
  ...RANGE_FLAGS,
  ['--local-calls', '--egress-local-only'],
  ['--namespace', '-n'],
  ['--store'],
  ['--store-limit'],
  ['--data-dir'],
  ['--database-url'],
  ['--encryption-keys-file'],
]
const GUARDED_VARIABLES = /^TENANTRY_(DATABASE|ENCRYPTION)_/

const NO_SETTINGS: ManagerSettings = {
  isolation: {},
  rules: {},
  egress: {},
  storeLimitBytes: 0,
  escalationPolicy: true,
}

type ListOmitted = (before: readonly Json[], after: readonly Json[]) => readonly string[]

const GUARDED_LISTS: Readonly<Record<string, ListOmitted>> = {
  extraArgs: (before, after) => listOmittedArguments(toStrings(before), toStrings(after)),
  extraEnv: (before, after) =>
    toNames(before).filter((name) => GUARDED_VARIABLES.test(name) && !toNames(after).includes(name)),
  podCIDRs: (before, after) => listUncovered(toStrings(before), toStrings(after)),
  // A shorter list grants less, but no list grants all namespaces.
  namespaces: (before, after) => (after.length === 0 ? toStrings(before) : []),
}

/** @throws OptionError */
export function rejectOmissions(kept: ChosenOptions, set: ChosenOptions): void {
  for (const [name, listOmitted] of Object.entries(GUARDED_LISTS)) {
    const [before, after] = [kept[name], set[name]]
    // A key of a values file is null if its items are commented out.
    const isReplaced = after === null || (Array.isArray(after) && after.length > 0)
    if (!Array.isArray(before) || !isReplaced) continue
    const omitted = listOmitted(before as Json[], (after ?? []) as Json[])
    if (omitted.length > 0)
      throw new OptionError(
        `${name} ${after === null ? 'has no value, which ' : ''}replaces the whole stored list, and lacks its ${omitted.join(' and ')}; repeat what the list should keep, or add --unset ${name} to drop the rest`,
      )
  }
}

/** The options are validated later. */
const toStrings = (items: readonly Json[]): string[] => items.filter((item) => typeof item === 'string')
const toNames = (items: readonly Json[]): string[] =>
  toStrings(items.map((item) => (isObject(item) ? (item['name'] as Json) : null)))

/** A range that is not valid blocks nothing, so it may be corrected. */
const listUncovered = (before: readonly string[], after: readonly string[]): string[] =>
  before.filter((range) => contains(range, range) && !after.some((outer) => contains(outer, range)))

function listOmittedArguments(before: readonly string[], after: readonly string[]): string[] {
  const has = (args: readonly string[], names: readonly string[]): boolean =>
    args.some((arg) => names.includes(arg.split('=')[0]!))
  const flags = GUARDED_FLAGS.filter((names) => has(before, names) && !has(after, names)).map(([name]) => name!)
  const ranges = RANGE_FLAGS.filter((names) => has(after, names)).flatMap((names) => {
    const read = (args: readonly string[]) => listFlagValues(args, ...names).flatMap((value) => value.split(','))
    const uncovered = listUncovered(read(before), read(after))
    return uncovered.length === 0 ? [] : [`${names[0]!} ${uncovered.join()}`]
  })
  const read = (flag: string, parse: (text: string) => object | undefined) =>
    [before, after].map((args) => parse(listFlagValues(args, flag).at(-1) ?? ''))
  return [
    ...flags,
    ...ranges,
    ...listWeakenedFields(read('--isolation', parseIsolation), (value) => ({
      isolation: validateIsolationDefaults(quoteIsolation(value)),
    })),
    ...listWeakenedFields(read('--rules', parseInlineSettings), (value) => ({ rules: checkRules(value) })),
  ]
}

/** Lists the settings that the new value of a flag weakens by the fields that it omits, not by those that it gives. */
function listWeakenedFields(
  [before, after]: readonly (object | undefined)[],
  validate: (value: unknown) => Partial<ManagerSettings>,
): string[] {
  if (before === undefined || after === undefined) return []
  const resolve = (value: unknown): ManagerSettings => ({ ...NO_SETTINGS, ...validate(value) })
  try {
    return findWeakerSettings(resolve(fillOmitted(after, before)), resolve(after)).map(({ field }) => field)
  } catch {
    // No manager starts with an invalid value, so it confines nobody and may be corrected.
    return []
  }
}

function fillOmitted(given: unknown, earlier: unknown): unknown {
  if (!isObject(given) || !isObject(earlier)) return given ?? earlier
  const keys = Object.keys({ ...earlier, ...given })
  return Object.fromEntries(keys.map((key) => [key, fillOmitted(own(given, key), own(earlier, key))]))
}
