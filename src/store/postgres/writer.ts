/**
 * Takes, writes and drops keyspaces. Commits of several stores, such as those of dedicated control planes, share one
 * statement.
 */
import { randomUUID } from 'node:crypto'
import { UnknownOutcomeError, type Commit, type Committed, type Opened, type RangeRecord } from '../backend.ts'
import { StoreError } from '../error.ts'
import { encodeChanges, groupChanges, type Holding, type RangeChanges } from './changes.ts'
import type { DatabaseClient } from './client.ts'
import { StatementError } from './connection.ts'
import type { Keyring } from './keyring.ts'
import { COMMIT, DROP, SETTLE, TAKE } from './statements.ts'

/** A statement takes no further commit once it has this many bytes. */
const GROUP_BYTES = 4 << 20

export interface WriterOptions {
  readonly client: DatabaseClient
  readonly keyring: Keyring
  /** The state that the installation must be in for a keyspace to be taken. */
  getRequiredState(): string
  onFenced(error: StoreError): void
  /** Called when the database rejects a commit, for example because its disk is full. */
  onFailure(error: StoreError): void
}

interface Job extends PromiseWithResolvers<Committed> {
  readonly commit: Commit
}

type Taken = RangeRecord & Pick<Holding, 'storedNumber' | 'epoch' | 'revision'>
type Rejections = Map<number, StoreError>

export class Writer {
  /** Identifies this process in the database. */
  readonly holder = randomUUID()
  /** Whether this process may take keyspaces only while it is a member of the replicas. */
  isReplica = false
  readonly #options: WriterOptions
  readonly #client: DatabaseClient
  readonly #byNumber = new Map<number, Holding>()
  readonly #byId = new Map<string, Holding>()
  #lastNumber = 0
  readonly #queue: Job[] = []
  #isRunning = false
  /** Set while a commit is overdue. It rejects all further commits. */
  #overdue: StoreError | undefined

  constructor(options: WriterOptions) {
    this.#options = options
    this.#client = options.client
  }

  getHolding(number: number): Holding | undefined {
    return this.#byNumber.get(number)
  }

