/** Shows the unloader a control plane that leaves memory by ending, and starts again through a reconciliation. */
import type { Clock } from '../../client/clock.ts'
import type { ControlPlane } from '../engines/engine.ts'
import { IDLE_MS, type Resident, type Unloader } from '../memory/unloader.ts'

export interface IdleProcessOptions {
  readonly plane: Pick<ControlPlane, 'activity'>
  readonly unloader: Unloader
  readonly clock: Clock
  /** See `EngineTraits`. */
  readonly leadMs: number
  /** Whether the syncer has neither running nor delayed work for the cluster. */
  isSyncIdle(): boolean
  isUnloaded(): boolean
  enqueue(): void
}

const POLL_INTERVAL_MS = 30_000
/** Only a running control plane renews its certificates. */
const MAX_ABSENCE_MS = 24 * 3_600_000

export class IdleProcess implements Resident, Disposable {
  readonly isCurrent = true
  /** A start takes long, so a shortage of memory does not end the process early. */
  readonly costBytes = Infinity
  readonly leadMs: number
  /** `usedAt` covers the writes too. */
  readonly revision = 0
  usedAt: number
  readonly #options: IdleProcessOptions
  #requests = 0
  #revision = 0
  #polledAt = -Infinity
  /** When the control plane has work, on the wall clock. */
  #workAt = 0
  #isProposed = false

  constructor(options: IdleProcessOptions) {
    this.#options = options
    this.leadMs = options.leadMs
    this.usedAt = options.clock.steady()
    void options.unloader.add(this, false)
  }

  get isLoaded(): boolean {
    return !this.#options.isUnloaded()
  }

  refresh(): void {
    if (this.#options.clock.steady() - this.#polledAt >= POLL_INTERVAL_MS) void this.#poll()
  }

  computeWorkDelayMs(): number {
    return this.#options.isSyncIdle() ? this.#workAt - this.#options.clock.now() : 0
  }

  async unload(): Promise<void> {
    this.#isProposed = true
    this.#options.enqueue()
  }

  async load(): Promise<void> {
    this.#options.enqueue()
  }

  /** Returns whether the unloader has asked for the end of the process, and nothing has happened since its last poll. */
  async confirmUnload(): Promise<boolean> {
    if (!this.#isProposed) return false
    this.#isProposed = false
    await this.#poll()
    return this.#options.clock.steady() - this.usedAt >= IDLE_MS && this.computeWorkDelayMs() > this.leadMs
  }

  [Symbol.dispose](): void {
    this.#options.unloader.remove(this)
  }

  async #poll(): Promise<void> {
    const { plane, clock } = this.#options
    this.#polledAt = clock.steady()
    const { requests, revision, workDelayMs } = await plane.activity()
    const isUnchanged = requests === this.#requests && revision === this.#revision
    if (!isUnchanged) this.usedAt = clock.steady()
    this.#requests = requests
    this.#revision = revision
    this.#workAt = clock.now() + Math.min(workDelayMs, MAX_ABSENCE_MS)
  }
}
