/**
 * Keeps deletions possible on a full volume. SQLite needs space to delete: for the log, and for the checkpoint that
 * empties the log. A reserve covers both. Once the volume is full, only essential writes run until space is freed.
 */
import { statfsSync } from 'node:fs'
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { isOutOfSpace, measureFile, Reserve, SQLITE_FULL } from './reserve.ts'

/** The part of the reserve that is for the log of one deletion. */
const DELETION_BYTES = 2 << 20
/** A volume with less room counts as full. */
const MIN_ROOM_BYTES = 256 << 10
const INCREMENTAL_VACUUM = 2
const SHRINK_PAGES = 64

class VolumeFullError extends Error {
  readonly errcode = SQLITE_FULL

  constructor() {
    super('the volume has no space left')
  }
}

export class SpaceKeeper {
  /** A longer log, with its reserve, would take too much of a small volume. */
  readonly maxLogBytes: number
  readonly #db: DatabaseSync
  readonly #pragmas: Record<string, StatementSync> = {}
  readonly #file: string
  readonly #reserve: Reserve
  readonly #deletionBytes: number
  readonly #pageBytes: number
  /** Set while the volume is full: the part of the slack that is the store's own, and the room that ends the shortage. */
  #shortage: { ownBytes: number; readonly neededBytes: number } | undefined

  constructor(db: DatabaseSync, file: string) {
    this.#db = db
    this.#file = file
    this.#reserve = new Reserve(`${file}-reserve`)
    this.#pageBytes = this.#readPragma('page_size')
    const { sizeBytes } = this.#measureVolume()
    this.maxLogBytes = sizeBytes / 16
    this.#deletionBytes = Math.min(DELETION_BYTES, sizeBytes / 8)
    this.#refill(0)
  }

  /** Also ends a shortage that is over. Unused pages of the file count as room. */
  isFull(): boolean {
    const shortage = this.#shortage
    if (shortage === undefined) return false
    const slackBytes = this.#measureOwnBytes() + this.#measureVolume().freeBytes + this.#measureUnusedBytes()
    // Another writer may have taken what a checkpoint has released.
    shortage.ownBytes = Math.max(this.#deletionBytes, Math.min(shortage.ownBytes, slackBytes))
    if (slackBytes - shortage.ownBytes < shortage.neededBytes) return true
    this.#shortage = undefined
    return false
  }

  /** Notices a full volume before a write does. @throws VolumeFullError */
  check(): void {
    if (this.#measureVolume().freeBytes < MIN_ROOM_BYTES) this.#noteShortage(0)
    if (this.isFull()) throw new VolumeFullError()
  }

  /**
   * Runs a transaction that may add data.
   *
   * @param bytes the most that the file grows by
   * @param loggedBytes the sum of those since the last checkpoint, which saves measuring the file
   */
  runOrdinary<T>(bytes: number, loggedBytes: number, work: () => T): T {
    if (this.isFull()) throw new VolumeFullError()
    try {
      if (this.#reserve.bytes >= this.#deletionBytes + loggedBytes + bytes || this.#refill(bytes)) return work()
    } catch (error) {
      if (!isOutOfSpace(error)) throw error
    }
    this.#noteShortage(bytes)
    if (this.isFull()) throw new VolumeFullError()
    // The data fits into unused pages, and only the log lacks space.
    return this.#borrow(work)
  }

  /** Runs a checkpoint, or a transaction that frees space or leads to one that does. */
  runEssential<T>(work: () => T): T {
    try {
      return work()
    } catch (error) {
      if (!isOutOfSpace(error)) throw error
    }
    this.#noteShortage(0)
    return this.#borrow(work)
  }

  /** Whether less than a quarter of the volume is free. */
  isScarce(): boolean {
    const { freeBytes, sizeBytes } = this.#measureVolume()
    return freeBytes < sizeBytes / 4
  }

  /** Returns some unused pages to a scarce volume, and whether more remain. Files of earlier releases cannot shrink. */
  shrink(): boolean {
    if (!this.isScarce() || this.#readPragma('auto_vacuum') !== INCREMENTAL_VACUUM) return false
    this.runEssential(() => this.#db.exec(`PRAGMA incremental_vacuum(${SHRINK_PAGES})`))
    this.#emptyLog()
    return this.#measureUnusedBytes() > 0
  }

  /** Frees the space for the last checkpoint. The rest stays, because the volume may fill before the next start. */
  close(): void {
    this.#reserve.shrinkTo(this.#deletionBytes)
  }

  #noteShortage(bytes: number): void {
    this.#shortage ??= { ownBytes: this.#measureOwnBytes(), neededBytes: Math.max(bytes, MIN_ROOM_BYTES) }
  }

  /** The reserve is free only for this moment, so whatever has filled the volume hardly gets any of it. */
  #borrow<T>(work: () => T): T {
    this.#reserve.release()
    try {
      this.#emptyLog()
      return work()
    } finally {
      try {
        this.#emptyLog()
        this.#refill(0)
      } catch {
        // The outcome of the transaction stands, and the next write meets the error again.
      }
    }
  }

  #emptyLog(): void {
    try {
      this.#db.exec('PRAGMA wal_checkpoint(TRUNCATE)')
    } catch (error) {
      if (!isOutOfSpace(error)) throw error
    }
  }

  /** Returns whether the reserve covers a deletion and a checkpoint, after a write of this size. */
  #refill(bytes: number): boolean {
    const growthBytes = this.#measureGrowthBytes() + Math.max(0, bytes - this.#measureUnusedBytes())
    return this.#reserve.growTo(this.#deletionBytes + Math.max(0, growthBytes))
  }

  /** Returns what emptying the log and releasing the reserve would free. */
  #measureOwnBytes(): number {
    return this.#reserve.bytes + measureFile(`${this.#file}-wal`) - this.#measureGrowthBytes()
  }

  /** Returns what the next checkpoint adds to the file. */
  #measureGrowthBytes(): number {
    return this.#readPragma('page_count') * this.#pageBytes - measureFile(this.#file)
  }

  #measureUnusedBytes(): number {
    return this.#readPragma('freelist_count') * this.#pageBytes
  }

  #measureVolume(): { freeBytes: number; sizeBytes: number } {
    const { blocks, bavail, bfree, bsize } = statfsSync(this.#file)
    // Some network file systems report no size.
    if (blocks === 0) return { freeBytes: Infinity, sizeBytes: Infinity }
    return { freeBytes: (process.getuid?.() === 0 ? bfree : bavail) * bsize, sizeBytes: blocks * bsize }
  }

  #readPragma(name: string): number {
    return (this.#pragmas[name] ??= this.#db.prepare(`PRAGMA ${name}`)).get()![name] as number
  }
}
