/** Verifies ID token signatures with the asymmetric JSON Web Signature algorithms that kube-apiserver accepts. */
import { constants, createPublicKey, verify, type KeyObject, type VerifyKeyObjectInput } from 'node:crypto'
import { isRawNumber, parseUntrustedJson } from '../../../machinery/codec/json.ts'
import { readRecord } from '../jwt.ts'

/** Maximum token size in bytes. Larger tokens are not parsed. */
const MAX_TOKEN = 64 * 1024
const MAX_KEYS = 256
const TIMES = ['exp', 'nbf', 'iat'] as const

interface Algorithm {
  readonly hash: string
  readonly type: 'rsa' | 'ec'
  readonly curve?: string
  options(key: KeyObject): VerifyKeyObjectInput
}

const rsa = (hash: string): Algorithm => ({ hash, type: 'rsa', options: (key) => ({ key }) })
const pss = (hash: string): Algorithm => ({
  hash,
  type: 'rsa',
  options: (key) => ({
    key,
    padding: constants.RSA_PKCS1_PSS_PADDING,
    saltLength: constants.RSA_PSS_SALTLEN_DIGEST,
  }),
})
const ecdsa = (hash: string, curve: string): Algorithm => ({
  hash,
  type: 'ec',
  curve,
  options: (key) => ({ key, dsaEncoding: 'ieee-p1363' }),
})

const algorithms: ReadonlyMap<string, Algorithm> = new Map([
  ['RS256', rsa('sha256')],
  ['RS384', rsa('sha384')],
  ['RS512', rsa('sha512')],
  ['PS256', pss('sha256')],
  ['PS384', pss('sha384')],
  ['PS512', pss('sha512')],
  ['ES256', ecdsa('sha256', 'prime256v1')],
  ['ES384', ecdsa('sha384', 'secp384r1')],
  ['ES512', ecdsa('sha512', 'secp521r1')],
])

export interface IdToken {
  readonly algorithm: string
  readonly keyId: string | undefined
  readonly claims: Readonly<Record<string, unknown>>
  readonly signed: string
  readonly signature: Buffer
}

/** Parses a token without verifying it, so the result is untrusted. Returns undefined for a malformed token. */
export function parseIdToken(token: string): IdToken | undefined {
  if (token.length > MAX_TOKEN) return undefined
  const parts = token.split('.')
  if (parts.length !== 3 || !parts.every((part) => /^[\w-]+$/.test(part))) return undefined
  const [header, claims] = [decoded(parts[0]!), decoded(parts[1]!)]
  if (header === undefined || claims === undefined || header['crit'] !== undefined) return undefined
  const { alg, kid } = header
  if (typeof alg !== 'string') return undefined
  return {
    algorithm: alg,
    keyId: typeof kid === 'string' && kid !== '' ? kid : undefined,
    claims,
    signed: `${parts[0]}.${parts[1]}`,
    signature: Buffer.from(parts[2]!, 'base64url'),
  }
}

function decoded(part: string): Record<string, unknown> | undefined {
  const claims = readRecord(Buffer.from(part, 'base64url'))
  // Upstream reads timestamps as doubles, regardless of their magnitude.
  for (const name of TIMES) if (isRawNumber(claims?.[name])) claims[name] = Number(claims[name].rawJSON)
  return claims
}

export interface PublicKey {
  readonly id: string | undefined
  /** The only algorithm that the key may be used with, if the key specifies one. */
  readonly algorithm: string | undefined
  readonly key: KeyObject
}

/** Reads a JSON Web Key Set. Keys that are not for signatures, or of unknown kinds, are left out. @throws Error */
export function readKeySet(text: string): PublicKey[] {
  const { keys } = parseUntrustedJson(text) as { keys?: unknown }
  if (!Array.isArray(keys)) throw new Error('the key set has no keys')
  const out: PublicKey[] = []
  for (const each of keys.slice(0, MAX_KEYS) as unknown[]) {
    if (typeof each !== 'object' || each === null) continue
    const { kty, use, kid, alg, n, e, crv, x, y } = each as Record<string, unknown>
    if (use !== undefined && use !== 'sig') continue
    // Import only the public parameters, so that private or symmetric key material in the set is never used.
    const jwk = kty === 'RSA' ? { kty, n, e } : kty === 'EC' ? { kty, crv, x, y } : undefined
    if (jwk === undefined) continue
    try {
      const key = createPublicKey({ key: jwk as Record<string, string>, format: 'jwk' })
      if (kty === 'RSA' && (key.asymmetricKeyDetails?.modulusLength ?? 0) > 16_384) continue
      out.push({
        id: typeof kid === 'string' ? kid : undefined,
        algorithm: typeof alg === 'string' ? alg : undefined,
        key,
      })
    } catch {
      // An unreadable key does not invalidate the other keys.
    }
  }
  return out
}

/** Whether one of the keys signed the token: the one that it names, or any if it names none. */
export function isSigned(token: IdToken, keys: readonly PublicKey[]): boolean {
  const algorithm = algorithms.get(token.algorithm)
  if (algorithm === undefined) return false
  return keys.some(({ id, algorithm: only, key }) => {
    if (token.keyId !== undefined && id !== token.keyId) return false
    if (only !== undefined && only !== token.algorithm) return false
    if (key.asymmetricKeyType !== algorithm.type) return false
    if (algorithm.curve !== undefined && key.asymmetricKeyDetails?.namedCurve !== algorithm.curve) return false
    return verify(algorithm.hash, Buffer.from(token.signed), algorithm.options(key), token.signature)
  })
}

/** Whether tokens with this algorithm can be checked at all. */
export function isKnownAlgorithm(name: string): boolean {
  return algorithms.has(name)
}
