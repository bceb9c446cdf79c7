/** The main thread's handle on the worker thread for large objects. The process has one, started by the first job. */
import { Worker } from 'node:worker_threads'
import { ownFile } from '../../machinery/own-file.ts'
import { StatusError } from '../../machinery/status.ts'
import type { Seat } from '../contract.ts'
import type { JobName, Jobs, Reply, Request } from './contract.ts'

/** The thread's heap limit in MiB, enough for a few dozen of the largest objects. */
const MAX_HEAP = 1024

class LargeThread {
  readonly #worker: Worker
  readonly #owed = new Map<number, PromiseWithResolvers<never>>()
  readonly #onEnd: () => void
  #last = 0

  /** @param onEnd called when the thread accepts no more jobs */
  constructor(onEnd: () => void) {
    this.#onEnd = onEnd
    this.#worker = new Worker(ownFile(import.meta.url, 'apiserver/large/worker'), {
      name: 'large objects',
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP },
    })
    this.#worker.unref()
    this.#worker.on('message', (reply: Reply) => this.#receive(reply))
    this.#worker.on('error', (error) => this.#end(error))
    this.#worker.on('exit', () => this.#end(new Error('the worker thread for large objects exited')))
  }

  run<N extends JobName>(job: N, input: Jobs[N]['input']): Promise<Jobs[N]['output']> {
    const owed = Promise.withResolvers<never>()
    const id = ++this.#last
    this.#owed.set(id, owed)
    this.#worker.ref()
    this.#worker.postMessage({ id, job, input } satisfies Request)
    return owed.promise
  }

  #receive(reply: Reply): void {
    const owed = this.#owed.get(reply.id)
    this.#owed.delete(reply.id)
    if (this.#owed.size === 0) this.#worker.unref()
    if ('output' in reply) owed?.resolve(reply.output as never)
    else owed?.reject('status' in reply ? new StatusError(reply.status) : new Error(reply.failure))
  }

  #end(error: unknown): void {
    for (const owed of this.#owed.values()) owed.reject(error)
    this.#owed.clear()
    this.#onEnd()
  }
}

let thread: LargeThread | undefined

/**
 * Runs a job on the worker thread, queued fairly among tenants.
 * @throws StatusError from the job; Error if the thread failed, in which case the next job starts a new one
 */
export function runOnWorker<N extends JobName>(
  seat: Seat | undefined,
  job: N,
  input: Jobs[N]['input'],
): Promise<Jobs[N]['output']> {
  const work = (): Promise<Jobs[N]['output']> => {
    if (thread === undefined) {
      const created = new LargeThread(() => {
        if (thread === created) thread = undefined
      })
      thread = created
    }
    return thread.run(job, input)
  }
  return seat === undefined ? work() : seat.pack(work)
}
