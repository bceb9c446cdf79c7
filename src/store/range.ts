import { dropDecoded, keepDecoded } from './decoded.ts'
import type { BaseEntry, Entry, ListOptions, ListResult, Range, RangeIdentity, StoreEvent, Write } from './contract.ts'
import { CompactedError, RevisionMismatchError } from './contract.ts'
import { BaseLayer, type RenderCache } from './base.ts'
import { History, type HistoryLimits } from './history.ts'
import { checkKey, compareKeys, isBefore, isNotAfterPrefix } from './key.ts'
import { memoryPressure } from './pressure.ts'
import { SortedKeys } from './sorted.ts'
import { UsageCounter, type Usage } from './usage.ts'
import { Watchers } from './watchers.ts'

/** A write that is not committed yet. */
export interface Change {
  readonly type: 'put' | 'delete'
  readonly entry: Entry
}

/** The changes of one `write` call. The store settles it with `committed`, or with `aborted` for the whole keyspace. */
export interface Transaction {
  readonly range: StoredRange
  readonly changes: readonly Change[]
  resolve(entries: readonly Entry[]): void
  reject(error: Error): void
}

/** The store, as its keyspaces see it. */
export interface RangeOwner {
  readonly limits: HistoryLimits
  readonly rendered: RenderCache
  /** Milliseconds since the epoch. */
  now(): number
  readonly onError: (error: unknown) => void
  /** While this error is set, it rejects every write. */
  readonly suspended?: Error | undefined
  /** Queues a transaction. It is never committed synchronously. */
  submit(transaction: Transaction): void
}

/**
 * A keyspace in memory. It is the only copy in a memory store, and serves all reads of a durable store. Its layers are,
 * from the top: pending writes (visible to writers only), the committed state with its recent history, and the shared
 * base.
 */
export class StoredRange implements Range {
  readonly identity: RangeIdentity
  readonly #owner: RangeOwner
  readonly #base: BaseLayer | undefined
  readonly #entries = new Map<string, Entry>()
  readonly #keys = new SortedKeys()
  #history: History
  readonly #watchers: Watchers
  #revision: number
  /** The latest pending change of each key. */
  #pending: Map<string, Change> | undefined
  #pendingRevision: number
  #closed: Error | undefined
  #encoding = false
  readonly #usage = new UsageCounter()
  #onUsage: (() => void) | undefined
  #onCommit: (() => void) | undefined

  constructor(owner: RangeOwner, identity: RangeIdentity, revision: number, base: readonly BaseEntry[] | undefined) {
    this.#owner = owner
    this.identity = identity
    this.#revision = revision
    this.#pendingRevision = revision
    this.#base = base === undefined || base.length === 0 ? undefined : new BaseLayer(base, identity, owner.rendered)
    this.#history = new History(revision, owner.limits)
    this.#watchers = new Watchers(owner.onError)
  }

  /** The revision of the latest change under each prefix that was passed to `changed`. */
  readonly #changes = new Map<string, number>()

  get revision(): number {
    return this.#revision
  }

  get compacted(): number {
    return this.#history.compacted
  }

  get usage(): Usage {
    return this.#usage
  }

  observeUsage(listener: (() => void) | undefined): void {
    this.#onUsage = listener
  }

  observeCommits(listener: (() => void) | undefined): void {
    this.#onCommit = listener
  }

  get(key: string): Entry | undefined {
    return this.#entries.get(key) ?? this.#base?.get(key)
  }

  latest(key: string): Entry | undefined {
    const pending = this.#pending?.get(key)
    if (pending === undefined) return this.get(key)
    return pending.type === 'put' ? pending.entry : undefined
  }

