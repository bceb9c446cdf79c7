/**
 * Admits jobs by the memory that they may reach. A job waits while it does not fit beside the running ones. One job of each
 * kind always runs, so a full manager still makes progress, and a chart that takes minutes does not block the parsers.
 */

export type JobKind = 'parser' | 'helm'

interface Reservation {
  readonly kind: JobKind
  readonly bytes: number
  start(): void
}

export class JobReservations {
  readonly #getRoomBytes: () => number
  readonly #running = new Set<Reservation>()
  /** In order of arrival. A job of the same kind is running for each, so its end is the next check and no timer is needed. */
  readonly #waiting = new Set<Reservation>()

  /** @param getRoomBytes returns the memory that all jobs together may take */
  constructor(getRoomBytes: () => number) {
    this.#getRoomBytes = getRoomBytes
  }

  /** @param signal takes the job out of the queue */
  async take<T>(kind: JobKind, bytes: number, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted()
    const { promise, resolve } = Promise.withResolvers<void>()
    const reservation = { kind, bytes, start: () => resolve() }
    signal?.addEventListener('abort', reservation.start)
    this.#waiting.add(reservation)
    try {
      this.#admit()
      await promise
      signal?.throwIfAborted()
      return await work()
    } finally {
      signal?.removeEventListener('abort', reservation.start)
      this.#waiting.delete(reservation)
      this.#running.delete(reservation)
      this.#admit()
    }
  }

  #admit(): void {
    for (const next of this.#waiting) {
      const running = [...this.#running]
      const totalBytes = running.reduce((sum, { bytes }) => sum + bytes, next.bytes)
      if (running.some(({ kind }) => kind === next.kind) && totalBytes > this.#getRoomBytes()) continue
      this.#waiting.delete(next)
      this.#running.add(next)
      next.start()
    }
  }
}
