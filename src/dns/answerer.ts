/** Answers one cluster's queries from the cache, the cluster's own objects, or upstream resolvers. */
import type { HttpLog } from '../apiserver/http/contract.ts'
import { createUsage, type RateLimiter } from './rate-limiter.ts'
import type { CacheEntry, ReplyCache, CachePartition } from './cache.ts'
import { NotSyncedError, ZoneMissingError, type ZoneSource } from './contract.ts'
import { encode } from './encode.ts'
import type { Forwarder } from './forwarder.ts'
import type { Query } from './query.ts'
import { CODE } from './record.ts'
import { readAnswers, getResponseCode, type Reply } from './reply.ts'
import { StaticHosts } from './static-hosts.ts'
import { Upstreams } from './upstreams.ts'
import { ClusterView } from './view.ts'
import { FLAG } from './wire.ts'
import type { BlockedZones } from './blocked-zones.ts'
import { Zone, type Answer } from './zone.ts'
import { runWithBudget, WorkBudget, WorkBudgetError } from '../machinery/work-budget.ts'

/** State shared by all clusters in the process. */
export interface SharedState {
  readonly forwarder: Forwarder
  /** Limits queries to upstream resolvers. */
  readonly upstreamLimiter: RateLimiter
  readonly cache: ReplyCache
  readonly withheld: BlockedZones
  readonly log: Pick<HttpLog, 'warn'>
  /** Returns monotonic time in milliseconds. */
  clock(): number
  /** Returns milliseconds since the epoch. */
  now(): number
}

const LOOP_WARNING =
  'DNS forwarding loop: an upstream resolver forwards back to this server; remove it from the resolvers'
/** How long a query waits for the informers of a cluster that runs in another process. */
const SYNC_TIMEOUT_MS = 4000

/** `undefined` drops the query because the cluster exceeded its upstream rate limit. The client retries later. */
type LookupResult = CacheEntry | undefined

/** A query is cheap to send, so it gets about 50 ms. That reads 100,000 endpoints. */
export const MAX_QUERY_STEPS = 2_000_000

export class Answerer {
  readonly #source: ZoneSource
  readonly #shared: SharedState
  readonly #zone: Zone
  #hasExceededBudget = false
  readonly #hosts: StaticHosts | undefined
  readonly #upstreams: Upstreams | undefined
  readonly #cache: CachePartition
  /** Pending queries by cache key, so that duplicates share one lookup. */
  readonly #pending = new Map<string, Promise<LookupResult>>()
  readonly #upstreamUsage = createUsage()
  #view: ClusterView | undefined
  #lastQueryAt = 0
  #closed = false
  /** The total bytes of replies built after cache misses. */
  bytesBuilt = 0

  constructor(source: ZoneSource, shared: SharedState) {
    this.#source = source
    this.#shared = shared
    const { zone = {} } = source
    this.#zone = new Zone(zone)
    this.#hosts = zone.hosts && new StaticHosts(zone.hosts)
    this.#upstreams = (zone.stubZones ?? zone.forwarders) && new Upstreams(zone, () => shared.clock())
    this.#cache = shared.cache.createPartition()
  }

  /**
   * Never rejects: a failure becomes SERVFAIL.
   * @param source the client's IP address
   */
  answer(query: Query, now: number, source: string): LookupResult | Promise<LookupResult> {
    this.#lastQueryAt = now
    const result = this.#answer(query, now)
    return result instanceof Promise
      ? result.then((later) => this.#fallBackToSelf(later, query, source))
      : this.#fallBackToSelf(result, query, source)
  }

  /** Replaces NXDOMAIN with the pod's own address if a pod queries its own name. */
  #fallBackToSelf(result: LookupResult, query: Query, source: string): LookupResult | Promise<LookupResult> {
    const view = this.#view
    if (result === undefined || view === undefined || getResponseCode(result.reply) !== CODE.NO_NAME) return result
    try {
      const answer = this.#zone.answerSelf(query, source, view)
      return answer === undefined ? result : { reply: encode(query, answer) }
    } catch (error) {
      if (!(error instanceof NotSyncedError)) return this.#fail(query, error)
      const again = () => this.#fallBackToSelf(result, query, source)
      return this.#waitForSync(error.ready).then(again, (late) => this.#fail(query, late))
    }
  }

