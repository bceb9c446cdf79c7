/** The flags of a manager's DNS servers. */
import type { PortRange } from '../../cluster/startup/ports.ts'
import { DEFAULT_DNS_PORT_RANGES, formatPortRanges, parsePortRange } from '../../manager/networking/dns-ports.ts'
import { readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

export const dnsOptions: Command['options'] = {
  'dns-port-range': {
    type: 'string',
    value: 'FIRST-LAST',
    description: 'UDP and TCP ports for the DNS servers of virtual clusters, one for each cluster that runs pods',
    default: formatPortRanges(DEFAULT_DNS_PORT_RANGES),
  },
  'dns-pods-namespace': {
    type: 'string',
    value: 'NAME',
    description: 'send DNS zones to the DNS pods of the installation in this namespace; "tenantry install" sets it',
    default: 'the manager serves DNS itself',
  },
}

/** @throws CliError if the flag is not a range of ports */
export function readDnsPortRange(input: Input): PortRange | undefined {
  const value = readString(input, 'dns-port-range')
  if (value === undefined) return undefined
  const range = parsePortRange(value)
  if (range !== undefined) return range
  throw new CliError(
    `--dns-port-range must be two ascending ports from 1024 to 65535, such as 11000-19999, not ${JSON.stringify(value)}`,
    exitCodes.usage,
  )
}
