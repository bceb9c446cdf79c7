/**
 * A job is work on untrusted input in a short-lived child process, so that bad input fails that job alone. A worker thread
 * would not do: its limits leave out Buffers, and one large allocation in it can abort the whole process.
 *
 * The code of a job is a file named `worker.ts`, which makes it an entry point of the bundle, and calls `serveJob`. Input,
 * items and result are structured clones, and take memory in the caller too: pass large data as files or in small items.
 */
export interface Job<Item = never> {
  /** The subject of messages about limits, such as `parsing the backup`. */
  readonly activity: string
  /** The file that calls `serveJob`, from `ownFile`. */
  readonly worker: URL
  readonly input: unknown
  /** Takes the job out of the queue, or kills its process. */
  readonly signal?: AbortSignal | undefined
  /** Includes the time in `onItem`, but not the time in the queue. @default JOB_TIMEOUT_MS */
  readonly timeoutMs?: number
  /** Receives what the job emits. The job waits for each call, and an error ends the job. */
  onItem?(item: Item): void | Promise<void>
}

/** The memory that a job may take beyond its loaded code. */
export const JOB_MEMORY_BYTES = 96 << 20
export const JOB_TIMEOUT_MS = 60_000

/** A job exceeded its memory or its time. */
export class JobLimitError extends Error {}

/** The code of a job threw an error with this message. */
export class JobFailedError extends Error {
  /** The class name of that error. */
  readonly className: string

  constructor(message: string, className: string) {
    super(message)
    this.className = className
  }
}

/** A message from the process of a job. The caller responds to `ready` with the input, and acknowledges each `item`. */
export type JobMessage =
  | { readonly type: 'ready' }
  | { readonly type: 'item' | 'result'; readonly value: unknown }
  | { readonly type: 'error'; readonly message: string; readonly className: string }
