/**
 * Encodes the responses of etcd's v3 API as gRPC messages, last field first. The field numbers are those of
 * etcdserverpb/rpc.proto and mvccpb/kv.proto.
 */
import { ReverseWriter } from '../../../machinery/codec/reverse-writer.ts'
import { WireType } from '../../../machinery/codec/wire.ts'
import type { Entry } from '../../../store/contract.ts'
import { encodePrefix } from './grpc.ts'

/** An entry under its etcd key. */
export type KeyValue = Pick<Entry, 'key' | 'bytes' | 'revision' | 'created'>

export const NO_VALUE: Buffer = Buffer.alloc(0)

export interface RangeResponse {
  readonly revision: number
  readonly values: readonly KeyValue[]
  /** The number of keys in the range, including those beyond the limit. */
  readonly count: number
  readonly hasMore: boolean
}

export interface TxnResponse {
  readonly revision: number
  readonly outcome: 'put' | 'delete' | 'conflict'
  /** After a conflict, the result of the transaction's get. */
  readonly current?: readonly KeyValue[]
}

export interface WatchResponse {
  readonly id: number
  readonly revision: number
  readonly state?: 'created' | 'canceled'
  readonly compactRevision?: number
  readonly event?: { readonly isDelete: boolean; readonly value: KeyValue; readonly previous: KeyValue | undefined }
}

/** A part of a large response ends after the first value beyond this size. */
const PART_BYTES = 64 << 10

/** Reused for each message, because encoding is never reentrant. */
const out = new ReverseWriter()

function writeNumber(field: number, value: number): void {
  out.varint(value)
  out.tag(field, WireType.varint)
}

function writeMessage(field: number, write: () => void): void {
  const before = out.size
  write()
  out.message(field, before)
}

const writeHeader = (revision: number): void => writeMessage(1, () => writeNumber(3, revision))

/** Writes a KeyValue up to the length of its value. The value is the last field on the wire. */
function writeValueHead(field: number, { key, bytes, revision, created }: KeyValue): void {
  const before = out.size - bytes.length
  out.varint(bytes.length)
  out.tag(5, WireType.bytes)
  writeNumber(3, revision)
  writeNumber(2, created)
  out.text(key)
  out.tag(1, WireType.bytes)
  out.message(field, before)
}

function writeValue(field: number, value: KeyValue): void {
  out.bytes(value.bytes)
  writeValueHead(field, value)
}

function writeRange({ values, count, hasMore }: Omit<RangeResponse, 'revision'>): void {
  writeNumber(4, count)
  writeNumber(3, Number(hasMore))
  for (const value of values.toReversed()) writeValue(2, value)
}

/** @param laterBytes the size of further fields, which the caller sends afterwards */
function encodeResponse(revision: number, write: () => void, laterBytes = 0): Buffer {
  out.clear()
  write()
  writeHeader(revision)
  out.bytes(encodePrefix(out.size + laterBytes))
  return Buffer.from(out.view(0))
}

/** Yields the message in parts, so that a large range is never copied whole. */
export function* encodeRange(response: RangeResponse): Generator<Buffer> {
  const { revision, values } = response
  if (values.length <= 1) return yield encodeResponse(revision, () => writeRange(response))
  let valueBytes = 0
  for (const value of values) {
    out.clear()
    writeValueHead(2, value)
    valueBytes += out.size + value.bytes.length
  }
  yield encodeResponse(revision, () => writeRange({ ...response, values: [] }), valueBytes)
  for (let from = 0, to = 0; from < values.length; from = to) {
    for (let size = 0; to < values.length && size < PART_BYTES; to++)
      size += values[to]!.key.length + values[to]!.bytes.length
    out.clear()
    for (let i = to - 1; i >= from; i--) writeValue(2, values[i]!)
    yield out.finish()
  }
}

export function encodeTxn({ revision, outcome, current }: TxnResponse): Buffer {
  // Older releases of kube-apiserver read the revision from the header of the operation.
  const writeOperation = (field: number, write: () => void): void =>
    writeMessage(3, () =>
      writeMessage(field, () => {
        write()
        writeHeader(revision)
      }),
    )
  return encodeResponse(revision, () => {
    if (outcome === 'put') writeOperation(2, () => undefined)
    else if (outcome === 'delete') writeOperation(3, () => writeNumber(2, 1))
    else if (current !== undefined)
      writeOperation(1, () => writeRange({ values: current, count: current.length, hasMore: false }))
    writeNumber(2, Number(outcome !== 'conflict'))
  })
}

export function encodeWatch({ id, revision, state, compactRevision, event }: WatchResponse): Buffer {
  return encodeResponse(revision, () => {
    if (event !== undefined)
      writeMessage(11, () => {
        if (event.previous !== undefined) writeValue(3, event.previous)
        writeValue(2, event.value)
        writeNumber(1, Number(event.isDelete))
      })
    if (compactRevision !== undefined) writeNumber(5, compactRevision)
    if (state !== undefined) writeNumber(state === 'created' ? 3 : 4, 1)
    writeNumber(2, id)
  })
}

/** All leases share one id, because none expires: the own API server deletes old Events. */
export function encodeLeaseGrant(revision: number, ttlSeconds: number): Buffer {
  return encodeResponse(revision, () => {
    writeNumber(3, ttlSeconds)
    writeNumber(2, 1)
  })
}

/** kube-apiserver serves consistent reads from its watch cache only if etcd has at least this version. */
const ETCD_VERSION = '3.5.13'

export function encodeStatus(revision: number, storedBytes: number): Buffer {
  return encodeResponse(revision, () => {
    writeNumber(3, storedBytes)
    out.text(ETCD_VERSION)
    out.tag(2, WireType.bytes)
  })
}
