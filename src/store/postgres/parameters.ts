/** The client parameters of libpq 18 that the driver does not know, and would send to the server as settings. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ConnectionOptions, SecureVersion } from 'node:tls'

type Query = ReadonlyMap<string, string>

const APPLIED = `host hostaddr port passfile requiressl sslpassword sslsni sslcrl sslcrldir sslcertmode
  ssl_min_protocol_version ssl_max_protocol_version`

/** Every statement has a timeout and goes to the primary, in UTF-8, and no connection uses GSSAPI. */
const IGNORED = `connect_timeout keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout
  target_session_attrs load_balance_hosts client_encoding fallback_application_name max_protocol_version
  sslcompression sslkeylogfile krbsrvname gsslib gssdelegation`

const ANY_VALUE = /./
const USE_PASSWORD = 'use a password or a client certificate'

/** These values demand something that the driver cannot do. Other values of these parameters have no effect. */
const UNSUPPORTED: Readonly<Record<string, readonly [values: RegExp, fix: string]>> = {
  gssencmode: [/^require$/, 'use sslmode=verify-full'],
  min_protocol_version: [/^(?!3\.0$)./, 'remove the parameter'],
  replication: [/^(?!(0|false|off|no)$)./i, 'remove the parameter'],
  requirepeer: [ANY_VALUE, 'remove the parameter'],
  service: [ANY_VALUE, "write the service's parameters into the URL"],
  scram_client_key: [ANY_VALUE, USE_PASSWORD],
  scram_server_key: [ANY_VALUE, USE_PASSWORD],
  oauth_issuer: [ANY_VALUE, USE_PASSWORD],
  oauth_client_id: [ANY_VALUE, USE_PASSWORD],
  oauth_client_secret: [ANY_VALUE, USE_PASSWORD],
  oauth_scope: [ANY_VALUE, USE_PASSWORD],
}

const WITHHELD = [...`${APPLIED} ${IGNORED}`.split(/\s+/), ...Object.keys(UNSUPPORTED)]

/** Returns a message without the value, which may be confidential. */
export function findUnsupportedParameter(query: Query): string | undefined {
  for (const [name, [values, fix]] of Object.entries(UNSUPPORTED))
    if (values.test(query.get(name) ?? '')) return `the value of ${name} in the database URL is not supported; ${fix}`
  if (query.get('sslcertmode') === 'require' && !query.get('sslcert'))
    return 'sslcertmode=require in the database URL needs a client certificate; add sslcert=FILE and sslkey=FILE'
  return undefined
}

export function selectDriverParameters(query: Query): URLSearchParams {
  const withheld = query.get('sslcertmode') === 'disable' ? [...WITHHELD, 'sslcert', 'sslkey'] : WITHHELD
  return new URLSearchParams([...query].filter(([name]) => !withheld.includes(name)))
}

export function readTlsParameters(query: Query): ConnectionOptions {
  const passphrase = query.get('sslpassword')
  const minVersion = query.get('ssl_min_protocol_version') as SecureVersion | undefined
  const maxVersion = query.get('ssl_max_protocol_version') as SecureVersion | undefined
  const crl = readRevocationLists(query.get('sslcrl'), query.get('sslcrldir'))
  return {
    ...(passphrase && { passphrase }),
    ...(minVersion && { minVersion }),
    ...(maxVersion && { maxVersion }),
    ...(crl.length > 0 && { crl }),
    ...(query.get('sslsni') === '0' && { servername: '' }),
  }
}

/** Node reads only the first list of each string. `openssl rehash` names the lists of a directory HASH.rN. */
function readRevocationLists(file: string | undefined, dir: string | undefined): string[] {
  const hashed = dir ? readdirSync(dir).flatMap((name) => (/\.r\d+$/.test(name) ? [join(dir, name)] : [])) : []
  return [...(file ? [file] : []), ...hashed].flatMap((path) => {
    const text = readFileSync(path, 'utf8')
    return text.match(/-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----/g) ?? [text]
  })
}
