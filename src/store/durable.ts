/**
 * The committer that all durable stores share. Keyspaces are served from memory, one commit runs at a time, and all
 * writes that arrive during a commit are grouped into the next one. docs/development/internals.md#store explains the design.
 */
import { Semaphore } from '../machinery/semaphore.ts'
import type { Entry, OpenOptions, Range, RangeSummary, Scan, Store } from './contract.ts'
import {
  UnknownOutcomeError,
  type Backend,
  type Committed,
  type CopyResult,
  type Opened,
  type Page,
  type RangeRecord,
  type Rows,
} from './backend.ts'
import { RenderCache } from './base.ts'
import { copyBytes } from './bytes.ts'
import { StoreError } from './error.ts'
import type { HistoryLimits } from './history.ts'
import { Loans } from './loans.ts'
import { checkBase, compactAll, withDefaults, type StoreOptions } from './memory.ts'
import { memoryPressure } from './pressure.ts'
import { StoredRange, type RangeOwner, type Transaction } from './range.ts'
import { copyLastKey, readRows, removed, rowSize, tombstone, writeRow } from './frame.ts'
import { scanInKeyOrder } from './scan.ts'
import { TimeBudget } from './time-budget.ts'
import type { Usage } from './usage.ts'

/** Creates a store on a backend. Closing the store closes the backend. */
export function durableStore(backend: Backend, options: StoreOptions = {}): Store {
  return new DurableStore(backend, options)
}

/** The limits of one commit, so that publishing it in one event-loop tick causes no noticeable delay. */
const BATCH_WRITES = 1024
const BATCH_BYTES = 4 << 20
/** The largest row buffer that is reused for the next commit. */
const MAX_REUSED_BUFFER_BYTES = 8 << 20
/** The maximum number of event-loop ticks that a commit waits while each tick brings more writes. */
const MAX_GATHER_TICKS = 4
/**
 * With this many transactions, a commit does not wait for more. Under load a tick is long, and a tenant's operation
 * often needs several consecutive commits.
 */
const EAGER_COMMIT_TRANSACTIONS = 8
/** A backend's reply can arrive while the previous one is published, and Node then delivers it without an I/O poll. */
const EAGER_COMMIT_BUDGET_MS = 5
/** The part of each event-loop tick in which keyspaces are loaded, and their callers start clusters on them. */
const OPEN_BUDGET_MS = 5
/** The part of each event-loop tick in which a closing store frees its keyspaces. */
const CLOSE_BUDGET_MS = 10
/** The number of transactions that a keyspace adds to a commit before the next keyspace is served. */
const TRANSACTIONS_PER_ROUND = 32

/** After a successful write, `check` assumes for this long that the storage works. */
const HEALTHY_FOR_MS = 5000
/** The value of the last write time after a failed commit. */
const LAST_COMMIT_FAILED = Number.NEGATIVE_INFINITY

interface Job<T> extends PromiseWithResolvers<T> {
  readonly id: string
}

interface OpenJob extends Job<Opened> {
  readonly record: RangeRecord
}

/** The queued transactions of one keyspace. The first `taken` are already part of a commit. */
interface RangeQueue {
  readonly transactions: Transaction[]
  taken: number
}

interface Batch {
  readonly opens: readonly OpenJob[]
  readonly transactions: readonly Transaction[]
  readonly drops: readonly Job<void>[]
}

class DurableStore implements Store, RangeOwner {
  readonly limits: HistoryLimits
  readonly rendered = new RenderCache()
  readonly now: () => number
  readonly onError: (error: unknown) => void
  /**
   * Set while the outcome of a commit is unknown. Its revisions may be on disk, so no write may get them until then.
   */
  suspended: StoreError | undefined
  readonly #seed: () => string
  readonly #backend: Backend
  readonly #loans: Loans
  readonly #ranges = new Map<string, Promise<StoredRange>>()
  readonly #open = new Set<StoredRange>()
  readonly #numbers = new WeakMap<StoredRange, number>()
  /** The keyspaces that have history. */
  readonly #withHistory = new Set<StoredRange>()
  /** Drops and releases in progress. A load of the same keyspace waits for them. */
  readonly #dropping = new Map<string, Promise<void>>()
  /** A token for each keyspace that has been neither opened nor dropped since a scan began. */
  readonly #scanned = new Map<string, object>()
  /**
   * Two loads at a time: the first keyspaces are ready early, and the backend reads one while the event loop indexes
   * another.
   */
  readonly #reading = new Semaphore(2)

