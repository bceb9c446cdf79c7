/**
 * Protobuf responses (see negotiation.ts for when they are used). Kinds in the type table can be encoded. As upstream,
 * custom resources cannot.
 */
import { encodeBody, encodeField, encodeMessage, wrapInEnvelope } from '../../machinery/codec/protobuf-encode.ts'
import { WireType, WireWriter } from '../../machinery/codec/wire.ts'
import { parseApiVersion, type KubeObject } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import type { TypeInfo } from '../../machinery/types/table.ts'
import type { Entry } from '../../store/contract.ts'
import { findEncoding, keepEncoding } from '../../store/decoded.ts'
import { objectOf, type Listed, type Seat, type ServedResource } from '../contract.ts'
import { entryHasManyMembers } from '../large/offload.ts'
import { buildListHead, type ListForm, type Piece } from './list-formats.ts'
import { ManyItem, renderStored } from './large-objects.ts'

interface Typed {
  readonly kind?: string
  readonly apiVersion?: string
}

/** Field of the items in every list. */
const ITEMS = 2
const NOTHING = Buffer.alloc(0)

/** @throws Error for a kind without a message */
function typeOf({ kind = '', apiVersion = '' }: Typed): TypeInfo {
  const gv = parseApiVersion(apiVersion === '' ? 'v1' : apiVersion)
  const type = gv === undefined ? undefined : typeTable.kind(gv.group, gv.version, kind)
  if (type === undefined) throw new Error(`${kind} has no protobuf message`)
  return type
}

/** An object in its envelope. @throws Error for a kind without a message */
export function protobufOf(object: Typed): Buffer {
  return encodeBody(object as never, typeOf(object))
}

/** The message of an object without its envelope. @throws Error for a kind without a message */
export function messageOf(of: Typed, object: object): Buffer {
  return encodeMessage(object as never, typeOf(of))
}

/** Encodes a stored object as an item of a list, and caches the result with the decoded form of the entry. */
function encodeItem(entry: Entry, type: TypeInfo): Buffer {
  const field = encodeField(ITEMS, objectOf(entry), type)
  keepEncoding(entry, field)
  return field
}

/** A stored object in its envelope. Later lists reuse its message. @throws Error for a kind without a message */
export function encodeStored(entry: Entry, object: KubeObject): Buffer {
  // The entry was deleted or replaced, so no list will contain it.
  if (entry.object !== object) return protobufOf(object)
  // An envelope holds its message in the same field as a list holds its items.
  return wrapInEnvelope(object, findEncoding(entry) ?? encodeItem(entry, typeOf(object)))
}

/** Encodes a list of whole objects. */
export function encodeStoredList(resource: ServedResource, listed: Listed, seat: Seat | undefined): Generator<Piece> {
  const encode = (entry: Entry, type: TypeInfo): Piece =>
    entryHasManyMembers(entry) ? renderStored(entry, 'protobuf', seat, 'bare').then(fieldOf) : encodeItem(entry, type)
  return encodeList(buildListHead(resource, listed), listed.entries, encode, findEncoding)
}

/** Encodes a list of items that are derived from stored objects. */
export function protobufPieces({ head, items }: ListForm): Generator<Piece> {
  return encodeList(head, items, (item, type) =>
    item instanceof ManyItem ? item.render('protobuf').then(fieldOf) : encodeField(ITEMS, item as never, type),
  )
}

/** Number of cached items after which the encoder may yield. */
const BETWEEN = 64
/** A list holds this many bytes of encoded items until its size is known. Later items are read a second time. */
const HELD_LIST_BYTES = 4 << 20

/**
 * Encodes a list in its envelope. Yields an empty piece per encoded item, so that the sender can yield to other tenants
 * in between. The bytes follow once the total length is known.
 */
function* encodeList<T>(
  head: Typed,
  items: Iterable<T>,
  encode: (item: T, type: TypeInfo) => Piece,
  findCached?: (item: T) => Buffer | undefined,
): Generator<Piece> {
  const itemType = typeOf({ ...head, kind: (head.kind ?? '').replace(/List$/, '') })
  const encoded: Buffer[] = []
  let count = 0
  let size = 0
  const add = (piece: Buffer): Buffer => {
    count++
    size += piece.length
    if (size <= HELD_LIST_BYTES) encoded.push(piece)
    return NOTHING
  }
  for (const item of items) {
    const known = findCached?.(item)
    const field = known ?? encode(item, itemType)
    if (field instanceof Promise) yield field.then(add)
    else add(field)
    if (known === undefined || count % BETWEEN === 0) yield NOTHING
  }
  function* fields(): Generator<Piece> {
    const held = encoded.length
    yield* encoded.splice(0)
    if (held === count) return
    let index = 0
    for (const item of items) if (index++ >= held) yield findCached?.(item) ?? encode(item, itemType)
  }
  // The list is encoded without its items, and the envelope is then built around that message and all items.
  yield* envelope(head, messageOf(head, { ...head, items: [] }), fields(), size)
}

/** A message as an item of a list. */
function fieldOf(message: Buffer): Buffer {
  const writer = new WireWriter()
  writer.tag(ITEMS, WireType.bytes)
  writer.data(message)
  return writer.finish()
}

const MAGIC = Buffer.from('k8s\0')

function* envelope(of: Typed, message: Buffer, items: Iterable<Piece>, size: number): Generator<Piece> {
  const meta = new WireWriter()
  for (const [number, text] of [
    [1, of.apiVersion ?? ''],
    [2, of.kind ?? ''],
  ] as const) {
    meta.tag(number, WireType.bytes)
    meta.data(Buffer.from(text))
  }
  const before = new WireWriter()
  before.tag(1, WireType.bytes)
  before.data(meta.finish())
  before.tag(2, WireType.bytes)
  before.varint(BigInt(message.length + size))
  const after = new WireWriter()
  for (const number of [3, 4]) {
    after.tag(number, WireType.bytes)
    after.data(NOTHING)
  }
  yield Buffer.concat([MAGIC, before.finish(), message])
  yield* items
  yield after.finish()
}

/** Encodes a watch event: a four-byte length, then a WatchEvent whose object is wrapped in an envelope. */
export function protobufFrame(type: string, object: Typed): Buffer {
  const raw = new WireWriter()
  raw.tag(1, WireType.bytes)
  raw.data(protobufOf(object))
  const event = new WireWriter()
  event.tag(1, WireType.bytes)
  event.data(Buffer.from(type))
  event.tag(2, WireType.bytes)
  event.data(raw.finish())
  const body = event.finish()
  const frame = Buffer.allocUnsafe(4 + body.length)
  frame.writeUInt32BE(body.length)
  body.copy(frame, 4)
  return frame
}
