/** The DNS servers of all virtual clusters in a process, which share resolvers, a cache and two timers. */
import type { HttpLog } from '../apiserver/http/contract.ts'
import { RateLimiter, type RateLimiterOptions } from './rate-limiter.ts'
import { Answerer, type SharedState } from './answerer.ts'
import { ReplyCache } from './cache.ts'
import type { Resolver, ZoneSource } from './contract.ts'
import { Forwarder, type ForwarderOptions } from './forwarder.ts'
import { NameServer } from './name-server.ts'
import { BlockedZones } from './blocked-zones.ts'

export interface NameServersOptions extends RateLimiterOptions, Pick<ForwarderOptions, 'timeout' | 'lanes'> {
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
  readonly #shared: SharedState
  readonly #rateLimiter: RateLimiter
  readonly #idleTimeoutMs: number
  /** Servers that hold informers or cache entries, and servers that are rate-limited. */
  readonly #busy = new Set<NameServer>()
  readonly #rateLimited = new Set<NameServer>()
  readonly #scheduleIdleCheck: () => void
  readonly #scheduleResume: () => void

  constructor(options: NameServersOptions) {
    const { clock = () => performance.now(), now = Date.now, log } = options
    this.#shared = {
      forwarder: new Forwarder({ ...options, clock }),
      // The window is long because programs resolve many names in a burst at startup.
      upstreamLimiter: new RateLimiter({ rate: options.forwards ?? 2000, window: 1000 }),
      cache: new ReplyCache(options.cache),
      withheld: new BlockedZones(options.withheld),
      log,
      clock,
      now,
    }
    this.#rateLimiter = new RateLimiter(options)
    this.#idleTimeoutMs = options.idle ?? 300_000
    this.#scheduleIdleCheck = createTimer(this.#idleTimeoutMs / 4, () => this.#releaseIdle())
    this.#scheduleResume = createTimer(this.#rateLimiter.window, () => this.#resumeAll())
  }

  /** Creates a server that is not listening yet. @throws Error if the cluster domain is invalid */
  add(source: ZoneSource): NameServer {
    return new NameServer({
      answerer: new Answerer(source, this.#shared),
      rateLimiter: this.#rateLimiter,
      clock: this.#shared.clock,
      onUse: (server) => {
        this.#busy.add(server)
        this.#scheduleIdleCheck()
      },
      onRateLimited: (server) => {
        this.#rateLimited.add(server)
        this.#scheduleResume()
      },
      onClose: (server) => {
        this.#busy.delete(server)
        this.#rateLimited.delete(server)
      },
    })
  }

  /** Makes a server answer from another source, without closing its sockets. */
  replaceSource(server: NameServer, source: ZoneSource): void {
    server.setAnswerer(new Answerer(source, this.#shared))
  }

  #releaseIdle(): void {
    const since = this.#shared.clock() - this.#idleTimeoutMs
    for (const server of this.#busy) if (server.releaseIfIdle(since)) this.#busy.delete(server)
    if (this.#busy.size > 0) this.#scheduleIdleCheck()
  }

  #resumeAll(): void {
    const servers = [...this.#rateLimited]
    this.#rateLimited.clear()
    for (const server of servers) server.resume()
  }
}

/** Returns a function that schedules `then` after a delay. Calls have no effect while it is already scheduled. */
function createTimer(milliseconds: number, then: () => void): () => void {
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
