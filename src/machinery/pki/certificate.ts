/** X.509 certificates (RFC 5280) with ECDSA P-256: a CA and what it signs. */
import { createPrivateKey, createPublicKey, hash, randomBytes, sign, type KeyObject } from 'node:crypto'
import { parseAddress } from '../ip.ts'
import {
  bitString,
  boolean,
  children,
  explicit,
  implicit,
  integer,
  octetString,
  oid,
  read,
  sequence,
  set,
  tags,
  time,
  utf8,
} from './der.ts'
import type { Read } from './der.ts'
import { newKeyPair, type KeyPair } from './key-pair.ts'
import { derOf, pem } from './pem.ts'

const OID = {
  commonName: '2.5.4.3',
  organization: '2.5.4.10',
  ecdsaWithSha256: '1.2.840.10045.4.3.2',
  basicConstraints: '2.5.29.19',
  keyUsage: '2.5.29.15',
  extendedKeyUsage: '2.5.29.37',
  subjectKeyIdentifier: '2.5.29.14',
  authorityKeyIdentifier: '2.5.29.35',
  subjectAltName: '2.5.29.17',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
} as const

const ALGORITHM = sequence(oid(OID.ecdsaWithSha256))
const ORGANIZATION = oid(OID.organization)
const COMMON_NAME = oid(OID.commonName)
const AUTHORITY_KEY = oid(OID.authorityKeyIdentifier)
const SUBJECT_KEY = oid(OID.subjectKeyIdentifier)
const DAY = 86_400_000

/** A certificate with its key, both as PEM. */
export interface Issued {
  readonly certificate: string
  readonly key: string
}

/** A CA: its certificate and its signing key. */
export interface Ca extends Issued {
  readonly name: Buffer
  readonly keyId: Buffer
  readonly signer: KeyObject
}

export interface Validity {
  /** Milliseconds since the epoch. The certificate is valid from a minute before, for clocks that lag. */
  readonly now: number
  /** @default 3650 */
  readonly days?: number
}

/** The subject of a certificate. */
export interface Subject {
  /** The user name, for clients. */
  readonly commonName: string
  /** The groups, for clients. */
  readonly organizations?: readonly string[]
}

export interface Leaf extends Subject, Validity {
  readonly usage: 'server' | 'client'
  readonly dns?: readonly string[]
  /** IPv4 or IPv6 addresses as text. */
  readonly ips?: readonly string[]
}

/** Creates a CA. */
export function createCa(subject: Subject & Validity): Ca {
  return authority(nameOf(subject), newKeyPair(), subject)
}

/**
 * Renews a CA's certificate with the same key. Issued certificates stay valid, and clients that trust the old
 * certificate accept the new one.
 */
export function renewCa(texts: Issued, validity: Validity): Ca {
  const { name, signer } = loadCa(texts)
  const spki = createPublicKey(signer).export({ type: 'spki', format: 'der' })
  return authority(name, { privateKey: signer, spki, key: texts.key }, validity)
}

const AUTHORITY = [
  extension(OID.basicConstraints, true, sequence(boolean(true))),
  // digitalSignature, keyCertSign, cRLSign
  extension(OID.keyUsage, true, bitString(Buffer.from([0x86]), 1)),
]

function authority(name: Buffer, { privateKey, spki, key }: KeyPair, validity: Validity): Ca {
  const keyId = keyIdOf(spki)
  const der = signCertificate(privateKey, {
    issuer: name,
    subject: name,
    spki,
    ...periodOf(validity),
    extensions: [...AUTHORITY, extension(SUBJECT_KEY, false, octetString(keyId))],
  })
  return { certificate: pem(der), key, name, keyId, signer: privateKey }
}

/** Loads a CA from PEM. @throws Error if the PEM is invalid */
export function loadCa(texts: Issued): Ca {
  const signer = createPrivateKey(texts.key)
  const { subject, spki } = tbsOf(derOf(texts.certificate))
  return { ...texts, name: subject, keyId: keyIdOf(spki), signer }
}

