/**
 * Leader election with a Lease. Only the leader may write to the host. Leadership expires locally after 5/6 of the
 * lease duration, before another process can acquire it, so a suspended or partitioned leader cannot write when it
 * resumes.
 */
import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { pause, type Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound, isUnavailable } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { retryTransient } from '../../client/retry.ts'
import type { Log } from '../../controllers/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { CAPABILITIES_ANNOTATION, type Capabilities } from '../api/capabilities.ts'
import { Validity, type Moment } from './validity.ts'

export const MANAGER_LEASE_NAME = 'tenantry-manager'

/** Watches of a restored host miss changes without an error, so every cache of the host must be rebuilt. */
export const HOST_RESTORED_REASON = 'the host was restored to an earlier state'

/** Annotations of the Lease: the `data` and the `place` of its holder. See {@link Candidate}. */
const DATA_ANNOTATION = 'tenantry.dev/data'
const PLACE_ANNOTATION = 'tenantry.dev/place'
/** The version of the Lease's holder, or of the replica that joined last. */
export const VERSION_ANNOTATION = 'tenantry.dev/version'

const DEFAULT_LEASE_SECONDS = 30
/** The delay after a lost race for the Lease, or while its namespace does not exist yet. */
const RETRY_DELAY_MS = 100
/** Acquisition fails after this many writes to an unavailable host. */
const MAX_FAILED_WRITES = 5

export interface LeaderElectorOptions {
  readonly host: Client
  /** Name of the Lease. @default {@link MANAGER_LEASE_NAME} */
  readonly lease?: string
  /** The holder's name in the Lease. @default unique to this process */
  readonly identity?: string
  /** The word for a holder in messages. @default 'the manager' */
  readonly holders?: string
  readonly clock: Clock
  /** The lease duration. @default 30 */
  readonly seconds?: number
  /** Whether leadership ends with {@link HOST_RESTORED_REASON} when the Lease goes back in time. @default false */
  readonly endsAtRestore?: boolean
  readonly log: Log
  /** Called when the Lease is renewed after leadership had lapsed. Writes resume only after the promise resolves. */
  onReturn(): Promise<void>
  /** Called when another process has acquired the Lease, or the Lease was deleted or cleared. */
  onLost(reason: string): void
}

export interface Candidate {
  /** The namespace of the Lease. */
  readonly namespace: string
  /** Identifies the candidate's data. A candidate waits for an active holder with the same data, and fails otherwise. */
  readonly data: string
  /**
   * Identifies the data's location and the current boot of its machine. Only one process can have the data open there,
   * so an earlier holder with the same place has exited.
   * @default unknown
   */
  readonly place?: string
  /** The version of Tenantry. @default not reported */
  readonly version?: string | undefined
  /** @default not reported */
  readonly capabilities?: Capabilities
}

/** An active holder with different data has the Lease. */
export class LeaseHeldError extends Error {}

/** Leadership has expired locally and has not been renewed yet. */
export class LeaseExpiredError extends Error {
  constructor() {
    super('cannot write to the host: the leader election Lease has expired')
  }
}

/** The right to write to the host, which a single manager has alone and replicas have together. */
export interface Leadership {
  /** The namespace of the Lease. */
  readonly namespace: string
  /** The time after which all candidates consider an unrenewed Lease expired. */
  readonly leaseDurationMs: number
  readonly isLeader: boolean
  /** Called just before a write is sent. Throws unless this process is the leader. */
  readonly guard: () => void
  /** Runs a write as the leader, and renews the Lease first if necessary. @throws Error if leadership is lost */
  runAsLeader<T>(write: () => Promise<T>): Promise<T>
  /** The monotonic clock, in milliseconds. */
  steady(): number
}

export interface Lease extends KubeObject {
  spec: { holderIdentity?: string | null; leaseDurationSeconds?: number; leaseTransitions?: number }
}

export class LeaderElector implements Leadership {
  readonly #options: LeaderElectorOptions
  readonly #identity: string
  readonly #leaseDurationMs: number
  readonly #lease: string
  readonly #holders: string
  readonly #stopping = new AbortController()
  #candidate: Candidate | undefined
  #version = ''
  readonly #validity: Validity
  #lost: Error | undefined
  #renewing: Promise<void> | undefined
  #loop: Promise<void> | undefined

