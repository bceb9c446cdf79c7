/**
 * The Lease that the replicas of one database hold together. To other managers it looks like the Lease of one manager.
 *
 * Each replica has an entry, which is an annotation that it changes with every renewal. Every write of an entry tests its
 * previous value, so of a renewal and an eviction at most one succeeds, and an evicted replica cannot come back.
 */
import { pause, type Clock } from '../../client/clock.ts'
import type { Client, Patch } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { retryTransient } from '../../client/retry.ts'
import type { Log } from '../../controllers/contract.ts'
import { isReason } from '../../machinery/status.ts'
import { CAPABILITIES_ANNOTATION } from '../api/capabilities.ts'
import {
  formatMicroTime,
  getHolder,
  HOST_RESTORED_REASON,
  LeaderElector,
  MANAGER_LEASE_NAME,
  VERSION_ANNOTATION,
  type Candidate,
  type Lease,
} from '../leader-election/elector.ts'

const ENTRY_PREFIX = 'replica.tenantry.dev/'
/** The delay after a lost race for the Lease. */
const RETRY_DELAY_MS = 100

type Operation = Extract<Patch, { type: 'json' }>['body'][number]

/** `left`: the replica has stopped serving and writing for good. */
export type EntryState = 'reaches-database' | 'no-database' | 'left'

/** `COUNTER STATE` */
export type LeaseEntry = string

export const getEntryState = (entry: LeaseEntry | undefined) => entry?.split(' ')[1] as EntryState | undefined

export interface SharedLeaseOptions {
  readonly host: Client
  /** The id of this replica. */
  readonly id: string
  readonly durationMs: number
  readonly clock: Clock
  readonly log: Log
}

export class SharedLease {
  readonly #options: SharedLeaseOptions
  #namespace = ''
  #holder = ''
  #lease: Lease | undefined
  #counter = 0

  constructor(options: SharedLeaseOptions) {
    this.#options = options
  }

  get namespace(): string {
    return this.#namespace
  }

  get uid(): string {
    return this.#lease!.metadata.uid!
  }

  /** The entries by replica, as of the latest response. */
  get entries(): ReadonlyMap<string, LeaseEntry> {
    const all = Object.entries(this.#lease?.metadata.annotations ?? {}).filter(([key]) => key.startsWith(ENTRY_PREFIX))
    return new Map(all.map(([key, entry]) => [key.slice(ENTRY_PREFIX.length), entry]))
  }

  /** Adds this replica's entry. It first waits for a single manager that holds the Lease. @throws LeaseHeldError */
  async join({ namespace, data, version, capabilities }: Candidate, signal: AbortSignal): Promise<void> {
    const { host, id, durationMs, clock, log } = this.#options
    this.#namespace = namespace
    this.#holder = `replicas_${data}`
    const ignore = async (): Promise<void> => undefined
    const elector = new LeaderElector({
      host,
      identity: this.#holder,
      seconds: durationMs / 1000,
      clock,
      log,
      onReturn: ignore,
      onLost: () => undefined,
    })
    const facts = {
      [VERSION_ANNOTATION]: version,
      [CAPABILITIES_ANNOTATION]: capabilities && JSON.stringify(capabilities),
    }
    const report = Object.entries(facts).flatMap(([key, value]) =>
      value === undefined ? [] : { op: 'add', path: `/metadata/annotations/${key.replace('/', '~1')}`, value },
    )
    for (;;) {
      if (getHolder(await retryTransient(() => this.#read())) !== this.#holder)
        await elector.claim({ namespace, data }, signal)
      const add = { op: 'add', path: toPath(id), value: this.#nextEntry('reaches-database') }
      if (await retryTransient(() => this.#patch([add, ...report]))) return
      await pause(clock, RETRY_DELAY_MS, signal)
    }
  }

  /**
   * Resolves with false if this replica was evicted, or if the host has lost a renewal. Calls must not overlap.
   * @throws Error if the host is unavailable
   */
  async renew(state: EntryState): Promise<boolean> {
    const { id, clock, log } = this.#options
    for (let attempt = 0; attempt < 3; attempt++) {
      const entry = this.entries.get(id)
      if (entry === undefined || getHolder(this.#lease) !== this.#holder) return false
      const isRenewed = await this.#patch([
        { op: 'test', path: toPath(id), value: entry },
        { op: 'replace', path: toPath(id), value: this.#nextEntry(state) },
        { op: 'add', path: '/spec/renewTime', value: formatMicroTime(clock.now()) },
      ])
      if (isRenewed) return true
      // An earlier renewal may have succeeded although its response was lost.
      this.#lease = await this.#read()
      if (Number.parseInt(this.entries.get(id) ?? '') < Number.parseInt(entry)) {
        log.warn(HOST_RESTORED_REASON)
        return false
      }
    }
    throw new Error(`the host rejects the renewal of the Lease ${this.#namespace}/${MANAGER_LEASE_NAME}`)
  }

  /** Removes an entry if it still has this value, and resolves with whether it did. */
  evict(id: string, entry: LeaseEntry): Promise<boolean> {
    return this.#patch([
      { op: 'test', path: toPath(id), value: entry },
      { op: 'remove', path: toPath(id) },
    ])
  }

  /** Marks this replica's entry as `left`. The last replica also releases the Lease, so that a single manager need not wait. */
  async leave(): Promise<void> {
    if (!(await this.renew('left'))) return
    if (this.entries.values().some((entry) => getEntryState(entry) !== 'left')) return
    await this.#patch([
      { op: 'test', path: '/metadata/resourceVersion', value: this.#lease!.metadata.resourceVersion },
      { op: 'remove', path: '/spec/holderIdentity' },
    ])
  }

  #nextEntry(state: EntryState): LeaseEntry {
    return `${++this.#counter} ${state}`
  }

  /** Resolves with false if a test has failed. */
  async #patch(operations: readonly Operation[]): Promise<boolean> {
    const body = [{ op: 'test', path: '/spec/holderIdentity', value: this.#holder }, ...operations]
    try {
      const { host } = this.#options
      this.#lease = await host.patch<Lease>(resources.leases, MANAGER_LEASE_NAME, { type: 'json', body }, this.#where())
      return true
    } catch (error) {
      if (isReason(error, 'Invalid') || isReason(error, 'NotFound') || isReason(error, 'Conflict')) return false
      throw error
    }
  }

  #read(): Promise<Lease | undefined> {
    return ignoreNotFound(this.#options.host.get<Lease>(resources.leases, MANAGER_LEASE_NAME, this.#where()))
  }

  #where(): { readonly namespace: string; readonly signal: AbortSignal } {
    return { namespace: this.#namespace, signal: AbortSignal.timeout(Math.ceil(this.#options.durationMs / 3)) }
  }
}

/** Returns the JSON pointer of an entry. */
const toPath = (id: string): string => `/metadata/annotations/${ENTRY_PREFIX.replace('/', '~1')}${id}`
