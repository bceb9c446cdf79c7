/**
 * The rights of a worker. They end when those of its supervisor would end without another heartbeat, so a frozen supervisor
 * leaves no worker that writes to the host or serves outdated data.
 */
import type { Clock } from '../../client/clock.ts'
import { messageOf } from '../../controllers/errors.ts'
import { Coalesced } from '../../machinery/coalesced.ts'
import { errors } from '../../machinery/status.ts'
import { LeaseExpiredError, type Leadership } from '../leader-election/elector.ts'
import { Validity } from '../leader-election/validity.ts'
import type { Rights } from '../replicas/coordinator.ts'
import type { SupervisorCalls, WorkerStart } from './protocol.ts'

export interface LentLeadershipOptions extends Pick<WorkerStart, 'namespace' | 'leaseDurationMs'> {
  readonly clock: Clock
  readonly renew: SupervisorCalls['renew']
  /** Whether the supervisor has not exited. Its successor on the same data takes over without waiting for the Lease. */
  isSupervised(): boolean
  /** See `CoordinatorCallbacks.onReturn`. */
  onReturn(): Promise<void>
}

export class LentLeadership implements Leadership {
  readonly namespace: string
  readonly leaseDurationMs: number
  readonly #options: LentLeadershipOptions
  readonly #leader: Validity
  readonly #serving: Validity
  readonly #heartbeat = new Coalesced(() => this.#renew(false))
  readonly #urgent = new Coalesced(async () => (this.isLeader ? undefined : this.#renew(true)))
  #returns: { readonly count: number; readonly isHandled: Promise<void> } | undefined

  constructor(options: LentLeadershipOptions) {
    this.#options = options
    this.namespace = options.namespace
    this.leaseDurationMs = options.leaseDurationMs
    this.#leader = new Validity(options.clock, options.leaseDurationMs)
    this.#serving = new Validity(options.clock, options.leaseDurationMs)
  }

  get isLeader(): boolean {
    return this.#leader.isValid && this.#options.isSupervised()
  }

  get mayServe(): boolean {
    return this.#serving.isValid && this.#options.isSupervised()
  }

  readRights(): Rights {
    if (!this.#options.isSupervised()) return { leaderMs: 0, serveMs: 0 }
    return { leaderMs: this.#leader.remainingMs, serveMs: this.#serving.remainingMs }
  }

  steady(): number {
    return this.#options.clock.steady()
  }

  readonly guard = (): void => {
    if (!this.isLeader) throw new LeaseExpiredError()
  }

  async runAsLeader<T>(write: () => Promise<T>): Promise<T> {
    for (;;) {
      while (!this.isLeader) await this.#urgent.run()
      try {
        return await write()
      } catch (error) {
        if (!(error instanceof LeaseExpiredError)) throw error
      }
    }
  }

  sendHeartbeat(): Promise<void> {
    return this.#heartbeat.run()
  }

  async #renew(isUrgent: boolean): Promise<void> {
    const sent = this.#leader.readClocks()
    const { leaderMs, serveMs, returns } = await this.#options.renew(isUrgent).catch((error: unknown) => {
      throw errors.serviceUnavailable(`cannot renew the leader election Lease: ${messageOf(error)}`)
    })
    this.#serving.extend(sent, serveMs)
    const handled = this.#handleReturn(returns).then(() => this.#leader.extend(sent, leaderMs))
    // A slow host must not hold up the heartbeats.
    await (isUrgent ? handled : void handled.catch(() => undefined))
  }

  /** Resolves when the latest lapse has been dealt with. A failure is retried by the next renewal. */
  #handleReturn(count: number): Promise<void> {
    const before = this.#returns
    if (before?.count === count) return before.isHandled
    const isHandled = before === undefined ? Promise.resolve() : this.#options.onReturn()
    this.#returns = { count, isHandled }
    isHandled.catch(() => (this.#returns = { count: -1, isHandled }))
    return isHandled
  }
}
