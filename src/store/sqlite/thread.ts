import { Worker } from 'node:worker_threads'
import { ownFile } from '../../machinery/own-file.ts'
import { StoreError } from '../error.ts'
import type { WorkerLike } from './in-process.ts'
import type { DatabaseOptions, Failure, Reply, Request } from './protocol.ts'

type ReplyTo<T extends Request['type']> = Extract<
  Reply,
  { type: T extends 'commit' ? 'committed' : T extends 'close' ? 'closed' : T extends 'check' ? 'checked' : T }
>

/** The event loop's handle to the database. It keeps the process alive only while a reply is outstanding. */
export class DatabaseThread {
  readonly #options: DatabaseOptions
  #worker!: WorkerLike
  readonly #pending: PromiseWithResolvers<Reply>[] = []
  readonly #onBackgroundError: (error: StoreError) => void
  /** The reason why the database no longer replies. */
  dead: StoreError | undefined
  /** The commits per second above which the database moves to a worker thread, or 0 if it runs in one. */
  #loopCommits: number
  /** The number of commits since `#since`. */
  #commits = 0
  #since = 0
  #moving: Promise<void> | undefined

  private constructor(options: DatabaseOptions, loopCommits: number, onTrouble: (error: StoreError) => void) {
    this.#options = options
    this.#loopCommits = loopCommits
    this.#onBackgroundError = onTrouble
  }

  #newThread(): WorkerLike {
    const worker = new Worker(ownFile(import.meta.url, 'store/sqlite/worker'), {
      name: 'store',
      workerData: this.#options,
      execArgv: [],
      // Rows live outside the heap, which holds only the statements and one page of views.
      resourceLimits: { maxOldGenerationSizeMb: 64, maxYoungGenerationSizeMb: 4 },
    })
    worker.on('error', (error) =>
      this.#fail(new StoreError('failed', `store ${this.#options.file} lost its worker`, error)),
    )
    worker.on('exit', () => this.#fail(new StoreError('closed', `store ${this.#options.file} is closed`)))
    return this.#listen(worker)
  }

  #listen<T extends WorkerLike>(worker: T): T {
    worker.on('message', (reply) => this.#receive(reply))
    return worker
  }

  /** @throws StoreError */
  static async start(
    options: DatabaseOptions,
    loopCommits: number,
    onTrouble: (error: StoreError) => void,
  ): Promise<DatabaseThread> {
    const thread = new DatabaseThread(options, loopCommits, onTrouble)
    if (loopCommits === 0) thread.#worker = thread.#newThread()
    else thread.#worker = thread.#listen(new (await import('./in-process.ts')).InProcessWorker(options))
    try {
      await thread.#nextReply()
      return thread
    } catch (error) {
      await thread.#worker.terminate()
      throw error
    }
  }

  /** Rejects with a StoreError. */
  async request<R extends Request>(request: R): Promise<ReplyTo<R['type']>> {
    if (request.type === 'commit' && this.#isBusy()) this.#moving ??= this.#move()
    if (this.#moving !== undefined) await this.#moving
    if (this.dead !== undefined) throw this.dead
    this.#worker.postMessage(request)
    return (await this.#nextReply()) as ReplyTo<R['type']>
  }

  /** Counts a commit, and returns whether the commit rate is too high for the event loop. */
  #isBusy(): boolean {
    if (this.#loopCommits === 0) return false
    const now = performance.now()
    if (now - this.#since > 1000) {
      this.#since = now
      this.#commits = 0
    }
    return ++this.#commits > this.#loopCommits
  }

  /** Moves the database from the event loop to a worker thread. */
  async #move(): Promise<void> {
    this.#loopCommits = 0
    try {
      this.#worker.postMessage({ type: 'close' })
      await this.#nextReply()
      this.#worker = this.#newThread()
      await this.#nextReply()
    } catch (error) {
      this.#fail(error as StoreError)
    } finally {
      this.#moving = undefined
    }
  }

  /** Closes the file and stops the worker. */
  async close(): Promise<void> {
    try {
      if (this.dead === undefined) await this.request({ type: 'close' })
    } finally {
      await this.#worker.terminate()
    }
  }

  #nextReply(): Promise<Reply> {
    const pending = Promise.withResolvers<Reply>()
    if (this.#pending.push(pending) === 1) this.#worker.ref()
    return pending.promise
  }

  #receive(reply: Reply): void {
    if (reply.type === 'trouble') {
      this.#onBackgroundError(this.#toError(reply.failure))
      return
    }
    const pending = this.#pending.shift()!
    if (this.#pending.length === 0) this.#worker.unref()
    if (reply.type === 'failure') pending.reject(this.#toError(reply))
    else pending.resolve(reply)
  }

  #fail(error: StoreError): void {
    this.dead ??= error
    for (const pending of this.#pending.splice(0)) pending.reject(this.dead)
  }

  #toError({ code, message }: Failure): StoreError {
    // The low byte of an extended code is the primary one.
    switch (code === undefined ? undefined : code & 0xff) {
      case 5:
        return new StoreError('locked', `store ${this.#options.file} is in use by another process`)
      case 13:
        return new StoreError('full', `store ${this.#options.file} is full: ${message}`)
      case 11:
      case 26:
        return new StoreError('format', `store ${this.#options.file} cannot be used: ${message}`)
      default:
        return new StoreError(
          'failed',
          `store ${this.#options.file} failed: ${message}${code === undefined ? '' : ` (SQLite ${code})`}`,
        )
    }
  }
}
