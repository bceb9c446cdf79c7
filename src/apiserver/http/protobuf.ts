/**
 * Protobuf responses (see negotiation.ts for when they are used). Kinds in the type table can be encoded. As upstream,
 * custom resources cannot.
 */
import { encodeBody, encodeField, encodeMessage } from '../../machinery/codec/protobuf-encode.ts'
import { WireType, WireWriter } from '../../machinery/codec/wire.ts'
import { parseApiVersion } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import type { TypeInfo } from '../../machinery/types/table.ts'
import type { Item, ListForm, Piece } from './list-formats.ts'
import { ManyItem } from './large-objects.ts'

interface Typed {
  readonly kind?: string
  readonly apiVersion?: string
}

/** Field of the items in every list. */
const ITEMS = 2
const NOTHING = Buffer.alloc(0)

/** Undefined for kinds that have no message. */
function typeOf({ kind = '', apiVersion = '' }: Typed): TypeInfo | undefined {
  const gv = parseApiVersion(apiVersion === '' ? 'v1' : apiVersion)
  return gv === undefined ? undefined : typeTable.kind(gv.group, gv.version, kind)
}

/** An object in its envelope. @throws Error for a kind without a message */
export function protobufOf(object: Typed): Buffer {
  const type = typeOf(object)
  if (type === undefined) throw new Error(`${object.kind} has no protobuf message`)
  return encodeBody(object as never, type)
}

/** The message of an object without its envelope. @throws Error for a kind without a message */
export function messageOf(of: Typed, object: object): Buffer {
  const type = typeOf(of)
  if (type === undefined) throw new Error(`${of.kind} has no protobuf message`)
  return encodeMessage(object as never, type)
}

/** Cache of encoded list items, keyed by the decoded form of a stored object and collected together with it. */
const kept = new WeakMap<object, Buffer>()
/** Number of cached items after which the encoder may yield. */
const BETWEEN = 64
/** A list holds this many bytes of encoded items until its size is known. Later items are encoded a second time. */
const HELD_LIST_BYTES = 4 << 20

/**
 * Encodes a list in its envelope. Yields an empty piece per encoded item, so that the sender can yield to other tenants
 * in between. The bytes follow once the total length is known.
 */
export function* protobufPieces({ head, items, shared = false }: ListForm): Generator<Piece> {
  const type = typeOf(head)
  const itemType = typeOf({ ...head, kind: ((head as Typed).kind ?? '').replace(/List$/, '') })
  if (type === undefined || itemType === undefined) throw new Error('a list without a protobuf message')
  const encode = (item: Item): Piece => {
    if (item instanceof ManyItem) return item.render('protobuf').then(fieldOf)
    const field = (shared ? kept.get(item) : undefined) ?? encodeField(ITEMS, item as never, itemType)
    if (shared) kept.set(item, field)
    return field
  }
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
    const known = shared ? kept.get(item) : undefined
    const field = known ?? encode(item)
    if (field instanceof Promise) yield field.then(add)
    else add(field)
    if (known === undefined || count % BETWEEN === 0) yield NOTHING
  }
  function* fields(): Generator<Piece> {
    const held = encoded.length
    yield* encoded.splice(0)
    if (held === count) return
    let index = 0
    for (const item of items) if (index++ >= held) yield encode(item)
  }
  // The list is encoded without its items, and the envelope is then built around that message and all items.
  const message = encodeMessage({ ...head, items: [] } as never, type)
  yield* envelope(head, message, fields(), size)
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
