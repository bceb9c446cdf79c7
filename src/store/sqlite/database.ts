import { statSync } from 'node:fs'
import { DatabaseSync, type StatementSync } from 'node:sqlite'
import type { CopyRequest, CopyResult, Opened, Page, RangeRecord } from '../backend.ts'
import { UsageCounter, type Usage } from '../usage.ts'
import { readRows, removed, rowSize, tombstone, writeRow, type Row } from '../frame.ts'
import { Copies, SLICE_BYTES } from './copies.ts'
import type { CommitResult, DatabaseOptions } from './protocol.ts'
import { isOutOfSpace } from './reserve.ts'
import { SpaceKeeper } from './space.ts'
import type { RangeSummary } from '../contract.ts'

/** "TNRY" */
const APPLICATION_ID = 0x544e5259
const VERSION = 1

/** The size of a page of rows: large enough to be efficient, and small enough to load in one event-loop tick. */
const PAGE_BYTES = 512 * 1024
/** The number of entries of a dropped keyspace that one transaction removes. */
const DELETE_BATCH_ROWS = 256
/** The log of this many fits into the reserve. */
const SCARCE_DELETE_BATCH_ROWS = 32

/**
 * Entries have a row id and an index on their key. In a table ordered by key, values larger than a quarter of a page
 * would go to overflow pages, and a commit would write nearly three times as much.
 */
const SCHEMA = `
  CREATE TABLE ranges (
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    id TEXT NOT NULL UNIQUE,
    seed TEXT NOT NULL,
    created_at INTEGER NOT NULL,
    revision INTEGER NOT NULL
  );
  CREATE TABLE entries (
    number INTEGER PRIMARY KEY,
    range INTEGER NOT NULL,
    key BLOB NOT NULL,
    value BLOB, -- NULL: a deleted base entry
    revision INTEGER NOT NULL,
    created INTEGER NOT NULL,
    UNIQUE (range, key)
  );
  -- Ranges that are gone, while their entries are being removed.
  CREATE TABLE dropped (range INTEGER PRIMARY KEY);
  PRAGMA application_id = ${APPLICATION_ID};
  PRAGMA user_version = ${VERSION};
`

/** The file is not a store that this version can use. */
export class FormatError extends Error {}

/** The store's SQLite file. Every method blocks its thread. */
export class Database {
  readonly maxLogBytes: number
  readonly #db: DatabaseSync
  readonly #space: SpaceKeeper | undefined
  readonly #essentialKeyspace: string
  #mayShrink = false
  readonly #put: StatementSync
  readonly #remove: StatementSync
  readonly #setRevision: StatementSync
  readonly #findRange: StatementSync
  readonly #createRange: StatementSync
  readonly #dropRange: StatementSync
  readonly #markDropped: StatementSync
  readonly #page: StatementSync
  #sizes: StatementSync | undefined
  #copies: Copies | undefined
  #garbage: number[]
  /** The approximate bytes written to the log since the last checkpoint. */
  #logged: number

