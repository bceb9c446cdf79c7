/** Starts jobs and enforces their limits. */
import { spawn, type ChildProcess } from 'node:child_process'
import { on } from 'node:events'
import { getCompileCacheDir } from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Semaphore } from '../../machinery/semaphore.ts'
import { JOB_MEMORY_BYTES, JOB_TIMEOUT_MS, JobFailedError, type Job, type JobMessage } from './contract.ts'
import { abortAtLimit, type JobLimit } from './limits.ts'
import { limitProcessMemory, measureProcess } from './process-memory.ts'
import type { JobReservations } from './reservations.ts'

export const MAX_JOBS = 2
/** The heap limit is below the job's limit, so that V8 collects garbage before the process is killed for it. */
const NODE_FLAGS = [`--max-old-space-size=${(JOB_MEMORY_BYTES >> 20) - 16}`, '--max-semi-space-size=2']
const KEPT_STDERR_LENGTH = 4096

const slots = new Semaphore(MAX_JOBS)

/**
 * Returns the result of a job, after its process has exited.
 * @throws JobLimitError, JobFailedError, the reason of the signal, or the error of `onItem`
 */
export function runJob<Result, Item = never>(reservations: JobReservations, job: Job<Item>): Promise<Result> {
  const run = (): Promise<Result> => runUnqueuedJob<Result, Item>(job)
  return slots.take(() => reservations.take('parser', JOB_MEMORY_BYTES, run, job.signal), job.signal)
}

/** Like {@link runJob}, for a job that waits for a tenant's server and would block the queue. The caller reserves its memory. */
export async function runUnqueuedJob<Result, Item = never>(job: Job<Item>): Promise<Result> {
  const { activity, timeoutMs = JOB_TIMEOUT_MS } = job
  const failure = new AbortController()
  const signal = AbortSignal.any([failure.signal, ...(job.signal ? [job.signal] : [])])
  const fail = (limit: JobLimit): void =>
    abortAtLimit(failure, limit, { activity, timeoutMs, memoryBytes: JOB_MEMORY_BYTES })
  signal.throwIfAborted()

  await using cleanup = new AsyncDisposableStack()
  const child = startProcess(job.worker, signal)
  const closed = new Promise<void>((resolve) => child.on('error', () => undefined).once('close', () => resolve()))
  cleanup.defer(() => (child.kill('SIGKILL'), closed))
  cleanup.use(setTimeout(() => fail('time'), timeoutMs))
  let stderr = ''
  child.stderr?.on('data', (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(0, KEPT_STDERR_LENGTH)))

  try {
    for await (const [message] of on(child, 'message', { signal, close: ['close'] }) as AsyncIterable<[JobMessage]>) {
      if (message.type === 'result') return message.value as Result
      if (message.type === 'error') throw new JobFailedError(message.message, message.className)
      if (message.type === 'ready') {
        const limitBytes = (await measureProcess(child.pid!)) + JOB_MEMORY_BYTES
        cleanup.use(limitProcessMemory(child.pid!, limitBytes, fail))
      } else await job.onItem?.(message.value as Item)
      // A failed send means that the process has exited, which ends this loop.
      child.send(message.type === 'ready' ? { input: job.input } : {}, () => undefined)
    }
    if (/out of memory|invalid (array length|size)/i.test(stderr)) fail('memory')
    throw new Error(`${activity} ended with ${String(child.signalCode ?? child.exitCode)}`, { cause: stderr })
  } catch (error) {
    signal.throwIfAborted()
    throw error
  }
}

function startProcess(worker: URL, signal: AbortSignal): ChildProcess {
  const { NODE_OPTIONS: _, NODE_TEST_CONTEXT: __, ...inherited } = process.env
  // Node returns the subdirectory of the cache for its own version.
  const cache = getCompileCacheDir()
  return spawn(process.execPath, [...NODE_FLAGS, fileURLToPath(worker)], {
    env: { ...inherited, MALLOC_ARENA_MAX: '1', NODE_COMPILE_CACHE: cache && dirname(cache) },
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    serialization: 'advanced',
    signal,
    killSignal: 'SIGKILL',
  })
}