  constructor(options: LeaderElectorOptions) {
    this.#options = options
    this.#leaseDurationMs = (options.seconds ?? DEFAULT_LEASE_SECONDS) * 1000
    this.#identity = options.identity ?? `${hostname()}_${randomBytes(4).toString('hex')}`
    this.#validity = new Validity(options.clock, this.#leaseDurationMs)
    this.#lease = options.lease ?? MANAGER_LEASE_NAME
    this.#holders = options.holders ?? 'the manager'
  }

  /** The namespace of the Lease. Available once `acquire` has been called. */
  get namespace(): string {
    return this.#candidate!.namespace
  }

  get leaseDurationMs(): number {
    return this.#leaseDurationMs
  }

  get isLeader(): boolean {
    return this.#lost === undefined && this.#validity.isValid
  }

  /** For how long this process stays the leader without another renewal. */
  get leaderMs(): number {
    return this.#lost === undefined ? this.#validity.remainingMs : 0
  }

  readonly guard = (): void => {
    if (!this.isLeader) throw this.#lost ?? new LeaseExpiredError()
  }

  async runAsLeader<T>(write: () => Promise<T>): Promise<T> {
    for (;;) {
      while (!this.isLeader) await this.#renew()
      try {
        return await write()
      } catch (error) {
        // Leadership lapsed while the request waited for a connection. Nothing was sent, so a retry is safe.
        if (!(error instanceof LeaseExpiredError)) throw error
      }
    }
  }

  /** Waits until this process holds the Lease. @throws LeaseHeldError */
  async acquire(candidate: Candidate, signal: AbortSignal): Promise<void> {
    await this.claim(candidate, signal)
    this.#loop = this.#renewPeriodically()
  }

