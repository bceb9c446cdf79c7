/** Adds up what the workers hold, so that all of them draw on one memory budget. */
import type { MemoryReport } from '../link/protocol.ts'
import {
  addTotals,
  computeWorkersUsableBytes,
  hasRoomForWorker,
  NO_TOTALS,
  type OtherWorkers,
  type WorkerTotals,
} from '../memory/shares.ts'

/** The other workers hear of a change of this size. */
const NOTICE_BYTES = 1 << 20

export class MemoryLedger {
  readonly #limitBytes: number
  readonly #listWorkers: () => readonly string[]
  /** By worker. The report of a process that has exited stays until its successor has sent one. */
  readonly #reports = new Map<string, MemoryReport>()
  /** The relay processes of the supervisor. */
  ownRelays = 0

  constructor(limitBytes: number, listWorkers: () => readonly string[]) {
    this.#limitBytes = limitBytes
    this.#listWorkers = listWorkers
  }

  /** Returns whether the other workers must be notified. */
  record(worker: string, report: MemoryReport): boolean {
    const before = this.#reports.get(worker) ?? NO_TOTALS
    const isNotable =
      Math.abs(report.totalBytes - before.totalBytes) >= NOTICE_BYTES ||
      report.processes !== before.processes ||
      report.upstreams !== before.upstreams ||
      report.relays !== before.relays
    this.#reports.set(worker, isNotable ? report : { ...before, grantBytes: report.grantBytes })
    return isNotable
  }

  forget(worker: string): void {
    this.#reports.delete(worker)
  }

  /** A worker that has not reported yet runs no tenant. */
  getGrantBytes(worker: string): number {
    return this.#reports.get(worker)?.grantBytes ?? Infinity
  }

  describeOthers(worker: string): OtherWorkers {
    return { ...this.#sum(worker), workers: this.#listWorkers().length }
  }

  hasRoom(workers: number): boolean {
    const totals = this.#sum()
    const usableBytes = computeWorkersUsableBytes(this.#limitBytes, { ...totals, workers })
    return hasRoomForWorker(this.#limitBytes, usableBytes, totals.totalBytes)
  }

  #sum(omitted?: string): WorkerTotals {
    const others = this.#listWorkers().filter((worker) => worker !== omitted)
    const own = { ...NO_TOTALS, relays: this.ownRelays }
    return others.reduce((sum, worker) => addTotals(sum, this.#reports.get(worker) ?? NO_TOTALS), own)
  }
}
