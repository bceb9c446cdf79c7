/** Computes the changes since the last message to one browser tab. */
import type { Delta, Tables } from './contract.ts'

export class Deltas {
  /** Rows as they were sent, by table and key. */
  readonly #sent = new Map<string, Map<string, string>>()

  /** Returns the changes since the last call, or undefined if there are none. */
  next(tables: Partial<Tables>): Delta | undefined {
    const out: Record<string, Record<string, unknown>> = {}
    for (const [table, rows] of Object.entries(tables)) {
      const before = this.#sent.get(table) ?? new Map<string, string>()
      const now = new Map(Object.entries(rows).map(([key, row]) => [key, JSON.stringify(row)]))
      const changed = [...now].filter(([key, text]) => before.get(key) !== text).map(([key]) => key)
      const gone = [...before.keys()].filter((key) => !now.has(key))
      this.#sent.set(table, now)
      if (changed.length + gone.length === 0) continue
      const all = rows as Record<string, unknown>
      out[table] = Object.fromEntries([...changed.map((key) => [key, all[key]]), ...gone.map((key) => [key, null])])
    }
    return Object.keys(out).length === 0 ? undefined : (out as Delta)
  }
}
