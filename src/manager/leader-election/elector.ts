/**
 * The right of one process to write on the host, a manager's most of all: a Lease that it renews. It ends by this process's own
 * clocks before anybody else may begin, so that one that was paused or cut off writes nothing when it wakes.
 */
import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { pause, type Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import { ifThere, isAway } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { insist } from '../../client/retry.ts'
import type { Log } from '../../controllers/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'

export const LEASE = 'tenantry-manager'

/** On the Lease: which state its holder works with, and where on which machine that is. */
const DATA = 'tenantry.dev/data'
const PLACE = 'tenantry.dev/place'

/** Seconds for which a Lease is good, unless it is renewed. */
const SECONDS = 30
/** Milliseconds after which it is tried again where somebody was faster, or the namespace is not there yet. */
const AGAIN = 100
/** So often the host may not answer before it is given up to take the Lease. */
const LOST = 5

export interface TenureOptions {
  readonly host: Client
  /** Name of the Lease. @default {@link LEASE} */
  readonly lease?: string
  /** What its holders are called. @default 'the manager' */
  readonly holders?: string
  readonly clock: Clock
  /** @default 30 */
  readonly seconds?: number
  readonly log: Log
  /** It had run out and is there again, though nobody else had it: what must be known before anything is written? */
  onReturn(): Promise<void>
  /** Somebody else has had it, or the Lease was taken away. */
  onLost(reason: string): void
}

export interface Holding {
  /** Where the Lease is. */
  readonly namespace: string
  /** The id of the state that it works with. Who has the same waits for its turn, others are refused. */
  readonly data: string
  /**
   * Where that is, on a machine that has run since: one process at a time can have it open there, so that an earlier
   * holder of the same place has ended. @default nothing is known of earlier holders
   */
  readonly place?: string
}

/** Another holder, with other state, works here. */
export class TakenError extends Error {}

/** The tenure has run out, and was not renewed yet. */
class Lapsed extends Error {}

/** By both clocks. */
interface Moment {
  readonly now: number
  readonly steady: number
}

export interface Lease extends KubeObject {
  spec: { holderIdentity?: string | null; leaseDurationSeconds?: number; leaseTransitions?: number }
}

export class Tenure {
  readonly #options: TenureOptions
  readonly #name = `${hostname()}_${randomBytes(4).toString('hex')}`
  readonly #milliseconds: number
  readonly #lease: string
  readonly #holders: string
  readonly #ending = new AbortController()
  #holding: Holding | undefined
  #version = ''
  /** Until when it may write, by both clocks: one stands still while the machine sleeps, the other one may be set. */
  #until: Moment = { now: 0, steady: 0 }
  #lost: Error | undefined
  #renewing: Promise<void> | undefined
  #loop: Promise<void> | undefined

  constructor(options: TenureOptions) {
    this.#options = options
    this.#milliseconds = (options.seconds ?? SECONDS) * 1000
    this.#lease = options.lease ?? LEASE
    this.#holders = options.holders ?? 'the manager'
  }

  /** Where its Lease is, once it has one. */
  get namespace(): string {
    return this.#holding!.namespace
  }

  /** Milliseconds after which one that was not renewed has run out for everybody. */
  get milliseconds(): number {
    return this.#milliseconds
  }

  get valid(): boolean {
    const { now, steady } = this.#until
    return this.#lost === undefined && this.#options.clock.now() < now && this.steady() < steady
  }

  /** For calls that write: throws once it has run out. */
  readonly guard = (): void => {
    if (!this.valid) throw this.#lost ?? new Lapsed('the right to write on the host has run out')
  }

  /** Does what writes on the host, at a moment when it may. @throws Error when somebody else has the tenure */
  async within<T>(write: () => Promise<T>): Promise<T> {
    for (;;) {
      while (!this.valid) await this.#renew()
      try {
        return await write()
      } catch (error) {
        // Its turn on a connection came too late: nothing was sent.
        if (!(error instanceof Lapsed)) throw error
      }
    }
  }

  /** Waits until it has the Lease. @throws TakenError */
  async take(holding: Holding, signal: AbortSignal): Promise<void> {
    this.#holding = holding
    const { log } = this.#options
    let seen: { readonly version: string; readonly since: number } | undefined
    let lost = 0
    for (let told = false; ;) {
      signal.throwIfAborted()
      const sent = this.#clocks()
      const lease = await insist(() => this.#read())
      const holder = holderOf(lease)
      const { resourceVersion: version = '', annotations = {} } = lease?.metadata ?? {}
      // It was written, and the answer was lost.
      const own = holder === this.#name
      const ended = holding.place !== undefined && annotations[PLACE] === holding.place
      const still = seen?.version === version && this.steady() - seen.since >= lifetime(lease!)
      if (holder === undefined || own || ended || still) {
        try {
          if (await this.#write(lease, sent)) break
          await delay(AGAIN, undefined, { signal })
        } catch (error) {
          if (!isAway(error) || ++lost > LOST) throw error
          await delay(this.#milliseconds / 60, undefined, { signal })
        }
        continue
      }
      if (seen !== undefined && seen.version !== version && annotations[DATA] !== holding.data)
        throw new TakenError(`${this.#holders} ${holder} works on this host already, with other state`)
      if (seen?.version !== version) seen = { version, since: this.steady() }
      if (!told) log.info(`${this.#holders} ${holder} has worked on this host; waiting for its end`)
      told = true
      await delay(this.#milliseconds / 15, undefined, { signal })
    }
    this.#loop = this.#keep()
  }

  /** Gives the Lease back, so that the next one need not wait. Nothing may be written any more. */
  async end(): Promise<void> {
    this.#ending.abort()
    await this.#loop
    await this.#renewing?.catch(() => undefined)
    const { valid } = this
    this.#until = { now: 0, steady: 0 }
    if (!valid) return
    const body = { metadata: { resourceVersion: this.#version }, spec: { holderIdentity: null } }
    const signal = AbortSignal.timeout(Math.ceil(this.#milliseconds / 10))
    await this.#options.host
      .patch(resources.leases, this.#lease, { type: 'merge', body }, { namespace: this.namespace, signal })
      // It runs out by itself.
      .catch(() => undefined)
  }

  async #keep(): Promise<void> {
    const { signal } = this.#ending
    for (let wait = this.#milliseconds / 3; !signal.aborted && this.#lost === undefined;) {
      await pause(this.#options.clock, wait, signal).catch(() => undefined)
      if (signal.aborted) return
      const renewed = this.#renew().then(
        () => true,
        () => false,
      )
      wait = this.#milliseconds / ((await renewed) ? 3 : 15)
    }
  }

  /** Once at a time, whoever asks. @throws Error when somebody else has it, or the host does not answer */
  #renew(): Promise<void> {
    this.#renewing ??= this.#renewOnce().finally(() => (this.#renewing = undefined))
    return this.#renewing
  }

  async #renewOnce(): Promise<void> {
    for (;;) {
      if (this.#lost !== undefined) throw this.#lost
      this.#ending.signal.throwIfAborted()
      const sent = this.#clocks()
      const body = { metadata: { resourceVersion: this.#version }, spec: { renewTime: microTime(sent.now) } }
      const signal = AbortSignal.timeout(Math.ceil(this.#milliseconds / 3))
      try {
        const { host } = this.#options
        const lease = await host.patch(
          resources.leases,
          this.#lease,
          { type: 'merge', body },
          { namespace: this.namespace, signal },
        )
        this.#version = lease.metadata.resourceVersion!
        if (!this.valid) await this.#options.onReturn()
        return this.#extend(sent)
      } catch (error) {
        if (!isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error
      }
      const lease = await this.#read()
      const holder = holderOf(lease) ?? ''
      if (holder === this.#name) this.#version = lease!.metadata.resourceVersion!
      else {
        // Even if it is free: whoever had it meanwhile may have changed everything.
        const reason =
          holder === ''
            ? `the Lease ${this.namespace}/${this.#lease} was taken away`
            : `${this.#holders} ${holder} has taken over`
        this.#lost = new Error(reason)
        this.#options.onLost(reason)
      }
    }
  }

  async #read(): Promise<Lease | undefined> {
    return ifThere(this.#options.host.get<Lease>(resources.leases, this.#lease, { namespace: this.namespace }))
  }

  /** Answers whether the Lease is ours: nobody else has written it since it was read. */
  async #write(before: Lease | undefined, sent: Moment): Promise<boolean> {
    const { host } = this.#options
    const time = microTime(sent.now)
    const { data, place } = this.#holding!
    const metadata = { annotations: { [DATA]: data, [PLACE]: place ?? null } }
    const spec = {
      holderIdentity: this.#name,
      leaseDurationSeconds: Math.ceil(this.#milliseconds / 1000),
      acquireTime: time,
      renewTime: time,
      leaseTransitions: (before?.spec.leaseTransitions ?? 0) + (before === undefined ? 0 : 1),
    }
    try {
      if (before === undefined) {
        const annotations = { [DATA]: data, ...(place !== undefined && { [PLACE]: place }) }
        const lease = { metadata: { name: this.#lease, annotations }, spec }
        this.#version = (
          await host.create(resources.leases, lease, { namespace: this.namespace })
        ).metadata.resourceVersion!
      } else {
        const body = { metadata: { ...metadata, resourceVersion: before.metadata.resourceVersion }, spec }
        const lease = await host.patch(
          resources.leases,
          this.#lease,
          { type: 'merge', body },
          { namespace: this.namespace },
        )
        this.#version = lease.metadata.resourceVersion!
      }
      this.#extend(sent)
      return true
    } catch (error) {
      if (isReason(error, 'Conflict') || isReason(error, 'AlreadyExists') || isReason(error, 'NotFound')) return false
      throw error
    }
  }

  /** Others count from when they see it, which is after `sent`; what is on its way then gets the last sixth. */
  #extend(sent: Moment): void {
    const good = (this.#milliseconds * 5) / 6
    this.#until = { now: sent.now + good, steady: sent.steady + good }
  }

  #clocks(): Moment {
    return { now: this.#options.clock.now(), steady: this.steady() }
  }

  /** Milliseconds since some moment. */
  steady(): number {
    return this.#options.clock.steady()
  }
}

/** Who has it; undefined: it was given back. */
export function holderOf(lease: Lease | undefined): string | undefined {
  return lease?.spec.holderIdentity ?? undefined
}

/** Milliseconds for which a Lease is good that nobody renews. */
export function lifetime({ spec }: Lease): number {
  return (spec.leaseDurationSeconds ?? SECONDS) * 1000
}

/** As Leases have times. */
function microTime(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace('Z', '000Z')
}
