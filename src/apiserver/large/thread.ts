/** The main thread's handle on the worker thread for large objects. The process has one, started by the first job. */
import { Worker } from 'node:worker_threads'
import { ownFile } from '../../machinery/own-file.ts'
import { errors, StatusError } from '../../machinery/status.ts'
import type { Seat } from '../contract.ts'
import type { Registry } from '../metrics/registry.ts'
import type { JobName, Jobs, Reply, Request } from './contract.ts'
import { setFlagsFromString } from 'node:v8'

export interface ThreadLimits {
  /** MiB of objects that the thread may hold. */
  readonly heapMiB: number
  /** The CPU time after which a job is stopped. The jobs of all other tenants wait for it. */
  readonly cpuMs: number
}

/** The heap holds several copies of the largest object, and is most of what one request can add to the process. */
export const THREAD_LIMITS: ThreadLimits = { heapMiB: 64, cpuMs: 20_000 }
const YOUNG_HEAP_MIB = 6
const CHECK_INTERVAL_MS = 100
/** Above this share of its limit, V8 collects the heap so often that a job takes up to 30 times as long. */
const FULL_HEAP_SHARE = 0.85
/** Garbage fills the heap too, but not for this many checks in a row. */
const FULL_HEAP_CHECKS = 3

/** The job was not the cause of its thread's end, and can run again. */
class ThreadRestartError extends StatusError {
  constructor() {
    super(errors.tooManyRequests('the worker thread for large objects is restarting; try again', 1).status)
  }
}

export class LargeThread {
  readonly #limits: ThreadLimits
  readonly #worker: Worker
  readonly #owed = new Map<number, PromiseWithResolvers<never>>()
  readonly #onEnd: () => void
  #last = 0
  /** Runs only while a job does. */
  #checkTimer: NodeJS.Timeout | undefined
  /** The oldest job, and the thread's CPU time when that job was first seen as the oldest. */
  #oldest: { readonly id: number; readonly cpuMs: number } | undefined
  #fullHeapChecks = 0

  /** @param onEnd called when the thread accepts no more jobs */
  constructor(limits: ThreadLimits, onEnd: () => void) {
    this.#limits = limits
    this.#onEnd = onEnd
    // The heap flags of the process would override `resourceLimits`. V8 reads them only when it creates a heap.
    setFlagsFromString('--max-old-space-size=0 --max-semi-space-size=0')
    this.#worker = new Worker(ownFile(import.meta.url, 'apiserver/large/worker'), {
      name: 'large objects',
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: limits.heapMiB, maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    })
    this.#worker.unref()
    this.#worker.on('message', (reply: Reply) => this.#receive(reply))
    this.#worker.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? this.#stopForMemory() : this.#end(error),
    )
    this.#worker.on('exit', () => this.#end(new Error('the worker thread for large objects exited')))
  }

  run<N extends JobName>(job: N, input: Jobs[N]['input']): Promise<Jobs[N]['output']> {
    const owed = Promise.withResolvers<never>()
    const id = ++this.#last
    this.#owed.set(id, owed)
    this.#worker.ref()
    this.#checkTimer ??= setInterval(() => {
      void this.#checkCpu()
      void this.#checkHeap()
    }, CHECK_INTERVAL_MS)
    // Most jobs end before the timer fires.
    void this.#checkHeap()
    this.#worker.postMessage({ id, job, input } satisfies Request)
    return owed.promise
  }

  #receive(reply: Reply): void {
    const owed = this.#owed.get(reply.id)
    this.#owed.delete(reply.id)
    if (this.#owed.size === 0) this.#idle()
    if ('output' in reply) owed?.resolve(reply.output as never)
    else owed?.reject('status' in reply ? new StatusError(reply.status) : new Error(reply.failure))
  }

  #idle(): void {
    this.#worker.unref()
    clearInterval(this.#checkTimer)
    this.#checkTimer = undefined
  }

  async #checkCpu(): Promise<void> {
    // The thread may still be starting, or have exited.
    const usage = await this.#worker.cpuUsage().catch(() => undefined)
    const [id] = this.#owed.keys()
    if (usage === undefined || id === undefined) return
    const cpuMs = (usage.user + usage.system) / 1000
    if (this.#oldest?.id !== id) this.#oldest = { id, cpuMs }
    else if (cpuMs - this.#oldest.cpuMs > this.#limits.cpuMs) this.#stop(`${this.#limits.cpuMs / 1000} s of CPU time`)
  }

  /** Replaces a thread whose heap stays full, so that what one tenant has left in the caches does not slow the others. */
  async #checkHeap(): Promise<void> {
    // The first job would find no more room in a new thread.
    if (this.#owed.has(1)) return
    const heap = await this.#worker.getHeapStatistics().catch(() => undefined)
    if (heap === undefined) return
    const isFull = heap.used_heap_size > FULL_HEAP_SHARE * this.#limits.heapMiB * 2 ** 20
    this.#fullHeapChecks = isFull ? this.#fullHeapChecks + 1 : 0
    if (this.#fullHeapChecks === FULL_HEAP_CHECKS) this.#restart()
  }

  /** The caches of earlier jobs share the heap, so only the first job of a thread is known to be the cause. */
  #stopForMemory(): void {
    if (this.#owed.has(1)) this.#stop(`${this.#limits.heapMiB} MiB of memory`)
    else this.#end(new ThreadRestartError())
  }

  /** Ends the thread because it has exceeded a limit. The oldest job is taken as the cause, and the others may be retried. */
  #stop(limit: string): void {
    const [oldest] = this.#owed.values()
    oldest?.reject(
      errors.requestEntityTooLarge(`processing the object takes more than ${limit}; make it smaller or simpler`),
    )
    this.#restart()
  }

  #restart(): void {
    this.#end(new ThreadRestartError())
    void this.#worker.terminate()
  }

  #end(error: unknown): void {
    this.#idle()
    for (const owed of this.#owed.values()) owed.reject(error)
    this.#owed.clear()
    this.#onEnd()
  }
}

let thread: LargeThread | undefined
let endedThreads = 0

export function registerThreadMetric(registry: Registry): void {
  const help = 'Times that the worker thread for large objects was replaced, because it had reached a limit or failed.'
  registry.counter({ name: 'tenantry_large_object_thread_restarts_total', help }, () => endedThreads)
}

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
      const created = new LargeThread(THREAD_LIMITS, () => {
        if (thread !== created) return
        thread = undefined
        endedThreads++
      })
      thread = created
    }
    // Jobs keep their order, and each new thread settles its first job, so the retries end.
    return thread.run(job, input).catch((error: unknown) => {
      if (error instanceof ThreadRestartError) return work()
      throw error
    })
  }
  return seat === undefined ? work() : seat.pack(work)
}
