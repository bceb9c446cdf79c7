/**
 * Follows every piece of work for the host from the moment it is queued until it has succeeded, and reports the work that does
 * not get there. Code that syncs an object therefore cannot leave it waiting in silence: it returns a blocker, throws, or hangs,
 * and all three are reported.
 *
 * Invariants:
 *  1. An entry exists while its work is queued, running or blocked, so entries are bounded by the tenant's objects.
 *  2. One timer serves all tenants, and runs only while an entry is within its grace period or in a moving queue.
 *  3. Age is counted in ticks: a process that stood still has not given the host time to answer.
 *  4. Each tenant has its own writers, so an API server that hangs delays no other tenant's reports.
 */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import type { Clock } from '../../client/clock.ts'
import { TimeBudget } from '../../store/time-budget.ts'
import { QUEUED, THROTTLED, UNANSWERED, type Blocker } from './blocker.ts'

const TICK_MS = 500
/** A delay is reported after 3 to 3.5 seconds, which leaves time to write the event within 5. */
const GRACE_TICKS = 7
/** A queue that drains within two minutes at its current rate is an ordinary burst, and needs no warning. */
const BURST_TICKS = 240
/** An unchanged blocker is reported again after this time, because its event may have expired. */
const REPEAT_MS = 30_000
const WRITERS_PER_TENANT = 8
/** The part of each event-loop tick in which reports may start. A slow host delays the work of all tenants at once. */
const REPORT_BUDGET_MS = 4

/** `created`: the work put a new object on the host. Undefined: nothing is left to do. */
export type Outcome = Blocker | 'created' | undefined

/** The state of work that has not succeeded yet. Times are monotonic milliseconds. */
export interface Pending {
  readonly since: number
  readonly blocker: Blocker | undefined
  /** When the last attempt ended. */
  readonly blockedAt: number
  /** When the running attempt started. */
  readonly startedAt: number | undefined
}

interface Entry<Work> extends Pending {
  readonly work: Work
  queued: boolean
  blocker: Blocker | undefined
  blockedAt: number
  startedAt: number | undefined
  startTick: number
  dueTick: number
  reported: { readonly message: string; readonly at: number } | undefined
}

interface TenantState<Work> {
  readonly entries: Map<string, Entry<Work>>
  readonly watched: Set<Entry<Work>>
  readonly unreported: Map<Entry<Work>, Blocker>
  /** Objects created in each of the last ticks, the current one last. */
  created: number[]
  writers: number
}

export interface TrackerOptions<Work> {
  readonly clock: Pick<Clock, 'steady' | 'after'>
  /** Must not reject. `repeated`: the same message was the last one reported for this work. */
  report(work: Work, blocker: Blocker, repeated: boolean): Promise<void>
}

export class PendingTracker<Work> {
  readonly #options: TrackerOptions<Work>
  readonly #tenants = new Map<string, TenantState<Work>>()
  /** Tenants that the next tick examines. */
  readonly #active = new Set<TenantState<Work>>()
  readonly #budget = new TimeBudget(REPORT_BUDGET_MS, () => this.#options.clock.steady())
  #tick = 0
  #cancelTimer: (() => void) | undefined

  constructor(options: TrackerOptions<Work>) {
    this.#options = options
  }

  noteQueued(tenant: string, key: string, work: Work): void {
    this.#watch(tenant, key, work).queued = true
  }

  noteStarted(tenant: string, key: string, work: Work): void {
    const entry = this.#watch(tenant, key, work)
    entry.queued = false
    entry.startedAt = this.#options.clock.steady()
    entry.startTick = this.#tick
  }

  noteFinished(tenant: string, key: string, outcome: Outcome): void {
    const state = this.#tenants.get(tenant)
    const entry = state?.entries.get(key)
    if (state === undefined || entry === undefined) return
    entry.startedAt = undefined
    if (typeof outcome === 'object') {
      entry.blocker = outcome
      entry.blockedAt = this.#options.clock.steady()
      if (outcome.reason !== 'SyncDelayed') this.#report(state, entry, outcome)
      else if (!state.watched.has(entry)) this.#schedule(state, entry, 1)
      return
    }
    if (outcome === 'created') state.created[state.created.length - 1]!++
    state.entries.delete(key)
    state.watched.delete(entry)
    // A rejection that has passed needs no action any more.
    state.unreported.delete(entry)
    if (entry.queued) this.noteQueued(tenant, key, entry.work)
  }

