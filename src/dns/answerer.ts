/** Answers one cluster's queries from the cache, the cluster's own objects, or upstream resolvers. */
import type { HttpLog } from '../apiserver/http/contract.ts'
import { unused, type Allowance } from './allowance.ts'
import type { Kept, ReplyCache, Share } from './cache.ts'
import { NotYet, type ZoneSource } from './contract.ts'
import { encode } from './encode.ts'
import type { Forwarder } from './forwarder.ts'
import type { Query } from './query.ts'
import { CODE } from './record.ts'
import { answersOf, codeOf } from './reply.ts'
import { ClusterView } from './view.ts'
import { FLAG } from './wire.ts'
import type { Withheld } from './withheld.ts'
import { Zone, type Answer } from './zone.ts'

/** State shared by all clusters in the process. */
export interface Common {
  readonly forwarder: Forwarder
  /** Limits queries to upstream resolvers. */
  readonly outside: Allowance
  readonly cache: ReplyCache
  readonly withheld: Withheld
  readonly log: Pick<HttpLog, 'warn'>
  /** Returns monotonic time in milliseconds. */
  clock(): number
  /** Returns milliseconds since the epoch. */
  now(): number
}

const LOOP = 'DNS forwarding loop: an upstream resolver forwards back to this server; remove it from the resolvers'
/** How long a query waits for the informers of a cluster that runs in another process. */
const MAX_WAIT = 4000

/** `undefined` drops the query because the cluster exceeded its upstream rate limit. The client retries later. */
type Given = Kept | undefined

export class Answerer {
  readonly #source: ZoneSource
  readonly #common: Common
  readonly #zone: Zone
  readonly #kept: Share
  /** Pending queries by cache key, so that duplicates share one lookup. */
  readonly #under = new Map<string, Promise<Given>>()
  readonly #outside = unused()
  #view: ClusterView | undefined
  #used = 0
  #closed = false
  /** The total bytes of replies built after cache misses. */
  made = 0

  constructor(source: ZoneSource, common: Common) {
    this.#source = source
    this.#common = common
    this.#zone = new Zone(source.zone)
    this.#kept = common.cache.share()
  }

  /**
   * Never rejects: a failure becomes SERVFAIL.
   * @param source the client's IP address
   */
  answer(query: Query, now: number, source: string): Given | Promise<Given> {
    this.#used = now
    const result = this.#answer(query, now)
    return result instanceof Promise
      ? result.then((later) => this.#orSelf(later, query, source))
      : this.#orSelf(result, query, source)
  }

  /** Replaces NXDOMAIN with the pod's own address if a pod queries its own name. */
  #orSelf(result: Given, query: Query, source: string): Given | Promise<Given> {
    const view = this.#view
    if (result === undefined || view === undefined || codeOf(result.reply) !== CODE.NO_NAME) return result
    try {
      const answer = this.#zone.answerSelf(query, source, view)
      return answer === undefined ? result : { reply: encode(query, answer) }
    } catch (error) {
      if (!(error instanceof NotYet)) return this.#fail(query, error)
      const again = () => this.#orSelf(result, query, source)
      return this.#ready(error.ready).then(again, (late) => this.#fail(query, late))
    }
  }

