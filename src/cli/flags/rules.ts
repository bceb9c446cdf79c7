/** The flags of commands that run a manager: the sync policy and the default isolation. */
import { existsSync } from 'node:fs'
import { formatDocsLink } from '../../build/links.ts'
import { readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import type { IsolationDefaults } from '../../manager/isolation/profiles.ts'
import type { ManagerSetup } from '../../manager/setup.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'

const RULES_LINK = formatDocsLink('reference/host-rules.md')

export const rulesOptions: Command['options'] = {
  rules: {
    type: 'string',
    value: 'FILE|{…}',
    description: `policy for what is synced to the host, as YAML: {ingressClasses: [public]}; see ${RULES_LINK}`,
  },
  isolation: {
    type: 'string',
    value: 'PROFILE|FILE|{…}',
    description:
      'default isolation for the fields that a virtual cluster does not set in spec.isolation: shared, sandboxed, dedicated, trusted, or YAML: {profile: shared, quota: {pods: 50}}',
    default: 'shared',
  },
  'sandbox-class': {
    type: 'string',
    value: 'NAME',
    description: 'runtime class of the host for the profile "sandboxed"',
  },
  'service-gate': {
    type: 'string',
    value: 'IMAGE',
    aliases: ['node-agent-image'],
    description: 'Tenantry image for the init container that waits for the node agent; allows isolation.services: node',
  },
}

/** @throws CliError if a flag or its file is invalid */
export async function readPolicyFlags(input: Input): Promise<Pick<ManagerSetup, 'rules' | 'isolation'>> {
  const sandbox = readString(input, 'sandbox-class')
  const gate = readString(input, 'service-gate')
  const isolation = {
    ...(await readIsolationDefaults(readString(input, 'isolation'))),
    ...(sandbox !== undefined && { sandbox }),
    ...(gate !== undefined && { gate }),
  }
  return { isolation, ...(await readHostRules(readString(input, 'rules'))) }
}

async function readIsolationDefaults(given = 'shared'): Promise<IsolationDefaults> {
  if (given === 'shared') return { profile: given }
  const [{ validateIsolationDefaults, PROFILE_NAMES }, { quoteIsolation }] = await Promise.all([
    import('../../manager/isolation/profiles.ts'),
    import('../../manager/api/quantities.ts'),
  ])
  const isFile = !PROFILE_NAMES.includes(given) && (existsSync(given) || /^[^:{]*[./][^:]*$/.test(given))
  const check = (value: unknown): IsolationDefaults => validateIsolationDefaults(quoteIsolation(value))
  return readFlag('isolation', given, isFile, check, `See ${formatDocsLink('concepts/isolation.md')} for all settings.`)
}

async function readHostRules(given: string | undefined): Promise<{ readonly rules?: Partial<HostRules> }> {
  if (given === undefined) return {}
  const [{ checkRules }, { checkPatches }] = await Promise.all([
    import('../../syncer/policy/rule-validation.ts'),
    import('../../syncer/policy/patches/compile.ts'),
  ])
  const check = (value: unknown): Partial<HostRules> => {
    const rules = checkRules(value)
    if (rules.patches !== undefined) checkPatches(rules.patches, rules.customResources ?? {})
    return rules
  }
  const isFile = !given.trimStart().startsWith('{')
  return {
    rules: await readFlag('rules', given, isFile, check, `See ${RULES_LINK} for all rules.`),
  }
}

/** Decodes and checks a flag whose value is YAML or the name of a YAML file. @throws CliError */
async function readFlag<T>(
  flag: string,
  given: string,
  isFile: boolean,
  check: (value: unknown) => T,
  hint: string,
): Promise<T> {
  if (isFile && !existsSync(given)) throw new CliError(`--${flag}: there is no file ${given}`, exitCodes.usage)
  const [{ readSettings }, { decodeUserDocument }] = await Promise.all([
    import('../user-file.ts'),
    import('../../machinery/codec/user-file.ts'),
  ])
  const fromFile = isFile ? readSettings(given) : undefined
  try {
    return check(fromFile ?? decodeUserDocument(given) ?? {})
  } catch (error) {
    throw new CliError(`--${flag}: ${(error as Error).message}${isFile ? ` (in ${given})` : ''}`, exitCodes.usage, hint)
  }
}
