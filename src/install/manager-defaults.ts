/** Reads the manager's defaults from the options of an installation. scripts/chart/helpers.ts does the same for Helm. */
import { decodeYaml } from '../machinery/codec/yaml/read.ts'
import type { PolicyDefaults } from '../manager/escalation/defaults.ts'
import { PROFILE_NAMES } from '../manager/isolation/profiles.ts'
import type { Options } from './values.ts'

export function readManagerDefaults(options: Options): PolicyDefaults {
  const args = options.get('extraArgs') as readonly string[]
  const isolation = parseIsolation(findFlag(args, '--isolation') ?? 'shared')
  return {
    ...(isolation !== undefined && { isolation }),
    sandboxClass: findFlag(args, '--sandbox-class') ?? '',
    storeLimit: findFlag(args, '--store-limit') ?? (options.get('storeLimit') as string),
  }
}

/** Returns the last value of a flag, as the manager does. */
const findFlag = (args: readonly string[], flag: string): string | undefined => listFlagValues(args, flag).at(-1)

/** @param names a flag and its aliases */
export function listFlagValues(args: readonly string[], ...names: readonly string[]): string[] {
  return args.flatMap((arg, index) => {
    if (names.includes(args[index - 1] ?? '')) return [arg]
    return names.filter((name) => arg.startsWith(`${name}=`)).map((name) => arg.slice(name.length + 1))
  })
}

export function parseIsolation(text: string): object | undefined {
  return PROFILE_NAMES.includes(text) ? { profile: text } : parseInlineSettings(text)
}

/** Returns undefined for the name of a file, which only the manager's pod can read, and for invalid YAML. */
export function parseInlineSettings(text: string): object | undefined {
  try {
    const { value } = decodeYaml(text)
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? value : undefined
  } catch {
    return undefined
  }
}