/** Generates a key and issues a certificate for it. */
export function issueCertificate(ca: Ca, leaf: Leaf): Issued {
  const { spki, key } = newKeyPair()
  return { certificate: pem(signLeaf(ca, leaf, spki)), key }
}

/** Issues a certificate for the key of an earlier one. */
export function reissueCertificate(ca: Ca, leaf: Leaf, { key }: Issued): Issued {
  const spki = createPublicKey(key).export({ type: 'spki', format: 'der' })
  return { certificate: pem(signLeaf(ca, leaf, spki)), key }
}

const usesOf = (purpose: string): readonly Buffer[] => [
  // digitalSignature
  extension(OID.keyUsage, true, bitString(Buffer.from([0x80]), 7)),
  extension(OID.extendedKeyUsage, false, sequence(oid(purpose))),
  extension(OID.basicConstraints, true, sequence()),
]
const USES = { server: usesOf(OID.serverAuth), client: usesOf(OID.clientAuth) } as const

function signLeaf(ca: Ca, leaf: Leaf, spki: Buffer): Buffer {
  const extensions = [
    ...USES[leaf.usage],
    extension(AUTHORITY_KEY, false, sequence(implicit(0, ca.keyId))),
    extension(SUBJECT_KEY, false, octetString(keyIdOf(spki))),
  ]
  const names = [
    ...(leaf.dns ?? []).map((d) => implicit(2, dnsBytes(d))),
    ...(leaf.ips ?? []).map((ip) => implicit(7, addressBytes(ip))),
  ]
  if (names.length > 0) extensions.push(extension(OID.subjectAltName, false, sequence(...names)))
  return signCertificate(ca.signer, { issuer: ca.name, subject: nameOf(leaf), spki, ...periodOf(leaf), extensions })
}

/** The to-be-signed certificate as DER. */
export interface Tbs {
  readonly issuer: Buffer
  readonly subject: Buffer
  readonly spki: Buffer
  /** Milliseconds since the epoch. */
  readonly notBefore: number
  readonly notAfter: number
  readonly extensions: readonly Buffer[]
}

/** Backdated by a day, so that setting a clock back does not invalidate issued certificates. */
function periodOf({ now, days = 3650 }: Validity): Pick<Tbs, 'notBefore' | 'notAfter'> {
  return { notBefore: now - DAY, notAfter: now + days * DAY }
}

/** The most recently computed value, which certificates issued in the same second share. */
let validity: { readonly from: number; readonly to: number; readonly der: Buffer } | undefined

/** In whole seconds, as certificates count. */
function validityOf({ notBefore, notAfter }: Tbs): Buffer {
  const [from, to] = [Math.floor(notBefore / 1000), Math.floor(notAfter / 1000)]
  if (validity?.from !== from || validity.to !== to)
    validity = { from, to, der: sequence(time(notBefore), time(notAfter)) }
  return validity.der
}

/** The certificate as DER. */
export function signCertificate(key: KeyObject, tbs: Tbs): Buffer {
  const serial = randomBytes(16)
  serial[0]! &= 0x7f
  serial[0]! |= 0x40
  const body = sequence(
    explicit(0, integer(Buffer.from([2]))),
    integer(serial),
    ALGORITHM,
    tbs.issuer,
    validityOf(tbs),
    tbs.subject,
    tbs.spki,
    explicit(3, sequence(...tbs.extensions)),
  )
  return sequence(body, ALGORITHM, bitString(sign('sha256', body, key)))
}

function nameOf(subject: Subject): Buffer {
  const attribute = (type: Buffer, value: string) => set(sequence(type, utf8(value)))
  return sequence(
    ...(subject.organizations ?? []).map((o) => attribute(ORGANIZATION, o)),
    attribute(COMMON_NAME, subject.commonName),
  )
}

/**
 * Encodes a certificate extension.
 *
 * @param id the OID, dotted or as DER
 */
export function extension(id: string | Buffer, critical: boolean, value: Buffer): Buffer {
  const type = typeof id === 'string' ? oid(id) : id
  return critical ? sequence(type, boolean(true), octetString(value)) : sequence(type, octetString(value))
}

