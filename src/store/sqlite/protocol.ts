/** Messages between the event loop and the worker. Replies arrive in the order of the requests. */
import type { Commit, CopyRequest, CopyResult, Opened, Page } from '../backend.ts'
import type { Usage } from '../usage.ts'
import type { RangeSummary } from '../contract.ts'

export type Request =
  /** One SQLite transaction that creates keyspaces, writes rows and drops keyspaces, in this order. */
  | ({ readonly type: 'commit' } & Commit)
  /** Reads the rows of a keyspace after a key. */
  | { readonly type: 'page'; readonly range: number; readonly after: Uint8Array }
  | { readonly type: 'ids' }
  | { readonly type: 'measure'; readonly id: string }
  | { readonly type: 'describe'; readonly id: string }
  /** Copies the next slice of a keyspace. The reply has a result after the last one. */
  | { readonly type: 'copy'; readonly copy: CopyRequest }
  /** Verifies that the file is writable, with a write that changes nothing. */
  | { readonly type: 'check' }
  | { readonly type: 'close' }

export interface Failure {
  readonly type: 'failure'
  readonly message: string
  /** SQLite's extended result code, if the error came from SQLite. */
  readonly code: number | undefined
}

export interface CommitResult {
  readonly opened: readonly Opened[]
  /** Set if the volume is full: the numbers of the keyspaces whose rows were left out. */
  readonly skipped?: ReadonlySet<number>
}

export type Reply =
  | { readonly type: 'ready' }
  | ({ readonly type: 'committed' } & CommitResult)
  | ({ readonly type: 'page' } & Page)
  | { readonly type: 'ids'; readonly ids: readonly string[] }
  | { readonly type: 'measure'; readonly usage: Usage }
  | { readonly type: 'describe'; readonly summary: RangeSummary | undefined }
  | { readonly type: 'copy'; readonly result: CopyResult | undefined }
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
  /** See SqliteOptions. */
  readonly essentialKeyspace: string | undefined
}
