/**
 * Copies keyspaces within the file in slices, so that commits continue between them. A copy follows the writes to its
 * source, and so equals the source when the last slice ends. Until then it is listed as dropped, and the next process
 * removes what an interrupted one has left.
 */
import type { DatabaseSync } from 'node:sqlite'
import type { CopyRequest, CopyResult } from '../backend.ts'

const SLICE_ROWS = 2000
export const SLICE_BYTES = 2 << 20

interface Copy {
  readonly source: number
  readonly target: number
  /** The last key that a slice has copied. */
  after: Uint8Array
}

export interface Slice {
  /** Undefined while slices remain. */
  readonly result: CopyResult | undefined
  readonly bytes: number
}

export class Copies {
  readonly #db: DatabaseSync
  readonly #discard: (range: number) => void
  /** By the id of the target. */
  readonly #running = new Map<string, Copy>()

  /** @param discard schedules the removal of a dropped keyspace's entries */
  constructor(db: DatabaseSync, discard: (range: number) => void) {
    this.#db = db
    this.#discard = discard
  }

  get isActive(): boolean {
    return this.#running.size > 0
  }

  /** Lists the unfinished copies of a keyspace, which must receive its writes too. */
  listTargets(range: number): number[] {
    return [...this.#running.values()].flatMap(({ source, target }) => (source === range ? [target] : []))
  }

  /** Forgets a copy, and discards its entries unless it is complete. */
  end(id: string): void {
    const copy = this.#running.get(id)
    this.#running.delete(id)
    if (copy !== undefined && this.#db.prepare('SELECT 1 FROM dropped WHERE range = ?').get(copy.target))
      this.#discard(copy.target)
  }

  /** Copies the next slice. The caller runs it in a transaction, and calls `end` after an error or a result. */
  advance({ from, to, omit }: CopyRequest): Slice {
    const db = this.#db
    const find = db.prepare('SELECT number, revision FROM ranges WHERE id = ?')
    if (find.get(to.id) !== undefined) return { result: 'exists', bytes: 0 }
    const source = find.get(from) as { number: number; revision: number } | undefined
    if (source === undefined) return { result: 'missing', bytes: 0 }
    const copy = this.#running.get(to.id) ?? this.#begin(source.number, to.id)
    if (copy.source !== source.number) return { result: 'missing', bytes: 0 }
    const { last, bytes } = this.#measureSlice(copy)
    if (last !== undefined) {
      db.prepare(
        `INSERT OR IGNORE INTO entries (range, key, value, revision, created)
        SELECT ?, key, value, revision, created FROM entries WHERE range = ? AND key > ? AND key <= ?`,
      ).run(copy.target, copy.source, copy.after, last)
      copy.after = last
    }
    const rest = db.prepare('SELECT 1 FROM entries WHERE range = ? AND key > ? LIMIT 1').get(copy.source, copy.after)
    if (rest !== undefined) return { result: undefined, bytes }
    db.prepare('DELETE FROM entries WHERE range = ? AND key = ?').run(copy.target, Buffer.from(omit))
    db.prepare('DELETE FROM dropped WHERE range = ?').run(copy.target)
    db.prepare('INSERT INTO ranges (number, id, seed, created_at, revision) VALUES (?, ?, ?, ?, ?)').run(
      copy.target,
      to.id,
      to.seed,
      to.createdAt,
      source.revision,
    )
    return { result: 'copied', bytes }
  }

  /** AUTOINCREMENT never gives the number of a deleted row to another keyspace. */
  #begin(source: number, id: string): Copy {
    const db = this.#db
    const reserve = db.prepare("INSERT INTO ranges (id, seed, created_at, revision) VALUES (?, '', 0, 1)")
    const copy = { source, target: Number(reserve.run(id).lastInsertRowid), after: new Uint8Array() }
    db.prepare('DELETE FROM ranges WHERE number = ?').run(copy.target)
    db.prepare('INSERT INTO dropped (range) VALUES (?)').run(copy.target)
    this.#running.set(id, copy)
    return copy
  }

  #measureSlice({ source, after }: Copy): { readonly last: Uint8Array | undefined; readonly bytes: number } {
    const measure = this.#db.prepare(`
      SELECT max(key) AS last, total(bytes) AS bytes FROM (
        SELECT key, length(value) AS bytes FROM entries WHERE range = ? AND key > ? ORDER BY key LIMIT ?
      )`)
    for (let rows = SLICE_ROWS; ; rows = Math.ceil(rows / 2)) {
      const { last, bytes } = measure.get(source, after, rows) as { last: Uint8Array | null; bytes: number }
      if (bytes <= SLICE_BYTES || rows === 1) return { last: last ?? undefined, bytes }
    }
  }
}
