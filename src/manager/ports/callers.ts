/**
 * Decides without the cluster's data who sent a request to a sleeping cluster. The decision grants nothing: the API server
 * authenticates and authorizes the request after the wake.
 */
import { bearerToken, type Credentials } from '../../apiserver/authn/authenticator.ts'
import { isSignedBy, parseToken, readRecord, tokenKey } from '../../apiserver/authn/jwt.ts'
import { webSocketToken } from '../../apiserver/authn/websocket-token.ts'
import { checkKubeconfigToken, type TokenTrust } from '../../cluster/authentication/kubeconfig-tokens.ts'
import { isRevoked, loadIssuerKey, loadServiceAccountKey, type ClusterIdentity } from '../../cluster/pki/identity.ts'
import { subjectOf } from '../../machinery/pki/certificate.ts'

export interface Trust extends TokenTrust {
  readonly identity: ClusterIdentity
  /** The URLs of the cluster's OIDC issuers. Their signatures are not checked, because that needs the tenant's network. */
  readonly issuers: readonly string[]
}

export type Caller = 'user' | 'pod' | 'unknown'

export function classifyCaller(request: Credentials, trust: Trust, now: number): Caller {
  const { identity, issuers } = trust
  const certificate = request.clientCertificate
  if (certificate !== undefined && !isRevoked(identity, subjectOf(certificate).organizations)) return 'user'
  const protocol = webSocketToken(request.headers)
  const text = bearerToken(request.headers['authorization']) ?? (typeof protocol === 'object' ? protocol.token : '')
  if (checkKubeconfigToken(text, trust, now).user !== undefined) return 'user'
  const token = parseToken(text)
  if (token === undefined) return issuers.includes(readIssuer(text)) ? 'user' : 'unknown'
  const { exp = Infinity, iss, 'kubernetes.io': bound } = token.claims
  if (!(Number(exp) * 1000 > now)) return 'unknown'
  if (issuers.includes(iss as string)) return 'user'
  const { issuerKey } = identity
  const keys = [
    tokenKey(loadServiceAccountKey(identity)),
    ...(issuerKey === undefined ? [] : [loadIssuerKey(issuerKey)]),
  ]
  if (!isSignedBy(token, keys)) return 'unknown'
  return (bound as { pod?: object } | undefined)?.pod === undefined ? 'user' : 'pod'
}

/** An OIDC issuer may sign with an algorithm that service account tokens never have. */
function readIssuer(token: string): string {
  return String(readRecord(Buffer.from(token.split('.')[1] ?? '', 'base64url'))?.['iss'])
}
