/** Estimates the memory that an open request holds. */
import type { Exchange } from '../exchange.ts'

/** The most that the transport buffers of a body that is not read: the flow-control window of an HTTP/2 stream. */
const UNREAD_BODY_BYTES = 256 << 10
/** A parsed part, such as a query parameter, a term of a selector or a group, takes up to this much, however short it is. */
export const PART_BYTES = 400
/** The fixed estimate for a request covers this many parts. */
const INCLUDED_PARTS = 32
/** A header above this length may be a token with thousands of groups, which take several times the length when parsed. */
const LONG_HEADER_LENGTH = 4096
const LONG_HEADER_FACTOR = 8
/** A short request above this estimate counts as a long-running one, because it can wait for a seat or a webhook. */
const LARGE_HEAD_BYTES = 64 << 10

const SEPARATORS = /[,&]|%2c/gi
const SLASHES = /\/|%2f/gi

function count(separators: RegExp, text: string): number {
  let found = 0
  while (separators.test(text)) found++
  return found
}

/** Whether a short request holds so much that it must be counted. The first test spares most requests the estimate. */
export function hasLargeHead(exchange: Exchange): boolean {
  const { path, query, headers } = exchange
  const mayBeLarge = path.length + query.length > LARGE_HEAD_BYTES / PART_BYTES || 'impersonate-user' in headers
  return mayBeLarge && estimateHeadBytes(exchange) > LARGE_HEAD_BYTES
}

/** Returns the memory of the path, the query and the headers, which are kept as text and in parsed form. */
function estimateHeadBytes({ path, query, headers }: Exchange): number {
  let bytes = path.length + 4 * query.length
  let parts = count(SLASHES, path) + count(SEPARATORS, query)
  for (const name in headers) {
    const value = headers[name]!
    bytes += name.length + value.length * (value.length > LONG_HEADER_LENGTH ? LONG_HEADER_FACTOR : 1)
    parts += count(SEPARATORS, value)
  }
  return bytes + PART_BYTES * Math.max(0, parts - INCLUDED_PARTS)
}

export function estimateRequestBytes(exchange: Exchange): number {
  return estimateHeadBytes(exchange) + (exchange.hasBody === true ? UNREAD_BODY_BYTES : 0)
}
