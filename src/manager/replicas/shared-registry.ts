/**
 * The registry's keyspace when several replicas write it. Each replica has a copy of all entries and writes by
 * compare-and-swap on the keyspace's revision, so an update that was computed from the copy is serializable.
 *
 * The rows are those of an ordinary keyspace, which `tenantry migrate-store` copies like any other.
 */
import { Coalesced } from '../../machinery/coalesced.ts'
import { Semaphore } from '../../machinery/semaphore.ts'
import type { Connection } from '../../store/postgres/connection.ts'
import { SETTINGS } from '../../store/postgres/statements.ts'
import type { EntryChanges, EntryListener, RegistryEntries, Update } from '../state/registry-entries.ts'
import { REGISTRY_KEYSPACE } from '../state/registry.ts'

/** Returns the entries after a revision, and the number of all entries. Parameter: revision. */
const READ = `
  SELECT r.revision::float8, n.total, convert_from(e.key, 'UTF8') AS key, convert_from(e.value, 'UTF8') AS value
  FROM tenantry.ranges r
    CROSS JOIN LATERAL (SELECT count(*)::integer AS total FROM tenantry.entries WHERE range = r.number) n
    LEFT JOIN tenantry.entries e ON e.range = r.number AND e.revision > $1::bigint
  WHERE r.id = '${REGISTRY_KEYSPACE}' ORDER BY e.revision`

/** Writes only for a member, and only at the expected revision. Parameters: replica, revision, changes. */
const WRITE = `
  WITH ${SETTINGS},
  changes AS (
    SELECT convert_to(change->>0, 'UTF8') AS key, convert_to(change->>1, 'UTF8') AS value, $2::bigint + i AS revision
    FROM json_array_elements($3::json) WITH ORDINALITY AS given (change, i)
  ),
  member AS (
    SELECT FROM settings, tenantry.replicas, tenantry.installation WHERE id = $1 AND state = 'active'
    FOR KEY SHARE OF replicas FOR SHARE OF installation
  ),
  advanced AS (
    UPDATE tenantry.ranges SET revision = (SELECT max(revision) FROM changes) FROM member
    WHERE id = '${REGISTRY_KEYSPACE}' AND revision = $2::bigint RETURNING number
  ),
  deleted AS (
    DELETE FROM tenantry.entries e USING advanced, changes c
    WHERE c.value IS NULL AND e.range = advanced.number AND e.hash = sha256(c.key)
  ),
  written AS (
    INSERT INTO tenantry.entries (range, hash, key, value, revision, created)
    SELECT number, sha256(key), key, value, revision, revision FROM advanced, changes WHERE value IS NOT NULL
    ON CONFLICT (range, hash) DO UPDATE SET value = excluded.value, revision = excluded.revision
  )
  SELECT 1 FROM advanced`

interface Row {
  readonly revision: number
  readonly total: number
  readonly key: string | null
  readonly value: string
}

export class SharedRegistry implements RegistryEntries {
  readonly #connection: Connection
  readonly #replica: string
  readonly #entries = new Map<string, string>()
  readonly #listeners: EntryListener[] = []
  /** Reads and writes change the copy, so they take turns. */
  readonly #turns = new Semaphore(1)
  readonly #flush = new Coalesced(() => this.#turns.take(() => this.#write(this.#updates.splice(0))))
  readonly #updates: Update[] = []
  #revision = 0

  constructor(connection: Connection, replica: string) {
    this.#connection = connection
    this.#replica = replica
  }

  follow(listener: EntryListener): void {
    for (const [key, value] of this.#entries) listener(key, value)
    this.#listeners.push(listener)
  }

  get(key: string): string | undefined {
    return this.#entries.get(key)
  }

  write(changes: EntryChanges): Promise<void> {
    return this.update(() => changes)
  }

  /** Concurrent updates share one statement. @throws StatementError */
  update(update: Update): Promise<void> {
    this.#updates.push(update)
    return this.#flush.run()
  }

  /** Updates the copy, unless it has this revision. @throws StatementError */
  async refresh(revision: number): Promise<void> {
    if (revision !== this.#revision) await this.#turns.take(() => this.#read(this.#revision))
  }

  async #read(after: number): Promise<void> {
    const rows = await this.#connection.run<Row>(READ, [String(after)])
    const { revision, total } = rows[0]!
    const changed = new Map(rows.flatMap(({ key, value }) => (key === null ? [] : [[key, value] as const])))
    if (after === 0) for (const key of this.#entries.keys()) if (!changed.has(key)) this.#apply(key, undefined)
    for (const [key, value] of changed) this.#apply(key, value)
    // A deleted entry leaves no row, so only the count reveals it.
    if (after > 0 && (total !== this.#entries.size || revision < after)) return this.#read(0)
    this.#revision = revision
  }

  async #write(updates: readonly Update[]): Promise<void> {
    for (;;) {
      const changes = new Map<string, string | undefined>()
      const read = (key: string): string | undefined => (changes.has(key) ? changes : this.#entries).get(key)
      for (const update of updates) for (const [key, value] of update(read)) changes.set(key, value)
      if (changes.size === 0) return
      const expected = this.#revision
      const written = await this.#connection.run(WRITE, [this.#replica, String(expected), JSON.stringify([...changes])])
      if (written.length > 0) {
        this.#revision += changes.size
        for (const [key, value] of changes) this.#apply(key, value)
        return
      }
      await this.#read(expected)
      if (this.#revision === expected) throw new Error('cannot write the registry: this replica was evicted')
    }
  }

  #apply(key: string, value: string | undefined): void {
    if (this.#entries.get(key) === value) return
    if (value === undefined) this.#entries.delete(key)
    else this.#entries.set(key, value)
    for (const listener of this.#listeners) listener(key, value)
  }
}
