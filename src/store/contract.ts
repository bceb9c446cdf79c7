/**
 * The store: revisioned key-value data, with one keyspace (`Range`) per cluster.
 *
 * Every implementation guarantees the following, which contract.suite.ts tests:
 *  1. A keyspace has one revision. It increases by one with each committed write and never decreases, even after a
 *     crash: a revision that a reader has seen is on disk.
 *  2. Compare-and-swap: a write with `expect` succeeds only if that is the key's latest revision, committed or pending
 *     (0: the key does not exist).
 *  3. A write's promise resolves after its commit is synced to disk. Readers and watchers see a write only then, all in
 *     the same order.
 *  4. A watch from revision N delivers every event after N once and in order, or throws CompactedError.
 *  5. `list` at a revision returns the keyspace exactly as it was then, or throws CompactedError.
 *  6. Entries are immutable, so a reader may keep them.
 *  7. An idle keyspace owns no timer.
 *  8. A keyspace has one writer. Where processes share a database, `open` takes the keyspace, and later writes of the
 *     previous holder are rejected with the StoreError `fenced`.
 *  9. A write that is rejected with the StoreError `unknown` may still take effect, and watchers then see it.
 *
 * Syncs and checkpoints run in a worker thread, with one exception: with `loopCommits`, the SQLite store runs them on
 * the event loop, and blocks it, until the commit rate exceeds that number.
 */
import type { Backend, CopyResult } from './backend.ts'
import type { Usage } from './usage.ts'

/** The value of a write. `object` is the decoded form of `bytes`, and is cached for readers if it is given. */
export interface Encoded {
  readonly bytes: Buffer
  readonly object?: unknown
}

/** One key's value at one revision. */
export interface Entry {
  readonly key: string
  /** Canonical JSON. */
  readonly bytes: Buffer
  /** The revision that wrote this value. */
  readonly revision: number
  /** The revision that created the key. */
  readonly created: number
  /** The decoded form of `bytes`. A reader sets it on demand, and decoded.ts evicts it. Never mutate the object. */
  object?: unknown
}

/** For a delete, `entry` is the last state, re-encoded by the deleter with the revision of the deletion. */
export interface StoreEvent {
  readonly type: 'put' | 'delete'
  readonly revision: number
  readonly entry: Entry
  readonly previous: Entry | undefined
}

/** One write of a transaction. `encode` receives the revision that the write will have. */
export type Write =
  | { readonly type: 'put'; readonly key: string; readonly expect?: number; encode(revision: number): Encoded }
  | { readonly type: 'delete'; readonly key: string; readonly expect?: number; encode(revision: number): Encoded }

export interface ListOptions {
  /** The maximum number of entries. @default all */
  readonly limit?: number
  /** Start at this key (inclusive). @default the prefix */
  readonly start?: string
  /** The revision to read at. @default the latest committed revision */
  readonly revision?: number
  /** Whether to leave out unmodified base entries. Only for the latest revision. @default false */
  readonly written?: boolean
}

export interface ListResult {
  readonly entries: readonly Entry[]
  /** The revision that the entries belong to. */
  readonly revision: number
  /** The number of entries beyond the limit. */
  readonly remaining: number
}

/** A shared object that a keyspace has before any write, such as a bootstrap role. */
export interface BaseEntry {
  readonly key: string
  /** Renders the entry for one keyspace when it is read. Its uid and timestamps are derived from `identity`. */
  render(identity: RangeIdentity): Encoded
}

export interface RangeIdentity {
  readonly id: string
  /** 16 random bytes in hex, generated when the keyspace is created. */
  readonly seed: string
  /** Milliseconds since the epoch. */
  readonly createdAt: number
}

/** A keyspace: all state of one cluster. Keys are `<group or core>/<resource>/<namespace or empty>/<name>`. */
export interface Range {
  readonly identity: RangeIdentity
  /** The latest committed revision. At least 1. */
  readonly revision: number
  /** Watches and lists below this revision throw CompactedError. */
  readonly compacted: number
  /** The size of all entries, including pending writes. Unmodified base entries do not count. */
  readonly usage: Usage
  /** Sets the one listener that is called whenever `usage` has changed. */
  observeUsage(listener: (() => void) | undefined): void
  /** Sets the one listener that is called for each commit, before the watchers and the writer learn of it. */
  observeCommits(listener: (() => void) | undefined): void
  /** Returns the latest committed value. */
  get(key: string): Entry | undefined
  /** Returns the latest value, committed or pending. A read-modify-write starts from this value. */
  latest(key: string): Entry | undefined
  /** Returns the entries whose keys start with `prefix`, in byte order. */
  list(prefix: string, options?: ListOptions): ListResult
  /** Number of committed keys with this prefix. */
  count(prefix: string): number
  /**
   * Applies all writes at consecutive revisions, or none. Rejects with RevisionMismatchError (also if a deleted key
   * does not exist), with the error that `encode` threw, or with a StoreError.
   */
  write(writes: readonly Write[]): Promise<readonly Entry[]>
  /**
   * Returns a number that changes after every committed change under the prefix, and may also change without one. A
   * result derived from a `list` of the prefix is valid while the number stays the same. Use it for a few prefixes
   * only.
   */
  changed(prefix: string): number
  /**
   * Calls `listener` in order for every committed event under `prefix` after revision `from`: first for past events,
   * then for new ones in the tick of their commit. Returns a function that stops the watch.
   *
   * @param prefix at least `<group>/<resource>/`, or '' for all keys
   * @throws CompactedError
   */
  watch(prefix: string, from: number, listener: (event: StoreEvent) => void): () => void
  /** Discards history below `revision`. Current values stay. */
  compact(revision: number): void
  /**
   * Raises the revision to this one, so that clients do not confuse this state with a later, lost state that they have
   * seen. History is discarded. The next write persists the new revision.
   *
   * @throws Error if a write is pending
   */
  advance(revision: number): void
}

