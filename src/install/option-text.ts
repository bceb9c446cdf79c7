/** Formats options for the terminal. The output may end in a CI log, so it has no value that could be a credential. */
import { equalJson } from '../machinery/equality.ts'
import { isObject } from '../machinery/json-value.ts'
import { quoteShellWord } from '../machinery/shell-word.ts'
import type { Json } from './json.ts'
import { OPTIONS, type OptionName } from './options.ts'
import type { ChosenOptions } from './values.ts'

const getDefault = (name: string): Json | undefined =>
  Object.hasOwn(OPTIONS, name) ? OPTIONS[name as OptionName].default : undefined

const holdsVariables = (name: string): boolean => name.endsWith('extraEnv')

/** Returns a line for each option that changes, and for each that is kept although the command does not give it. */
export function describeDifference(before: ChosenOptions, after: ChosenOptions, given: ChosenOptions): string[] {
  return Object.keys({ ...before, ...after })
    .toSorted()
    .flatMap((name) => {
      const [from, to] = [before, after].map((side) => (side[name] === undefined ? getDefault(name) : side[name]))
      if (!equalJson(from, to)) return [`option ${name}: ${formatValue(name, from)} -> ${formatValue(name, to)}`]
      const isReused = given[name] === undefined && !equalJson(to, getDefault(name))
      return isReused ? [`option ${name}: ${formatValue(name, to)} (kept)`] : []
    })
}

function formatValue(name: string, value: Json | undefined): string {
  if (value === undefined) return 'none'
  const hide = (key: string, member: unknown): unknown => (key === 'value' ? '***' : member)
  const shown = name === 'extraArgs' && Array.isArray(value) ? (value as string[]).map(hideDatabaseUrl) : value
  return JSON.stringify(shown, holdsVariables(name) ? hide : undefined)
}

function hideDatabaseUrl(arg: string, index: number, args: readonly string[]): string {
  return args[index - 1] === '--database-url' ? '***' : arg.replace(/^(--database-url=).*/s, '$1***')
}

/** Returns the flags that set these options, except for environment variables. */
export function formatFlags(options: ChosenOptions): string[] {
  return Object.entries(options).flatMap(([name, value]) => (holdsVariables(name) ? [] : formatFlag(name, value)))
}

function formatFlag(key: string, value: Json): string[] {
  if (Array.isArray(value) && value.length > 0)
    return (value as Json[]).flatMap((item, index) => formatFlag(`${key}[${index}]`, item))
  if (isObject(value))
    return Object.entries(value).flatMap(([member, item]) =>
      formatFlag(`${key}.${member.replaceAll(/[\\.,=[]/g, '\\$&')}`, item as Json),
    )
  if (typeof value === 'string')
    return [`--set-string ${quoteShellWord(`${key}=${value.replaceAll(/[\\,{]/g, '\\$&')}`)}`]
  return [`--set ${quoteShellWord(`${key}=${Array.isArray(value) ? '{}' : JSON.stringify(value)}`)}`]
}