  #answer(query: Query, now: number): Given | Promise<Given> {
    const key = query.name + String.fromCharCode(query.type)
    const cached = this.#kept.get(key)
    if (cached !== undefined && this.#isFresh(cached, now)) return cached
    if (!this.#zone.concerns(query)) return this.#forward(query, now)
    try {
      if (this.#closed) throw new Error('the DNS server is closed')
      const view = (this.#view ??= new ClusterView(this.#source.open(), this.#common.now, this.#source.hostNameOf))
      const { revision } = view
      const answer = this.#zone.answer(query, view)
      if (answer === undefined) return this.#forward(query, now)
      if (answer.rest !== undefined) return this.#once(key, () => this.#complete(query, answer, revision))
      return this.#keep(key, { reply: encode(query, answer), revision })
    } catch (error) {
      if (error instanceof NotYet) return this.#once(key, () => this.#later(query, error.ready))
      return this.#fail(query, error)
    }
  }

  /** Releases the cache and informers if no query has arrived after `since`. @returns whether they were released */
  rest(since: number): boolean {
    if (this.#used > since || this.#under.size > 0) return false
    this.#release()
    return true
  }

  /** Closes the answerer. Queries still in flight get an error. */
  close(): void {
    this.#closed = true
    this.#release()
  }

  #release(): void {
    this.#kept.clear()
    void this.#view?.close()
    this.#view = undefined
  }

  #isFresh({ revision, until }: Kept, now: number): boolean {
    return (revision === undefined || revision === this.#view?.revision) && (until === undefined || now < until)
  }

  #keep(key: string, cached: Kept): Kept {
    if (!this.#closed) this.#kept.set(key, cached)
    this.made += cached.reply.bytes.length
    return cached
  }

  /** Deduplicates concurrent lookups with the same key. */
  #once(key: string, make: () => Promise<Given>): Promise<Given> {
    let pending = this.#under.get(key)
    if (pending === undefined) {
      pending = make().finally(() => this.#under.delete(key))
      this.#under.set(key, pending)
    }
    return pending
  }

  #forward(query: Query, now: number): Given | Promise<Given> {
    const { forwarder, outside, withheld, clock } = this.#common
    const none = withheld.answer(query.name)
    if (none !== undefined) return { reply: encode(query, none) }
    if (forwarder.isOwn(query)) {
      forwarder.warn(LOOP)
      return { reply: encode(query, { code: CODE.REFUSED, answers: [] }, 0) }
    }
    // The RD, AD and CD flags and EDNS affect the upstream response, so they are part of the cache key.
    const flags = (query.bits & 0x0130) | (query.edns === undefined ? 0 : query.edns.dnssec ? 3 : 1)
    const key = query.name + String.fromCharCode(query.type, flags)
    const cached = this.#kept.get(key)
    if (cached !== undefined && this.#isFresh(cached, now)) return cached
    if (!this.#under.has(key) && !outside.take(this.#outside, now)) {
      forwarder.warn('virtual cluster exceeded its rate limit for upstream DNS queries', { cluster: this.#source.id })
      return undefined
    }
    return this.#once(key, async () => {
      const { reply, seconds } = await forwarder.ask(this.#source.id, query)
      const since = clock()
      const answer = { reply, since, until: since + 1000 * seconds }
      return seconds > 0 ? this.#keep(key, answer) : answer
    })
  }

  /** Appends the upstream records of the external name at the end of a CNAME chain. */
  async #complete(query: Query, { answers, rest }: Answer, revision: number): Promise<Given> {
    const bits = query.bits | FLAG.RECURSION_DESIRED
    const end = await this.#forward({ ...query, name: rest!, bits }, this.#common.clock())
    if (end === undefined) return undefined
    const { reply, since, until } = end
    const code = codeOf(reply)
    // The CNAME exists even if its target does not, so an upstream NXDOMAIN is not passed on.
    if (code !== CODE.OK && code !== CODE.NO_NAME) return { reply: encode(query, { code: CODE.FAILURE, answers: [] }) }
    const whole = encode(query, { code: CODE.OK, answers: [...answers, ...answersOf(reply)] })
    const answer = {
      reply: whole,
      revision,
      ...(since !== undefined && { since }),
      ...(until !== undefined && { until }),
    }
    return until === undefined ? answer : this.#keep(query.name + String.fromCharCode(query.type), answer)
  }

  async #ready(ready: Promise<unknown>): Promise<void> {
    const late = Promise.withResolvers<never>()
    const timer = setTimeout(() => late.reject(new Error('timed out waiting for informers to sync')), MAX_WAIT)
    try {
      await Promise.race([ready, late.promise])
    } finally {
      clearTimeout(timer)
    }
  }

  async #later(query: Query, ready: Promise<unknown>): Promise<Given> {
    try {
      await this.#ready(ready)
    } catch (error) {
      return this.#fail(query, error)
    }
    this.#under.delete(query.name + String.fromCharCode(query.type))
    return this.#answer(query, this.#common.clock())
  }

  #fail(query: Query, error: unknown): Kept {
    this.#common.log.warn('cannot answer a DNS query', {
      cluster: this.#source.id,
      error: String(error),
    })
    return { reply: encode(query, { code: CODE.FAILURE, answers: [] }) }
  }
}