  count(prefix: string): number {
    const written = this.#keys.seek(isBefore, prefix).until(this.#keys.seek(isNotAfterPrefix, prefix))
    return written + (this.#base?.count(this.#base.first(prefix), this.#base.end(prefix)) ?? 0)
  }

  list(prefix: string, options: ListOptions = {}): ListResult {
    const revision = options.revision ?? this.#revision
    this.#checkRevision(revision)
    if (revision > this.#revision)
      throw new RangeError(`revision ${revision} is in the future; the latest is ${this.#revision}`)
    const { start, limit = Number.POSITIVE_INFINITY } = options
    const from = start !== undefined && compareKeys(start, prefix) > 0 ? start : prefix

    const cursor = this.#keys.seek(isBefore, from)
    const base = options.written === true ? undefined : this.#base
    let position = base?.first(from) ?? 0
    const end = base?.end(prefix) ?? 0
    let total = cursor.until(this.#keys.seek(isNotAfterPrefix, prefix)) + (base?.count(position, end) ?? 0)

    // Entries that changed after `revision` are substituted by their earlier values.
    const past = revision === this.#revision ? undefined : this.#past(revision, prefix, from)
    const restored: Entry[] = []
    if (past !== undefined) {
      for (const [key, entry] of past) {
        if (this.#entries.has(key) || base?.get(key) !== undefined) total--
        if (entry !== undefined) restored.push(entry)
      }
      restored.sort((a, b) => compareKeys(a.key, b.key))
      total += restored.length
    }

    const entries: Entry[] = []
    const wanted = Math.min(limit, total)
    let back = 0
    while (entries.length < wanted) {
      const written = cursor.key
      position = base?.visible(position) ?? 0
      const shared = position < end ? base!.key(position) : undefined
      const old = restored[back]
      // `wanted` ends the loop before the cursor leaves the prefix, unless replaced keys are skipped after the last
      // one.
      if (old !== undefined && isFirst(old.key, written) && isFirst(old.key, shared)) {
        entries.push(old)
        back++
      } else if (written !== undefined && isFirst(written, shared)) {
        if (past === undefined || !past.has(written)) entries.push(this.#entries.get(written)!)
        cursor.next()
      } else {
        if (past === undefined || !past.has(shared!)) entries.push(base!.render(position))
        position++
      }
    }
    return { entries, revision, remaining: total - entries.length }
  }

  write(writes: readonly Write[]): Promise<readonly Entry[]> {
    try {
      const rejection = this.#closed ?? this.#owner.suspended
      if (rejection !== undefined) throw rejection
      if (this.#encoding) throw new Error('a write started while another one was being encoded')
      const changes = this.#encode(writes)
      if (changes.length === 0) return Promise.resolve([])
      this.addPending(changes)
      const { promise, resolve, reject } = Promise.withResolvers<readonly Entry[]>()
      this.#owner.submit({ range: this, changes, resolve, reject })
      return promise
    } catch (error) {
      return Promise.reject(error as Error)
    }
  }

  changed(prefix: string): number {
    let revision = this.#changes.get(prefix)
    if (revision === undefined) {
      if (this.#changes.size >= MAX_TRACKED_PREFIXES) this.#changes.clear()
      this.#changes.set(prefix, (revision = this.#revision))
    }
    return revision
  }

  watch(prefix: string, from: number, listener: (event: StoreEvent) => void): () => void {
    this.#checkRevision(from)
    return this.#watchers.add(prefix, from, from < this.#revision ? this.#history.since(from) : [], listener)
  }

  compact(revision: number): void {
    this.#history.compact(Math.min(revision, this.#revision))
  }

  advance(revision: number): void {
    if (this.#pending !== undefined) throw new Error('the revision cannot be advanced while a write is pending')
    if (revision <= this.#revision) return
    if (this.#owner.suspended !== undefined) throw this.#owner.suspended
    this.#revision = revision
    this.#pendingRevision = revision
    this.#history = new History(revision, this.#owner.limits)
  }

  // The members below are for the store.

  /** The number of events in the history. */
  get historySize(): number {
    return this.#history.size
  }

  /** Whether a write has not been committed or aborted yet. */
  get isWriting(): boolean {
    return this.#pending !== undefined
  }

  compactBefore(time: number, maxBytes?: number): void {
    this.#history.compactBefore(time, maxBytes)
  }

  hasBase(base: readonly BaseEntry[]): boolean {
    return this.#base?.is(base) ?? base.length === 0
  }

  /** Whether the key has a base entry, so that its deletion must be stored as a tombstone. */
  covers(key: string): boolean {
    return this.#base?.has(key) ?? false
  }

  /** Yields the committed state as `load` takes it. */
  *unload(): Generator<readonly [string, Entry | undefined]> {
    for (const key of this.#base?.listHiddenKeys() ?? []) if (!this.#entries.has(key)) yield [key, undefined]
    yield* this.#entries
  }

  /** Adds a stored entry while the keyspace is being opened. `undefined` is a deleted base entry. */
  load(key: string, entry: Entry | undefined): void {
    this.#base?.hide(key)
    if (entry === undefined) return
    this.#usage.replace(key, undefined, entry.bytes.length)
    this.#entries.set(key, entry)
    this.#keys.add(key)
  }

  /** Makes changes visible to writers. They must have the next revisions. */
  addPending(changes: readonly Change[]): void {
    this.#pendingRevision += changes.length
    const pending = (this.#pending ??= new Map())
    for (const change of changes) {
      const { key, bytes } = change.entry
      const before = pending.get(key)
      this.#usage.replace(
        key,
        before === undefined ? this.#entries.get(key)?.bytes.length : sizeOf(before),
        sizeOf(change),
      )
      pending.set(key, change)
      memoryPressure.allocated(bytes.length)
    }
    this.#onUsage?.()
  }

  /** Publishes a transaction that is on disk to readers and watchers. Transactions arrive in revision order. */
  committed(transaction: Transaction): void {
    this.#onCommit?.()
    const events: StoreEvent[] = []
    const time = this.#owner.now()
    for (const { type, entry } of transaction.changes) {
      const { key, revision } = entry
      const previous = this.get(key)
      if (type === 'put') {
        if (!this.#entries.has(key)) this.#keys.add(key)
        this.#entries.set(key, entry)
      } else if (this.#entries.delete(key)) this.#keys.remove(key)
      this.#base?.hide(key)
      const event: StoreEvent = { type, revision, entry, previous }
      this.#history.push(event, time)
      events.push(event)
      if (this.#pending?.get(key)?.entry === entry) this.#pending.delete(key)
      this.#revision = revision
    }
    if (this.#pending?.size === 0) this.#pending = undefined
    if (this.#changes.size > 0) this.#trackChanges(events)
    for (const event of events) this.#watchers.notify(event)
    for (const { previous } of events) if (previous !== undefined) dropDecoded(previous)
    transaction.resolve(transaction.changes.map((change) => change.entry))
  }

  #trackChanges(events: readonly StoreEvent[]): void {
    for (const { entry, revision } of events) {
      for (const prefix of this.#changes.keys()) if (entry.key.startsWith(prefix)) this.#changes.set(prefix, revision)
    }
  }

  /** Discards all pending writes. The store rejects their transactions. */
  aborted(): void {
    for (const [key, change] of this.#pending ?? [])
      this.#usage.replace(key, sizeOf(change), this.#entries.get(key)?.bytes.length)
    this.#onUsage?.()
    this.#pending = undefined
    this.#pendingRevision = this.#revision
  }

  /** Rejects later writes with this error. Reads still work. */
  seal(error: Error): void {
    this.#closed = error
  }

  /** Like `seal`, and frees the decoded forms. */
  close(error: Error): void {
    this.seal(error)
    // The cache would keep the entries in memory.
    for (const entry of this.#entries.values()) dropDecoded(entry)
    if (this.#base !== undefined) this.#owner.rendered.forget(this.#base)
  }

  #encode(writes: readonly Write[]): readonly Change[] {
    if (writes.length === 1) return [this.#encodeOne(writes[0]!)]
    // Later writes of a transaction see its earlier ones. Undefined marks a key that an earlier write deleted.
    const earlier = new Map<string, Entry | undefined>()
    const first = this.#pendingRevision + 1
    const created = writes.map((write, i) => {
      checkKey(write.key)
      const newest = earlier.has(write.key) ? earlier.get(write.key) : this.latest(write.key)
      check(write, newest)
      const since = newest?.created ?? first + i
      const next = { key: write.key, bytes: NO_BYTES, revision: first + i, created: since }
      earlier.set(write.key, write.type === 'put' ? next : undefined)
      return since
    })
    return writes.map((write, i) => this.#changeOf(write, first + i, created[i]!))
  }

  /** The fast path: most transactions have one write. */
  #encodeOne(write: Write): Change {
    checkKey(write.key)
    const newest = this.latest(write.key)
    check(write, newest)
    const revision = this.#pendingRevision + 1
    return this.#changeOf(write, revision, newest?.created ?? revision)
  }

  #changeOf(write: Write, revision: number, created: number): Change {
    this.#encoding = true
    try {
      const { bytes, object } = write.encode(revision)
      if (bytes.length > MAX_VALUE_BYTES) throw new RangeError(`value of ${write.key} has ${bytes.length} bytes`)
      const entry: Entry = { key: write.key, bytes, revision, created, object }
      if (object !== undefined) keepDecoded(entry)
      return { type: write.type, entry }
    } finally {
      this.#encoding = false
    }
  }

  #checkRevision(revision: number): void {
    if (revision < this.#history.compacted) throw new CompactedError(revision, this.#history.compacted)
  }

  /** Returns the values at `revision` of the keys, starting at `from`, that have changed since. */
  #past(revision: number, prefix: string, from: string): Map<string, Entry | undefined> {
    const past = new Map<string, Entry | undefined>()
    const events = this.#history.since(revision)
    for (let i = events.length - 1; i >= 0; i--) {
      const { entry, previous } = events[i]!
      if (entry.key.startsWith(prefix) && compareKeys(entry.key, from) >= 0) past.set(entry.key, previous)
    }
    return past
  }
}

const NO_BYTES = Buffer.alloc(0)

/** The number of prefixes that `changed` tracks. Beyond it, tracking restarts and callers list again. */
const MAX_TRACKED_PREFIXES = 16

/** Far above the API server's request limit and far below SQLite's, so that no value can make a commit fail. */
const MAX_VALUE_BYTES = 64 << 20

/** Bytes of the value that a change leaves, or undefined for a delete. */
const sizeOf = ({ type, entry }: Change): number | undefined => (type === 'put' ? entry.bytes.length : undefined)

function check(write: Write, newest: Entry | undefined): void {
  const actual = newest?.revision ?? 0
  if (write.expect !== undefined && write.expect !== actual)
    throw new RevisionMismatchError(write.key, write.expect, actual)
  if (write.type === 'delete' && newest === undefined) throw new RevisionMismatchError(write.key, write.expect ?? -1, 0)
}

function isFirst(key: string, other: string | undefined): boolean {
  return other === undefined || compareKeys(key, other) <= 0
}
