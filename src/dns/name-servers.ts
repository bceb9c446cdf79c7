/** The DNS servers of all virtual clusters in a process, which share resolvers, a cache and two timers. */
import type { HttpLog } from '../apiserver/http/contract.ts'
import { Allowance, type AllowanceOptions } from './allowance.ts'
import { Answerer, type Common } from './answerer.ts'
import { ReplyCache } from './cache.ts'
import type { Resolver, ZoneSource } from './contract.ts'
import { Forwarder, type ForwarderOptions } from './forwarder.ts'
import { NameServer } from './name-server.ts'
import { Withheld } from './withheld.ts'

export interface NameServersOptions extends AllowanceOptions, Pick<ForwarderOptions, 'timeout' | 'lanes'> {
  /** The upstream resolvers. @default the current entries of `/etc/resolv.conf` */
  readonly resolvers?: readonly Resolver[]
  /** Upstream queries per second, shared by the clusters that hit the limit. @default 2000 */
  readonly forwards?: number
  /** More zones that are never forwarded, such as the host's cluster domain. @default private reverse zones only */
  readonly withheld?: readonly string[]
  /** The cache size in bytes. @default 16 MiB */
  readonly cache?: number
  /** Milliseconds without a query after which a cluster's informers stop. @default 300 000 */
  readonly idle?: number
  readonly log: Pick<HttpLog, 'warn'>
  /** Returns monotonic time in milliseconds. @default performance.now */
  readonly clock?: () => number
  /** Returns milliseconds since the epoch. @default Date.now */
  readonly now?: () => number
}

export class NameServers {
  readonly #common: Common
  readonly #allowance: Allowance
  readonly #idle: number
  /** Servers that hold informers or cache entries, and servers that are rate-limited. */
  readonly #busy = new Set<NameServer>()
  readonly #greedy = new Set<NameServer>()
  readonly #watch: () => void
  readonly #listen: () => void

  constructor(options: NameServersOptions) {
    const { clock = () => performance.now(), now = Date.now, log } = options
    this.#common = {
      forwarder: new Forwarder({ ...options, clock }),
      // The window is long because programs resolve many names in a burst at startup.
      outside: new Allowance({ rate: options.forwards ?? 2000, window: 1000 }),
      cache: new ReplyCache(options.cache),
      withheld: new Withheld(options.withheld),
      log,
      clock,
      now,
    }
    this.#allowance = new Allowance(options)
    this.#idle = options.idle ?? 300_000
    this.#watch = alarm(this.#idle / 4, () => this.#rest())
    this.#listen = alarm(this.#allowance.window, () => this.#hear())
  }

  /** Creates a server that is not listening yet. @throws Error if the cluster domain is invalid */
  add(source: ZoneSource): NameServer {
    return new NameServer({
      answerer: new Answerer(source, this.#common),
      allowance: this.#allowance,
      clock: this.#common.clock,
      onUse: (server) => {
        this.#busy.add(server)
        this.#watch()
      },
      onGreed: (server) => {
        this.#greedy.add(server)
        this.#listen()
      },
      onClose: (server) => {
        this.#busy.delete(server)
        this.#greedy.delete(server)
      },
    })
  }

  #rest(): void {
    const since = this.#common.clock() - this.#idle
    for (const server of this.#busy) if (server.rest(since)) this.#busy.delete(server)
    if (this.#busy.size > 0) this.#watch()
  }

  #hear(): void {
    const servers = [...this.#greedy]
    this.#greedy.clear()
    for (const server of servers) server.hear()
  }
}

/** Returns a function that schedules `then` after a delay. Calls have no effect while it is already scheduled. */
function alarm(milliseconds: number, then: () => void): () => void {
  let isSet = false
  const ring = (): void => {
    isSet = false
    then()
  }
  return () => {
    if (!isSet) setTimeout(ring, milliseconds).unref()
    isSet = true
  }
}
