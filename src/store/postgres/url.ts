/** Validates a connection URL and decides how its server is verified. No message contains the password. */
import { isIP } from 'node:net'
import type { ConnectionOptions } from 'node:tls'

export class DatabaseUrlError extends Error {}

export interface DatabaseTarget {
  readonly url: string
  /** `host:port/database`, for messages. */
  readonly label: string
  readonly hasSeveralHosts: boolean
  readonly tls: ConnectionOptions | 'prefer' | false
  /** Whether a connection leaves this machine without a verified certificate. */
  readonly isUnverified: boolean
}

const URL_PATTERN = /^postgres(?:ql)?:\/\/(?:[^/?#]*@)?([^/?#@]*)(\/[^?#@]*)?(?:\?([^#@]*))?$/
const HOST_PATTERN = /^(?:\[([0-9a-fA-F:.]+)\]|([\w.%-]*))(?::\d{1,5})?$/
const PLAINTEXT_MODES = ['disable', 'allow', 'prefer']
const SSL_MODES = [...PLAINTEXT_MODES, 'require', 'verify-ca', 'verify-full']

/**
 * `sslmode` has libpq's meaning, but its default is `verify-full` unless the server is on this machine.
 *
 * @param ca PEM certificates to trust instead of the system's
 * @throws DatabaseUrlError
 */
export function parseDatabaseUrl(text: string, ca?: string): DatabaseTarget {
  // A Secret that was created from a file often ends with a newline.
  const url = text.trim()
  const [, authority, path = '', search = ''] = URL_PATTERN.exec(url) ?? []
  const hosts = authority?.split(',').map((host) => HOST_PATTERN.exec(host))
  if (hosts === undefined || hosts.includes(null))
    throw new DatabaseUrlError(
      'the database URL must have the form postgres://USER:PASSWORD@HOST:PORT/DATABASE, with special characters in the password percent-encoded',
    )
  // The last of repeated parameters applies, in libpq and in the driver.
  const query = new Map(new URLSearchParams(search))
  const names = query.get('host')?.split(',') ?? hosts.map((host) => host![1] ?? host![2]!)
  if (names.includes('')) throw new DatabaseUrlError('the database URL has no host')
  const isLocal = names.every(isLocalHost)
  const hasCa = Boolean(ca) || Boolean(query.get('sslrootcert'))
  const wantsTls = !isLocal || hasCa || query.has('sslcert') || query.get('ssl') === 'true'
  const mode = query.get('sslmode') ?? (wantsTls ? 'verify-full' : 'disable')
  checkSslMode(mode, query, hasCa)
  const verifies = mode.startsWith('verify-') || (mode === 'require' && hasCa)
  const verified: ConnectionOptions = {
    ...(ca && { ca }),
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
    rejectUnauthorized: true,
  }
  const unverified = mode === 'require' ? { rejectUnauthorized: false } : mode !== 'disable' && 'prefer'
  return {
    url,
    label: (query.get('host') ?? authority!) + path,
    hasSeveralHosts: names.length > 1,
    tls: verifies ? verified : unverified,
    isUnverified: !verifies && !isLocal,
  }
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
  return isIP(host) === 4 ? host.startsWith('127.') : host === '::1' || host === 'localhost' || /^(\/|%2f)/i.test(host)
}
