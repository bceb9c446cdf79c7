/** The PostgreSQL backend of a durable store. docs/development/internals.md#store explains the design. */
import type { Backend, Commit, Committed, CopyRequest, CopyResult, Page, RangeRecord } from './backend.ts'
import { StoreError } from './error.ts'
import { encodeRows, tombstone } from './frame.ts'
import { withDefaults, type StoreOptions } from './memory.ts'
import { DatabaseClient } from './postgres/client.ts'
import { StatementError, type Connection } from './postgres/connection.ts'
import { ENCRYPTION_OVERHEAD_BYTES, Keyring, NO_KEY } from './postgres/keyring.ts'
import { DATABASE_PATIENCE_MS } from './postgres/limits.ts'
import { migrateSchema, readSchemaVersion } from './postgres/schema.ts'
import * as statements from './postgres/statements.ts'
import { TargetSource, type SourceOptions } from './postgres/source.ts'
import { Writer } from './postgres/writer.ts'
import { UsageCounter, type Usage } from './usage.ts'
import type { RangeSummary } from './contract.ts'

export interface PostgresOptions extends SourceOptions, Pick<StoreOptions, 'onError'> {
  /** Called once for each entry of `warnings`. A failover can add entries. */
  readonly onWarning?: (warning: string) => void
  /** See Keyring. @default confidential values are stored unencrypted */
  readonly encryptionKeys?: string | undefined
  /** How long a write waits for an unavailable database before it fails. @default DATABASE_PATIENCE_MS */
  readonly patienceMs?: number
  /** Whether a database without the schema gets it, or is rejected. @default true */
  readonly createsSchema?: boolean
  /** Called when this process has lost a keyspace. Its copy in memory is then out of date. */
  readonly onFenced?: (error: StoreError) => void
}

/**
 * - `active`: managers may use the data.
 * - `importing`, `exported`: the data is being moved into the database, or has been moved out of it.
 */
type InstallationState = 'active' | 'importing' | 'exported'

export interface Installation {
  readonly state: InstallationState
  /** Identifies the latest move of the data. */
  readonly transfer: string
}

interface StoredEntry {
  readonly key: Buffer | null
  readonly keyId: string | null
  readonly value: Buffer | null
  readonly revision: number
  readonly created: number
  readonly candidates: number
}

export class PostgresBackend implements Backend {
  /** Settings that weaken the guarantees, for the log. */
  readonly warnings: string[] = []
  readonly #client: DatabaseClient
  readonly #keyring: Keyring
  readonly #writer: Writer
  readonly #onError: (error: unknown) => void
  #installation!: Installation
  /** Keyspaces can be taken only in the state that this process has set. */
  #requiredState: InstallationState = 'active'
  #collecting = Promise.resolve()
  #lastFailure: string | undefined

  private constructor(options: PostgresOptions) {
    const source = new TargetSource(options)
    const warn = (warning: string): void => {
      if (this.warnings.includes(warning)) return
      this.warnings.push(warning)
      options.onWarning?.(warning)
    }
    this.#keyring = new Keyring(options.encryptionKeys)
    this.#onError = withDefaults(options).onError
    this.#client = new DatabaseClient(source, options.patienceMs ?? DATABASE_PATIENCE_MS, warn)
    this.#writer = new Writer({
      client: this.#client,
      keyring: this.#keyring,
      getRequiredState: () => this.#requiredState,
      onFenced: options.onFenced ?? this.#onError,
      onFailure: (error) => {
        if (error.message !== this.#lastFailure) this.#onError(error)
        this.#lastFailure = error.message
      },
    })
    if (source.latest.isUnverified)
      warn(`the certificate of ${this.label} is not verified; remove sslmode from the URL to verify it`)
    if (this.#keyring.currentId === NO_KEY)
      warn('no encryption key is set, so Secrets and private keys are stored unencrypted in the database')
  }

  /**
   * Connects, migrates the schema and checks the encryption keys. It does not wait for an unavailable database.
   *
   * @throws DatabaseUrlError, EncryptionKeyError, StoreError
   */
  static async open(options: PostgresOptions): Promise<PostgresBackend> {
    const backend = new PostgresBackend(options)
    try {
      await backend.#prepare(options.createsSchema ?? true)
      return backend
    } catch (error) {
      await backend.close()
      if (error instanceof StatementError) throw backend.#client.toStoreError(error)
      throw error instanceof StoreError ? new StoreError(error.code, `${backend.label}: ${error.message}`) : error
    }
  }

  async #prepare(createsSchema: boolean): Promise<void> {
    const { reader } = this.#client
    if (!createsSchema && (await readSchemaVersion(reader)) === 0)
      throw new StoreError('format', 'the database has no data of Tenantry; check the URL')
    await migrateSchema(reader)
    const [row] = await reader.run<Installation>(statements.READ_INSTALLATION)
    this.#installation = { state: row!.state, transfer: row!.transfer }
    const used = await reader.run<{ id: string }>(statements.LIST_KEY_IDS)
    const missing = used.filter(({ id }) => !this.#keyring.canDecrypt(id)).map(({ id }) => id)
    if (missing.length > 0)
      throw new StoreError(
        'format',
        `values are encrypted with a key that is not configured (id ${missing.join(', ')}); add that key to the encryption keys`,
      )
  }

  /** Names the database without its credentials. */
  get label(): string {
    return this.#client.label
  }

  get isDead(): boolean {
    return this.#client.isClosed
  }

