/** Resolves `spec.serviceAccountIssuer`. */
import { checkIssuerUrl } from '../../../apiserver/authn/public-issuer.ts'
import { SERVICE_ACCOUNT_ISSUER } from '../../../cluster/contract.ts'
import { hostOf } from '../../../client/url-host.ts'
import { InvalidFieldError } from '../../api/errors.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'

/** Returns the issuer with its variables replaced, or undefined for the default issuer. @throws InvalidSpecError */
export function resolveIssuer({ spec, metadata }: Pick<VirtualCluster, 'spec' | 'metadata'>): string | undefined {
  const url = spec.serviceAccountIssuer
    ?.replaceAll('{name}', metadata.name!)
    .replaceAll('{namespace}', metadata.namespace!)
  if (url === undefined || url === SERVICE_ACCOUNT_ISSUER) return undefined
  const problem = /[{}]/.test(url) ? 'its only variables are {name} and {namespace}' : checkIssuerUrl(url)
  if (problem !== undefined)
    throw new InvalidFieldError('serviceAccountIssuer', (field) => `${field} is invalid: ${problem}`)
  return url
}

/** The names for the serving certificate, so that a verifier that trusts the cluster's CA can fetch the keys directly. */
export const listIssuerNames = (url: string | undefined): string[] => (url === undefined ? [] : [hostOf(new URL(url))])
