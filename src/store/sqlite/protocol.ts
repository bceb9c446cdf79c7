/** Messages between the event loop and the worker. Replies arrive in the order of the requests. */
import type { Usage } from '../usage.ts'

/** A keyspace to open or create. */
export interface RangeRecord {
  readonly id: string
  readonly seed: string
  readonly createdAt: number
}

/** Rows at the start of a buffer. The worker may read the buffer until it has replied. */
export interface Rows {
  readonly buffer: SharedArrayBuffer
  readonly length: number
}

export type Request =
  /** One SQLite transaction that creates keyspaces, writes rows and drops keyspaces, in this order. */
  | {
      readonly type: 'commit'
      readonly opens: readonly RangeRecord[]
      readonly rows: Rows
      readonly drops: readonly string[]
    }
  /** Reads the rows of a keyspace after a key. */
  | { readonly type: 'page'; readonly range: number; readonly after: Uint8Array }
  | { readonly type: 'ids' }
  | { readonly type: 'measure'; readonly id: string }
  /** Verifies that the file is writable, with a write that changes nothing. */
  | { readonly type: 'check' }
  | { readonly type: 'close' }

/** Consecutive rows of a keyspace, in key order. */
export interface Page {
  readonly rows: ArrayBuffer
  /** Whether more rows follow. */
  readonly more: boolean
}

/** A stored keyspace with its first page. */
export interface Opened extends RangeRecord, Page {
  /** The keyspace's number in the file. Numbers are never reused. */
  readonly number: number
  readonly revision: number
}

export interface Failure {
  readonly type: 'failure'
  readonly message: string
  /** SQLite's extended result code, if the error came from SQLite. */
  readonly code: number | undefined
}

export type Reply =
  | { readonly type: 'ready' }
  | { readonly type: 'committed'; readonly opened: readonly Opened[] }
  | ({ readonly type: 'page' } & Page)
  | { readonly type: 'ids'; readonly ids: readonly string[] }
  | { readonly type: 'measure'; readonly usage: Usage }
  | { readonly type: 'checked' }
  | { readonly type: 'closed' }
  | Failure
  /** Unsolicited: background maintenance failed. Acknowledged writes are not affected. */
  | { readonly type: 'trouble'; readonly failure: Failure }

export interface DatabaseOptions {
  readonly file: string
  /** The maximum size of the file in bytes, without the log. */
  readonly maxBytes: number | undefined
  /** A log of about this size is checkpointed before the next commit. */
  readonly maxLogBytes: number
}
