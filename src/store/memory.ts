import { randomBytes } from 'node:crypto'
import type { Backend, CopyResult } from './backend.ts'
import type { OpenOptions, Range, RangeSummary, Store } from './contract.ts'
import { RenderCache } from './base.ts'
import { StoreError } from './error.ts'
import { tombstone } from './frame.ts'
import { defaultLimits, type HistoryLimits } from './history.ts'
import { Loans } from './loans.ts'
import { MemoryBackend, type KeyspaceRows } from './memory-backend.ts'
import { StoredRange, type RangeOwner, type Transaction } from './range.ts'
import type { Usage } from './usage.ts'

/** Options that every store has. */
export interface StoreOptions {
  /** How much history each keyspace keeps for watches and lists at older revisions. @default 10,000 events, 8 MiB */
  readonly history?: Partial<HistoryLimits>
  /** Milliseconds since the epoch. @default Date.now */
  readonly now?: () => number
  /** Returns 16 random bytes in hex for a new keyspace. @default crypto.randomBytes */
  readonly seed?: () => string
  /**
   * Receives exceptions of watch listeners, and background failures. Must not throw. @default emits a process warning
   */
  readonly onError?: (error: unknown) => void
}

export function withDefaults(options: StoreOptions): Required<StoreOptions> & { readonly history: HistoryLimits } {
  return {
    history: { ...defaultLimits, ...options.history },
    now: options.now ?? Date.now,
    seed: options.seed ?? (() => randomBytes(16).toString('hex')),
    onError: options.onError ?? ((error) => process.emitWarning(error instanceof Error ? error : String(error))),
  }
}

/** Creates a store that persists nothing. A write is acknowledged once all readers can see it. */
export function memoryStore(options: StoreOptions = {}): Store {
  return new MemoryStore(options)
}

class MemoryStore implements Store, RangeOwner {
  readonly limits: HistoryLimits
  readonly rendered = new RenderCache()
  readonly now: () => number
  readonly onError: (error: unknown) => void
  readonly #seed: () => string
  readonly #ranges = new Map<string, StoredRange>()
  /** The keyspaces that have history. */
  readonly #withHistory = new Set<StoredRange>()
  /** A keyspace is either here or in `#ranges`. */
  readonly #lent = new MemoryBackend()
  readonly #loans = new Loans(this.#lent)
  #waiting: Transaction[] = []
  #idle: PromiseWithResolvers<void> | undefined
  #closed = false

  constructor(options: StoreOptions) {
    const { history, now, seed, onError } = withDefaults(options)
    this.limits = history
    this.now = now
    this.#seed = seed
    this.onError = onError
  }

  async open(id: string, { base, born }: OpenOptions = {}): Promise<Range> {
    this.#checkOpen()
    let range = this.#ranges.get(id)
    if (range === undefined) {
      this.#loans.end(id)
      const lent = this.#lent.remove(id)
      const identity = lent?.identity ?? { id, seed: this.#seed(), createdAt: this.now(), ...born }
      range = new StoredRange(this, identity, lent?.revision ?? 1, base)
      for (const [key, { value, ...revisions }] of lent?.rows ?? [])
        range.load(key, typeof value === 'number' ? undefined : { key, bytes: value, ...revisions, object: undefined })
      this.#ranges.set(id, range)
    } else checkBase(range, base)
    return range
  }

  async ids(): Promise<readonly string[]> {
    this.#checkOpen()
    return [...this.#ranges.keys(), ...(await this.#lent.ids())]
  }

  async measure(id: string): Promise<Usage> {
    this.#checkOpen()
    return this.#ranges.get(id)?.usage ?? this.#lent.measure(id)
  }

  async describe(id: string): Promise<RangeSummary | undefined> {
    this.#checkOpen()
    const range = this.#ranges.get(id)
    return range === undefined ? this.#lent.describe(id) : { ...range.identity, revision: range.revision }
  }

  async scan(): Promise<undefined> {
    return undefined
  }

  async release(): Promise<boolean> {
    return false
  }

  async lend(id: string, alias: string): Promise<Backend> {
    this.#ranges.get(id)?.close(new StoreError('closed', `keyspace ${id} was released`))
    await this.#idle?.promise
    this.#checkOpen()
    const range = this.#ranges.get(id)
    if (range !== undefined) {
      this.#lent.add(toRows(range))
      this.#ranges.delete(id)
      this.#withHistory.delete(range)
    }
    return this.#loans.begin(id, alias)
  }

  async copy(from: string, to: string, omit: string): Promise<CopyResult> {
    this.#checkOpen()
    if (this.#ranges.has(to) || this.#lent.get(to) !== undefined) return 'exists'
    const range = this.#ranges.get(from)
    const source = range === undefined ? this.#lent.get(from) : toRows(range)
    if (source === undefined) return 'missing'
    const rows = new Map(source.rows)
    rows.delete(omit)
    this.#lent.add({ identity: { id: to, seed: this.#seed(), createdAt: this.now() }, revision: source.revision, rows })
    return 'copied'
  }

  async drop(id: string): Promise<void> {
    this.#checkOpen()
    this.#loans.end(id)
    this.#lent.remove(id)
    const range = this.#ranges.get(id)
    if (range === undefined) return
    this.#ranges.delete(id)
    range.close(new StoreError('dropped', `keyspace ${id} was dropped`))
    await this.#idle?.promise
    this.#withHistory.delete(range)
  }

  compact(olderThan: number, maxBytes?: number): void {
    compactAll(this.#withHistory, this.now() - olderThan, maxBytes)
  }

  async check(): Promise<void> {
    if (this.#closed) throw new StoreError('closed', 'the store is closed')
  }

  async close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true
      for (const range of this.#ranges.values()) range.close(new StoreError('closed', 'the store is closed'))
    }
    await this.#idle?.promise
    await this.#lent.close()
    this.#ranges.clear()
    this.#withHistory.clear()
  }

  submit(transaction: Transaction): void {
    this.#waiting.push(transaction)
    if (this.#idle !== undefined) return
    this.#idle = Promise.withResolvers()
    // A microtask would let a chain of writers starve the event loop.
    setImmediate(() => this.#commit())
  }

  #commit(): void {
    const transactions = this.#waiting
    const idle = this.#idle
    this.#waiting = []
    this.#idle = undefined
    for (const transaction of transactions) {
      this.#withHistory.add(transaction.range)
      transaction.range.committed(transaction)
    }
    idle?.resolve()
  }

  #checkOpen(): void {
    if (this.#closed) throw new StoreError('closed', 'the store is closed')
  }
}

function toRows(range: StoredRange): KeyspaceRows {
  const rows: KeyspaceRows['rows'] = new Map()
  for (const [key, entry] of range.unload())
    rows.set(key, { value: entry?.bytes ?? tombstone, revision: entry?.revision ?? 0, created: entry?.created ?? 0 })
  return { identity: range.identity, revision: range.revision, rows }
}

/** The base of a keyspace must not change while the keyspace is open. */
export function checkBase(range: StoredRange, base: OpenOptions['base']): void {
  if (base === undefined || range.hasBase(base)) return
  throw new TypeError(`keyspace ${range.identity.id} is open with another base`)
}

/** Discards history from before a time, and removes keyspaces without history from the set. */
export function compactAll(ranges: Set<StoredRange>, before: number, maxBytes?: number): void {
  for (const range of ranges) {
    range.compactBefore(before, maxBytes)
    if (range.historySize === 0) ranges.delete(range)
  }
}
