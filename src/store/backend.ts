/**
 * The storage behind a durable store (durable.ts), which keeps the keyspaces in memory and groups their writes.
 *
 * Every backend guarantees the following:
 *  1. A commit resolves after its rows are durable. The rows of one keyspace are written together or not at all.
 *  2. A commit that rejects has written no row, unless the error is an UnknownOutcomeError.
 *  3. Opening a keyspace takes it: rows under a number from an earlier open, in any process, are no longer written.
 */
import { StoreError } from './error.ts'
import type { Usage } from './usage.ts'

/** A keyspace to open or create. */
export interface RangeRecord {
  readonly id: string
  readonly seed: string
  readonly createdAt: number
}

/** Rows (frame.ts) at the start of a buffer. The backend may read the buffer until the commit has settled. */
export interface Rows {
  readonly buffer: ArrayBufferLike
  readonly length: number
}

export interface Commit {
  readonly opens: readonly RangeRecord[]
  /** The last row of a keyspace sets its revision. */
  readonly rows: Rows
  /** The ids of keyspaces to delete. */
  readonly drops: readonly string[]
}

/** Rows of a keyspace, in an order that the backend chooses. */
export interface Page {
  readonly rows: ArrayBuffer
  /** Whether more rows may follow. */
  readonly more: boolean
}

/** A stored keyspace with its first page. */
export interface Opened extends RangeRecord, Page {
  /** Identifies the keyspace in rows. A backend never gives the number to another keyspace. */
  readonly number: number
  readonly revision: number
}

export interface Committed {
  /** In the order of `Commit.opens`. */
  readonly opened: readonly Opened[]
  /** The keyspaces whose rows were not written, by number. @default none */
  readonly rejected?: ReadonlyMap<number, StoreError>
  /** Set if the storage accepts only some writes, so that this commit is no sign of health. */
  readonly problem?: StoreError
}

/** See `Store.copy`. */
export interface CopyRequest {
  readonly from: string
  readonly to: RangeRecord
  readonly omit: string
}

/** `exists`: the target existed, and is unchanged. `missing`: the source does not exist. */
export type CopyResult = 'copied' | 'exists' | 'missing'

/** Every method rejects with a StoreError. */
export interface Backend {
  /** Whether the backend has failed for good. */
  readonly isDead: boolean
  commit(commit: Commit): Promise<Committed>
  /** Reads the rows of an opened keyspace that follow a key, or the first rows for an empty key. */
  page(range: number, after: Uint8Array): Promise<Page>
  ids(): Promise<readonly string[]>
  measure(id: string): Promise<Usage>
  /** See `Store.describe`. A backend that is confined to one keyspace lacks this method. */
  describe?(id: string): Promise<(RangeRecord & Pick<Opened, 'revision'>) | undefined>
  /** Takes neither keyspace. A backend that is confined to one keyspace lacks this method. */
  copy?(request: CopyRequest): Promise<CopyResult>
  /** Verifies that the storage is writable. */
  check(): Promise<void>
  close(): Promise<void>
}

export const EMPTY_COMMIT: Commit = { opens: [], rows: { buffer: new ArrayBuffer(0), length: 0 }, drops: [] }

/** A commit was sent and the storage has not confirmed it in time. The backend keeps trying to settle it. */
export class UnknownOutcomeError extends StoreError {
  /** Rejects only if the backend is closed first. */
  readonly outcome: Promise<Committed>

  constructor(message: string, outcome: Promise<Committed>) {
    super('unknown', message)
    this.outcome = outcome
    // A caller that gives up need not handle the outcome.
    outcome.catch(() => undefined)
  }
}
