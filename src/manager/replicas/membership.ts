/**
 * Keeps this replica a member of its database's replicas, and evicts members that are gone.
 *
 * A replica sends heartbeats to two places, the host's Lease and the database. It is evicted only after it has been silent
 * in both for a lease duration, first from the Lease and then from the database. Locally a heartbeat counts for 5/6 of
 * that duration, so:
 *
 *  1. While either heartbeat counts, no other replica has taken this one's shards, and its reads are current. An outage of
 *     the host alone, or of the database alone, stops no reads.
 *  2. While the heartbeat in the Lease counts, it may write to the host.
 *
 * A replica that reaches only one of the two places resigns if another reaches both. Membership ends once and for good.
 */
import { pause, type Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { Log } from '../../controllers/contract.ts'
import { Coalesced } from '../../machinery/coalesced.ts'
import type { Connection, StatementError } from '../../store/postgres/connection.ts'
import { LeaseExpiredError, type Candidate, type Leadership } from '../leader-election/elector.ts'
import { Validity } from '../leader-election/validity.ts'
import { hasContainerExited, type ManagerPod } from './exit-proof.ts'
import { Heartbeats } from './heartbeats.ts'
import { MemberTable, type Member, type MemberDetails, type MemberView } from './member-table.ts'
import type { Move } from './shards.ts'
import { getEntryState, SharedLease } from './shared-lease.ts'

const HEARTBEATS_PER_LEASE = 10

export interface MembershipOptions {
  readonly host: Client
  readonly connection: Connection
  /** The holder of this process's keyspaces. */
  readonly id: string
  readonly leaseDurationMs: number
  readonly clock: Clock
  readonly log: Log
  /** Called after each read of the tables, before the next heartbeat in the database. */
  onView(view: MemberView): Promise<void>
  /** See LeaderElectorOptions. */
  onReturn(): Promise<void>
  /** Called once, when this replica was evicted or has resigned. It no longer serves or writes. */
  onEnd(reason: string): void
}

export type OwnDetails = Omit<MemberDetails, 'state' | 'reachesHost' | 'lease' | 'leaseDurationMs'>

/** This replica's heartbeats in one of the two places, and those of the others. */
interface Channel {
  readonly name: 'the host' | 'the database'
  readonly validity: Validity
  readonly others: Heartbeats
  /** Whether the latest heartbeat succeeded. */
  works: boolean
  /** Since when another replica has reported that it reaches this place while this one does not. */
  behindSince: number | undefined
}

export class Membership implements Leadership {
  /** Published with the next heartbeat. */
  state: MemberDetails['state'] = 'starting'
  readonly #options: MembershipOptions
  readonly #lease: SharedLease
  readonly #table: MemberTable
  readonly #host: Channel
  readonly #database: Channel
  readonly #renewal = new Coalesced(() => this.#renew())
  readonly #sync = new Coalesced(() => this.#syncOnce())
  readonly #eviction = new Coalesced(() => this.#evictSilent())
  readonly #ending = new AbortController()
  readonly #loops: Promise<void>[] = []
  /** Moves that are sent with every heartbeat until one has succeeded. */
  readonly #moves = new Set<Move>()
  /** The members whose silence has been logged. */
  #unresponsive: ReadonlySet<string> = new Set()
  #details: (OwnDetails & Pick<MemberDetails, 'lease'>) | undefined
  #view: MemberView = { members: new Map(), holders: [], registryRevision: 0 }

  constructor(options: MembershipOptions) {
    const { host, connection, id, leaseDurationMs, clock, log } = options
    this.#options = options
    this.#lease = new SharedLease({ host, id, durationMs: leaseDurationMs, clock, log })
    this.#table = new MemberTable(connection, id)
    const createChannel = (name: Channel['name']): Channel => ({
      name,
      validity: new Validity(clock, leaseDurationMs),
      others: new Heartbeats(leaseDurationMs / 2),
      works: true,
      behindSince: undefined,
    })
    this.#host = createChannel('the host')
    this.#database = createChannel('the database')
  }

  get namespace(): string {
    return this.#lease.namespace
  }

  get leaseDurationMs(): number {
    return this.#options.leaseDurationMs
  }

  get view(): MemberView {
    return this.#view
  }

  /** Aborted when the membership ends. */
  get signal(): AbortSignal {
    return this.#ending.signal
  }

  get isLeader(): boolean {
    return !this.signal.aborted && this.#host.validity.isValid
  }

  /** Whether no other replica can have taken this one's shards. */
  get mayServe(): boolean {
    return !this.signal.aborted && (this.#host.validity.isValid || this.#database.validity.isValid)
  }

  /** For how long `isLeader` and `mayServe` stay true without another heartbeat. */
  readValidity(): { readonly leaderMs: number; readonly serveMs: number } {
    if (this.signal.aborted) return { leaderMs: 0, serveMs: 0 }
    const leaderMs = this.#host.validity.remainingMs
    return { leaderMs, serveMs: Math.max(leaderMs, this.#database.validity.remainingMs) }
  }

  get reachesHost(): boolean {
    return this.#host.works
  }

  get reachesDatabase(): boolean {
    return this.#database.works
  }

  get isHealthy(): boolean {
    return this.isLeader && this.reachesHost && this.reachesDatabase
  }

  steady(): number {
    return this.#options.clock.steady()
  }

  readonly guard = (): void => {
    this.signal.throwIfAborted()
    if (!this.isLeader) throw new LeaseExpiredError()
  }

  async runAsLeader<T>(write: () => Promise<T>): Promise<T> {
    for (;;) {
      while (!this.isLeader) await this.#renewal.run()
      try {
        return await write()
      } catch (error) {
        if (!(error instanceof LeaseExpiredError)) throw error
      }
    }
  }

  /** Whether a member has missed no more than two heartbeats in the database. */
  isResponsive({ id, leaseDurationMs }: Member): boolean {
    return this.#database.others.getSilenceMs(id) < (3 * leaseDurationMs) / HEARTBEATS_PER_LEASE
  }

  /** @throws LeaseHeldError, StatementError */
  async join(candidate: Candidate, own: OwnDetails, signal: AbortSignal): Promise<void> {
    await this.#lease.join(candidate, signal)
    this.#details = { ...own, lease: this.#lease.uid }
    const { clock, leaseDurationMs } = this.#options
    for (
      const waiting = AbortSignal.any([signal, this.signal]);
      ;
      await pause(clock, leaseDurationMs / HEARTBEATS_PER_LEASE, waiting)
    ) {
      try {
        await this.#renewal.run()
        await this.#table.join(this.#describe())
        await this.sync()
        break
      } catch (error) {
        if ((error as Partial<StatementError>).isTransient === false) throw error
      }
    }
    this.#loops.push(
      this.#repeat(() => this.#renewal.run()),
      this.#repeat(async () => {
        await this.sync()
        // A failed eviction is repeated after the next heartbeat.
        this.#eviction.run().catch(() => undefined)
      }),
    )
  }

  /** Sends a heartbeat to the database and reads the tables. @throws Error if that fails or the membership has ended */
  sync(moves: readonly Move[] = []): Promise<void> {
    for (const move of moves) this.#moves.add(move)
    return this.#sync.run()
  }

  /** Whether the outcome of a move of the shard is still open, in which case the view may be out of date. */
  isMoving(shard: number): boolean {
    return this.#moves.values().some((move) => move.shard === shard)
  }

  /** Ends the membership, because this process's data may be out of date. */
  end(reason: string): void {
    if (this.signal.aborted) return
    this.#ending.abort(new Error(reason))
    this.#options.onEnd(reason)
  }

  /** Frees this replica's shards. The caller must have stopped serving them and writing to the host. Never rejects. */
  async release(): Promise<void> {
    this.#ending.abort(new Error('the replica has left'))
    if (this.#details === undefined) return
    // Either write is enough for the others, and without both the entries expire.
    await Promise.allSettled([
      this.#renewal.settled().then(() => this.#lease.leave()),
      this.#table.evict(this.#options.id),
      ...this.#loops,
    ])
  }

  #describe(): MemberDetails {
    const { leaseDurationMs } = this.#options
    return { ...this.#details!, leaseDurationMs, state: this.state, reachesHost: this.#host.works }
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    const { clock, leaseDurationMs, log } = this.#options
    while (!this.signal.aborted) {
      await pause(clock, leaseDurationMs / HEARTBEATS_PER_LEASE, this.signal)
        .then(work)
        .catch((error: unknown) => log.debug('a heartbeat has failed', { error: String(error) }))
    }
  }

  /** Sends one heartbeat. @param send resolves with false if this replica was evicted */
  async #beat(channel: Channel, send: () => Promise<boolean>): Promise<void> {
    const { log } = this.#options
    this.signal.throwIfAborted()
    const sent = channel.validity.readClocks()
    try {
      if (await send()) channel.validity.extend(sent)
      else this.end(`${channel.name} no longer lists this replica`)
    } catch (error) {
      if (channel.works && !this.signal.aborted)
        log.warn(`this replica cannot reach ${channel.name}`, { error: String(error) })
      channel.works = false
      throw error
    }
    this.signal.throwIfAborted()
    if (!channel.works) log.info(`this replica reaches ${channel.name} again`)
    channel.works = true
  }

  async #renew(): Promise<void> {
    await this.#beat(this.#host, async () => {
      if (!(await this.#lease.renew(this.#database.works ? 'reaches-database' : 'no-database'))) return false
      if (!this.#host.validity.isValid) await this.#options.onReturn()
      return true
    })
    const { entries } = this.#lease
    const ids = new Set([...entries.keys(), ...this.#view.members.keys()])
    this.#host.others.observe(
      ids.values().map((id) => [id, entries.get(id)]),
      this.steady(),
    )
    this.#resignIfBehind(this.#database, this.#host, (id) => getEntryState(entries.get(id)) === 'reaches-database')
  }

  async #syncOnce(): Promise<void> {
    const moves = [...this.#moves]
    await this.#beat(this.#database, async () => {
      if (!(await this.#table.beat(this.#describe(), moves))) return false
      // The snapshot of a separate statement includes every earlier statement of this replica that has taken effect.
      this.#view = await this.#table.read()
      return true
    })
    for (const move of moves) this.#moves.delete(move)
    const { members } = this.#view
    this.#database.others.observe(
      members.values().map(({ id, beat }) => [id, beat]),
      this.steady(),
    )
    this.#logUnresponsive()
    this.#resignIfBehind(this.#host, this.#database, (id) => members.get(id)!.reachesHost)
    this.signal.throwIfAborted()
    await this.#options.onView(this.#view)
  }

  #formatPeer(name: string): string {
    return `${name === this.#details!.name ? 'the earlier process of ' : ''}the replica ${name}`
  }

  #logUnresponsive(): void {
    const late = [...this.#view.members.values()].filter((member) => !this.isResponsive(member))
    for (const { name, leaseDurationMs } of late.filter(({ id }) => !this.#unresponsive.has(id)))
      this.#options.log.warn(
        `${this.#formatPeer(name)} has missed heartbeats; it keeps its virtual clusters until it has been silent for ${leaseDurationMs / 1000} s (--lease-duration)`,
      )
    this.#unresponsive = new Set(late.map(({ id }) => id))
  }

  /**
   * @param working the place in which the other replicas report whether they reach `failing`
   * @param reaches reads such a report
   */
  #resignIfBehind(failing: Channel, working: Channel, reaches: (id: string) => boolean): void {
    const { id: own, leaseDurationMs } = this.#options
    const isAhead = ({ id, state }: Member): boolean =>
      id !== own && state === 'active' && reaches(id) && working.others.getSilenceMs(id) < leaseDurationMs / 3
    if (failing.works || !this.#view.members.values().some(isAhead)) failing.behindSince = undefined
    // In an outage that affects all replicas, they notice its start and its end up to a timeout apart.
    else if (
      this.steady() - (failing.behindSince ??= this.steady()) >= leaseDurationMs * 0.6 &&
      !failing.validity.isValid
    )
      this.end(`this replica cannot reach ${failing.name}, and another replica can`)
  }

  async #evictSilent(): Promise<void> {
    if (!this.isHealthy) return
    const { id: own, leaseDurationMs, log } = this.#options
    const { members } = this.#view
    const { entries } = this.#lease
    for (const member of members.values()) {
      const { id, name, beat } = member
      if (id === own) continue
      const entry = entries.get(id)
      const silenceMs = Math.min(this.#host.others.getSilenceMs(id), this.#database.others.getSilenceMs(id))
      const isSilent = silenceMs >= member.leaseDurationMs
      const hasEnded = !isSilent && (getEntryState(entry) === 'left' || (await this.#hasExited(member)))
      if (!isSilent && !hasEnded) continue
      if (entry !== undefined && !(await this.#lease.evict(id, entry)) && !hasEnded) continue
      await this.#table.evict(id, hasEnded ? undefined : beat)
      log.warn(
        `${this.#formatPeer(name)} ${hasEnded ? 'has ended' : 'is not responding'}; the running replicas take over its virtual clusters`,
      )
      await this.sync()
    }
    for (const [id, entry] of entries) {
      const isObsolete = getEntryState(entry) === 'left' || this.#host.others.getSilenceMs(id) >= leaseDurationMs
      if (isObsolete && !members.has(id)) await this.#lease.evict(id, entry)
    }
  }

  async #hasExited({ id, place, pod, startedAt }: Member): Promise<boolean> {
    // Only one process can have the data directory open.
    if (place !== undefined && place === this.#details!.place) return true
    const isLate = this.#database.others.getSilenceMs(id) >= (0.9 * this.leaseDurationMs) / HEARTBEATS_PER_LEASE
    if (pod === undefined || !isLate) return false
    const where = { namespace: pod.namespace, signal: AbortSignal.timeout(Math.ceil(this.leaseDurationMs / 5)) }
    const found = await this.#options.host.get<ManagerPod>(resources.pods, pod.name, where).catch(() => undefined)
    return found !== undefined && hasContainerExited(found, startedAt)
  }
}