  commit(commit: Commit): Promise<Committed> {
    if (this.#overdue !== undefined) return Promise.reject(this.#overdue)
    const job = { ...Promise.withResolvers<Committed>(), commit }
    this.#queue.push(job)
    if (!this.#isRunning) void this.#runQueue()
    return job.promise
  }

  async #runQueue(): Promise<void> {
    this.#isRunning = true
    while (this.#queue.length > 0) {
      let [count, bytes] = [0, 0]
      while (count < this.#queue.length && bytes < GROUP_BYTES) bytes += this.#queue[count++]!.commit.rows.length
      const jobs = this.#queue.splice(0, count)
      await this.#runGroup(jobs).catch((error: unknown) => jobs.forEach((job) => job.reject(error)))
    }
    this.#isRunning = false
  }

  /** Rows come last, so that a failure before them leaves them unwritten. Taking and dropping are safe to repeat. */
  async #runGroup(jobs: readonly Job[]): Promise<void> {
    const opened: (readonly Opened[])[] = []
    for (const { commit } of jobs) {
      for (const id of commit.drops) await this.#drop(id)
      opened.push(commit.opens.length === 0 ? [] : await this.#open(commit.opens))
    }
    let timer: NodeJS.Timeout | undefined
    const onOverdue = (): void => {
      const message = `${this.#client.label} has not confirmed a commit within ${this.#client.patienceMs} ms`
      this.#overdue = new StoreError('unavailable', message)
      for (const job of this.#queue.splice(0)) job.reject(this.#overdue)
      for (const [i, job] of jobs.entries())
        job.reject(
          new UnknownOutcomeError(
            message,
            outcome.then((all) => all[i]!),
          ),
        )
    }
    const outcome = this.#write(groupChanges(jobs.map(({ commit }) => commit.rows)), () => {
      timer ??= setTimeout(onOverdue, this.#client.patienceMs)
    })
      .then((rejected) => opened.map((one): Committed => ({ opened: one, ...(rejected.size > 0 && { rejected }) })))
      .finally(() => {
        clearTimeout(timer)
        this.#overdue = undefined
      })
    for (const [i, result] of (await outcome).entries()) jobs[i]!.resolve(result)
  }

  /** Writes the changes and resolves once the outcome is known for every keyspace. */
  async #write(groups: ReadonlyMap<number, RangeChanges>, onSend: () => void): Promise<Rejections> {
    const rejected: Rejections = new Map()
    const pending = new Map<Holding, RangeChanges>()
    for (const [number, changes] of groups) {
      const holding = this.#byNumber.get(number)
      if (holding !== undefined) pending.set(holding, changes)
      else rejected.set(number, new StoreError('fenced', 'the keyspace was opened again or dropped'))
    }
    let wasSent = false
    let mustSettle = false
    const attempt = async (): Promise<void> => {
      while (pending.size > 0) {
        if (mustSettle) await this.#settle(pending, rejected)
        mustSettle = false
        if (pending.size === 0) return
        try {
          await this.#send(pending, () => ((wasSent = true), onSend()))
        } catch (error) {
          mustSettle = error instanceof StatementError && error.isInDoubt
          throw error
        }
        // A late statement of this process may have changed the epoch of a keyspace that is left.
        mustSettle = true
      }
    }
    try {
      await this.#client.retry(attempt, () => mustSettle)
    } catch (error) {
      if (!wasSent || this.#client.isClosed || !(error instanceof StoreError)) throw error
      // Other keyspaces of the commit may have been written.
      for (const { number } of pending.keys()) rejected.set(number, error)
      this.#options.onFailure(error)
    }
    return rejected
  }

  /** Sends the commit, and removes the keyspaces that were written from `pending`. */
  async #send(pending: Map<Holding, RangeChanges>, onSend: () => void): Promise<void> {
    const parameters = [this.holder, ...encodeChanges(pending, this.#options.keyring)]
    for (const { slot } of await this.#client.writer.run<{ slot: number }>(COMMIT, parameters, onSend)) {
      const holding = this.#byNumber.get(slot)!
      holding.revision = pending.get(holding)!.revision
      pending.delete(holding)
    }
  }

  /** Decides the outcome with a write. Only the keyspaces whose changes must be sent again stay in `pending`. */
  async #settle(pending: Map<Holding, RangeChanges>, rejected: Rejections): Promise<void> {
    const ids = JSON.stringify([...pending.keys()].map(({ id }) => id))
    const rows = await this.#client.writer.run<Pick<Holding, 'id' | 'epoch' | 'revision'>>(SETTLE, [this.holder, ids])
    const stored = new Map(rows.map((row) => [row.id, row]))
    for (const [holding, changes] of pending) {
      const row = stored.get(holding.id)
      if (row !== undefined) holding.epoch = row.epoch
      if (row?.revision === holding.revision) continue
      pending.delete(holding)
      if (row?.revision === changes.revision) holding.revision = row.revision
      else rejected.set(holding.number, this.#fence(holding, row?.revision))
    }
  }

  #fence({ id, revision }: Holding, stored: number | undefined): StoreError {
    this.#forget(id)
    const error = new StoreError(
      'fenced',
      stored === undefined
        ? `${this.#client.label}: keyspace ${id} is no longer held by this process`
        : `${this.#client.label} has lost acknowledged writes: keyspace ${id} is at revision ${stored} instead of ${revision}`,
    )
    this.#options.onFenced(error)
    return error
  }

  async #open(records: readonly RangeRecord[]): Promise<Opened[]> {
    const taken = new Map((await this.#take(records)).map((row) => [row.id, row]))
    return records.map(({ id }) => {
      const { storedNumber, seed, createdAt, epoch, revision } = taken.get(id)!
      const holding = { number: ++this.#lastNumber, id, storedNumber, epoch, revision }
      this.#byNumber.set(holding.number, holding)
      this.#byId.set(id, holding)
      // A keyspace at revision 1 has never been written.
      return { id, seed, createdAt, revision, number: holding.number, rows: new ArrayBuffer(0), more: revision > 1 }
    })
  }

  async #take(records: readonly RangeRecord[]): Promise<readonly Taken[]> {
    for (const { id } of records) this.#forget(id)
    const parameters = [JSON.stringify(records), this.holder, this.#options.getRequiredState(), String(this.isReplica)]
    const rows = await this.#client.run<Taken>(this.#client.writer, TAKE, parameters)
    if (rows.length > 0) return rows
    const successor = `${this.isReplica ? 'another replica or ' : ''}"tenantry migrate-store"`
    const error = new StoreError('fenced', `${this.#client.label}: ${successor} has taken over the data`)
    this.#options.onFenced(error)
    throw error
  }

  async #drop(id: string): Promise<void> {
    for (let gone: readonly unknown[] = []; gone.length === 0;) {
      const [taken] = await this.#take([{ id, seed: '', createdAt: 0 }])
      gone = await this.#client.run(this.#client.writer, DROP, [id, String(taken!.epoch)])
    }
  }

  #forget(id: string): void {
    this.#byNumber.delete(this.#byId.get(id)?.number ?? 0)
    this.#byId.delete(id)
  }
}
