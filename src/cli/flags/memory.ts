/** The flags that bound the memory of a manager. */
import type { ManagerSetup } from '../../manager/setup.ts'
import { DEFAULT_STORE_LIMIT, parseBytes } from '../../manager/api/store-limit.ts'
import { readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { readCgroupLimit } from '../../serving/heap.ts'

export const memoryOptions: Command['options'] = {
  'store-limit': {
    type: 'string',
    value: 'SIZE',
    description: 'how much data a virtual cluster without spec.storeLimit may store, at least 1Mi',
    default: DEFAULT_STORE_LIMIT,
  },
  'memory-limit': {
    type: 'string',
    value: 'SIZE',
    description: 'memory of the manager and its child processes, from which the budget for stored data is derived',
    default: "the cgroup's limit, else the machine's memory",
  },
}

/** @throws CliError if a flag is not a quantity of bytes */
export function readMemoryFlags(input: Input): Pick<ManagerSetup, 'storeLimitBytes' | 'memoryLimitBytes'> {
  const storeLimitBytes = readBytes(input, 'store-limit')
  const memoryLimitBytes = readBytes(input, 'memory-limit') ?? readCgroupLimit()
  return {
    ...(storeLimitBytes !== undefined && { storeLimitBytes }),
    ...(memoryLimitBytes !== undefined && { memoryLimitBytes }),
  }
}

function readBytes(input: Input, flag: string): number | undefined {
  const value = readString(input, flag)
  if (value === undefined) return undefined
  const bytes = parseBytes(value)
  if (bytes === undefined || bytes < 1 << 20)
    throw new CliError(
      `--${flag} must be a size of at least 1Mi, such as 512Mi or 2Gi, not ${JSON.stringify(value)}`,
      exitCodes.usage,
    )
  return bytes
}
