/** Path and URL handling for proxied requests, compatible with Go's `net/url` and `path`. Pure. */
import { posix } from 'node:path'
import { errors } from '../../machinery/status.ts'

/** Go's `path.Clean` of a joined path; '' stays ''. A slash at the end of the last part stays. */
export function joinPath(...parts: readonly string[]): string {
  const given = parts.filter((part) => part !== '')
  if (given.length === 0) return ''
  const joined = posix.join(...given)
  const bare = joined.length > 1 && joined.endsWith('/') ? joined.slice(0, -1) : joined
  return given.at(-1)!.endsWith('/') && !bare.endsWith('/') ? `${bare}/` : bare
}

const LITERAL = /[A-Za-z0-9\-_.~$&+,/:;=@]/

/** A decoded path for a request line. */
export function escapePath(path: string): string {
  let out = ''
  for (const byte of Buffer.from(path, 'utf8')) {
    const char = String.fromCharCode(byte)
    out += LITERAL.test(char) ? char : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }
  return out
}

/** The URL under which a proxied page was requested, and the URL that it came from. */
export interface Mount {
  /** The prefix of the backend's own paths. */
  readonly prefix: string
  /** Host and port that were dialled. */
  readonly source: string
  /** The host that the client requested. */
  readonly clientHost: string | undefined
}

const URL_PARTS = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(.*)$/s

/** Rewrites a URL in a response to go through the proxy. Other hosts and relative paths are unchanged. */
export function throughProxy(reference: string, { prefix, source, clientHost: requested }: Mount): string {
  const [, scheme, host = '', path = '', rest = ''] = URL_PARTS.exec(reference) ?? []
  const isExternal = host !== '' && host !== source && host !== requested
  if (isExternal || !path.startsWith('/')) return reference
  const start = host !== '' && host === requested ? `${scheme === undefined ? '' : `${scheme}:`}//${host}` : ''
  return `${start}${path.startsWith(prefix) ? path : joinPath(prefix, path)}${rest}`
}

/** Every link of a page repeats the prefix. The longest names of a namespace, a pod and a port give about 370. */
export const MAX_PREFIX_CHARACTERS = 512

/** Returns {@link throughProxy} for the links of one page. @throws StatusError 400 */
export function createLinkRewriter(mount: Mount): (reference: string) => string {
  if (mount.prefix.length > MAX_PREFIX_CHARACTERS)
    throw errors.badRequest(
      `cannot rewrite the links of the page: the path up to /proxy exceeds the limit of ${MAX_PREFIX_CHARACTERS} characters; remove leading zeros from the port, and repeated slashes`,
    )
  return (reference) => throughProxy(reference, mount)
}
