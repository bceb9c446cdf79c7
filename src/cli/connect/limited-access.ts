/** The options of `connect` that replace the admin certificate with a service account token. */
import type { LimitedAccess } from '../../client/limited-access.ts'
import { readSeconds, readString, type Input, type Option } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

/** The limits of a TokenRequest. */
const MIN_EXPIRATION_SECONDS = 600
const MAX_EXPIRATION_SECONDS = 2 ** 32

export const limitedAccessOptions: Readonly<Record<string, Option>> = {
  'cluster-role': {
    type: 'string',
    value: 'NAME',
    description: 'use a token of a service account that is bound to this ClusterRole, such as view',
    default: 'the admin certificate',
  },
  'service-account': {
    type: 'string',
    value: '[NAMESPACE/]NAME',
    description: 'use a token of this service account, which is created if it is missing',
    default: 'with --cluster-role, kube-system/tenantry-ROLE',
  },
  'token-expiration': {
    type: 'string',
    value: 'TIME',
    description: 'lifetime of the token, such as 1h, 7d or 3600',
    default: '365d',
  },
}

/** Returns undefined if the user wants the admin certificate. @throws CliError */
export function readLimitedAccess(input: Input): LimitedAccess | undefined {
  const [clusterRole, serviceAccount] = ['cluster-role', 'service-account'].map((flag) => {
    const value = readString(input, flag)
    if (value === '') throw new CliError(`--${flag} is empty`, exitCodes.usage)
    return value
  })
  const expirationSeconds = readSeconds(input, 'token-expiration', {
    least: MIN_EXPIRATION_SECONDS,
    most: MAX_EXPIRATION_SECONDS,
    expected: 'from 10 minutes to 136 years, such as 1h, 7d or 3600',
  })
  if (clusterRole === undefined && serviceAccount === undefined) {
    if (expirationSeconds === undefined) return undefined
    const hint = 'For full access that expires, add --cluster-role cluster-admin.'
    throw new CliError('--token-expiration needs --cluster-role or --service-account', exitCodes.usage, hint)
  }
  return {
    ...(clusterRole !== undefined && { clusterRole }),
    ...(serviceAccount !== undefined && { serviceAccount }),
    ...(expirationSeconds !== undefined && { expirationSeconds }),
  }
}
