/** The flags for the egress policy: the addresses that tenants' API servers may connect to. */
import { createEgressPolicy, SENSITIVE_RANGES, type EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import { readString, readStrings, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

export const egressOptions: Command['options'] = {
  'allow-calls': {
    type: 'string',
    value: 'CIDR,…',
    aliases: ['egress-allow'],
    description: "addresses that tenants' webhooks, API services and DNS settings may use, even if otherwise denied",
  },
  'deny-calls': {
    type: 'string',
    value: 'CIDR,…',
    aliases: ['egress-deny'],
    description:
      "addresses that tenants' webhooks, API services and DNS settings may not use, in addition to loopback, link-local and metadata addresses; can be repeated",
    multiple: true,
  },
  'local-calls': {
    type: 'boolean',
    aliases: ['egress-local-only'],
    description:
      "deny tenants' API servers all addresses outside this machine, except those of --allow-calls; always on for an embedded host",
  },
}

/** @throws CliError if a value is not a CIDR range */
export function readEgressFlags(input: Input): EgressOptions {
  const split = (text = '') => text.split(',').filter((range) => range !== '')
  const options: EgressOptions = {
    allowed: split(readString(input, 'allow-calls')),
    denied: [...SENSITIVE_RANGES, ...split(readStrings(input, 'deny-calls').join())],
    ...(input.options['local-calls'] === true && { outside: false }),
  }
  try {
    createEgressPolicy(options)
  } catch (error) {
    throw new CliError(
      (error as Error).message,
      exitCodes.usage,
      'Write ranges in CIDR notation, separated by commas: 10.0.0.0/8,192.168.0.0/16.',
    )
  }
  return options
}