  constructor({ file, maxBytes, maxLogBytes, essentialKeyspace }: DatabaseOptions) {
    // Counts the log that a killed process left. Otherwise the log would grow across a series of short-lived processes.
    this.#logged = statSync(`${file}-wal`, { throwIfNoEntry: false })?.size ?? 0
    const db = new DatabaseSync(file, { timeout: 0 })
    this.#db = db
    // Set before the first read, so that SQLite creates no shared-memory file and rejects a second process.
    db.exec('PRAGMA locking_mode = EXCLUSIVE')
    // Only an empty file can get this setting, which lets the file shrink.
    if (essentialKeyspace !== undefined && statSync(file).size === 0) db.exec('PRAGMA auto_vacuum = INCREMENTAL')
    const mode = db.prepare('PRAGMA journal_mode = WAL').get()
    if (mode?.['journal_mode'] !== 'wal') throw new FormatError('the file system does not allow a write-ahead log')
    // FULL syncs the log before each commit returns. serve.ts decides when to checkpoint.
    db.exec(`
      PRAGMA synchronous = FULL;
      PRAGMA wal_autocheckpoint = 0;
      PRAGMA cache_size = -2048;
      PRAGMA temp_store = MEMORY;
      PRAGMA secure_delete = FAST;
    `)
    db.exec('BEGIN EXCLUSIVE')
    this.#prepareSchema()
    db.exec('COMMIT')
    if (maxBytes !== undefined) db.exec(`PRAGMA max_page_count = ${Math.max(1, Math.floor(maxBytes / 4096))}`)
    this.#essentialKeyspace = essentialKeyspace ?? ''
    this.#space = essentialKeyspace === undefined ? undefined : new SpaceKeeper(db, file)
    this.maxLogBytes = Math.min(maxLogBytes, this.#space?.maxLogBytes ?? Infinity)

    this.#put = db.prepare(`
      INSERT INTO entries (range, key, value, revision, created) VALUES (?, ?, ?, ?, ?)
      ON CONFLICT (range, key) DO UPDATE
      SET value = excluded.value, revision = excluded.revision, created = excluded.created`)
    this.#remove = db.prepare('DELETE FROM entries WHERE range = ? AND key = ?')
    this.#setRevision = db.prepare('UPDATE ranges SET revision = ? WHERE number = ?')
    this.#findRange = db.prepare('SELECT number, seed, created_at, revision FROM ranges WHERE id = ?')
    this.#createRange = db.prepare('INSERT INTO ranges (id, seed, created_at, revision) VALUES (?, ?, ?, 1)')
    this.#dropRange = db.prepare('DELETE FROM ranges WHERE id = ? RETURNING number')
    this.#markDropped = db.prepare('INSERT INTO dropped (range) VALUES (?)')
    this.#page = db.prepare(
      'SELECT key, value, revision, created FROM entries WHERE range = ? AND key > ? ORDER BY key',
    )
    this.#page.setReturnArrays(true)
    this.#garbage = db
      .prepare('SELECT range FROM dropped')
      .all()
      .map((row) => row['range'] as number)
  }

  /** Commits atomically. The changes are on disk when this method returns. */
  commit(opens: readonly RangeRecord[], rows: Buffer, drops: readonly string[]): CommitResult {
    try {
      return { opened: this.#runOrdinary(rows.length * 2, () => this.#commit(opens, rows, drops)) }
    } catch (error) {
      if (this.#space === undefined || !isOutOfSpace(error)) throw error
    }
    const essential = this.#findRange.get(this.#essentialKeyspace)?.['number']
    const skipped = new Set<number>()
    for (const { range, value } of readRows(rows)) if (value !== removed && range !== essential) skipped.add(range)
    return { opened: this.#runEssential(() => this.#commit(opens, rows, drops, skipped)), skipped }
  }

  #runOrdinary<T>(bytes: number, work: () => T): T {
    return this.#space === undefined ? work() : this.#space.runOrdinary(bytes, this.#logged, work)
  }

  #runEssential<T>(work: () => T): T {
    return this.#space === undefined ? work() : this.#space.runEssential(work)
  }

  #commit(
    opens: readonly RangeRecord[],
    rows: Buffer,
    drops: readonly string[],
    skipped?: ReadonlySet<number>,
  ): readonly Opened[] {
    const dropped: number[] = []
    const opened = this.#transaction(() => {
      const found = opens.map((range) => this.#open(range))
      this.#write(rows, skipped)
      for (const id of drops) {
        const number = this.#dropRange.get(id)?.['number'] as number | undefined
        if (number === undefined) continue
        this.#markDropped.run(number)
        dropped.push(number)
      }
      return found
    })
    this.#logged += rows.length * 2 + 16_384
    this.#garbage.push(...dropped)
    // Writers are waiting for this commit, so only one page is read here. Further rows are read on request.
    let read = 0
    return opened.map((range) => {
      const page =
        read < PAGE_BYTES ? this.page(range.number, new Uint8Array()) : { rows: new ArrayBuffer(0), more: true }
      read += page.rows.byteLength
      return { ...range, ...page }
    })
  }

  /** Returns a page of a keyspace's rows after a key. It has at least one row if any remain. */
  page(range: number, after: Uint8Array): Page {
    const rows: [key: Uint8Array, value: Uint8Array | null, revision: number, created: number][] = []
    let size = 0
    let more = false
    for (const found of this.#page.iterate(range, after)) {
      // Rows are arrays after setReturnArrays, in the order of the statement's columns.
      const row = found as unknown as (typeof rows)[number]
      if (size >= PAGE_BYTES) {
        more = true
        break
      }
      rows.push(row)
      size += rowSize(row[0].length, row[1]?.length ?? 0)
    }
    const buffer = Buffer.allocUnsafeSlow(size)
    let at = 0
    for (const [key, value, revision, created] of rows) {
      at = writeRow(buffer, at, range, key, value ?? tombstone, revision, created)
    }
    return { rows: buffer.buffer, more }
  }

  describe(id: string): RangeSummary | undefined {
    const found = this.#findRange.get(id) as { seed: string; created_at: number; revision: number } | undefined
    return found && { id, seed: found.seed, createdAt: found.created_at, revision: found.revision }
  }

  /** SQLite takes the length of a value from its row header, without reading the value. */
  measure(id: string): Usage {
    this.#sizes ??= this.#db.prepare(`
      SELECT CAST(key AS TEXT) AS key, length(value) AS bytes FROM entries
      WHERE range = (SELECT number FROM ranges WHERE id = ?)`)
    const usage = new UsageCounter()
    for (const { key, bytes } of this.#sizes.iterate(id))
      if (bytes !== null) usage.replace(key as string, undefined, bytes as number)
    return usage
  }

  /** Returns undefined while slices remain. */
  copySlice(request: CopyRequest): CopyResult | undefined {
    const copies = (this.#copies ??= new Copies(this.#db, (range) => this.#garbage.push(range)))
    let isOver = true
    try {
      // A slice cannot be repeated after a rollback, so its space is secured beforehand.
      this.#runOrdinary(SLICE_BYTES, () => undefined)
      const { result, bytes } = this.#transaction(() => copies.advance(request))
      this.#logged += bytes * 2 + 16_384
      isOver = result !== undefined
      return result
    } finally {
      if (isOver) copies.end(request.to.id)
    }
  }

  ids(): readonly string[] {
    return this.#db
      .prepare('SELECT id FROM ranges ORDER BY id')
      .all()
      .map((row) => row['id'] as string)
  }

  /** Verifies that the file is writable by rewriting and syncing its version. */
  check(): void {
    this.#space?.check()
    this.#runOrdinary(0, () => this.#transaction(() => this.#db.exec(`PRAGMA user_version = ${VERSION}`)))
    this.#logged += 4096
  }

  /** Whether entries or pages of dropped keyspaces remain. */
  get hasGarbage(): boolean {
    return this.#garbage.length > 0 || this.#mayShrink
  }

  /** Removes one batch of entries of dropped keyspaces. */
  collect(): void {
    const range = this.#garbage[0]
    this.#mayShrink = this.#space !== undefined && (range !== undefined || this.#space.shrink())
    if (range === undefined) return
    const limit = this.#space?.isScarce() === true ? SCARCE_DELETE_BATCH_ROWS : DELETE_BATCH_ROWS
    const removeBatch = (): boolean => {
      const { changes } = this.#db
        .prepare(`DELETE FROM entries WHERE number IN (SELECT number FROM entries WHERE range = ? LIMIT ${limit})`)
        .run(range)
      if (changes === limit) return false
      this.#db.prepare('DELETE FROM dropped WHERE range = ?').run(range)
      return true
    }
    const done = this.#runEssential(() => this.#transaction(removeBatch))
    this.#logged += limit * 4096
    if (done) this.#garbage.shift()
  }

  /** The approximate bytes that a checkpoint would move. */
  get logged(): number {
    return this.#logged
  }

  /** Moves the write-ahead log into the file. The next commit restarts the log. */
  checkpoint(): void {
    this.#logged = 0
    this.#runEssential(() => this.#db.exec('PRAGMA wal_checkpoint(PASSIVE)'))
  }

  close(): void {
    this.#space?.close()
    this.#db.close()
  }

  #prepareSchema(): void {
    const pragma = (name: string) => this.#db.prepare(`PRAGMA ${name}`).get()?.[name]
    const version = pragma('user_version')
    if (pragma('application_id') === APPLICATION_ID) {
      if (version !== VERSION)
        throw new FormatError(`the file has version ${String(version)}, this program reads ${VERSION}`)
      return
    }
    const tables = this.#db.prepare('SELECT count(*) AS count FROM sqlite_schema').get()?.['count']
    if (version !== 0 || tables !== 0) throw new FormatError('the file is a database of another program')
    this.#db.exec(SCHEMA)
  }

  #open({ id, seed, createdAt }: RangeRecord): Omit<Opened, keyof Page> {
    const found = this.#findRange.get(id)
    if (found !== undefined) {
      return {
        id,
        number: found['number'] as number,
        seed: found['seed'] as string,
        createdAt: found['created_at'] as number,
        revision: found['revision'] as number,
      }
    }
    const { lastInsertRowid } = this.#createRange.run(id, seed, createdAt)
    return { id, number: Number(lastInsertRowid), seed, createdAt, revision: 1 }
  }

  #write(rows: Buffer, skipped: ReadonlySet<number> | undefined): void {
    const revisions = new Map<number, number>()
    for (const row of readRows(rows)) {
      if (skipped?.has(row.range) === true) continue
      this.#writeRow(row.range, row)
      if (this.#copies?.isActive === true)
        for (const target of this.#copies.listTargets(row.range)) this.#writeRow(target, row)
      revisions.set(row.range, row.revision)
    }
    for (const [range, revision] of revisions) this.#setRevision.run(revision, range)
  }

  #writeRow(range: number, { key, value, revision, created }: Row): void {
    if (value === removed) this.#remove.run(range, key)
    else this.#put.run(range, key, value === tombstone ? null : value, revision, created)
  }

  #transaction<T>(work: () => T): T {
    this.#db.exec('BEGIN IMMEDIATE')
    try {
      const result = work()
      this.#db.exec('COMMIT')
      return result
    } catch (error) {
      // SQLite rolls the transaction back by itself after some errors.
      if (this.#db.isTransaction) this.#db.exec('ROLLBACK')
      throw error
    }
  }
}
