/**
 * Generates P-256 key pairs in the encodings of certificates and key files. The encodings differ between keys only in
 * the numbers, and exporting those as a JWK is ten times faster than having OpenSSL encode the key.
 */
import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { pem } from './pem.ts'

export interface KeyPair {
  readonly privateKey: KeyObject
  /** SubjectPublicKeyInfo, DER. */
  readonly spki: Buffer
  /** PKCS #8, PEM. */
  readonly key: string
}

/** Before the point of the public key. */
const SPKI = Buffer.from('3059301306072a8648ce3d020106082a8648ce3d030107034200', 'hex')
/** Before the private number, and between it and the point. */
const PKCS8 = Buffer.from('308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420', 'hex')
const POINT = Buffer.from('a144034200', 'hex')
const UNCOMPRESSED = Buffer.from([4])

export function newKeyPair(): KeyPair {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const { x, y, d } = privateKey.export({ format: 'jwk' }) as { x: string; y: string; d: string }
  const point = [UNCOMPRESSED, Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url')]
  const der = Buffer.concat([PKCS8, Buffer.from(d, 'base64url'), POINT, ...point])
  return { privateKey, spki: Buffer.concat([SPKI, ...point]), key: pem(der, 'PRIVATE KEY') }
}
