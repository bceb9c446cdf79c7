/** Answers for one cluster: from its own state, else from other servers, else from what was answered before. */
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

/** What all clusters of a process have in common. */
export interface Common {
  readonly forwarder: Forwarder
  /** Questions to other servers. */
  readonly outside: Allowance
  readonly cache: ReplyCache
  readonly withheld: Withheld
  readonly log: Pick<HttpLog, 'warn'>
  /** Monotonic milliseconds. */
  clock(): number
  /** Milliseconds since the epoch. */
  now(): number
}

const LOOP = 'a name server that this process asks asks it in turn: its address must not be among the resolvers'
/** Milliseconds that a question waits for the state of a cluster in another process. */
const MAX_WAIT = 4000

/** `undefined`: nothing, because the cluster asks too much of other servers. Whoever gets nothing asks again, later. */
type Given = Kept | undefined

export class Answerer {
  readonly #source: ZoneSource
  readonly #common: Common
  readonly #zone: Zone
  readonly #kept: Share
  /** Questions that wait for somebody, each asked once. */
  readonly #under = new Map<string, Promise<Given>>()
  readonly #outside = unused()
  #view: ClusterView | undefined
  #used = 0
  #closed = false
  /** Bytes of answers that were made because nothing was kept. */
  made = 0

  constructor(source: ZoneSource, common: Common) {
    this.#source = source
    this.#common = common
    this.#zone = new Zone(source.zone)
    this.#kept = common.cache.share()
  }

  /**
   * Never fails: what goes wrong is SERVFAIL.
   *
   * @param source who asks
   */
  answer(query: Query, now: number, source: string): Given | Promise<Given> {
    this.#used = now
    const given = this.#answer(query, now)
    return given instanceof Promise
      ? given.then((later) => this.#orSelf(later, query, source))
      : this.#orSelf(given, query, source)
  }

  /** What all are answered, but for pods that ask for themselves. */
  #orSelf(given: Given, query: Query, source: string): Given | Promise<Given> {
    const view = this.#view
    if (given === undefined || view === undefined || codeOf(given.reply) !== CODE.NO_NAME) return given
    try {
      const answer = this.#zone.answerSelf(query, source, view)
      return answer === undefined ? given : { reply: encode(query, answer) }
    } catch (error) {
      if (!(error instanceof NotYet)) return this.#fail(query, error)
      const again = () => this.#orSelf(given, query, source)
      return this.#ready(error.ready).then(again, (late) => this.#fail(query, late))
    }
  }

  #answer(query: Query, now: number): Given | Promise<Given> {
    const key = query.name + String.fromCharCode(query.type)
    const kept = this.#kept.get(key)
    if (kept !== undefined && this.#isFresh(kept, now)) return kept
    if (!this.#zone.concerns(query)) return this.#forward(query, now)
    try {
      if (this.#closed) throw new Error('the name server is closed')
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

  /** Gives back what questions need, if none came since then. @returns whether nothing is held any more */
  rest(since: number): boolean {
    if (this.#used > since || this.#under.size > 0) return false
    this.#release()
    return true
  }

  /** What is still under way gets an error. */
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

  #keep(key: string, kept: Kept): Kept {
    if (!this.#closed) this.#kept.set(key, kept)
    this.made += kept.reply.bytes.length
    return kept
  }

  /** Whoever asks the same meanwhile gets the same answer. */
  #once(key: string, make: () => Promise<Given>): Promise<Given> {
    let under = this.#under.get(key)
    if (under === undefined) {
      under = make().finally(() => this.#under.delete(key))
      this.#under.set(key, under)
    }
    return under
  }

  #forward(query: Query, now: number): Given | Promise<Given> {
    const { forwarder, outside, withheld, clock } = this.#common
    const none = withheld.answer(query.name)
    if (none !== undefined) return { reply: encode(query, none) }
    if (forwarder.isOwn(query)) {
      forwarder.warn(LOOP)
      return { reply: encode(query, { code: CODE.REFUSED, answers: [] }, 0) }
    }
    // Other servers answer by these, too.
    const wishes = (query.bits & 0x0130) | (query.edns === undefined ? 0 : query.edns.dnssec ? 3 : 1)
    const key = query.name + String.fromCharCode(query.type, wishes)
    const kept = this.#kept.get(key)
    if (kept !== undefined && this.#isFresh(kept, now)) return kept
    if (!this.#under.has(key) && !outside.take(this.#outside, now)) {
      forwarder.warn('a virtual cluster asks other name servers for more than its part', { cluster: this.#source.id })
      return undefined
    }
    return this.#once(key, async () => {
      const { reply, seconds } = await forwarder.ask(this.#source.id, query)
      const since = clock()
      const answer = { reply, since, until: since + 1000 * seconds }
      return seconds > 0 ? this.#keep(key, answer) : answer
    })
  }

  /** Adds the records of an alias's last target, which another server has. */
  async #complete(query: Query, { answers, rest }: Answer, revision: number): Promise<Given> {
    const bits = query.bits | FLAG.RECURSION_DESIRED
    const end = await this.#forward({ ...query, name: rest!, bits }, this.#common.clock())
    if (end === undefined) return undefined
    const { reply, since, until } = end
    const code = codeOf(reply)
    // The alias exists, whatever becomes of its target.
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
    const timer = setTimeout(() => late.reject(new Error('the cluster does not tell its state')), MAX_WAIT)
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
    this.#common.log.warn('a question for a name cannot be answered', {
      cluster: this.#source.id,
      error: String(error),
    })
    return { reply: encode(query, { code: CODE.FAILURE, answers: [] }) }
  }
}
