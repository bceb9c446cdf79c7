/**
 * A cluster's identity: its CAs, keys and port. It is stored in the cluster's keyspace, under a key that the API cannot
 * reach, so that it moves with the keyspace.
 */
import { createPrivateKey, generateKeyPair, randomBytes, X509Certificate, type KeyObject } from 'node:crypto'
import { promisify } from 'node:util'
import { FRONT_PROXY_NAME } from '../../apiserver/authn/front-proxy.ts'
import { tokenKey, type TokenKey } from '../../apiserver/authn/jwt.ts'
import {
  createCa,
  issueCertificate,
  loadCa,
  periodIn,
  reissueCertificate,
  renewCa,
  subjectOf,
  type Ca,
  type Issued,
  type Leaf,
} from '../../machinery/pki/certificate.ts'
import { newKeyPair } from '../../machinery/pki/key-pair.ts'
import { derOf } from '../../machinery/pki/pem.ts'
import { ownBytes } from '../../store/bytes.ts'
import type { Range, Write } from '../../store/contract.ts'
import { parseJson } from '../../machinery/codec/json.ts'

export const IDENTITY_KEY = 'tenantry.internal/identity//cluster'

/** The stored format. Certificates and keys are PEM. */
export interface ClusterIdentity {
  readonly ca: Issued
  readonly server: Issued & { readonly addresses: readonly string[] }
  readonly admin: Issued
  /** The admin certificate that the last renewal replaced. Its tokens stay valid for as long as it does. */
  readonly previousAdmin?: Issued
  /** A separate CA for authenticating proxies. */
  readonly frontProxy: { readonly ca: Issued }
  /** Signs service account tokens. PKCS #8 PEM of a P-256 key. */
  readonly serviceAccountKey: string
  /** Signs the tokens of a configured issuer. PKCS #8 PEM of an RSA key, which is created when an issuer is first set. */
  readonly issuerKey?: string
  /** Absent until the admin certificate is rotated for the first time. */
  readonly rotation?: Rotation
  /** The port on which the cluster last listened, or 0. */
  readonly port: number
}

interface Rotation {
  /** The value that requested the rotation. */
  readonly version: string
  /** A random group that the admin certificates name since then. Renewed certificates keep it. */
  readonly group: string
}

export const ADMIN_NAME = 'kubernetes-admin'
export const ADMIN_GROUP = 'system:masters'

/** The part that is created before the first use: enough for the admin kubeconfig. The first use creates the rest. */
export type NewIdentity = Pick<ClusterIdentity, 'ca' | 'admin' | 'previousAdmin' | 'issuerKey' | 'rotation' | 'port'>

export interface IdentityOptions {
  /** The cluster's name in certificates. */
  readonly name: string
  /** Addresses that clients dial. */
  readonly addresses: readonly string[]
  /** Milliseconds since the epoch. */
  readonly now: number
}

/** How long before its expiry a CA is renewed, with all its certificates. This leaves time to fetch new kubeconfigs. */
const RENEW_BEFORE_MS = 2 * 365 * 24 * 3_600_000

/**
 * Reads or creates the identity of a keyspace. The serving certificate is reissued if it lacks one of the addresses.
 * Certificates that expire within two years, or are not valid yet, are renewed with the same CA keys, so existing
 * kubeconfigs work until they expire.
 */
export function readIdentity(
  range: Range,
  options: IdentityOptions,
): { readonly identity: ClusterIdentity; readonly changed: boolean } {
  const entry = range.latest(IDENTITY_KEY)
  const stored: Stored = entry === undefined ? create(options) : (parseJson(entry.bytes.toString('utf8')) as Stored)
  const whole = complete(stored, options)
  if (isRenewalDue(stored, options.now)) return { identity: renewIdentity(whole, options), changed: true }
  const identity = withNames(whole, options)
  return { identity, changed: stored.frontProxy === undefined || identity.server !== stored.server }
}

type Stored = NewIdentity & Partial<ClusterIdentity>

/** Creates the parts that a stored identity may lack. */
function complete(stored: Stored, options: IdentityOptions): ClusterIdentity {
  return {
    ...stored,
    frontProxy: stored.frontProxy ?? frontProxy(options),
    server: stored.server ?? issueServerCertificate(loadCa(stored.ca), options),
    serviceAccountKey: stored.serviceAccountKey ?? newKeyPair().key,
  }
}

