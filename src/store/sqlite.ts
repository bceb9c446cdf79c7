import { resolve } from 'node:path'
import type { Backend } from './backend.ts'
import type { Store } from './contract.ts'
import { durableStore } from './durable.ts'
import { StoreError } from './error.ts'
import { withDefaults, type StoreOptions } from './memory.ts'
import { DatabaseThread } from './sqlite/thread.ts'

export interface SqliteOptions extends StoreOptions {
  /** The path of the file. It is created with its directory if needed. Only one process may have it open. */
  readonly file: string
  /**
   * The maximum size of the file in bytes, without its log. Writes beyond it fail with code `full`. @default no limit
   */
  readonly maxBytes?: number
  /**
   * The size of the write-ahead log, in bytes, that forces a checkpoint even under load. The commits of all keyspaces wait
   * for a checkpoint, and its duration grows with the log. @default 4 MiB
   */
  readonly maxLogBytes?: number
  /**
   * Up to this many commits per second run on the event loop and block it. The first time that the rate is exceeded,
   * the store moves to a worker thread for good.
   * @default 0
   */
  readonly loopCommits?: number
  /**
   * The keyspace that records deletions. The store reserves space, so that drops and the writes of this keyspace succeed
   * on a full volume. @default no space is reserved
   */
  readonly essentialKeyspace?: string | undefined
}

/**
 * Opens a store that keeps all keyspaces in one SQLite file. One thread owns the file, and all writes that arrive
 * during a commit are grouped into the next one. docs/development/internals.md#store explains the design.
 *
 * @throws StoreError (`locked`, `format`, `full`, `failed`)
 */
export async function sqliteStore(options: SqliteOptions): Promise<Store> {
  return durableStore(await sqliteBackend(options), options)
}

/** @throws StoreError (`locked`, `format`, `full`, `failed`) */
export async function sqliteBackend(options: SqliteOptions): Promise<Backend> {
  const thread = await DatabaseThread.start(
    {
      file: resolve(options.file),
      maxBytes: options.maxBytes,
      maxLogBytes: options.maxLogBytes ?? 4 << 20,
      essentialKeyspace: options.essentialKeyspace,
    },
    options.loopCommits ?? 0,
    withDefaults(options).onError,
  )
  return {
    get isDead() {
      return thread.dead !== undefined
    },
    async commit({ opens, rows, drops }) {
      const { opened, skipped } = await thread.request({ type: 'commit', opens, rows, drops })
      if (skipped === undefined) return { opened }
      const problem = new StoreError(
        'full',
        `the volume of ${options.file} is full; enlarge the volume, or delete a virtual cluster`,
      )
      return { opened, problem, rejected: new Map([...skipped].map((number) => [number, problem])) }
    },
    page: (range, after) => thread.request({ type: 'page', range, after }),
    ids: async () => (await thread.request({ type: 'ids' })).ids,
    measure: async (id) => (await thread.request({ type: 'measure', id })).usage,
    describe: async (id) => (await thread.request({ type: 'describe', id })).summary,
    async copy(copy) {
      for (;;) {
        const { result } = await thread.request({ type: 'copy', copy })
        if (result !== undefined) return result
      }
    },
    check: async () => void (await thread.request({ type: 'check' })),
    close: () => thread.close(),
  }
}
