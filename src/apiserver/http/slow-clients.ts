/**
 * Responses that wait for their clients. Each holds buffers, and entries that may have been deleted since. The number of
 * such responses is the tenant's choice, so the worst are aborted when memory is short; their clients list or watch again.
 */
import { memoryPressure } from '../../store/pressure.ts'

export interface Backlog {
  readonly cluster: string
  /** The memory that only this response keeps alive, as far as it is known. */
  countBytes(): number
  /** Whether the response waits for its client right now. */
  isBlocked(): boolean
  abort(): void
}

/** When memory is short, a cluster keeps the oldest of its blocked responses up to this size… */
const KEPT_BYTES = 16 << 20
/** …unless they have been behind for longer than this. */
const MAX_BEHIND_MS = 10_000

export class SlowClients {
  readonly #now: () => number
  /** Maps each backlog to the time at which it fell behind, oldest first. */
  readonly #backlogs = new Map<Backlog, number>()

  /** @param now monotonic milliseconds */
  constructor(now: () => number) {
    this.#now = now
  }

  /** Returns the function to call when the response has caught up or ended. */
  add(backlog: Backlog): () => void {
    this.#backlogs.set(backlog, this.#now())
    return () => void this.#backlogs.delete(backlog)
  }

  shed(): void {
    const keptBytes = new Map<string, number>()
    for (const [backlog, since] of this.#backlogs) {
      if (!backlog.isBlocked()) continue
      const bytes = (keptBytes.get(backlog.cluster) ?? 0) + backlog.countBytes()
      if (bytes <= KEPT_BYTES && this.#now() - since <= MAX_BEHIND_MS) keptBytes.set(backlog.cluster, bytes)
      else {
        this.#backlogs.delete(backlog)
        backlog.abort()
      }
    }
  }
}

export const slowClients: SlowClients = new SlowClients(() => performance.now())
memoryPressure.onShortage(() => slowClients.shed())
