/**
 * Staggers startup. After a restart, clusters that were in use start without waiting for a request, because their
 * controllers have work. They start one at a time, which leaves most of the CPU to clusters that are already serving.
 * The controllers of a large cluster are staggered in the same way, except those that pods need in order to run.
 */
import { setTimeout as pause } from 'node:timers/promises'

/** After a task, the queue pauses for this multiple of the task's duration. */
const PAUSE_FACTOR = 3
/** The maximum multiple, reached while other work keeps the event loop busy. */
const MAX_PAUSE_FACTOR = 15
/** The time budget for starting a group of items at once. */
const GROUP_BUDGET_MS = 50
/** The minimum pause between tasks, which lets the event loop poll its sockets. */
const MIN_PAUSE_MS = 1

export class StartupQueue {
  readonly #onError: (error: unknown) => void
  readonly #waiting = new Set<() => void>()
  #running = false

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  /** Queues a task. Returns a function that removes it. */
  add(task: () => void): () => void {
    this.#waiting.add(task)
    if (!this.#running) void this.#run()
    return () => void this.#waiting.delete(task)
  }

  /** Starts the urgent items, and then the others while the time budget lasts. The remaining items are queued. */
  startGroup<T extends { readonly urgent?: boolean }>(items: readonly T[], start: (item: T) => void): void {
    const startedAt = performance.now()
    for (const item of items) if (item.urgent === true) start(item)
    for (const item of items) {
      if (item.urgent === true) continue
      if (performance.now() - startedAt < GROUP_BUDGET_MS) start(item)
      else this.add(() => start(item))
    }
  }

  async #run(): Promise<void> {
    this.#running = true
    // Work that was scheduled in this tick goes first.
    await pause(MIN_PAUSE_MS)
    for (const task of this.#waiting) {
      this.#waiting.delete(task)
      const start = performance.now()
      try {
        task()
      } catch (error) {
        this.#onError(error)
      }
      const pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (performance.now() - start))
      let { active } = performance.eventLoopUtilization()
      for (let paused = 0; paused < MAX_PAUSE_FACTOR; paused += PAUSE_FACTOR) {
        const before = active
        await pause(pauseMs)
        ;({ active } = performance.eventLoopUtilization())
        if (active - before < pauseMs / 2) break
      }
    }
    this.#running = false
  }
}