  readonly #openBudget = new TimeBudget(OPEN_BUDGET_MS, () => performance.now())

  /** The queued transactions by keyspace, in round-robin order. */
  readonly #waiting = new Map<StoredRange, RangeQueue>()
  #opens: OpenJob[] = []
  #drops: Job<void>[] = []
  #committing: Batch | undefined
  /** The row buffer. Only one commit runs at a time, so reusing the buffer avoids garbage. */
  #memory = new SharedArrayBuffer(64 << 10)
  #scheduled = false
  readonly #eagerBudget = new TimeBudget(EAGER_COMMIT_BUDGET_MS, () => performance.now())
  /** The numbers of transactions that were submitted, and that have left their queue. */
  #submitted = 0
  #taken = 0
  /** The time of the last successful write. */
  #lastWriteAt = 0
  #idle: PromiseWithResolvers<void> | undefined
  /** The reason why the store no longer accepts writes. */
  #ended: StoreError | undefined
  #closing: Promise<void> | undefined

  constructor(backend: Backend, options: StoreOptions) {
    const { history, now, seed, onError } = withDefaults(options)
    this.limits = history
    this.now = now
    this.#seed = seed
    this.onError = onError
    this.#backend = backend
    this.#loans = new Loans(backend)
  }

  async open(id: string, { base, born }: OpenOptions = {}): Promise<Range> {
    if (this.#ended !== undefined) throw this.#ended
    if (!id.isWellFormed()) throw new TypeError(`keyspace id ${JSON.stringify(id)} is not well-formed`)
    let range = this.#ranges.get(id)
    if (range === undefined) {
      this.#scanned.delete(id)
      range = this.#load(id, base, born)
      this.#ranges.set(id, range)
      range.catch(() => {
        if (this.#ranges.get(id) === range) this.#ranges.delete(id)
      })
      return range
    }
    const opened = await range
    checkBase(opened, base)
    return opened
  }

  async ids(): Promise<readonly string[]> {
    if (this.#ended !== undefined) throw this.#ended
    return this.#backend.ids()
  }

  async measure(id: string): Promise<Usage> {
    if (this.#ended !== undefined) throw this.#ended
    const open = await this.#ranges.get(id)?.catch(() => undefined)
    return open?.usage ?? this.#backend.measure(id)
  }

  async describe(id: string): Promise<RangeSummary | undefined> {
    if (this.#ended !== undefined) throw this.#ended
    if (this.#backend.describe === undefined) throw new StoreError('failed', 'this store has only one keyspace')
    return this.#backend.describe(id)
  }

  async scan(id: string): Promise<Scan | undefined> {
    while (this.#dropping.has(id)) await this.#dropping.get(id)!.catch(() => undefined)
    this.#checkWritable()
    if (this.#ranges.has(id)) return undefined
    const token = this.#scanned.get(id) ?? {}
    this.#scanned.set(id, token)
    const opening = this.#openStored(id, undefined)
    await this.#unload(
      id,
      opening.then(() => undefined),
    )
    const { number, seed, createdAt, revision } = await opening
    const readPage = async (after: Uint8Array): Promise<Page> => {
      const page = await this.#backend.page(number, after)
      if (this.#scanned.get(id) === token) return page
      throw new StoreError('closed', `keyspace ${id} was opened or dropped while it was read; try again`)
    }
    return { identity: { id, seed, createdAt }, revision, rows: scanInKeyOrder(readPage) }
  }

  async release(id: string): Promise<boolean> {
    const open = this.#ranges.get(id)
    if (open !== undefined) await this.#unload(id, this.#release(id, open))
    return true
  }

  async lend(id: string, alias: string): Promise<Backend> {
    while (this.#ranges.has(id) || this.#dropping.has(id))
      await (this.#dropping.get(id)?.catch(() => undefined) ?? this.release(id))
    this.#checkWritable()
    this.#scanned.delete(id)
    return this.#loans.begin(id, alias)
  }

  async copy(from: string, to: string, omit: string): Promise<CopyResult> {
    this.#checkWritable()
    if (this.#backend.copy === undefined) throw new StoreError('failed', 'this store has only one keyspace')
    return this.#backend.copy({ from, to: { id: to, seed: this.#seed(), createdAt: this.now() }, omit })
  }

  async drop(id: string): Promise<void> {
    this.#checkWritable()
    this.#loans.end(id)
    this.#scanned.delete(id)
    await this.#unload(id, this.#drop(id, this.#ranges.get(id)))
  }

  async #unload(id: string, dropped: Promise<void>): Promise<void> {
    this.#ranges.delete(id)
    this.#dropping.set(id, dropped)
    try {
      await dropped
    } finally {
      if (this.#dropping.get(id) === dropped) this.#dropping.delete(id)
    }
  }

  compact(olderThan: number, maxBytes?: number): void {
    compactAll(this.#withHistory, this.now() - olderThan, maxBytes)
  }

  async check(): Promise<void> {
    this.#checkWritable()
    if (Math.abs(this.now() - this.#lastWriteAt) < HEALTHY_FOR_MS) return
    await this.#backend.check()
    this.#lastWriteAt = this.now()
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  submit(transaction: Transaction): void {
    const queue = this.#waiting.get(transaction.range)
    if (queue === undefined) this.#waiting.set(transaction.range, { transactions: [transaction], taken: 0 })
    else queue.transactions.push(transaction)
    this.#submitted++
    this.#schedule()
  }

  #openStored(id: string, born: OpenOptions['born']): Promise<Opened> {
    this.#loans.end(id)
    const record = { id, seed: this.#seed(), createdAt: this.now(), ...born }
    const job = { ...Promise.withResolvers<Opened>(), id, record }
    this.#opens.push(job)
    this.#schedule()
    return job.promise
  }

  async #load(id: string, base: OpenOptions['base'], born: OpenOptions['born']): Promise<StoredRange> {
    await this.#dropping.get(id)?.catch(() => undefined)
    this.#checkWritable()
    const opened = await this.#openStored(id, born)
    await this.#openBudget.waitForTurn()
    const { number, seed, createdAt, revision } = opened
    const range = new StoredRange(this, { id, seed, createdAt }, revision, base)
    this.#numbers.set(range, number)
    if (opened.more) await this.#reading.take(() => this.#loadPages(range, opened))
    else loadPage(range, opened.rows, false)
    // The store was closed or failed during the load.
    if (this.#ended !== undefined) throw this.#ended
    this.#open.add(range)
    return range
  }

  /** The backend reads the next page while this thread loads the current one. */
  async #loadPages(range: StoredRange, opened: Opened): Promise<void> {
    for (let page: Page | undefined = opened; page !== undefined;) {
      const next: Promise<Page> | undefined = page.more
        ? this.#backend.page(opened.number, copyLastKey(Buffer.from(page.rows)))
        : undefined
      // If the load throws, nothing awaits the read.
      next?.catch(() => undefined)
      await this.#openBudget.waitForTurn()
      loadPage(range, page.rows, true)
      page = await next
    }
  }

  async #release(id: string, open: Promise<StoredRange>): Promise<void> {
    const range = await open.catch(() => undefined)
    if (range === undefined) return
    range.close(new StoreError('closed', `keyspace ${id} was released`))
    // An empty transaction is settled after all earlier ones of its keyspace.
    if (range.isWriting)
      await new Promise((settled) => this.submit({ range, changes: [], resolve: settled, reject: settled }))
    this.#open.delete(range)
    this.#withHistory.delete(range)
  }

  async #drop(id: string, open: Promise<StoredRange> | undefined): Promise<void> {
    const before = this.#dropping.get(id)
    const range = await open?.catch(() => undefined)
    await before?.catch(() => undefined)
    this.#checkWritable()
    if (range !== undefined) {
      const error = new StoreError('dropped', `keyspace ${id} was dropped`)
      range.close(error)
      range.aborted()
      this.#reject(range, error)
    }
    const job = { ...Promise.withResolvers<void>(), id }
    this.#drops.push(job)
    this.#schedule()
    await job.promise.finally(() => {
      if (range === undefined) return
      this.#open.delete(range)
      this.#withHistory.delete(range)
    })
  }

  async #close(): Promise<void> {
    if (this.#ended === undefined) {
      this.#end(new StoreError('closed', 'the store is closed'))
      if (!this.#isIdle && this.suspended === undefined) await (this.#idle ??= Promise.withResolvers()).promise
    }
    await this.#backend.close()
    const budget = new TimeBudget(CLOSE_BUDGET_MS, () => performance.now())
    for (const range of this.#open) {
      range.close(this.#ended!)
      await budget.waitIfExhausted()
    }
    this.#ranges.clear()
    this.#open.clear()
    this.#withHistory.clear()
  }

  #checkWritable(): void {
    const error = this.#ended ?? this.suspended
    if (error !== undefined) throw error
  }

  /** Rejects all later writes with this error. */
  #end(error: StoreError): void {
    this.#ended ??= error
    for (const range of this.#open) range.seal(error)
  }

  get #isIdle(): boolean {
    return !this.#scheduled && this.#committing === undefined
  }

  get #hasMany(): boolean {
    return this.#submitted - this.#taken >= EAGER_COMMIT_TRANSACTIONS
  }

  /** Schedules a commit after the current tick, so that all writes of the tick share it. */
  #schedule(): void {
    if (!this.#isIdle) return
    this.#scheduled = true
    this.#gather(MAX_GATHER_TICKS)
  }

  /** A commit costs as much as several writes, so writes of consecutive ticks are grouped. */
  #gather(ticks: number): void {
    const before = this.#submitted
    setImmediate(() => {
      if (ticks > 0 && this.#submitted !== before && !this.#hasMany) return this.#gather(ticks - 1)
      this.#scheduled = false
      this.#flush()
    })
  }

  #flush(): void {
    if (this.#waiting.size === 0 && this.#opens.length === 0 && this.#drops.length === 0) {
      this.#idle?.resolve()
      return
    }
    const batch = this.#take()
    this.#committing = batch
    const rows = this.#rowsOf(batch.transactions)
    const opens = batch.opens.map((job) => job.record)
    const drops = batch.drops.map((job) => job.id)
    this.#backend.commit({ opens, rows, drops }).then(
      (result) => this.#committed(batch, result),
      (error: StoreError) =>
        error instanceof UnknownOutcomeError ? this.#suspend(batch, error) : this.#failed(batch, error),
    )
  }

  /** Builds the next commit round-robin, so that a keyspace with many writes does not delay the others. */
  #take(): Batch {
    const transactions: Transaction[] = []
    let writes = 0
    let bytes = 0
    for (const [range, queue] of this.#waiting) {
      const until = Math.min(queue.taken + TRANSACTIONS_PER_ROUND, queue.transactions.length)
      while (queue.taken < until && writes < BATCH_WRITES && bytes < BATCH_BYTES) {
        const transaction = queue.transactions[queue.taken++]!
        transactions.push(transaction)
        writes += transaction.changes.length
        for (const { entry } of transaction.changes) bytes += entry.bytes.length
      }
      // Moves the keyspace to the end of the map, where this loop reaches it again.
      this.#waiting.delete(range)
      if (queue.taken < queue.transactions.length) this.#waiting.set(range, queue)
      if (queue.taken * 2 > queue.transactions.length) {
        queue.transactions.splice(0, queue.taken)
        queue.taken = 0
      }
      if (writes >= BATCH_WRITES || bytes >= BATCH_BYTES) break
    }
    this.#taken += transactions.length
    const batch = { opens: this.#opens, transactions, drops: this.#drops }
    this.#opens = []
    this.#drops = []
    return batch
  }

  #rowsOf(transactions: readonly Transaction[]): Rows {
    let size = 0
    for (const { changes } of transactions) {
      for (const { type, entry } of changes) {
        size += rowSize(Buffer.byteLength(entry.key), type === 'put' ? entry.bytes.length : 0)
      }
    }
    const memory = this.#memoryFor(size)
    const buffer = Buffer.from(memory)
    let at = 0
    for (const { range, changes } of transactions) {
      const number = this.#numbers.get(range)!
      for (const { type, entry } of changes) {
        const value = type === 'put' ? entry.bytes : range.covers(entry.key) ? tombstone : removed
        at = writeRow(buffer, at, number, entry.key, value, entry.revision, entry.created)
      }
    }
    return { buffer: memory, length: at }
  }

  #memoryFor(size: number): SharedArrayBuffer {
    if (size <= this.#memory.byteLength) return this.#memory
    const memory = new SharedArrayBuffer(2 ** Math.ceil(Math.log2(size)))
    if (memory.byteLength <= MAX_REUSED_BUFFER_BYTES) this.#memory = memory
    return memory
  }

  #committed(batch: Batch, { opened, rejected, problem }: Committed): void {
    this.#committing = undefined
    if (problem === undefined) this.#lastWriteAt = this.now()
    else this.#report(problem)
    const transactions = rejected === undefined ? batch.transactions : this.#abortRejected(batch, rejected)
    // Under load the backend starts the next commit while this one is published. Otherwise the next commit waits for the
    // end of the tick and includes its writes, because a message to the backend costs more than a write.
    if (this.#hasMany && this.#eagerBudget.waitIfExhausted() === undefined) this.#flush()
    else this.#schedule()
    for (const transaction of transactions) {
      this.#withHistory.add(transaction.range)
      transaction.range.committed(transaction)
    }
    for (const [i, job] of batch.opens.entries()) job.resolve(opened[i]!)
    for (const job of batch.drops) job.resolve()
  }

  /** Fails the writes of the keyspaces that the backend has rejected, and returns the other transactions. */
  #abortRejected(batch: Batch, rejected: ReadonlyMap<number, StoreError>): readonly Transaction[] {
    return batch.transactions.filter((transaction) => {
      const { range } = transaction
      const error = rejected.get(this.#numbers.get(range)!)
      if (error === undefined) return true
      range.aborted()
      transaction.reject(error)
      this.#reject(range, error)
      if (error.code === 'fenced') this.#abandon(range, error)
      return false
    })
  }

  /** Closes a keyspace that another holder has taken. The next `open` takes it back and loads it again. */
  #abandon(range: StoredRange, error: StoreError): void {
    range.close(error)
    this.#withHistory.delete(range)
    // A keyspace that is being released or dropped has already left `#ranges`.
    if (this.#open.delete(range) && !this.#dropping.has(range.identity.id)) this.#ranges.delete(range.identity.id)
  }

  /**
   * Fails all waiting callers, and accepts no write until the backend has settled the commit. Pending writes are
   * discarded meanwhile, because a caller that retries must not meet its own unconfirmed write.
   */
  #suspend(batch: Batch, error: UnknownOutcomeError): void {
    this.#report(error)
    const unavailable = new StoreError('unavailable', `an earlier commit is not settled yet: ${error.message}`)
    this.suspended = unavailable
    for (const range of new Set([...batch.transactions.map((one) => one.range), ...this.#waiting.keys()])) {
      range.aborted()
      this.#reject(range, unavailable)
    }
    for (const job of [...batch.transactions, ...batch.opens, ...batch.drops]) job.reject(error)
    for (const job of [...this.#opens.splice(0), ...this.#drops.splice(0)]) job.reject(unavailable)
    this.#idle?.resolve()
    error.outcome.then(
      (result) => {
        this.suspended = undefined
        for (const { range, changes } of batch.transactions) range.addPending(changes)
        this.#committed(batch, result)
      },
      (closed: StoreError) => this.#end(closed),
    )
  }

  /** Reports only the first of consecutive failures. */
  #report(error: StoreError): void {
    if (this.#lastWriteAt !== LAST_COMMIT_FAILED) this.onError(error)
    this.#lastWriteAt = LAST_COMMIT_FAILED
  }

  #failed(batch: Batch, error: StoreError): void {
    this.#committing = undefined
    this.#report(error)
    // A failed commit is rolled back, and the next one may succeed. Only a dead backend or an invalid file is fatal.
    if (this.#backend.isDead || error.code === 'format') this.#end(error)
    const ranges = new Set(batch.transactions.map(({ range }) => range))
    if (this.#ended !== undefined) for (const range of this.#waiting.keys()) ranges.add(range)
    for (const range of ranges) range.aborted()
    for (const job of [...batch.transactions, ...batch.opens, ...batch.drops]) job.reject(error)
    for (const range of ranges) this.#reject(range, error)
    if (this.#ended !== undefined) {
      for (const job of [...this.#opens.splice(0), ...this.#drops.splice(0)]) job.reject(this.#ended)
    }
    this.#flush()
  }

  /** Rejects the queued transactions of a keyspace. */
  #reject(range: StoredRange, error: StoreError): void {
    const queue = this.#waiting.get(range)
    if (queue === undefined) return
    this.#waiting.delete(range)
    this.#taken += queue.transactions.length - queue.taken
    for (const transaction of queue.transactions.slice(queue.taken)) transaction.reject(error)
  }
}

/**
 * Loads the rows of a page into the keyspace.
 *
 * @param copy whether each value gets its own memory. Otherwise one remaining value keeps its whole page alive, which
 * `usage` does not count. That is acceptable only for a keyspace of one page.
 */
function loadPage(range: StoredRange, rows: ArrayBuffer, copy: boolean): void {
  memoryPressure.allocated(rows.byteLength)
  for (const { key: bytes, value, revision, created } of readRows(Buffer.from(rows))) {
    const key = bytes.toString('utf8')
    const entry: Entry | undefined =
      typeof value === 'number'
        ? undefined
        : { key, bytes: copy ? copyBytes(value) : value, revision, created, object: undefined }
    range.load(key, entry)
  }
}
