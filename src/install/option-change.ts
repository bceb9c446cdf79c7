/** Applies the flags of one `tenantry install` to the options that the installation already has. */
import { isObject, own } from '../machinery/json-value.ts'
import type { Json } from './json.ts'
import { rejectOmissions } from './omissions.ts'
import { OPTIONS, optionNames, type OptionName } from './options.ts'
import type { StoredOptions } from './stored-options.ts'
import { OptionError, suggestOption, type ChosenOptions } from './values.ts'

export interface OptionChange {
  readonly set: ChosenOptions
  /** Names of options, or of groups such as `database`. They are dropped before `set` applies. */
  readonly unset: readonly string[]
  /** Whether all options are dropped before `set` applies. */
  readonly resets: boolean
}

/**
 * Returns the options to install and store. As in Helm, maps are merged and lists are replaced.
 * @param version the version that is being installed
 * @throws OptionError
 */
export function applyChange(
  installed: StoredOptions | undefined,
  change: OptionChange,
  version: string,
): ChosenOptions {
  const before = installed?.options ?? {}
  const dropped = new Set(change.unset.flatMap((name) => expandName(name, Object.keys(before))))
  // A digest would override the new tag.
  if (change.set['image.tag'] !== undefined) dropped.add('image.digest')
  const kept = Object.fromEntries(Object.entries(before).filter(([name]) => !change.resets && !dropped.has(name)))
  const unknown = Object.keys(kept).filter((name) => !Object.hasOwn(OPTIONS, name))
  if (unknown.length > 0)
    throw new OptionError(
      `the installation has options that this release lacks; install the release that has them, or add --unset ${unknown.join()}`,
    )
  if (installed !== undefined && installed.version !== version)
    rejectKeptImage(kept, change.set, installed.version, version)
  rejectOmissions(kept, change.set)
  const merged = Object.entries(change.set).map(([name, value]): [string, Json] => [
    name,
    mergeValue(kept[name], value, OPTIONS[name as OptionName].default),
  ])
  return { ...kept, ...Object.fromEntries(merged) }
}

function expandName(name: string, stored: readonly string[]): string[] {
  const names = [...optionNames, ...stored].filter((known) => known === name || known.startsWith(`${name}.`))
  if (names.length > 0) return names
  const parent = optionNames.find((known) => name.startsWith(`${known}.`))
  throw new OptionError(
    parent === undefined
      ? `--unset: there is no option ${name}${suggestOption(name)}`
      : `--unset takes a whole option, such as ${parent}; to remove one member, use --set ${name}=null`,
  )
}

/** An empty map replaces the stored one. A null removes a member, and is stored only if it must hide a default. */
function mergeValue(stored: unknown, given: Json, standard: unknown): Json {
  if (!isObject(given) || Object.keys(given).length === 0) return given
  const members = new Map(Object.entries(isObject(stored) ? stored : {}))
  for (const [key, value] of Object.entries(given)) {
    const inner = isObject(standard) ? own(standard, key) : undefined
    if (value === null && inner === undefined) members.delete(key)
    else members.set(key, mergeValue(members.get(key), value as Json, inner))
  }
  return Object.fromEntries(members) as Json
}

/** The objects of one version must not run the image of another, and no tag can be guessed from the earlier one. */
function rejectKeptImage(kept: ChosenOptions, set: ChosenOptions, from: string, to: string): void {
  const pinned = ['image.tag', 'image.digest'].filter((name) => (kept[name] ?? '') !== '')
  if (pinned.length === 0 || (set['image.tag'] ?? set['image.digest']) !== undefined) return
  throw new OptionError(
    `the stored ${pinned.join(' and ')} of the installation would keep the image of version ${from}; name the image of ${to} with --image, or add --unset ${pinned.join()} for the tag ${to}`,
  )
}
