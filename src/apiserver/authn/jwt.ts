/** JSON Web Tokens as service accounts use them: ES256 or RS256, compact form. */
import { createHash, createPublicKey, sign, verify, type KeyObject } from 'node:crypto'
import { parseJson } from '../../machinery/codec/json.ts'
import { isObject } from '../../machinery/json-value.ts'

/** Maximum token size in bytes. Real tokens have about 1 KiB. */
const MAX_TOKEN = 16 * 1024

/** A P-256 or RSA key pair, or a public key that only verifies. */
export interface TokenKey {
  /** base64url of the SHA-256 of the public key's DER form, as Kubernetes names keys. */
  readonly id: string
  readonly algorithm: 'ES256' | 'RS256'
  readonly publicKey: KeyObject
  readonly privateKey?: KeyObject
}

/** @throws TypeError when the key is neither RSA nor on P-256 */
export function tokenKey(key: KeyObject): TokenKey {
  const publicKey = key.type === 'public' ? key : createPublicKey(key)
  const algorithm = publicKey.asymmetricKeyType === 'rsa' ? 'RS256' : 'ES256'
  if (algorithm === 'ES256' && publicKey.asymmetricKeyDetails?.namedCurve !== 'prime256v1')
    throw new TypeError('not a P-256 key')
  const der = publicKey.export({ type: 'spki', format: 'der' })
  const id = createHash('sha256').update(der).digest('base64url')
  return key.type === 'private' ? { id, algorithm, publicKey, privateKey: key } : { id, algorithm, publicKey }
}

/** A private key that is read when it is first used: that takes a millisecond, and many clusters never see a token. */
export function createLazyKey(read: () => KeyObject): TokenKey {
  let key: TokenKey | undefined
  const known = (): TokenKey => (key ??= tokenKey(read()))
  return {
    get id() {
      return known().id
    },
    get algorithm() {
      return known().algorithm
    },
    get publicKey() {
      return known().publicKey
    },
    get privateKey() {
      return known().privateKey!
    },
  }
}

/** @throws TypeError without a private key */
export function signToken(key: TokenKey, claims: object): string {
  if (key.privateKey === undefined) throw new TypeError('cannot sign tokens without a private key')
  const text = `${encode({ alg: key.algorithm, kid: key.id })}.${encode(claims)}`
  const signature = sign('sha256', Buffer.from(text), { key: key.privateKey, dsaEncoding: 'ieee-p1363' })
  return `${text}.${signature.toString('base64url')}`
}

export interface ParsedToken {
  readonly algorithm: TokenKey['algorithm']
  readonly keyId: string | undefined
  readonly claims: Readonly<Record<string, unknown>>
  readonly signed: string
  readonly signature: Buffer
}

/** Parses a token without verifying it, so the result is untrusted. Returns undefined for a malformed token. */
export function parseToken(token: string): ParsedToken | undefined {
  if (token.length > MAX_TOKEN) return undefined
  const parts = token.split('.')
  if (parts.length !== 3) return undefined
  const header = decode(parts[0]!)
  const claims = decode(parts[1]!)
  const signature = bytes(parts[2]!)
  if (header === undefined || claims === undefined || signature === undefined) return undefined
  const { alg: algorithm, kid } = header
  if ((algorithm !== 'ES256' && algorithm !== 'RS256') || header['crit'] !== undefined) return undefined
  return {
    algorithm,
    keyId: typeof kid === 'string' && kid !== '' ? kid : undefined,
    claims,
    signed: `${parts[0]}.${parts[1]}`,
    signature,
  }
}

/** Whether one of the keys signed the token. A token that names a known key is checked only against that key. */
export function isSignedBy(token: ParsedToken, keys: readonly TokenKey[]): boolean {
  const named = keys.filter((key) => key.id === token.keyId)
  return (named.length > 0 ? named : keys).some(
    (key) =>
      key.algorithm === token.algorithm &&
      verify('sha256', Buffer.from(token.signed), { key: key.publicKey, dsaEncoding: 'ieee-p1363' }, token.signature),
  )
}

/** The JSON Web Key Set of `/openid/v1/jwks`. */
export function keySet(keys: readonly TokenKey[]): { keys: object[] } {
  return {
    keys: keys.map(({ id, algorithm, publicKey }) => {
      const { crv, x, y, n, e } = publicKey.export({ format: 'jwk' })
      if (algorithm === 'RS256') return { use: 'sig', kty: 'RSA', kid: id, alg: algorithm, n, e }
      return { use: 'sig', kty: 'EC', kid: id, crv, alg: 'ES256', x, y }
    }),
  }
}

/** `/.well-known/openid-configuration` */
export function issuerConfiguration(issuer: string, jwksUri: string, algorithm: TokenKey['algorithm']): object {
  return {
    issuer,
    jwks_uri: jwksUri,
    response_types_supported: ['id_token'],
    subject_types_supported: ['public'],
    id_token_signing_alg_values_supported: [algorithm],
  }
}

function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url')
}

function decode(part: string): Record<string, unknown> | undefined {
  const raw = bytes(part)
  return raw === undefined ? undefined : readRecord(raw)
}

/** Decodes a part of a token. Returns undefined unless it is an object. */
export function readRecord(raw: Buffer): Record<string, unknown> | undefined {
  try {
    const value: unknown = parseJson(raw.toString('utf8'))
    return isObject(value) ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}

/** Accepts only the canonical encoding, so that one token cannot be presented in two forms. */
function bytes(part: string): Buffer | undefined {
  const raw = Buffer.from(part, 'base64url')
  return raw.toString('base64url') === part ? raw : undefined
}