  get(tenant: string, key: string): Pending | undefined {
    return this.#tenants.get(tenant)?.entries.get(key)
  }

  /** Yields the work that the quota or the limits block, and that has been pending for at least `minAgeMs`. */
  *listHeldBack(tenant: string, minAgeMs: number): Generator<Work> {
    const latest = this.#options.clock.steady() - minAgeMs
    for (const { work, blocker, since } of this.#tenants.get(tenant)?.entries.values() ?? [])
      if (blocker?.isHeldBack === true && since <= latest) yield work
  }

  /** Yields the work that is blocked and has been reported, which leaves out short delays and ordinary bursts. */
  *listBlocked(tenant: string): Generator<Work> {
    for (const { work, blocker, reported } of this.#tenants.get(tenant)?.entries.values() ?? [])
      if (blocker !== undefined && reported !== undefined) yield work
  }

  removeTenant(tenant: string): void {
    const state = this.#tenants.get(tenant)
    if (state === undefined) return
    state.unreported.clear()
    this.#active.delete(state)
    this.#tenants.delete(tenant)
  }

  stop(): void {
    for (const tenant of this.#tenants.keys()) this.removeTenant(tenant)
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
  }

  #watch(tenant: string, key: string, work: Work): Entry<Work> {
    let state = this.#tenants.get(tenant)
    if (state === undefined) {
      state = { entries: new Map(), watched: new Set(), unreported: new Map(), created: [0], writers: 0 }
      this.#tenants.set(tenant, state)
    }
    let entry = state.entries.get(key)
    if (entry === undefined) {
      entry = {
        work,
        since: this.#options.clock.steady(),
        queued: false,
        blocker: undefined,
        blockedAt: 0,
        startedAt: undefined,
        startTick: 0,
        dueTick: 0,
        reported: undefined,
      }
      state.entries.set(key, entry)
    }
    if (!state.watched.has(entry)) this.#schedule(state, entry, GRACE_TICKS)
    return entry
  }

  #schedule(state: TenantState<Work>, entry: Entry<Work>, ticks: number): void {
    entry.dueTick = this.#tick + ticks
    state.watched.add(entry)
    this.#active.add(state)
    this.#cancelTimer ??= this.#options.clock.after(TICK_MS, () => this.#onTick())
  }

  #onTick(): void {
    this.#tick++
    for (const state of this.#active) this.#examine(state)
    // Tenants without pending work keep no state.
    for (const [tenant, state] of this.#tenants)
      if (state.entries.size === 0 && state.writers === 0) this.removeTenant(tenant)
    this.#cancelTimer = this.#active.size === 0 ? undefined : this.#options.clock.after(TICK_MS, () => this.#onTick())
  }

  #examine(state: TenantState<Work>): void {
    const createdPerTick = state.created.reduce((sum, count) => sum + count) / state.created.length
    const isBurst = state.watched.size <= createdPerTick * BURST_TICKS
    state.created = [...state.created.slice(2 - GRACE_TICKS), 0]
    for (const entry of state.watched) {
      if (entry.dueTick > this.#tick) continue
      const running = entry.startedAt !== undefined
      const hangs = running && this.#tick - entry.startTick >= GRACE_TICKS - 1
      const blocker = hangs ? UNANSWERED : (entry.blocker ?? QUEUED)
      if (isBurst && (blocker === QUEUED || blocker === THROTTLED)) continue
      // An attempt that has only just started may still hang.
      if (hangs || !running) state.watched.delete(entry)
      this.#report(state, entry, blocker)
    }
    if (state.watched.size > 0) return
    state.created = [0]
    this.#active.delete(state)
  }

  #report(state: TenantState<Work>, entry: Entry<Work>, blocker: Blocker): void {
    const { reported } = entry
    if (reported?.message === blocker.message && this.#options.clock.steady() - reported.at < REPEAT_MS) return
    state.unreported.set(entry, blocker)
    if (state.writers < WRITERS_PER_TENANT) void this.#write(state)
  }

  async #write(state: TenantState<Work>): Promise<void> {
    state.writers++
    for (;;) {
      const turn = this.#budget.waitForTurn()
      if (turn !== undefined) await turn
      const [next] = state.unreported
      if (next === undefined) break
      const [entry, blocker] = next
      state.unreported.delete(entry)
      const repeated = entry.reported?.message === blocker.message
      entry.reported = { message: blocker.message, at: this.#options.clock.steady() }
      await this.#options.report(entry.work, blocker, repeated)
      await yieldToOthers()
    }
    state.writers--
  }
}
