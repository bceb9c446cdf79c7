import { createFile } from './file.ts'
import { Database, FormatError } from './database.ts'
import type { DatabaseOptions, Failure, Reply, Request } from './protocol.ts'

/** A log larger than this is checkpointed after `IDLE_MS` without a request. */
const IDLE_CHECKPOINT_BYTES = 1 << 20
const IDLE_MS = 100
/** SQLITE_NOTADB */
const NOT_A_DATABASE = 26

/** A MessagePort, or its in-process equivalent. */
interface Port {
  postMessage(message: Reply, transfer: ArrayBuffer[]): void
  on(event: 'message', handler: (request: Request) => void): unknown
  close(): void
}

function toFailure(error: unknown): Failure {
  const message = error instanceof Error ? error.message : String(error)
  if (error instanceof FormatError) return { type: 'failure', message, code: NOT_A_DATABASE }
  const code = (error as { errcode?: unknown }).errcode
  return { type: 'failure', message, code: typeof code === 'number' ? code : undefined }
}

/** Opens the file and serves requests, each of which blocks the thread. Maintenance runs between requests. */
export function serve(options: DatabaseOptions, port: Port): void {
  let database: Database | undefined
  let used = 0
  let timer: NodeJS.Timeout | undefined
  let collecting = false

  function reply(message: Reply, transfer: ArrayBuffer[] = []): void {
    port.postMessage(message, transfer)
  }

  function handleRequest(db: Database, request: Request): void {
    switch (request.type) {
      case 'commit': {
        const { rows } = request
        const result = db.commit(request.opens, Buffer.from(rows.buffer, 0, rows.length), request.drops)
        reply(
          { type: 'committed', ...result },
          result.opened.map(({ rows }) => rows),
        )
        break
      }
      case 'page': {
        const page = db.page(request.range, request.after)
        reply({ type: 'page', ...page }, [page.rows])
        break
      }
      case 'ids':
        reply({ type: 'ids', ids: db.ids() })
        break
      case 'measure':
        reply({ type: 'measure', usage: db.measure(request.id) })
        break
      case 'describe':
        reply({ type: 'describe', summary: db.describe(request.id) })
        break
      case 'copy':
        reply({ type: 'copy', result: db.copySlice(request.copy) })
        break
      case 'check':
        db.check()
        reply({ type: 'checked' })
        break
      case 'close':
        clearTimeout(timer)
        database = undefined
        db.close()
        reply({ type: 'closed' })
        port.close()
        break
    }
  }

  /**
   * Maintenance between requests: checkpoints a large log, removes dropped keyspaces, and checkpoints a small log when
   * idle.
   */
  function keepHouse(db: Database): void {
    if (db.logged > db.maxLogBytes) db.checkpoint()
    if (db.hasGarbage && !collecting) {
      collecting = true
      setImmediate(collect)
    }
    if (db.logged > IDLE_CHECKPOINT_BYTES) timer ??= setTimeout(whenIdle, IDLE_MS)
  }

  function collect(): void {
    collecting = false
    attempt((db) => db.collect())
  }

  function whenIdle(): void {
    timer = undefined
    attempt((db) => {
      if (performance.now() - used >= IDLE_MS) db.checkpoint()
    })
  }

  function attempt(work: (db: Database) => void): void {
    if (database === undefined) return
    try {
      work(database)
      keepHouse(database)
    } catch (error) {
      // Maintenance is retried after the next request.
      reply({ type: 'trouble', failure: toFailure(error) })
    }
  }

  try {
    createFile(options.file)
    database = new Database(options)
    reply({ type: 'ready' })
    keepHouse(database)
    port.on('message', (request: Request) => {
      const db = database
      if (db === undefined) return
      used = performance.now()
      try {
        handleRequest(db, request)
      } catch (error) {
        reply(toFailure(error))
      }
      attempt(() => undefined)
    })
    attempt(() => undefined)
  } catch (error) {
    reply(toFailure(error))
  }
}