export interface OpenOptions {
  /** Sorted by key. Keyspaces share the array. A written or deleted key hides its base entry. */
  readonly base?: readonly BaseEntry[]
  /** The seed and creation time of a keyspace that this call creates, to continue a saved one. @default new values */
  readonly born?: Pick<RangeIdentity, 'seed' | 'createdAt'>
}

/** A stored value. `bytes` is undefined for a deleted base entry. */
export interface ScannedRow {
  readonly key: string
  readonly bytes: Buffer | undefined
}

/** A keyspace at one revision, without its unmodified base entries. */
export interface Scan {
  readonly identity: RangeIdentity
  readonly revision: number
  /** In key order. Throws a StoreError if the keyspace is opened or dropped before the end. */
  readonly rows: AsyncIterable<ScannedRow>
}

export interface RangeSummary extends RangeIdentity {
  /** The latest committed revision. */
  readonly revision: number
}

export interface Store {
  /** Opens a keyspace, and creates it if it does not exist. Opening it twice returns the same object. */
  open(id: string, options?: OpenOptions): Promise<Range>
  /** Returns the ids of all keyspaces, open or not. */
  ids(): Promise<readonly string[]>
  /** Returns the usage of a keyspace without loading it. A keyspace that does not exist uses nothing. */
  measure(id: string): Promise<Usage>
  /** Neither loads, takes nor creates the keyspace, so its holder in any process keeps writing. */
  describe(id: string): Promise<RangeSummary | undefined>
  /** Reads an existing keyspace without loading it. Returns undefined if the keyspace is in memory already. */
  scan(id: string): Promise<Scan | undefined>
  /**
   * Frees the memory of an open keyspace once its pending writes are committed; `open` loads it again. Writes to the
   * released keyspace are rejected. Returns false if the keyspace stays in memory because the store has no other copy.
   */
  release(id: string): Promise<boolean>
  /**
   * Releases a keyspace and returns a backend that has only this keyspace, under the name `alias`, for the store of
   * another process. The loan ends when the backend is closed, or when the keyspace is opened, scanned, dropped or lent
   * again. Its commits then fail with the code `fenced`.
   */
  lend(id: string, alias: string): Promise<Backend>
  /**
   * Creates the keyspace `to` with a new seed and the entries and revisions that `from` has at one moment during the call,
   * except for the key `omit`. The holder of `from`, in any process, keeps writing. The copy appears whole or not at all.
   */
  copy(from: string, to: string, omit: string): Promise<CopyResult>
  /** Durably deletes a keyspace and all its state. */
  drop(id: string): Promise<void>
  /**
   * Discards history older than `olderThan` milliseconds in every open keyspace. Keyspaces without history cost
   * nothing. One caller per process runs this periodically. With `maxBytes`, each keyspace also discards its oldest
   * history beyond that size.
   */
  compact(olderThan: number, maxBytes?: number): void
  /** Verifies that the store is writable, unless a recent write has shown that. Rejects with a StoreError. */
  check(): Promise<void>
  /** Waits for pending commits, then frees everything. */
  close(): Promise<void>
}

/** A compare-and-swap failed. */
export class RevisionMismatchError extends Error {
  readonly key: string
  /** The expected revision, or -1 if the key only had to exist. */
  readonly expected: number
  /** The key's latest revision, or 0 if the key does not exist. */
  readonly actual: number

  constructor(key: string, expected: number, actual: number) {
    super(`key ${key}: expected revision ${expected}, found ${actual}`)
    this.name = 'RevisionMismatchError'
    this.key = key
    this.expected = expected
    this.actual = actual
  }
}

/** The requested revision is older than the retained history. */
export class CompactedError extends Error {
  readonly revision: number
  readonly compacted: number

  constructor(revision: number, compacted: number) {
    super(`revision ${revision} has been compacted, oldest is ${compacted}`)
    this.name = 'CompactedError'
    this.revision = revision
    this.compacted = compacted
  }
}
