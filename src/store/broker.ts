/**
 * Shares one backend among the stores of several processes. A keyspace belongs to the store that has opened it last, and the
 * commits that wait together become one, so that they share a sync.
 */
import { UnknownOutcomeError, type Backend, type Commit, type Committed, type Rows } from './backend.ts'
import { StoreError } from './error.ts'
import { encodeRows, listRanges, readRows } from './frame.ts'

/** A group takes no further commit once it has this many bytes. */
const GROUP_BYTES = 4 << 20

interface Holding {
  readonly holder: Backend
  /** Undefined until the keyspace is opened. */
  number?: number
}

interface Job extends PromiseWithResolvers<Committed> {
  readonly commit: Commit
}

const toBuffer = ({ buffer, length }: Rows): Buffer => Buffer.from(buffer, 0, length)

export class KeyspaceBroker {
  readonly #backend: Backend
  readonly #byId = new Map<string, Holding>()
  readonly #byNumber = new Map<number, Holding>()
  readonly #queue: Job[] = []
  #isRunning = false

  constructor(backend: Backend) {
    this.#backend = backend
  }

  /**
   * Returns the backend of one store. Closing it leaves the shared backend open.
   * @param onFenced called when the store writes a keyspace that it no longer holds, so that its memory is out of date
   */
  connect(onFenced: (error: StoreError) => void): Backend {
    const shared = this.#backend
    const own: Backend = {
      get isDead() {
        return shared.isDead
      },
      commit: (commit) => this.#commit(own, commit, onFenced),
      page: (range, after) => shared.page(range, after),
      ids: () => shared.ids(),
      measure: (id) => shared.measure(id),
      describe: (id) => shared.describe!(id),
      copy: (request) => shared.copy!(request),
      check: () => shared.check(),
      close: async () => {
        for (const [id, { holder }] of this.#byId) if (holder === own) this.#forget(id)
      },
    }
    return own
  }

  /** Holders change when a commit is queued, so no row of an earlier holder follows the next open. */
  async #commit(holder: Backend, commit: Commit, onFenced: (error: StoreError) => void): Promise<Committed> {
    const ranges = listRanges(toBuffer(commit.rows))
    const fenced = new Map<number, StoreError>()
    for (const range of ranges) {
      if (this.#byNumber.get(range)?.holder === holder) continue
      fenced.set(range, new StoreError('fenced', `keyspace number ${range} has another holder now`))
      onFenced(fenced.get(range)!)
    }
    const holdings = commit.opens.map(({ id }) => this.#take(id, holder))
    for (const id of commit.drops) this.#forget(id)
    const finish = ({ opened, rejected = new Map(), problem }: Committed): Committed => {
      for (const [i, { id, number }] of opened.entries()) {
        const holding = holdings[i]!
        if (this.#byId.get(id) === holding) this.#byNumber.set((holding.number = number), holding)
      }
      const own = new Map([...fenced, ...[...rejected].filter(([range]) => ranges.has(range))])
      return { opened, ...(own.size > 0 && { rejected: own }), ...(problem && { problem }) }
    }
    try {
      return finish(await this.#enqueue(fenced.size === 0 ? commit : omitRanges(commit, fenced)))
    } catch (error) {
      throw mapOutcome(error, finish)
    }
  }

  #take(id: string, holder: Backend): Holding {
    this.#forget(id)
    const holding = { holder }
    this.#byId.set(id, holding)
    return holding
  }

  #forget(id: string): void {
    this.#byNumber.delete(this.#byId.get(id)?.number ?? -1)
    this.#byId.delete(id)
  }

  #enqueue(commit: Commit): Promise<Committed> {
    const job = { ...Promise.withResolvers<Committed>(), commit }
    this.#queue.push(job)
    if (!this.#isRunning) void this.#runQueue()
    return job.promise
  }

  async #runQueue(): Promise<void> {
    this.#isRunning = true
    while (this.#queue.length > 0) {
      const jobs = this.#queue.splice(0, countGroup(this.#queue))
      const select = (i: number, all: Committed): Committed => (i === 0 ? all : { ...all, opened: [] })
      await this.#backend.commit({ ...jobs[0]!.commit, rows: joinRows(jobs) }).then(
        (all) => jobs.forEach((job, i) => job.resolve(select(i, all))),
        (error: unknown) => jobs.forEach((job, i) => job.reject(mapOutcome(error, (all) => select(i, all)))),
      )
    }
    this.#isRunning = false
  }
}

/** Only the first commit of a group opens or drops keyspaces, because an open must see all earlier rows. */
function countGroup(queue: readonly Job[]): number {
  let bytes = 0
  const end = queue.findIndex(({ commit: { opens, rows, drops } }, i) => {
    const isNext = i > 0 && (bytes >= GROUP_BYTES || opens.length + drops.length > 0)
    bytes += rows.length
    return isNext
  })
  return end < 0 ? queue.length : end
}

function joinRows(jobs: readonly Job[]): Rows {
  if (jobs.length === 1) return jobs[0]!.commit.rows
  const joined = Buffer.allocUnsafeSlow(jobs.reduce((sum, { commit }) => sum + commit.rows.length, 0))
  jobs.reduce((at, { commit }) => at + toBuffer(commit.rows).copy(joined, at), 0)
  return { buffer: joined.buffer, length: joined.length }
}

function omitRanges(commit: Commit, omitted: ReadonlyMap<number, unknown>): Commit {
  const buffer = encodeRows([...readRows(toBuffer(commit.rows))].filter(({ range }) => !omitted.has(range)))
  return { ...commit, rows: { buffer, length: buffer.byteLength } }
}

function mapOutcome(error: unknown, map: (committed: Committed) => Committed): unknown {
  return error instanceof UnknownOutcomeError ? new UnknownOutcomeError(error.message, error.outcome.then(map)) : error
}