  /** Identifies this process as the holder of keyspaces. */
  get holder(): string {
    return this.#writer.holder
  }

  /** From now on, keyspaces can be taken only while `holder` is in the table of replicas. */
  requireMembership(): void {
    this.#writer.isReplica = true
  }

  /** Returns a further connection, which no commit or load delays. The caller closes it. */
  connect(timeoutMs: number): Connection {
    return this.#client.connect(timeoutMs)
  }

  /** As it was read at the start, or set since. */
  get installation(): Installation {
    return this.#installation
  }

  /** Any state but `active` keeps managers from taking keyspaces. */
  async setInstallation({ state, transfer }: Installation): Promise<void> {
    await this.#client.run(this.#client.writer, statements.WRITE_INSTALLATION, [state, transfer])
    this.#installation = { state, transfer }
    this.#requiredState = state
  }

  async commit(commit: Commit): Promise<Committed> {
    const result = await this.#writer.commit(commit)
    if (result.rejected === undefined) this.#lastFailure = undefined
    if (commit.drops.length > 0) void this.collectGarbage()
    return result
  }

  async page(range: number, after: Uint8Array): Promise<Page> {
    const holding = this.#writer.getHolding(range)
    const rows =
      holding === undefined
        ? []
        : await this.#query<StoredEntry>(
            statements.READ_PAGE,
            holding.id,
            this.#writer.holder,
            String(holding.revision),
            Buffer.from(after),
          )
    if (rows.length === 0) throw new StoreError('fenced', `${this.label}: a keyspace was taken while it was loading`)
    const entries = rows.flatMap(({ key, keyId, value, revision, created }) => {
      if (key === null) return []
      const plain = value === null ? tombstone : this.#keyring.decrypt(key, value, keyId ?? NO_KEY)
      return [{ range, key, value: plain, revision, created } as const]
    })
    const more = entries.length === statements.PAGE_ROWS || entries.length < rows[0]!.candidates
    return { rows: encodeRows(entries), more }
  }

  async ids(): Promise<readonly string[]> {
    return (await this.listRanges()).map(({ id }) => id)
  }

  /** Describes all keyspaces without taking them. */
  listRanges(): Promise<readonly { readonly id: string; readonly seed: string; readonly revision: number }[]> {
    return this.#query(statements.LIST_RANGES)
  }

  /** Returns the seed of a keyspace without taking it. A keyspace that does not exist is created. */
  async identify({ id, seed, createdAt }: RangeRecord): Promise<string> {
    const [row] = await this.#query<{ seed: string }>(statements.IDENTIFY, id, seed, String(createdAt))
    return row!.seed
  }

  async measure(id: string): Promise<Usage> {
    const usage = new UsageCounter()
    const rows = await this.#query<{ key: Buffer; bytes: number; keyId: string | null }>(statements.MEASURE, id)
    for (const { key, bytes, keyId } of rows)
      usage.replace(key.toString(), undefined, (keyId ?? NO_KEY) === NO_KEY ? bytes : bytes - ENCRYPTION_OVERHEAD_BYTES)
    return usage
  }

  async describe(id: string): Promise<RangeSummary | undefined> {
    return (await this.#query<RangeSummary>(statements.DESCRIBE, id))[0]
  }

  async copy({ from, to, omit }: CopyRequest): Promise<CopyResult> {
    const parameters = [from, to.id, to.seed, String(to.createdAt), Buffer.from(omit), this.#requiredState]
    return (await this.#query<{ result: CopyResult }>(statements.COPY, ...parameters))[0]!.result
  }

  async check(): Promise<void> {
    await this.#query(statements.CHECK)
  }

  /** Deletes the entries of dropped keyspaces, in batches. After a failure, the next drop or start continues. */
  collectGarbage(): Promise<void> {
    return (this.#collecting = this.#collecting.then(async () => {
      try {
        while ((await this.#query<{ more: boolean }>(statements.COLLECT))[0]!.more);
      } catch (error) {
        if (!this.isDead) this.#onError(error)
      }
    }))
  }

  /**
   * Encrypts all confidential values with the first key, while commits continue. Afterwards no other key is needed.
   * Resolves with the number of values that it changed, or with undefined if there is no key.
   */
  async reencrypt(): Promise<number | undefined> {
    const { currentId } = this.#keyring
    if (currentId === NO_KEY) return undefined
    let count = 0
    for (const { id } of await this.#query<{ id: string }>(statements.LIST_KEY_IDS)) {
      while (id !== currentId) {
        const rows = await this.#query<{ key: Buffer; value: Buffer }>(statements.READ_BY_KEY_ID, id)
        if (rows.length === 0) break
        const replaced = rows.map((row) => ({
          ...row,
          key: row.key.toString('base64'),
          value: this.#keyring.encrypt(row.key, this.#keyring.decrypt(row.key, row.value, id)).toString('base64'),
        }))
        const { length } = await this.#query(statements.REENCRYPT, JSON.stringify(replaced), id, currentId)
        // All rows of the batch are locked by a commit.
        if (length === 0) await this.#client.pause()
        count += length
      }
    }
    return count
  }

  close(): Promise<void> {
    return this.#client.close()
  }

  /** Runs a repeatable statement on the second connection. */
  #query<Row>(text: string, ...parameters: (string | Buffer)[]): Promise<readonly Row[]> {
    return this.#client.run<Row>(this.#client.reader, text, parameters)
  }
}
