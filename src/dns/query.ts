/** Parses untrusted queries, and rejects invalid ones as other DNS servers do. */
import { CODE, TYPE } from './record.ts'
import type { Question } from './zone.ts'
import { FLAG, HEADER_BYTES, CLASS_IN, MalformedMessageError, readName, skipName, readSpan } from './wire.ts'

export interface Query extends Question {
  readonly id: number
  /** The flags word of the header. */
  readonly bits: number
  /** The offset at which the question section ends. */
  readonly end: number
  /** Set if the client uses EDNS (RFC 6891). */
  readonly edns?: {
    /** The largest UDP payload that the client accepts, in bytes. */
    readonly size: number
    /** The DO bit: the client wants DNSSEC records. */
    readonly dnssec: boolean
  }
}

/** A query that is rejected immediately. */
export interface RejectedQuery {
  readonly code: number
  /** The offset at which the question section ends, or the header length if the question cannot be echoed. */
  readonly end: number
  readonly edns: boolean
}

/** Far more than a name, cookies and padding need. */
const MAX_QUERY_BYTES = 4096

/** Returns `undefined` for responses and truncated headers, which are dropped so that two servers cannot loop. */
export function readQuery(bytes: Buffer): Query | RejectedQuery | undefined {
  if (bytes.length < HEADER_BYTES) return undefined
  const bits = bytes.readUInt16BE(2)
  if ((bits & FLAG.RESPONSE) !== 0) return undefined
  if ((bits & 0x7800) !== 0) return rejectQuery(CODE.NOT_IMPLEMENTED)
  // A query has one question, at most one record (for IXFR), and at most OPT and a signature as additional records.
  const others = bytes.readUInt16BE(6) + bytes.readUInt16BE(8)
  const additional = bytes.readUInt16BE(10)
  if (bytes.readUInt16BE(4) !== 1 || others > 1 || additional > 2 || bytes.length > MAX_QUERY_BYTES)
    return rejectQuery(CODE.FORMAT)
  try {
    const name = readName(bytes, HEADER_BYTES)
    const end = skipName(bytes, HEADER_BYTES) + 4
    // A compression pointer in the question could only point into the header.
    if (end !== HEADER_BYTES + name.length + 4 || end > bytes.length) return rejectQuery(CODE.FORMAT)
    const type = bytes.readUInt16BE(end - 4)
    const query = { id: bytes.readUInt16BE(0), bits, name, type, end }
    let edns: Query['edns']
    for (let at = end, i = 0; i < others + additional; i++) {
      const span = readSpan(bytes, at)
      at = span.end
      if (span.type !== TYPE.OPT) continue
      if (edns !== undefined || span.fixed !== span.start + 1) return rejectQuery(CODE.FORMAT)
      if (bytes[span.fixed + 5] !== 0) return { code: CODE.BAD_VERSION, end, edns: true }
      edns = { size: bytes.readUInt16BE(span.fixed + 2), dnssec: (bytes[span.fixed + 6]! & 0x80) !== 0 }
    }
    const isTransfer = type === TYPE.AXFR || type === TYPE.IXFR
    if (isTransfer || bytes.readUInt16BE(end - 2) !== CLASS_IN)
      return { code: CODE.REFUSED, end, edns: edns !== undefined }
    return edns === undefined ? query : { ...query, edns }
  } catch (error) {
    if (error instanceof MalformedMessageError) return rejectQuery(CODE.FORMAT)
    throw error
  }
}

const rejectQuery = (code: number): RejectedQuery => ({ code, end: HEADER_BYTES, edns: false })
