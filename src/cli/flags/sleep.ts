/** The options of `tenantry create` that set `spec.sleep`. */
import { InvalidSpecError } from '../../manager/api/errors.ts'
import type { SleepSpec } from '../../manager/api/sleep.ts'
import { validateSleep } from '../../manager/lifecycle/sleep-timing.ts'
import { readString, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

const FLAGS = { afterIdle: 'sleep-after', schedule: 'sleep-schedule', timeZone: 'sleep-time-zone' } as const

/** @param given the value from files and `--set`, over which the options take precedence. @throws CliError */
export function readSleepFlags(input: Input, given: unknown): { readonly sleep?: SleepSpec } {
  const entries = Object.entries(FLAGS).map(([field, flag]) => [field, readString(input, flag)] as const)
  const sleep: SleepSpec = Object.fromEntries(entries.filter(([, value]) => value !== undefined))
  if (Object.keys(sleep).length === 0) return {}
  try {
    validateSleep({ sleep }, Date.now())
  } catch (error) {
    if (!(error instanceof InvalidSpecError)) throw error
    const toFlag = (_: string, field: keyof SleepSpec): string => `--${FLAGS[field]}`
    throw new CliError(error.message.replace(/^spec\.sleep\.(\w+)/, toFlag), exitCodes.usage)
  }
  return { sleep: { ...(given as SleepSpec | undefined), ...sleep } }
}
