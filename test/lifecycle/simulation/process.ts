/** The I/O and the timers of one manager process, where the faults take effect. After a kill, no callback runs. */
import type { Clock } from '../../../src/client/clock.ts'
import type { World } from './world.ts'

type Channel = 'host' | 'store' | 'watch' | 'local'

export class Process {
  readonly world: World
  readonly clock: Clock
  /** What the process has acquired, as `KIND ID`. The id is a state id or a cluster name. */
  readonly resources = new Set<string>()
  /** Until when each channel is stalled, in elapsed time. */
  readonly stalled = { all: 0, host: 0, store: 0, watch: 0, local: 0 }
  /** The channels whose next write takes effect and then fails. */
  readonly losing = new Set<Channel>()
  hostFailsUntil = 0
  memoryFullUntil = 0
  writes = 0
  readonly #supervisor: Process | undefined
  #isDead = false

  /** @param supervisor a worker ends and freezes with it */
  constructor(world: World, supervisor?: Process) {
    const { loop } = world
    this.#supervisor = supervisor
    this.world = world
    this.clock = {
      now: () => loop.now() + world.clockShiftMs,
      steady: () => loop.elapsedMs,
      after: (delayMs, run) => {
        const fire = (): void => {
          if (this.frozenUntil > loop.elapsedMs) cancel = loop.after(this.frozenUntil - loop.elapsedMs, fire)
          else if (!this.isDead) run()
        }
        let cancel = loop.after(delayMs, fire)
        return () => cancel()
      },
    }
  }

  get isDead(): boolean {
    return this.#isDead || this.#supervisor?.isDead === true
  }

  set isDead(isDead: boolean) {
    this.#isDead = isDead
  }

  get frozenUntil(): number {
    return Math.max(this.stalled.all, this.#supervisor?.stalled.all ?? 0)
  }

  async call<T>(channel: Channel, effect: () => T): Promise<T> {
    const { loop } = this.world
    await loop.waitForTurn()
    const stalledMs = Math.max(this.frozenUntil, this.stalled[channel]) - loop.elapsedMs
    if (stalledMs > 0 || this.isDead) await new Promise<void>((resolve) => this.clock.after(stalledMs, resolve))
    if (channel === 'host' && this.hostFailsUntil > loop.elapsedMs) throw new Error('injected: the host is away')
    return effect()
  }

  /** The effect and the response each take a turn. */
  async write<T>(channel: Channel, effect: () => T): Promise<T> {
    this.writes++
    const result = await this.call(channel, effect)
    return this.call(channel, () => {
      if (this.losing.delete(channel)) throw new Error('injected: the response was lost')
      return result
    })
  }
}
