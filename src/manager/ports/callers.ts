/**
 * Decides without the cluster's data who sent a request to a sleeping cluster. The decision grants nothing: the API server
 * authenticates and authorizes the request after the wake.
 */
import { bearerToken, type Credentials } from '../../apiserver/authn/authenticator.ts'
import { isSignedBy, parseToken, readRecord, tokenKey } from '../../apiserver/authn/jwt.ts'
import { readClaimedUsername } from '../../apiserver/authn/oidc/claims.ts'
import type { CheckedAuthentication } from '../../apiserver/authn/oidc/config.ts'
import { webSocketToken } from '../../apiserver/authn/websocket-token.ts'
import { checkKubeconfigToken, type TokenTrust } from '../../cluster/authentication/kubeconfig-tokens.ts'
import { isRevoked, loadIssuerKey, loadServiceAccountKey, type ClusterIdentity } from '../../cluster/pki/identity.ts'
import { subjectOf } from '../../machinery/pki/certificate.ts'

export interface Trust extends TokenTrust {
  readonly identity: ClusterIdentity
  /** The signatures of OIDC tokens are not checked, because that needs the tenant's network. */
  readonly authentication: CheckedAuthentication | undefined
}

export interface User {
  /** Undefined if the claims of an OIDC token map to no name. */
  readonly name: string | undefined
  /** Anybody can claim an unverified name, so it may only keep the caller from waking the cluster. */
  readonly isVerified: boolean
}

export type Caller = User | 'pod' | 'unknown'

const MAX_QUOTED_LENGTH = 128

export function classifyCaller(request: Credentials, trust: Trust, now: number): Caller {
  const { identity, authentication } = trust
  const subject = request.clientCertificate && subjectOf(request.clientCertificate)
  // A certificate without a common name identifies no user.
  if (subject !== undefined && subject.commonName !== '' && !isRevoked(identity, subject.organizations))
    return { name: subject.commonName, isVerified: true }
  const protocol = webSocketToken(request.headers)
  const text = bearerToken(request.headers['authorization']) ?? (typeof protocol === 'object' ? protocol.token : '')
  const { user } = checkKubeconfigToken(text, trust, now)
  if (user !== undefined) return { name: user.name, isVerified: true }
  const token = parseToken(text)
  // An OIDC issuer may sign with an algorithm that service account tokens never have.
  const claims = token?.claims ?? readRecord(Buffer.from(text.split('.')[1] ?? '', 'base64url')) ?? {}
  const { exp = Infinity, iss, sub, 'kubernetes.io': bound } = claims
  if (!(Number(exp) * 1000 > now)) return 'unknown'
  const jwt = authentication?.config.jwt?.find(({ issuer }) => issuer.url === iss)
  if (jwt !== undefined) return { name: readClaimedUsername(jwt, authentication!.programs, claims), isVerified: false }
  if (token === undefined) return 'unknown'
  const { issuerKey } = identity
  const keys = [
    tokenKey(loadServiceAccountKey(identity)),
    ...(issuerKey === undefined ? [] : [loadIssuerKey(issuerKey)]),
  ]
  if (!isSignedBy(token, keys)) return 'unknown'
  return (bound as { pod?: object } | undefined)?.pod === undefined ? { name: String(sub), isVerified: true } : 'pod'
}

/** Returns the cause of a wake for an event on the host, with the values that `spec.sleep.ignoreClients` would match. */
export function describeRequest({ name = '', isVerified }: User, userAgent = ''): string {
  const caller = isVerified ? `the user ${quote(name)}` : 'an OIDC user'
  return `an API request of ${caller} with the user agent ${quote(userAgent)}`
}

/** The tenant chooses the text. */
export const quote = (text: string): string =>
  JSON.stringify(text.slice(0, MAX_QUOTED_LENGTH).replaceAll(/[^ -~]/g, '?'))
