/** The dedicated engine runs each control plane in another process, to which it lends the cluster's keyspace. */
import { addAbortListener } from 'node:events'
import type { Client } from '../../../client/contract.ts'
import { Semaphore } from '../../../machinery/semaphore.ts'
import type { StateId } from '../../api/ids.ts'
import { KNOWN_VERSIONS } from '../../api/kubernetes.ts'
import type { Account } from '../../memory/budget.ts'
import { RecoveryRequiredError } from '../../state/recovery.ts'
import type { ControlPlane, ControlPlaneSpec, Engine, EngineTraits, MissingPrograms, StartSpec } from '../engine.ts'
import type { EngineOptions } from '../options.ts'
import type { Launcher } from './launcher.ts'
import { RemotePlane } from './plane.ts'
import { startSession } from './session.ts'

export class RemoteEngine implements Engine {
  readonly traits: EngineTraits = {
    startsLazily: false,
    unloadsInPlace: false,
    leadMs: 90_000,
    versions: KNOWN_VERSIONS,
  }
  readonly #options: EngineOptions
  readonly #launcher: Launcher
  readonly #starts: Semaphore

  constructor(options: EngineOptions, launcher: Launcher) {
    this.#options = options
    this.#launcher = launcher
    this.#starts = new Semaphore(launcher.maxConcurrentStarts)
  }

  open(host: Client): Promise<void> {
    return this.#launcher.open(host)
  }

  prepare(version: string): Promise<MissingPrograms | undefined> | undefined {
    return this.#launcher.prepare?.(version)
  }

  place(spec: ControlPlaneSpec, current: ControlPlane | undefined): ReturnType<Engine['place']> {
    return this.#launcher.place(spec, current)
  }

  /** A pod has memory of its own. */
  async explainShortage(stateId: StateId, isOptional: boolean): Promise<string | undefined> {
    if (!this.#launcher.isLocal) return undefined
    const { budget, states } = this.#options
    const usage = await states.measure(stateId)
    const crowding = isOptional ? budget.explainCrowding(stateId, usage) : undefined
    return crowding ?? budget.explainShortage(stateId, 'dedicated', usage)
  }

  start({ isOptional = false, ...spec }: StartSpec, signal: AbortSignal): Promise<ControlPlane> {
    const { budget, states } = this.#options
    return this.#starts.take(async () => {
      const usage = await states.measure(spec.stateId, spec.incoming)
      signal.throwIfAborted()
      const mustFit = isOptional && this.#launcher.isLocal
      const crowding = mustFit ? budget.explainCrowding(spec.stateId, usage) : undefined
      if (crowding !== undefined) throw new RecoveryRequiredError('InsufficientMemory', crowding)
      // For a pod, this process has only the syncer's caches, and they cost what the data of a packed cluster costs.
      const local = spec.kubernetes === undefined ? 'dedicated' : 'upstream'
      const account = budget.admit(spec, this.#launcher.isLocal ? local : 'packed', usage)
      account.isInUse = true
      return (account.borrower = this.#launch(spec, account, signal))
    }, signal)
  }

  vacate(stateId: StateId): Promise<void> {
    return this.#launcher.vacate(stateId)
  }

  close(): Promise<void> {
    return this.#launcher.close()
  }

  async #launch(spec: StartSpec, account: Account, signal: AbortSignal): Promise<ControlPlane> {
    await using resources = new AsyncDisposableStack()
    resources.defer(() => this.#options.budget.release(spec.stateId))
    const remote = resources.use(await this.#launcher.connect(spec))
    const { link } = remote
    using _abort = addAbortListener(signal, () => link.destroy('the start was cancelled'))
    try {
      signal.throwIfAborted()
      const session = await startSession(this.#options, { spec, remote, account, isLocal: this.#launcher.isLocal })
      remote.onStarted()
      return new RemotePlane(this.#options, session, resources)
    } catch (error) {
      const hasEnded = !link.connected
      link.destroy('the control plane has not started')
      signal.throwIfAborted()
      throw hasEnded ? new Error(`the control plane has not started: ${await remote.ended}`, { cause: error }) : error
    }
  }
}