/** Decodes the value of IDENTITY_KEY for a cluster that does not run. Parts that it lacks are created and not stored. */
export function decodeIdentity(bytes: Buffer, options: IdentityOptions): ClusterIdentity {
  return complete(parseJson(bytes.toString('utf8')) as Stored, options)
}

/**
 * Reads or creates the partial identity of an unused cluster. Returns undefined if the cluster was used or needs a
 * renewal.
 */
export function readNewIdentity(
  range: Range,
  options: IdentityOptions,
): { readonly identity: NewIdentity; readonly changed: boolean } | undefined {
  const entry = range.latest(IDENTITY_KEY)
  if (entry === undefined) return range.revision > 1 ? undefined : { identity: create(options), changed: true }
  const identity = parseJson(entry.bytes.toString('utf8')) as Stored
  return identity.server !== undefined || isRenewalDue(identity, options.now) ? undefined : { identity, changed: false }
}

/** The time in which the certificates need no renewal, in milliseconds since the epoch. */
export interface UsablePeriod {
  /** In the future if a clock that was far ahead has issued one of the certificates. */
  readonly start: number
  readonly end: number
}

/** The CA is the oldest certificate, and expires first. */
export function getUsablePeriod({ ca, admin, server, frontProxy: proxy }: Stored): UsablePeriod {
  const issued = [ca, admin, server, proxy?.ca].filter((one) => one !== undefined)
  const periods = issued.map(({ certificate }) => periodIn(derOf(certificate)))
  return { start: Math.max(...periods.map(({ notBefore }) => notBefore)), end: periods[0]!.notAfter - RENEW_BEFORE_MS }
}

export function isRenewalDue(identity: Stored, now: number): boolean {
  const { start, end } = getUsablePeriod(identity)
  return now < start || end <= now
}

/**
 * Reissues all certificates with a new validity period. The CA keys and the service account key stay, so a client that
 * has the previous CA certificate trusts the new certificates until that one expires.
 */
export function renewIdentity(identity: ClusterIdentity, options: IdentityOptions): ClusterIdentity {
  const ca = renewCa(identity.ca, options)
  const proxies = renewCa(identity.frontProxy.ca, options)
  const leaf = describeAdmin(options, identity.rotation)
  // After a correction of the clock, a third key would displace the one from before the error, and end its tokens.
  const admins =
    options.now < getUsablePeriod(identity).start
      ? { admin: reissueCertificate(ca, leaf, identity.admin) }
      : { admin: issueCertificate(ca, leaf), previousAdmin: identity.admin }
  return {
    ...identity,
    ca: { certificate: ca.certificate, key: ca.key },
    server: issueServerCertificate(ca, options),
    ...admins,
    frontProxy: { ca: { certificate: proxies.certificate, key: proxies.key } },
  }
}

/** Replaces the admin certificate and revokes the earlier ones, unless the identity already has this version. */
export function rotateAdmin(identity: NewIdentity, version: string | undefined, now: number): NewIdentity {
  if (version === undefined || version === identity.rotation?.version) return identity
  const rotation = { version, group: `tenantry:credentials:${randomBytes(8).toString('hex')}` }
  return { ...identity, rotation, admin: issueCertificate(loadCa(identity.ca), describeAdmin({ now }, rotation)) }
}

/** Whether a client certificate with these groups is an admin certificate from before the last rotation. */
export function isRevoked({ rotation }: NewIdentity, groups: readonly string[]): boolean {
  return rotation !== undefined && groups.includes(ADMIN_GROUP) && !groups.includes(rotation.group)
}

/** Returns the private keys of the admin certificates that are neither revoked nor expired. */
export function listAdminKeys(identity: NewIdentity, now: number): string[] {
  const { admin, previousAdmin } = identity
  if (previousAdmin === undefined) return [admin.key]
  const der = derOf(previousAdmin.certificate)
  const isValid = now <= periodIn(der).notAfter && !isRevoked(identity, subjectOf(der).organizations)
  return isValid ? [admin.key, previousAdmin.key] : [admin.key]
}

/** Validates the identity in a backup. @throws Error if a cluster cannot start with it */
export function checkIdentity(value: unknown): void {
  const {
    ca,
    server,
    admin,
    previousAdmin,
    frontProxy: proxy,
    serviceAccountKey: key,
    issuerKey,
    port,
  } = value as Stored
  loadCa(ca)
  if (proxy !== undefined) loadCa(proxy.ca)
  if (key !== undefined) createPrivateKey(key)
  if (issuerKey !== undefined) loadIssuerKey(issuerKey)
  for (const issued of [admin, ...[server, previousAdmin].filter((one) => one !== undefined)]) {
    createPrivateKey(issued.key)
    if (!new X509Certificate(issued.certificate).verify(new X509Certificate(ca.certificate).publicKey))
      throw new Error('a certificate is not signed by the cluster CA')
  }
  if (!Number.isInteger(port) || (server !== undefined && !Array.isArray(server.addresses)))
    throw new Error('addresses or port are missing')
}

