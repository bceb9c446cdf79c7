/** Upstream's request-header authentication, for requests that an authenticating front proxy forwards. */
import { subjectOf } from '../../machinery/pki/certificate.ts'
import { fromByteString } from '../../machinery/text.ts'
import type { UserInfo } from '../contract.ts'
import { extraKey } from './impersonation.ts'
import { AUTHENTICATED } from './username.ts'

/** As kube-apiserver's `--requestheader-*` flags. Header names in lower case. */
export interface FrontProxyOptions {
  /** Common names of the proxies' certificates. Empty: any that the request-header CA signed. */
  readonly allowedNames: readonly string[]
  readonly usernameHeaders: readonly string[]
  readonly uidHeaders: readonly string[]
  readonly groupHeaders: readonly string[]
  readonly extraPrefixes: readonly string[]
}

export const FRONT_PROXY_NAME = 'front-proxy-client'

/** The defaults of clusters that kubeadm sets up. */
export const frontProxyDefaults: FrontProxyOptions = {
  allowedNames: [FRONT_PROXY_NAME],
  usernameHeaders: ['x-remote-user'],
  uidHeaders: ['x-remote-uid'],
  groupHeaders: ['x-remote-group'],
  extraPrefixes: ['x-remote-extra-'],
}

type Headers = Readonly<Record<string, string>>

/**
 * The user that the headers name; undefined if the certificate is not a proxy's or the headers name no user.
 * @param certificate DER, verified against the request-header CA
 */
export function frontProxyUser(
  certificate: Buffer,
  headers: Headers,
  options: FrontProxyOptions = frontProxyDefaults,
): UserInfo | undefined {
  const name = first(headers, options.usernameHeaders)
  if (name === '' || !isAllowed(certificate, options.allowedNames)) return undefined
  const uid = first(headers, options.uidHeaders)
  const groups = options.groupHeaders.flatMap((header) => values(headers[header]))
  const extra: Record<string, readonly string[]> = Object.create(null) as Record<string, readonly string[]>
  for (const header of Object.keys(headers)) {
    const prefix = options.extraPrefixes.find((one) => header.startsWith(one))
    if (prefix !== undefined) extra[extraKey(header.slice(prefix.length))] = values(headers[header])
  }
  return {
    name,
    ...(uid !== '' && { uid }),
    groups: groups.includes(AUTHENTICATED) ? groups : [...groups, AUTHENTICATED],
    ...(Object.keys(extra).length > 0 && { extra }),
  }
}

function isAllowed(certificate: Buffer, names: readonly string[]): boolean {
  if (names.length === 0) return true
  try {
    return names.includes(subjectOf(certificate).commonName)
  } catch {
    return false
  }
}

function first(headers: Headers, names: readonly string[]): string {
  for (const name of names) {
    const value = headers[name]
    if (value !== undefined && value !== '') return fromByteString(value)
  }
  return ''
}

/** Repeated headers arrive joined with `, `. */
const values = (header: string | undefined): string[] =>
  header === undefined || header === '' ? [] : header.split(', ').map(fromByteString)
