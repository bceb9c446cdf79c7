/** The flag that names the host's pod network. */
import { parsePrefix, spanning } from '../../machinery/ip.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { readStrings, type Command, type Input } from '../command.ts'

export const podCidrOption: Command['options'] = {
  'pod-cidr': {
    type: 'string',
    value: 'CIDR,…',
    description:
      "ranges of the host's pod addresses, in addition to the podCIDRs of its nodes, which network isolation blocks; can be repeated",
    default: 'the podCIDRs of the nodes, and guessed ranges for pods outside them',
    multiple: true,
  },
}

/** Returns the ranges in the canonical form, which NetworkPolicies need. @throws CliError if a value is not a CIDR range */
export function readPodCidrs(input: Input): string[] {
  return readStrings(input, 'pod-cidr')
    .flatMap((value) => value.split(','))
    .map((range) => {
      const prefix = parsePrefix(range)
      if (prefix !== undefined && !prefix.sloppy && !prefix.address.mapped) return spanning([range])
      throw new CliError(
        `--pod-cidr ${JSON.stringify(range)} must be a CIDR range, such as 198.19.0.0/16 or 2001:db8::/56`,
        exitCodes.usage,
      )
    })
}
