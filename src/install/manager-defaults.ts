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
function findFlag(args: readonly string[], flag: string): string | undefined {
  return args
    .flatMap((arg, index) => {
      if (args[index - 1] === flag) return [arg]
      return arg.startsWith(`${flag}=`) ? [arg.slice(flag.length + 1)] : []
    })
    .at(-1)
}

/** Returns undefined for the name of a file, which only the manager's pod can read, and for invalid YAML. */
function parseIsolation(text: string): object | undefined {
  if (PROFILE_NAMES.includes(text)) return { profile: text }
  try {
    const { value } = decodeYaml(text)
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? value : undefined
  } catch {
    return undefined
  }
}
