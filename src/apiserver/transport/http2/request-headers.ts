/** Parses and validates the header fields of an HTTP/2 request (RFC 9113, section 8). */
import type { RequestHead } from '../request.ts'

/** Headers of which only the first value is used. The values of other headers are joined. */
const SINGLE: ReadonlySet<string> = new Set([
  'authorization',
  'content-encoding',
  'content-length',
  'content-type',
  'date',
  'from',
  'host',
  'if-match',
  'if-modified-since',
  'if-none-match',
  'if-range',
  'if-unmodified-since',
  'max-forwards',
  'proxy-authorization',
  'range',
  'referer',
  'upgrade-insecure-requests',
  'user-agent',
])
/** Connection-specific headers of HTTP/1. */
const FOREIGN: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
])

/**
 * Builds a request from alternating names and values; undefined if they are malformed. The requested host becomes
 * `host`, as in HTTP/1.
 */
export function parseRequestHeaders(list: readonly string[]): RequestHead | undefined {
  const headers = Object.create(null) as Record<string, string>
  let method = ''
  let target = ''
  let scheme = ''
  let authority: string | undefined
  let at = 0
  for (; at < list.length && list[at]!.startsWith(':'); at += 2) {
    const value = list[at + 1]!
    const name = list[at]!
    if (name === ':method' && method === '') method = value
    else if (name === ':path' && target === '') target = value
    else if (name === ':scheme' && scheme === '') scheme = value
    else if (name === ':authority' && authority === undefined) authority = value
    else return undefined
  }
  if (method === '' || target === '' || scheme === '') return undefined
  for (; at < list.length; at += 2) {
    const name = list[at]!
    const value = list[at + 1]!
    if (name.startsWith(':') || FOREIGN.has(name) || (name === 'te' && value !== 'trailers')) return undefined
    const before = headers[name]
    if (before === undefined) headers[name] = value
    else if (name === 'cookie') headers[name] = `${before}; ${value}`
    else if (!SINGLE.has(name)) headers[name] = `${before}, ${value}`
  }
  if (authority !== undefined) headers['host'] = authority
  return { method: method.toUpperCase(), target, headers }
}
