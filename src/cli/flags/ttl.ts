/** The option `--ttl`. */
import { parseTtl } from '../../manager/api/ttl.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { readString, type Input, type Option } from '../command.ts'

export const ttlOption: Option = {
  type: 'string',
  value: 'TIME',
  description:
    'delete the virtual cluster after this time, such as 72h or 7d; only a different value or "tenantry extend" postpones that',
  default: 'that of the class, else never',
}

/** @throws CliError */
export function readTtl(input: Input): string | undefined {
  const ttl = readString(input, 'ttl')
  if (ttl === undefined || ttl === 'never' || parseTtl(ttl) !== undefined) return ttl
  throw new CliError(`--ttl is "${ttl}", it must be a time such as 72h, 7d or 1h30m, or never`, exitCodes.usage)
}
