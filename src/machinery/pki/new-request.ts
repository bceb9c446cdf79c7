/** Builds certificate signing requests. */
import { generateKeyPair, generateKeyPairSync, sign, type KeyObject, createPublicKey } from 'node:crypto'
import { parseAddress } from '../ip.ts'
import { extension } from './certificate.ts'
import { pem } from './pem.ts'
import { bitString, element, implicit, integer, oid, sequence, set, tags, utf8 } from './der.ts'

/** How a key signs: the algorithm as requests name it, and the hash as node calls it. */
interface Signing {
  readonly algorithm: Buffer
  readonly hash: string | null
}

const NULL = element(tags.null)
const signing = (id: string, hash: string | null, ...parameters: Buffer[]): Signing => ({
  algorithm: sequence(oid(id), ...parameters),
  hash,
})
const ECDSA = {
  prime256v1: signing('1.2.840.10045.4.3.2', 'sha256'),
  secp384r1: signing('1.2.840.10045.4.3.3', 'sha384'),
  secp521r1: signing('1.2.840.10045.4.3.4', 'sha512'),
}
const RSA = signing('1.2.840.113549.1.1.11', 'sha256', NULL)
const ED25519 = signing('1.3.101.112', null)

/** Asynchronous, because generating a key may take a second. */
const generate = generateKeyPair as (
  type: string,
  options: object,
  done: (error: Error | null, publicKey: KeyObject, privateKey: KeyObject) => void,
) => void

/** Key types as PodCertificateRequests call them. */
const KEYS: Readonly<Record<string, readonly [type: string, options: object]>> = {
  RSA3072: ['rsa', { modulusLength: 3072 }],
  RSA4096: ['rsa', { modulusLength: 4096 }],
  ECDSAP256: ['ec', { namedCurve: 'P-256' }],
  ECDSAP384: ['ec', { namedCurve: 'P-384' }],
  ECDSAP521: ['ec', { namedCurve: 'P-521' }],
  ED25519: ['ed25519', {}],
}

/** A new private key. @throws RangeError when there is no such type */
export function newKey(type: string): Promise<KeyObject> {
  const known = Object.hasOwn(KEYS, type) ? KEYS[type] : undefined
  return new Promise((resolve, reject) => {
    if (known === undefined) throw new RangeError(`there is no key type ${JSON.stringify(type)}`)
    generate(...known, (error, _, key) => (error === null ? resolve(key) : reject(error)))
  })
}

/** A minimal request in DER that only proves possession of the key. */
export function stubRequest(key: KeyObject): Buffer {
  return signedRequest(key, sequence(), [])
}

function signedRequest(key: KeyObject, subject: Buffer, attributes: readonly Buffer[]): Buffer {
  const { algorithm, hash } = signingOf(key)
  const spki = createPublicKey(key).export({ type: 'spki', format: 'der' })
  const info = sequence(integer(Buffer.from([0])), subject, spki, element(0xa0, ...attributes))
  return sequence(info, algorithm, bitString(sign(hash, info, key)))
}

function signingOf({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): Signing {
  if (asymmetricKeyType === 'ed25519') return ED25519
  if (asymmetricKeyType === 'rsa') return RSA
  return ECDSA[asymmetricKeyDetails!.namedCurve as keyof typeof ECDSA]
}

/** A request as PEM, and its key. */
export function requestOf(subject: {
  readonly commonName: string
  readonly organizations?: readonly string[]
  readonly dns?: readonly string[]
  readonly ips?: readonly string[]
}): { readonly request: string; readonly key: string } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const attribute = (type: string, value: string): Buffer => set(sequence(oid(type), utf8(value)))
  const names = [
    ...(subject.dns ?? []).map((name) => implicit(2, Buffer.from(name))),
    ...(subject.ips ?? []).map((ip) => implicit(7, Buffer.from(parseAddress(ip)!.bytes))),
  ]
  const wanted = sequence(
    oid('1.2.840.113549.1.9.14'),
    set(sequence(extension('2.5.29.17', false, sequence(...names)))),
  )
  const offenderText = sequence(
    ...(subject.organizations ?? []).map((name) => attribute('2.5.4.10', name)),
    attribute('2.5.4.3', subject.commonName),
  )
  const der = signedRequest(privateKey, offenderText, names.length === 0 ? [] : [wanted])
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }) as string
  return { request: pem(der, 'CERTIFICATE REQUEST'), key }
}
