/** Holds the keyspaces that a memory store has lent, until it opens them again. */
import type { Backend, Commit, Committed, Opened, Page, RangeRecord } from './backend.ts'
import { copyBytes } from './bytes.ts'
import { encodeRows, readRows, removed, type Row } from './frame.ts'
import { UsageCounter, type Usage } from './usage.ts'
import type { RangeSummary } from './contract.ts'

const PAGE_BYTES = 4 << 20

export interface KeyspaceRows {
  readonly identity: RangeRecord
  revision: number
  readonly rows: Map<string, Pick<Row, 'value' | 'revision' | 'created'>>
}

export class MemoryBackend implements Backend {
  readonly isDead = false
  readonly #numbers = new Map<string, number>()
  readonly #keyspaces = new Map<number, KeyspaceRows>()
  #lastNumber = 0

  add(keyspace: KeyspaceRows): number {
    this.#numbers.set(keyspace.identity.id, ++this.#lastNumber)
    this.#keyspaces.set(this.#lastNumber, keyspace)
    return this.#lastNumber
  }

  get(id: string): KeyspaceRows | undefined {
    return this.#keyspaces.get(this.#numbers.get(id) ?? 0)
  }

  remove(id: string): KeyspaceRows | undefined {
    const number = this.#numbers.get(id) ?? 0
    const keyspace = this.#keyspaces.get(number)
    this.#numbers.delete(id)
    this.#keyspaces.delete(number)
    return keyspace
  }

  async commit({ opens, rows, drops }: Commit): Promise<Committed> {
    for (const { range, key, value, revision, created } of readRows(Buffer.from(rows.buffer, 0, rows.length))) {
      const keyspace = this.#keyspaces.get(range)
      if (keyspace === undefined) continue
      keyspace.revision = revision
      if (value === removed) keyspace.rows.delete(key.toString())
      else
        keyspace.rows.set(key.toString(), {
          value: typeof value === 'number' ? value : copyBytes(value),
          revision,
          created,
        })
    }
    for (const id of drops) this.remove(id)
    return { opened: opens.map((record) => this.#open(record)) }
  }

  #open(record: RangeRecord): Opened {
    const number = this.#numbers.get(record.id) ?? this.add({ identity: record, revision: 1, rows: new Map() })
    const { identity, revision, rows } = this.#keyspaces.get(number)!
    return { ...identity, number, revision, rows: new ArrayBuffer(0), more: rows.size > 0 }
  }

  /** Rows come in the order of their insertion. */
  async page(range: number, after: Uint8Array): Promise<Page> {
    const page: Row[] = []
    let skipUntil = after.length === 0 ? undefined : Buffer.from(after).toString()
    let bytes = 0
    for (const [key, row] of this.#keyspaces.get(range)?.rows ?? []) {
      if (bytes >= PAGE_BYTES) return { rows: encodeRows(page), more: true }
      if (skipUntil === undefined) {
        page.push({ ...row, range, key: Buffer.from(key) })
        bytes += key.length + (typeof row.value === 'number' ? 0 : row.value.length)
      } else if (key === skipUntil) skipUntil = undefined
    }
    return { rows: encodeRows(page), more: false }
  }

  async ids(): Promise<readonly string[]> {
    return [...this.#numbers.keys()]
  }

  async measure(id: string): Promise<Usage> {
    const usage = new UsageCounter()
    for (const [key, { value }] of this.#keyspaces.get(this.#numbers.get(id) ?? 0)?.rows ?? [])
      if (typeof value !== 'number') usage.replace(key, undefined, value.length)
    return usage
  }

  async describe(id: string): Promise<RangeSummary | undefined> {
    const keyspace = this.get(id)
    return keyspace && { ...keyspace.identity, revision: keyspace.revision }
  }

  async check(): Promise<void> {}

  async close(): Promise<void> {
    this.#numbers.clear()
    this.#keyspaces.clear()
  }
}