  /** Like {@link acquire}, but the caller renews the Lease. */
  async claim(candidate: Candidate, signal: AbortSignal): Promise<void> {
    this.#candidate = candidate
    const { clock, log } = this.#options
    // The clock's timers do not keep the process alive, and a candidate may have no other work.
    using _ = setInterval(() => undefined, this.#leaseDurationMs)
    let seen: { readonly version: string; readonly since: number } | undefined
    let lost = 0
    for (let logged = false; ;) {
      signal.throwIfAborted()
      const sent = this.#validity.readClocks()
      const lease = await retryTransient(() => this.#read())
      const holder = getHolder(lease)
      const { resourceVersion: version = '', annotations = {} } = lease?.metadata ?? {}
      // An earlier write succeeded, but its response was lost.
      const own = holder === this.#identity
      const ended = candidate.place !== undefined && annotations[PLACE_ANNOTATION] === candidate.place
      const expired = seen?.version === version && this.steady() - seen.since >= getLeaseDurationMs(lease!)
      if (holder === undefined || own || ended || expired) {
        try {
          if (await this.#write(lease, sent)) break
          await pause(clock, RETRY_DELAY_MS, signal)
        } catch (error) {
          if (!isUnavailable(error) || ++lost > MAX_FAILED_WRITES) throw error
          await pause(clock, this.#leaseDurationMs / 60, signal)
        }
        continue
      }
      if (seen !== undefined && seen.version !== version && annotations[DATA_ANNOTATION] !== candidate.data)
        throw new LeaseHeldError(
          `${this.#holders} ${holder} is already running on this host with different data; stop it first`,
        )
      if (seen?.version !== version) seen = { version, since: this.steady() }
      if (!logged) log.info(`${this.#holders} ${holder} holds the Lease; waiting until it is released or expires`)
      logged = true
      await pause(clock, this.#leaseDurationMs / 15, signal)
    }
  }

  /** Releases the Lease, so that the next candidate need not wait. No write is allowed afterwards. */
  async release(): Promise<void> {
    this.#stopping.abort()
    await this.#loop
    await this.#renewing?.catch(() => undefined)
    const { isLeader: valid } = this
    this.#validity.revoke()
    if (!valid) return
    // An annotation may have changed the resource version since the last renewal.
    const path = '/spec/holderIdentity'
    const body = [
      { op: 'test', path, value: this.#identity },
      { op: 'remove', path },
    ]
    const signal = AbortSignal.timeout(Math.ceil(this.#leaseDurationMs / 10))
    await this.#options.host
      .patch(resources.leases, this.#lease, { type: 'json', body }, { namespace: this.namespace, signal })
      // The Lease then expires by itself.
      .catch(() => undefined)
  }

  async #renewPeriodically(): Promise<void> {
    const { signal } = this.#stopping
    for (let wait = this.#leaseDurationMs / 3; !signal.aborted && this.#lost === undefined;) {
      await pause(this.#options.clock, wait, signal).catch(() => undefined)
      if (signal.aborted) return
      const renewed = this.#renew().then(
        () => true,
        () => false,
      )
      wait = this.#leaseDurationMs / ((await renewed) ? 3 : 15)
    }
  }

  /** Concurrent callers share one renewal. @throws Error if leadership is lost or the host is unavailable */
  #renew(): Promise<void> {
    this.#renewing ??= this.#renewOnce().finally(() => (this.#renewing = undefined))
    return this.#renewing
  }

  async #renewOnce(): Promise<void> {
    for (;;) {
      if (this.#lost !== undefined) throw this.#lost
      this.#stopping.signal.throwIfAborted()
      const sent = this.#validity.readClocks()
      const body = { metadata: { resourceVersion: this.#version }, spec: { renewTime: formatMicroTime(sent.now) } }
      const signal = AbortSignal.timeout(Math.ceil(this.#leaseDurationMs / 3))
      try {
        const { host } = this.#options
        const lease = await host.patch(
          resources.leases,
          this.#lease,
          { type: 'merge', body },
          { namespace: this.namespace, signal },
        )
        this.#version = lease.metadata.resourceVersion!
        if (!this.isLeader) await this.#options.onReturn()
        return this.#validity.extend(sent)
      } catch (error) {
        if (!isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error
      }
      const lease = await this.#read()
      const holder = getHolder(lease) ?? ''
      // A restore of etcd keeps the resource version of each object, even if it raises the revision.
      const isRestored = Number(lease?.metadata.resourceVersion) < Number(this.#version)
      const ends = isRestored && this.#options.endsAtRestore === true
      if (isRestored && !ends) this.#options.log.warn(`${HOST_RESTORED_REASON}; this process needs a restart to resync`)
      if (holder === this.#identity && !ends) this.#version = lease!.metadata.resourceVersion!
      else {
        // Even a free Lease ends leadership: a holder in between may have changed anything.
        const takeover =
          holder === ''
            ? `the Lease ${this.namespace}/${this.#lease} was deleted or cleared`
            : `${this.#holders} ${holder} has taken over`
        const reason = ends ? HOST_RESTORED_REASON : takeover
        this.#lost = new Error(reason)
        this.#options.onLost(reason)
      }
    }
  }

  async #read(): Promise<Lease | undefined> {
    return ignoreNotFound(this.#options.host.get<Lease>(resources.leases, this.#lease, { namespace: this.namespace }))
  }

  /** Returns whether the Lease was acquired, which fails if another process has written it since it was read. */
  async #write(before: Lease | undefined, sent: Moment): Promise<boolean> {
    const { host } = this.#options
    const time = formatMicroTime(sent.now)
    const { data, place = null, version = null, capabilities } = this.#candidate!
    const metadata = {
      annotations: {
        [DATA_ANNOTATION]: data,
        [PLACE_ANNOTATION]: place,
        [VERSION_ANNOTATION]: version,
        [CAPABILITIES_ANNOTATION]: capabilities === undefined ? null : JSON.stringify(capabilities),
      },
    }
    const spec = {
      holderIdentity: this.#identity,
      leaseDurationSeconds: Math.ceil(this.#leaseDurationMs / 1000),
      acquireTime: time,
      renewTime: time,
      leaseTransitions: (before?.spec.leaseTransitions ?? 0) + (before === undefined ? 0 : 1),
    }
    try {
      if (before === undefined) {
        const entries = Object.entries(metadata.annotations).filter(([, value]) => value !== null)
        const annotations = Object.fromEntries(entries) as Record<string, string>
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
      this.#validity.extend(sent)
      return true
    } catch (error) {
      if (isReason(error, 'Conflict') || isReason(error, 'AlreadyExists') || isReason(error, 'NotFound')) return false
      throw error
    }
  }

  steady(): number {
    return this.#options.clock.steady()
  }
}

/** Returns undefined if the Lease is missing or was released. */
export function getHolder(lease: Lease | undefined): string | undefined {
  return lease?.spec.holderIdentity ?? undefined
}

export function getLeaseDurationMs({ spec }: Lease): number {
  return (spec.leaseDurationSeconds ?? DEFAULT_LEASE_SECONDS) * 1000
}

/** Formats a Kubernetes MicroTime. */
export function formatMicroTime(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace('Z', '000Z')
}