/** The identifier of a public key. */
export function keyIdOf(spki: Buffer): Buffer {
  const key = children(read(spki, 0).content)[1]!.content.subarray(1)
  return hash('sha1', key, 'buffer')
}

/** Four or sixteen bytes. @throws RangeError for an invalid IP address */
function addressBytes(ip: string): Buffer {
  const address = parseAddress(ip)
  if (address === undefined) throw new RangeError(`not an IP address: ${JSON.stringify(ip)}`)
  return Buffer.from(address.bytes)
}

/** @throws RangeError when the text cannot be encoded in a certificate */
function dnsBytes(name: string): Buffer {
  if (!/^[!-~]+$/.test(name)) throw new RangeError(`not a DNS name: ${JSON.stringify(name)}`)
  return Buffer.from(name, 'ascii')
}

function tbsOf(der: Buffer): { readonly subject: Buffer; readonly spki: Buffer } {
  const fields = children(read(read(der, 0).content, 0).content)
  const skip = fields[0]!.tag === 0xa0 ? 1 : 0
  const again = (field: { tag: number; content: Buffer }) =>
    field.tag === 0x30 ? sequence(field.content) : field.content
  return { subject: again(fields[skip + 4]!), spki: again(fields[skip + 5]!) }
}

/**
 * A certificate's validity period in milliseconds since the epoch. Reading it through OpenSSL takes a hundred times as
 * long.
 */
export function periodIn(der: Buffer): Pick<Tbs, 'notBefore' | 'notAfter'> {
  const fields = children(read(read(der, 0).content, 0).content)
  const skip = fields[0]!.tag === 0xa0 ? 1 : 0
  const [from, to] = children(fields[skip + 3]!.content)
  return { notBefore: timeOf(from!), notAfter: timeOf(to!) }
}

/** NaN for a form that RFC 5280 does not have. */
function timeOf({ tag, content }: Read): number {
  const text = content.toString('latin1')
  // Two-digit years start at 1950 (RFC 5280 §4.1.2.5.1).
  const full = tag === tags.utcTime ? `${text < '50' ? '20' : '19'}${text}` : text
  return Date.parse(full.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z'))
}

/**
 * Reads a certificate's subject from its DER, so that attributes stay separate regardless of their content. The last
 * common name wins, as in Go's crypto/x509.
 *
 * @throws RangeError for an invalid certificate, or a name in an encoding that could hide another name
 */
export function subjectOf(der: Buffer): {
  readonly commonName: string
  readonly organizations: readonly string[]
  /** Kubernetes' own attribute 1.3.6.1.4.1.57683.2; '' if there is none. */
  readonly uid: string
} {
  let commonName = ''
  const organizations: string[] = []
  const uids: string[] = []
  for (const relative of children(read(tbsOf(der).subject, 0).content)) {
    for (const attribute of children(relative.content)) {
      const [type, value] = children(attribute.content)
      if (type === undefined || value === undefined) continue
      const id = type.content.toString('hex')
      if (id === '550403') commonName = textOf(value)
      else if (id === '55040a') organizations.push(textOf(value))
      else if (id === UID_ATTRIBUTE) uids.push(textOf(value))
    }
  }
  if (uids.length > 1) throw new RangeError(`expected 1 UID, but found multiple: ${uids.join(', ')}`)
  if (uids[0] === '') throw new RangeError('UID cannot be an empty string')
  return { commonName, organizations, uid: uids[0] ?? '' }
}

const UID_ATTRIBUTE = '2b0601040183c25302'

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** A directory string: UTF8String, PrintableString or IA5String. Invalid UTF-8 is rejected. */
function textOf({ tag, content }: Read): string {
  if (tag !== tags.utf8 && tag !== tags.printable && tag !== 0x16) {
    throw new RangeError('the subject has a string of an unknown type')
  }
  try {
    return strict.decode(content)
  } catch (error) {
    throw new RangeError('the subject is not valid UTF-8', { cause: error })
  }
}
