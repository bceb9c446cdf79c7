/**
 * Builds responses from stored bytes. Stored objects start with `{"kind":K,"apiVersion":V,` (registry/stored.ts), so a
 * response is spliced together without parsing.
 */
import { apiVersionOf } from '../../machinery/object.ts'
import type { Listed, ServedResource } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { Entry } from '../../store/contract.ts'

const heads = new WeakMap<ServedResource, Buffer>()

function headOf(resource: ServedResource): Buffer {
  let head = heads.get(resource)
  if (head === undefined) {
    const { kind } = resource.info
    const apiVersion = apiVersionOf(resource.info)
    head = Buffer.from(`{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},`)
    heads.set(resource, head)
  }
  return head
}

const BRACE = Buffer.from('{')
const COMMA = Buffer.from(',')

/** Yields the pieces of a JSON list response, in order. */
export function* listPieces(resource: ServedResource, listed: Listed): Generator<Buffer> {
  const { info, custom } = resource
  const metadata = {
    resourceVersion: listed.resourceVersion,
    ...(listed.continue === undefined ? {} : { continue: listed.continue }),
    ...(listed.remainingItemCount === undefined ? {} : { remainingItemCount: listed.remainingItemCount }),
  }
  const type = `{"kind":${JSON.stringify(info.listKind)},"apiVersion":${JSON.stringify(apiVersionOf(info))}`
  yield Buffer.from(`${type},"metadata":${JSON.stringify(metadata)},"items":[`)
  const head = headOf(resource)
  let first = true
  for (const entry of listed.entries) {
    if (first) first = false
    else yield COMMA
    if (custom !== undefined) {
      yield entry.bytes
    } else if (entry.bytes.length > head.length && entry.bytes.compare(head, 0, head.length, 0, head.length) === 0) {
      yield BRACE
      yield entry.bytes.subarray(head.length)
    } else {
      const { kind: _kind, apiVersion: _apiVersion, ...rest } = objectOf(entry)
      yield Buffer.from(JSON.stringify(rest))
    }
  }
  yield Buffer.from(']}\n')
}

const NEWLINE = Buffer.from('\n')

/** The response body for a single object. */
export function objectBytes(entry: Entry): Buffer {
  return Buffer.concat([entry.bytes, NEWLINE])
}

type EventType = 'ADDED' | 'MODIFIED' | 'DELETED'

const openings: Readonly<Record<EventType, Buffer>> = {
  ADDED: Buffer.from('{"type":"ADDED","object":'),
  MODIFIED: Buffer.from('{"type":"MODIFIED","object":'),
  DELETED: Buffer.from('{"type":"DELETED","object":'),
}
const CLOSING = Buffer.from('}\n')

/**
 * Number of recent event lines that are cached, so that all watchers of an event share one buffer. Watchers are called
 * in the same tick, so a few lines suffice. Caching the line on its entry would store every object twice.
 */
const RECENT = 64
const recent: { entry: Entry; type: EventType; line: Buffer }[] = []
let at = 0
/** Only the most recent line above this length is cached. */
const LONG_LINE_BYTES = 64 * 1024
let recentLong: (typeof recent)[number] | undefined

/** Returns the line of a watch event. All watchers get the same buffer while the line is cached. */
export function eventLine(type: EventType, entry: Entry): Buffer {
  for (const known of recent) if (known.entry === entry && known.type === type) return known.line
  if (recentLong?.entry === entry && recentLong.type === type) return recentLong.line
  const line = Buffer.concat([openings[type], entry.bytes, CLOSING])
  if (line.length > LONG_LINE_BYTES) return (recentLong = { entry, type, line }).line
  recent[at] = { entry, type, line }
  at = (at + 1) % RECENT
  return line
}

/** Encodes an event without caching the line: initial state, tables and metadata. */
export function plainLine(type: string, object: Buffer | string): Buffer {
  return Buffer.concat([
    Buffer.from(`{"type":${JSON.stringify(type)},"object":`),
    typeof object === 'string' ? Buffer.from(object) : object,
    CLOSING,
  ])
}
