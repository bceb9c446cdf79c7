/** A worker with its name and its clusters, which outlast its processes. After an exit, another process takes them. */
import { pause, type Clock } from '../../client/clock.ts'
import { messageOf } from '../../controllers/errors.ts'
import { computeBackoffMs } from '../../machinery/backoff.ts'
import type { SupervisorCalls } from '../link/protocol.ts'
import type { WorkerIdentity, WorkerKind } from '../replicas/coordinator.ts'
import type { Unit } from '../replicas/held-shards.ts'
import { getShard } from '../replicas/shards.ts'
import type { WorkerExit, WorkerProcess } from './worker-process.ts'

const FIRST_RETRY_MS = 100
const MAX_RETRY_MS = 10_000
/** A worker that cannot give a cluster up in this time is killed, which frees the cluster too. */
const RELEASE_TIMEOUT_MS = 60_000
/** With a replica's handover, a stop fits into a termination grace period of a minute. */
const STOP_TIMEOUT_MS = 25_000

export type StartReports = Pick<SupervisorCalls, 'reportReady' | 'reportFailure'>

export interface WorkerSlotOptions {
  readonly clock: Clock
  /** Starts a process and connects it to the supervisor. */
  launch(slot: WorkerSlot, reports: StartReports): WorkerProcess
  /** Called when the worker starts or stops to accept connections. */
  onChange(): void
  /** Called before the next process starts. Clusters that are released in this tick do not run in it. */
  onExit(slot: WorkerSlot, exit: WorkerExit): void
  /** Called when a process has ended by itself before it was ready. */
  onStartFailure(slot: WorkerSlot, message: string): void
}

export class WorkerSlot implements WorkerIdentity {
  readonly name: string
  readonly kind: WorkerKind
  readonly units = new Set<Unit>()
  /** Undefined between two processes. */
  process: WorkerProcess | undefined
  /** The process, once the units have been sent to it. */
  live: WorkerProcess | undefined
  readonly #options: WorkerSlotOptions
  /** The clusters of its shards that other workers hold. */
  readonly #elsewhere = new Set<string>()
  readonly #stopping = new AbortController()
  readonly #loop: Promise<void>
  /** Resolves when the current or the next process has started all units, or the worker has stopped. */
  #assigned = Promise.withResolvers<void>()

  constructor({ name, kind }: WorkerIdentity, options: WorkerSlotOptions) {
    this.name = name
    this.kind = kind
    this.#options = options
    this.#loop = Promise.resolve().then(() => this.#runProcesses())
  }

  /** Resolves when a process serves the units that the worker has now. Never rejects. */
  waitUntilServing(): Promise<void> {
    return this.#assigned.promise
  }

  /** Resolves when a process has queued the clusters. Never rejects. */
  take(units: readonly Unit[], elsewhere: readonly string[] = []): Promise<void> {
    for (const unit of units) this.units.add(unit)
    for (const cluster of elsewhere) this.#elsewhere.add(cluster)
    return this.#sendAssignment(({ link }) => link.call('take', { units, elsewhere }, Infinity))
  }

  /** Like {@link take}, for a cluster of one of its shards. */
  rejoin(cluster: string): Promise<void> {
    this.#elsewhere.delete(cluster)
    return this.#sendAssignment(({ link }) => link.call('rejoin', cluster, Infinity))
  }

  /** See `AssignmentCalls.release`. Never rejects. */
  async release(unit: Unit): Promise<boolean> {
    const { live } = this
    if (live !== undefined) {
      await live.flush()
      const isReleased = await live.link
        .call('release', unit, RELEASE_TIMEOUT_MS)
        .catch((error: unknown) => this.#abandon(live, error).then(() => true))
      if (!isReleased) return false
    }
    if (!this.units.delete(unit)) this.#elsewhere.add(unit as string)
    for (const cluster of this.#elsewhere) if (getShard(cluster) === unit) this.#elsewhere.delete(cluster)
    return true
  }

  /** Resolves when the process has exited. @param withdraws see `ProcessCalls.stop` */
  async stop(withdraws = false): Promise<void> {
    if (this.live === undefined) return this.kill()
    this.#stopping.abort()
    this.live.link.notify('stop', withdraws)
    const cancel = this.#options.clock.after(STOP_TIMEOUT_MS, () => void this.kill())
    await this.#loop
    cancel()
  }

  /** Ends the worker for good, without letting it write any further. */
  kill(): Promise<void> {
    this.#stopping.abort()
    this.process?.kill('was killed, because the manager stops')
    return this.#loop
  }

  async #sendAssignment(send: (live: WorkerProcess) => Promise<unknown>): Promise<void> {
    const { live } = this
    if (live === undefined) return this.#assigned.promise
    await send(live).catch((error: unknown) => this.#abandon(live, error).then(() => this.#assigned.promise))
  }

  /** After a failed call, nobody knows what the process still serves. */
  async #abandon(live: WorkerProcess, error: unknown): Promise<void> {
    live.link.destroy(messageOf(error))
    await live.exited
  }

  async #runProcesses(): Promise<void> {
    const { clock } = this.#options
    const { signal } = this.#stopping
    for (let failures = 0; !signal.aborted;) {
      const startedAt = clock.steady()
      const failure = await this.#runProcess().catch(messageOf)
      if (signal.aborted) break
      if (failure !== undefined) this.#options.onStartFailure(this, failure)
      // The tenants of a shared worker need it back at once. A single tenant must not keep the cores busy with restarts.
      const isLooping = this.kind === 'dedicated' && clock.steady() - startedAt < 2 * MAX_RETRY_MS
      failures = failure !== undefined || isLooping ? failures + 1 : 0
      if (failures > 0)
        await pause(clock, computeBackoffMs(failures, FIRST_RETRY_MS, MAX_RETRY_MS), signal).catch(() => undefined)
    }
    this.#assigned.resolve()
  }

  /** Resolves at the exit, with a message if the process could not start. */
  async #runProcess(): Promise<string | undefined> {
    let failure: string | undefined
    const process = this.#options.launch(this, {
      reportReady: () => this.#assign(process),
      reportFailure: (message) => void (failure = message),
    })
    this.process = process
    const exit = await process.exited
    const wasReady = this.live !== undefined
    this.process = this.live = undefined
    const waiting = this.#assigned
    this.#assigned = Promise.withResolvers()
    waiting.resolve(this.#assigned.promise)
    this.#options.onChange()
    if (this.#stopping.signal.aborted) return undefined
    this.#options.onExit(this, exit)
    return wasReady || exit.isSignalled ? undefined : (failure ?? `it ${exit.description}`)
  }

  #assign(process: WorkerProcess): void {
    if (this.process !== process || this.#stopping.signal.aborted) return
    this.live = process
    process.link
      .call('take', { units: [...this.units], elsewhere: [...this.#elsewhere] }, Infinity)
      .then(this.#assigned.resolve, (error: unknown) => this.#abandon(process, error))
    this.#options.onChange()
  }
}
