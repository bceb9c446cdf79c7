/** Validates a connection URL and decides how its server is verified. No message contains the password. */
import { isIP } from 'node:net'
import { unescape } from 'node:querystring'
import type { ConnectionOptions } from 'node:tls'
import { findUnsupportedParameter, readTlsParameters, selectDriverParameters } from './parameters.ts'

export class DatabaseUrlError extends Error {}

export interface DatabaseServer {
  /** A host name, an IP address, or the directory of a Unix socket. */
  readonly host: string
  readonly port: number | undefined
  /** The IP address to connect to. `host` is then only the name in the certificate. */
  readonly address: string | undefined
}

export interface DatabaseTarget {
  readonly servers: readonly DatabaseServer[]
  /** A URL without servers, and without the parameters that the driver would misread. */
  readonly url: string
  /** `host:port/database`, for messages. */
  readonly label: string
  readonly passwordFile: string | undefined
  readonly tls: ConnectionOptions | 'prefer' | false
  /** Whether a connection leaves this machine without a verified certificate. */
  readonly isUnverified: boolean
}

/** As in libpq, the credentials may contain `?` and `#`, and the value of a parameter may contain `@`. */
const URL_PATTERN = /^postgres(?:ql)?:\/\/(?:([^/]*)@)?([^/?#@]*)(\/[^?@]*)?(?:\?(\w+=.*)?)?$/
const HOST_PATTERN = /^(?:\[([0-9a-fA-F:.]+)\]|([\w.%-]*))(?::(\d{0,5}))?$/
const PLAINTEXT_MODES = ['disable', 'allow', 'prefer']
const SSL_MODES = [...PLAINTEXT_MODES, 'require', 'verify-ca', 'verify-full']

/**
 * `sslmode` has libpq's meaning, but its default is `verify-full` unless the server is on this machine.
 *
 * @param ca PEM certificates to trust instead of the system's
 * @throws DatabaseUrlError, or the error of a revocation list that cannot be read
 */
export function parseDatabaseUrl(text: string, ca?: string): DatabaseTarget {
  // A Secret that was created from a file often ends with a newline.
  const [, credentials = '', authority, path = '', search = ''] = URL_PATTERN.exec(text.trim()) ?? []
  if (authority === undefined || !authority.split(',').every((host) => HOST_PATTERN.test(host)))
    throw new DatabaseUrlError(
      'the database URL must have the form postgres://USER:PASSWORD@HOST:PORT/DATABASE, with special characters in the password percent-encoded',
    )
  const query = parseQuery(search)
  const unsupported = findUnsupportedParameter(query)
  if (unsupported !== undefined) throw new DatabaseUrlError(unsupported)
  const hosts = query.get('host') || authority
  const servers = listServers(authority, query)
  const isLocal = servers.every(({ host, address }) => isLocalHost(address ?? host))
  const hasCa = Boolean(ca) || Boolean(query.get('sslrootcert'))
  const wantsTls =
    !isLocal || hasCa || query.has('sslcert') || query.get('ssl') === 'true' || query.get('requiressl') === '1'
  const mode = query.get('sslmode') ?? (wantsTls ? 'verify-full' : 'disable')
  checkSslMode(mode, query, hasCa)
  const verifies = mode.startsWith('verify-') || (mode === 'require' && hasCa)
  const common = readTlsParameters(query)
  const verified: ConnectionOptions = {
    ...common,
    ...(ca && { ca }),
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
    rejectUnauthorized: true,
  }
  // The driver cannot fall back to plain text once it has a client certificate.
  const needsTls = mode === 'require' || query.has('sslcert')
  const unverified = mode !== 'disable' && (needsTls ? { ...common, rejectUnauthorized: false } : 'prefer')
  const location = `${credentials}@${path}`.replaceAll(/[?#]/g, encodeURIComponent)
  return {
    servers,
    url: `postgres://${location}?${selectDriverParameters(query).toString()}`,
    label: (servers[0]!.host === servers[0]!.address ? query.get('hostaddr')! : hosts) + path,
    passwordFile: query.get('passfile'),
    tls: verifies ? verified : unverified,
    isUnverified: !verifies && !isLocal,
  }
}

/** The last of repeated parameters applies. `+` stands for a space only in `options`, where other clients write it. */
function parseQuery(search: string): Map<string, string> {
  const pairs = search.split('&').map((pair) => (pair.startsWith('options=') ? pair : pair.replaceAll('+', '%2B')))
  return new Map(new URLSearchParams(pairs.join('&')))
}

/** The parameters `host` and `port` each override their part of the authority. */
function listServers(authority: string, query: ReadonlyMap<string, string>): DatabaseServer[] {
  const split = (list: string | undefined): string[] | undefined => (list ? list.split(',') : undefined)
  const parse = (text: string): { host: string; port: string | undefined } => {
    const [, bracketed, name = text, port] = HOST_PATTERN.exec(text) ?? []
    return { host: bracketed ?? unescape(name), port }
  }
  const written = authority.split(',').map(parse)
  const hosts = split(query.get('host'))?.map(parse) ?? written
  const addresses = split(query.get('hostaddr'))
  const ports = split(query.get('port')) ?? (hosts.some(({ port }) => port) ? hosts : written).map(({ port }) => port)
  const { length } = addresses ?? hosts
  if ((hosts.length !== length && hosts.some(({ host }) => host)) || (ports.length !== length && ports.length > 1))
    throw new DatabaseUrlError('host, hostaddr and port in the database URL must have one entry for each server')
  return Array.from({ length }, (_, i) => {
    const address = addresses?.[i] || undefined
    const host = hosts[i]?.host || address
    const port = ports[ports.length === 1 ? 0 : i]
    if (host === undefined)
      throw new DatabaseUrlError('the database URL has no host; for a Unix socket, add ?host=DIRECTORY')
    if (port && !(Number(port) >= 1 && Number(port) <= 65_535))
      throw new DatabaseUrlError('a port in the database URL must be a number from 1 to 65535')
    return { host, address, port: port ? Number(port) : undefined }
  })
}

/** Anyone can get a certificate from a public CA, so such a certificate proves nothing without its host name. */
function checkSslMode(mode: string, query: ReadonlyMap<string, string>, hasCa: boolean): void {
  if (!SSL_MODES.includes(mode))
    throw new DatabaseUrlError(`sslmode in the database URL must be one of ${SSL_MODES.join(', ')}`)
  const reject = (problem: string): Error => new DatabaseUrlError(`sslmode=${mode} in the database URL ${problem}`)
  if (query.get('sslrootcert') === 'system' && mode !== 'verify-full')
    throw reject("does not check the server's host name, which sslrootcert=system needs; use sslmode=verify-full")
  if (mode === 'verify-ca' && !hasCa)
    throw reject(
      "would accept any certificate of a public CA; use sslmode=verify-full, or set the server's CA with sslrootcert=FILE, TENANTRY_DATABASE_CA or the key ca.crt of the Secret",
    )
  if (query.get('sslnegotiation') === 'direct' && PLAINTEXT_MODES.includes(mode))
    throw reject('allows a connection without TLS, which sslnegotiation=direct excludes; use sslmode=verify-full')
}

/** A loopback address, or the directory of a Unix socket. */
function isLocalHost(host: string): boolean {
  return isIP(host) === 4 ? host.startsWith('127.') : host === '::1' || host === 'localhost' || host.startsWith('/')
}