  #answer(query: Query, now: number): LookupResult | Promise<LookupResult> {
    const key = query.name + String.fromCharCode(query.type)
    const cached = this.#cache.get(key)
    if (cached !== undefined && this.#isFresh(cached, now)) return cached
    if (!this.#zone.mayAnswer(query)) return this.#forward(query, now)
    try {
      if (this.#closed) throw new Error('the DNS server is closed')
      const view = (this.#view ??= new ClusterView(this.#source.open(), this.#shared.now, this.#source.hostNameOf))
      const { revision } = view
      const answer = runWithBudget(new WorkBudget('the query', MAX_QUERY_STEPS), () => this.#zone.answer(query, view))
      if (answer === undefined) return this.#forward(query, now)
      if (answer.externalTarget !== undefined)
        return this.#deduplicate(key, () => this.#resolveExternalTarget(query, answer, revision))
      return this.#store(key, { reply: encode(query, answer), revision })
    } catch (error) {
      if (error instanceof NotSyncedError)
        return this.#deduplicate(key, () => this.#answerAfterSync(query, error.ready))
      return this.#fail(query, error)
    }
  }

  /** Releases the cache and informers if no query has arrived after `since`. @returns whether they were released */
  releaseIfIdle(since: number): boolean {
    if (this.#lastQueryAt > since || this.#pending.size > 0) return false
    this.#release()
    return true
  }

  /** Closes the answerer. Queries still in flight get an error. */
  close(): void {
    this.#closed = true
    this.#release()
  }

  #release(): void {
    this.#cache.clear()
    void this.#view?.close()
    this.#view = undefined
  }

  #isFresh({ revision, until }: CacheEntry, now: number): boolean {
    return (revision === undefined || revision === this.#view?.revision) && (until === undefined || now < until)
  }

  #store(key: string, cached: CacheEntry): CacheEntry {
    if (!this.#closed) this.#cache.set(key, cached)
    this.bytesBuilt += cached.reply.bytes.length
    return cached
  }

  /** Deduplicates concurrent lookups with the same key. */
  #deduplicate(key: string, make: () => Promise<LookupResult>): Promise<LookupResult> {
    let pending = this.#pending.get(key)
    if (pending === undefined) {
      pending = make().finally(() => this.#pending.delete(key))
      this.#pending.set(key, pending)
    }
    return pending
  }

  #forward(query: Query, now: number): LookupResult | Promise<LookupResult> {
    const { forwarder, upstreamLimiter, withheld, clock } = this.#shared
    const stubZone = this.#upstreams?.findStubZone(query.name)
    const local = this.#hosts?.answer(query) ?? withheld.answer(query.name, stubZone !== undefined)
    if (local !== undefined) return { reply: encode(query, local) }
    if (forwarder.isLoop(query)) {
      forwarder.warn(LOOP_WARNING)
      return { reply: encode(query, { code: CODE.REFUSED, answers: [] }, 0) }
    }
    // The RD, AD and CD flags and EDNS affect the upstream response, so they are part of the cache key.
    const flags = (query.bits & 0x0130) | (query.edns === undefined ? 0 : query.edns.dnssec ? 3 : 1)
    const key = query.name + String.fromCharCode(query.type, flags)
    const cached = this.#cache.get(key)
    if (cached !== undefined && this.#isFresh(cached, now)) return cached
    if (!this.#pending.has(key) && !upstreamLimiter.take(this.#upstreamUsage, now)) {
      forwarder.warn('virtual cluster exceeded its rate limit for upstream DNS queries', { cluster: this.#source.id })
      return undefined
    }
    return this.#deduplicate(key, async () => {
      const { reply, seconds } = await forwarder.forward(
        this.#source.id,
        query,
        stubZone ?? this.#upstreams?.forwarders,
      )
      const since = clock()
      // Large replies are expensive to read, so each KiB counts as one more query.
      if (reply.bytes.length >= 1024) upstreamLimiter.take(this.#upstreamUsage, since, reply.bytes.length >> 10)
      const answer = { reply, since, until: since + 1000 * seconds }
      return seconds > 0 ? this.#store(key, answer) : answer
    })
  }

  /** Appends the upstream records of the external name at the end of a CNAME chain. */
  async #resolveExternalTarget(
    query: Query,
    { answers, externalTarget: rest }: Answer,
    revision: number,
  ): Promise<LookupResult> {
    const bits = query.bits | FLAG.RECURSION_DESIRED
    const end = await this.#forward({ ...query, name: rest!, bits }, this.#shared.clock())
    if (end === undefined) return undefined
    const { reply, since, until } = end
    const code = getResponseCode(reply)
    // The CNAME exists even if its target does not, so an upstream NXDOMAIN is not passed on.
    if (code !== CODE.OK && code !== CODE.NO_NAME) return { reply: encode(query, { code: CODE.FAILURE, answers: [] }) }
    let whole: Reply
    try {
      whole = encode(query, { code: CODE.OK, answers: [...answers, ...readAnswers(reply)] })
    } catch {
      // A cluster chooses its forwarders, so their records can be malformed.
      return { reply: encode(query, { code: CODE.FAILURE, answers: [] }) }
    }
    const answer = {
      reply: whole,
      revision,
      ...(since !== undefined && { since }),
      ...(until !== undefined && { until }),
    }
    return until === undefined ? answer : this.#store(query.name + String.fromCharCode(query.type), answer)
  }

  async #waitForSync(ready: Promise<unknown>): Promise<void> {
    const late = Promise.withResolvers<never>()
    const timer = setTimeout(() => late.reject(new Error('timed out waiting for informers to sync')), SYNC_TIMEOUT_MS)
    try {
      await Promise.race([ready, late.promise])
    } finally {
      clearTimeout(timer)
    }
  }

  async #answerAfterSync(query: Query, ready: Promise<unknown>): Promise<LookupResult> {
    try {
      await this.#waitForSync(ready)
    } catch (error) {
      return this.#fail(query, error)
    }
    this.#pending.delete(query.name + String.fromCharCode(query.type))
    return this.#answer(query, this.#shared.clock())
  }

  #fail(query: Query, error: unknown): CacheEntry {
    // A line for each query would let a tenant flood the log.
    const isRepeated = error instanceof WorkBudgetError && this.#hasExceededBudget
    this.#hasExceededBudget ||= error instanceof WorkBudgetError
    if (!(error instanceof ZoneMissingError) && !isRepeated)
      this.#shared.log.warn('cannot answer a DNS query', { cluster: this.#source.id, error: String(error) })
    return { reply: encode(query, { code: CODE.FAILURE, answers: [] }) }
  }
}
