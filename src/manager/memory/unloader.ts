/**
 * Decides when idle clusters leave memory, and loads them again before their work is due. It has one timer for all
 * clusters. A request loads a cluster by itself.
 *
 * Nothing is stored about an unloaded cluster. A new process opens each keyspace once and reads from it what is due.
 */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import type { Clock } from '../../client/clock.ts'
import type { MemoryBudget } from './budget.ts'

/** A cluster as the unloader sees it. */
export interface Resident {
  readonly isLoaded: boolean
  /** Whether its controllers and its syncer have run with the current settings. */
  readonly isCurrent: boolean
  readonly revision: number
  /** When a client last used it, on the steady clock. */
  readonly usedAt: number
  readonly costBytes: number
  /** It is loaded this long before its work is due. */
  readonly leadMs: number
  /** Starts updating the other members, for a cluster in another process. */
  refresh?(): void
  /** Returns the milliseconds until it has work: 0 while it has pods, connections or work in progress. */
  computeWorkDelayMs(): number
  /** Frees its share of the budget at once. Never rejects. */
  unload(): Promise<void>
  /** Never rejects. */
  load(): Promise<void>
}

export interface UnloaderOptions {
  readonly clock: Clock
  readonly budget: Pick<MemoryBudget, 'totalBytes' | 'budgetBytes' | 'isShort' | 'onSharesChange'>
}

/** What the budget counts for an unloaded cluster: its port, keys and settings, and the cached host objects. */
export const UNLOADED_BYTES = 32 << 10
/** Longer than the history of a keyspace is kept, so that no watch or paginated list loses any. */
export const IDLE_MS = 10 * 60_000
/** The idle time while memory is needed. Controllers batch their work for less than this. */
const PRESSURE_IDLE_MS = 2000
/** Above this share of the budget, memory is needed. */
const PRESSURE_SHARE = 1 / 2
/** A cluster above this share of the budget takes long to load, and may not fit again, so it leaves only after IDLE_MS. */
const SMALL_SHARE = 1 / 32
/** Work that is due within this many lead times keeps a cluster in memory. */
const MIN_ABSENCE_LEADS = 3
/** The wall clock may be set, so due times are compared at least this often. */
const MAX_INTERVAL_MS = 60_000
const BUSY_INTERVAL_MS = 500
/** How many clusters that are not current are loaded in each interval. */
const CATCH_UP_BATCH = 8
/** Clusters that started together become idle together. */
const CHECKS_PER_TICK = 25

interface Notes {
  revision: number
  /** When `revision` was first seen, on the steady clock. */
  changedAt: number
  /** While it is unloaded: when it has work, in milliseconds since the epoch. */
  dueAt: number
  isLoading: boolean
}

export class Unloader {
  readonly #options: UnloaderOptions
  readonly #residents = new Map<Resident, Notes>()
  readonly #unsubscribe: () => void
  #timer: { readonly at: number; cancel(): void } | undefined
  #isChecking = false

  constructor(options: UnloaderOptions) {
    this.#options = options
    this.#unsubscribe = options.budget.onSharesChange(() => this.#isMemoryNeeded && this.checkSoon())
  }

