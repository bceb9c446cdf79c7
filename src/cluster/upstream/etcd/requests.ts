/**
 * Decodes the requests of etcd's v3 API in the forms that kube-apiserver sends. Any other option is rejected, because
 * ignoring it would change the result. The field numbers are those of etcdserverpb/rpc.proto.
 */
import { WireReader, WireType } from '../../../machinery/codec/wire.ts'
import { GrpcCode, GrpcError } from './grpc.ts'

export interface KeyRange {
  readonly key: string
  /** The first key after the range, or '' for a single key. */
  readonly end: string
}

export interface RangeRequest extends KeyRange {
  /** 0 for no limit. */
  readonly limit: number
  /** 0 for the latest revision. */
  readonly revision: number
  readonly keysOnly: boolean
  readonly countOnly: boolean
}

/** A compare-and-swap of one key. */
export interface TxnRequest {
  readonly key: string
  /** The key's revision, or 0 if the key must not exist. */
  readonly expect: number
  /** Undefined for a delete. */
  readonly value: Buffer | undefined
  readonly getsOnFailure: boolean
}

export interface WatchCreateRequest extends KeyRange {
  /** The revision of the first event, or 0 for the next one. */
  readonly startRevision: number
  readonly notifiesProgress: boolean
}

export type WatchRequest =
  | ({ readonly type: 'create' } & WatchCreateRequest)
  | { readonly type: 'cancel'; readonly id: number }
  | { readonly type: 'progress' }

export const unsupported = (what: string): GrpcError =>
  new GrpcError(GrpcCode.unimplemented, `Tenantry's etcd adapter does not support ${what}`)

/** The fields of one message by number. No supported request repeats a field. */
class Fields {
  readonly #values: (number | Buffer | undefined)[] = []

  constructor(name: string, bytes: Buffer | undefined, supported: readonly number[]) {
    for (const reader = new WireReader(bytes ?? Buffer.alloc(0)); !reader.done;) {
      const tag = reader.tag()
      const [number, type] = [tag >>> 3, tag & 7]
      const value = type === WireType.bytes ? reader.data() : type === WireType.varint ? reader.int64() : undefined
      if (value === undefined || !supported.includes(number)) throw unsupported(`field ${number} of ${name}`)
      if (this.#values[number] !== undefined) throw unsupported(`a repeated field ${number} of ${name}`)
      this.#values[number] = typeof value === 'number' || Buffer.isBuffer(value) ? value : Number(value.rawJSON)
    }
  }

  number(field: number): number {
    const value = this.#values[field]
    return typeof value === 'number' ? value : 0
  }

  bytes(field: number): Buffer | undefined {
    const value = this.#values[field]
    return typeof value === 'number' ? undefined : value
  }

  text(field: number): string {
    return this.bytes(field)?.toString() ?? ''
  }
}

export function decodeRange(bytes: Buffer): RangeRequest {
  // Field 7 allows a stale read, and a current one satisfies it.
  const fields = new Fields('RangeRequest', bytes, [1, 2, 3, 4, 7, 8, 9])
  return {
    key: fields.text(1),
    end: fields.text(2),
    limit: Math.max(0, fields.number(3)),
    revision: Math.max(0, fields.number(4)),
    keysOnly: fields.number(8) !== 0,
    countOnly: fields.number(9) !== 0,
  }
}

const COMPARE_MOD_REVISION = 2

export function decodeTxn(bytes: Buffer): TxnRequest {
  const txn = new Fields('TxnRequest', bytes, [1, 2, 3])
  const compare = new Fields('Compare', txn.bytes(1), [2, 3, 6])
  if (compare.number(2) !== COMPARE_MOD_REVISION) throw unsupported('a transaction that compares no mod_revision')
  const key = compare.text(3)
  const success = new Fields('RequestOp', txn.bytes(2), [2, 3])
  // Field 3 is a lease, which never expires here.
  const put = success.bytes(2) && new Fields('PutRequest', success.bytes(2), [1, 2, 3])
  const write = put ?? new Fields('DeleteRangeRequest', success.bytes(3), [1])
  const get = txn.bytes(3) && new Fields('RangeRequest', new Fields('RequestOp', txn.bytes(3), [1]).bytes(1), [1])
  if (write.text(1) !== key || (get !== undefined && get.text(1) !== key))
    throw unsupported('a transaction on more than one key')
  const value = put && (put.bytes(2) ?? Buffer.alloc(0))
  return { key, expect: compare.number(6), value, getsOnFailure: get !== undefined }
}

export function decodeWatch(bytes: Buffer): WatchRequest {
  const request = new Fields('WatchRequest', bytes, [1, 2, 3])
  if (request.bytes(3) !== undefined) return { type: 'progress' }
  if (request.bytes(2) !== undefined)
    return { type: 'cancel', id: new Fields('WatchCancelRequest', request.bytes(2), [1]).number(1) }
  // Field 6 requests previous values, which every event has.
  const create = new Fields('WatchCreateRequest', request.bytes(1), [1, 2, 3, 4, 6])
  return {
    type: 'create',
    key: create.text(1),
    end: create.text(2),
    startRevision: create.number(3),
    notifiesProgress: create.number(4) !== 0,
  }
}

/** Returns the requested time to live in seconds. */
export const decodeLeaseGrant = (bytes: Buffer): number => new Fields('LeaseGrantRequest', bytes, [1]).number(1)