/** Returns an identity whose serving certificate is valid for all the addresses. */
export function withNames(identity: ClusterIdentity, options: IdentityOptions): ClusterIdentity {
  if (options.addresses.every((a) => identity.server.addresses.includes(a))) return identity
  return { ...identity, server: issueServerCertificate(loadCa(identity.ca), options) }
}

function frontProxy({ name, now }: IdentityOptions): ClusterIdentity['frontProxy'] {
  const ca = createCa({ commonName: `${name}-front-proxy-ca`, now })
  return { ca: { certificate: ca.certificate, key: ca.key } }
}

function describeAdmin({ now }: Pick<IdentityOptions, 'now'>, rotation?: Rotation): Leaf {
  return {
    commonName: ADMIN_NAME,
    organizations: rotation === undefined ? [ADMIN_GROUP] : [ADMIN_GROUP, rotation.group],
    usage: 'client',
    now,
  }
}

/** The API server's client certificates. Each process issues them on first use. */
export interface ApiServerClientCertificates {
  /** For aggregated servers. */
  readonly frontProxy: Issued
  /** For kubelets. */
  readonly kubelets: Issued
  /** Discards the certificates, so that the next use issues new ones. */
  renew(): void
}

export function createClientCertificates(
  { ca, frontProxy: proxy }: ClusterIdentity,
  now: () => number,
): ApiServerClientCertificates {
  const frontProxy = new LazyCertificate(() =>
    issueCertificate(loadCa(proxy.ca), { commonName: FRONT_PROXY_NAME, usage: 'client', now: now() }),
  )
  // kubeadm uses the same name.
  const kubelets = new LazyCertificate(() =>
    issueCertificate(loadCa(ca), {
      commonName: 'kube-apiserver-kubelet-client',
      organizations: ['system:masters'],
      usage: 'client',
      now: now(),
    }),
  )
  return {
    frontProxy,
    kubelets,
    renew() {
      frontProxy.reset()
      kubelets.reset()
    },
  }
}

class LazyCertificate implements Issued {
  readonly #issue: () => Issued
  #issued: Issued | undefined

  constructor(issue: () => Issued) {
    this.#issue = issue
  }

  get certificate(): string {
    return (this.#issued ??= this.#issue()).certificate
  }

  get key(): string {
    return (this.#issued ??= this.#issue()).key
  }

  reset(): void {
    this.#issued = undefined
  }
}

/** Writes the identity and `more` in one transaction. */
export async function writeIdentity(range: Range, identity: NewIdentity, more: readonly Write[] = []): Promise<void> {
  const bytes = ownBytes(JSON.stringify(identity))
  await range.write([{ type: 'put', key: IDENTITY_KEY, encode: () => ({ bytes }) }, ...more])
}

function create(options: IdentityOptions): NewIdentity {
  const ca = createCa({ commonName: `${options.name}-ca`, now: options.now })
  return {
    ca: { certificate: ca.certificate, key: ca.key },
    admin: issueCertificate(ca, describeAdmin(options)),
    port: 0,
  }
}

const DEFAULT_DNS_NAMES = [
  'localhost',
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
]

function issueServerCertificate(ca: Ca, { addresses, now }: IdentityOptions): ClusterIdentity['server'] {
  const ips = addresses.filter((a) => /^[\d.]+$|:/.test(a))
  const dns = [...DEFAULT_DNS_NAMES, ...addresses.filter((a) => !ips.includes(a))]
  return { ...issueCertificate(ca, { commonName: 'kube-apiserver', usage: 'server', dns, ips, now }), addresses }
}

/** Runs in the thread pool, because it takes a tenth of a second. */
export async function createIssuerKey(): Promise<string> {
  const { privateKey } = await promisify(generateKeyPair)('rsa', { modulusLength: 2048 })
  return privateKey.export({ type: 'pkcs8', format: 'pem' })
}

export const loadIssuerKey = (pem: string): TokenKey => tokenKey(createPrivateKey(pem))

/** The key that signs service account tokens. */
export function loadServiceAccountKey(identity: ClusterIdentity): KeyObject {
  return createPrivateKey(identity.serviceAccountKey)
}