  /** @param mayLeave whether nobody is known to wait for the cluster, so that it can leave before it has started */
  async add(resident: Resident, mayLeave: boolean): Promise<void> {
    const { revision } = resident
    const notes = { revision, changedAt: this.#options.clock.steady(), dueAt: Infinity, isLoading: false }
    this.#residents.set(resident, notes)
    this.#schedule(MAX_INTERVAL_MS)
    if (mayLeave && this.#isMemoryNeeded && this.#isSmall(resident)) await this.#unloadIfIdle(resident, notes)
  }

  remove(resident: Resident): void {
    this.#residents.delete(resident)
  }

  /** Must be called when a cluster has stopped being current. */
  checkSoon(): void {
    this.#schedule(BUSY_INTERVAL_MS)
  }

  /** Unloads small idle clusters, the longest idle first, until `hasRoom` returns true. */
  makeRoom(hasRoom: () => boolean): void {
    if (hasRoom()) return
    const idle = [...this.#residents.keys()]
      .filter((resident) => resident.isLoaded && this.#isSmall(resident))
      .map((resident) => ({ resident, idleMs: this.#measureIdleMs(resident, this.#residents.get(resident)!) }))
      .filter(({ idleMs }) => idleMs >= PRESSURE_IDLE_MS)
      .sort((a, b) => b.idleMs - a.idleMs)
    for (const { resident } of idle) {
      void this.#unloadIfIdle(resident, this.#residents.get(resident)!)
      if (hasRoom()) return
    }
  }

  close(): void {
    this.#unsubscribe()
    this.#residents.clear()
    this.#timer?.cancel()
  }

  get #isMemoryNeeded(): boolean {
    const { totalBytes, budgetBytes, isShort } = this.#options.budget
    return isShort || totalBytes > budgetBytes * PRESSURE_SHARE
  }

  #isSmall({ costBytes }: Resident): boolean {
    return costBytes <= this.#options.budget.budgetBytes * SMALL_SHARE
  }

  #measureIdleMs({ revision, usedAt }: Resident, notes: Notes): number {
    const now = this.#options.clock.steady()
    if (revision !== notes.revision) Object.assign(notes, { revision, changedAt: now })
    return now - Math.max(usedAt, notes.changedAt)
  }

  #unloadIfIdle(resident: Resident, notes: Notes): Promise<void> | undefined {
    const delayMs = notes.isLoading ? 0 : resident.computeWorkDelayMs()
    if (delayMs < MIN_ABSENCE_LEADS * resident.leadMs) return undefined
    notes.dueAt = this.#options.clock.now() + delayMs
    const unloaded = resident.unload()
    this.#schedule(resident.isCurrent ? delayMs - resident.leadMs : BUSY_INTERVAL_MS)
    return unloaded
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#options
    const boundedMs = Math.min(Math.max(delayMs, BUSY_INTERVAL_MS), MAX_INTERVAL_MS)
    const at = clock.steady() + boundedMs
    if (this.#residents.size === 0 || at >= (this.#timer?.at ?? Infinity)) return
    this.#timer?.cancel()
    this.#timer = { at, cancel: clock.after(boundedMs, () => void this.#check()) }
  }

  async #check(): Promise<void> {
    this.#timer = undefined
    if (this.#isChecking) return this.checkSoon()
    this.#isChecking = true
    this.makeRoom(() => !this.#isMemoryNeeded)
    const now = this.#options.clock.now()
    let nextMs = this.#isMemoryNeeded ? PRESSURE_IDLE_MS : MAX_INTERVAL_MS
    const { totalBytes, budgetBytes } = this.#options.budget
    // Catching up must not take the room that requests and due work need.
    const batch = totalBytes > budgetBytes ? 1 : CATCH_UP_BATCH
    let catchingUp = 0
    for (const { isLoading } of this.#residents.values()) if (isLoading) catchingUp++
    let checked = 0
    for (const [resident, notes] of this.#residents) {
      if (++checked % CHECKS_PER_TICK === 0) await yieldToOthers()
      if (notes.isLoading || this.#residents.get(resident) !== notes) continue
      if (resident.isLoaded) {
        resident.refresh?.()
        if (this.#measureIdleMs(resident, notes) >= IDLE_MS) void this.#unloadIfIdle(resident, notes)
      } else if (notes.dueAt - resident.leadMs <= now || (!resident.isCurrent && catchingUp++ < batch)) {
        notes.isLoading = true
        void resident.load().then(() => {
          notes.isLoading = false
          if (!resident.isLoaded) this.checkSoon()
        })
      } else nextMs = Math.min(nextMs, resident.isCurrent ? notes.dueAt - resident.leadMs - now : 0)
    }
    this.#isChecking = false
    this.#schedule(nextMs - (this.#options.clock.now() - now))
  }
}
