/** Holds the control plane of each state for the reconciler, in the engine that its settings name. */
import type { Client } from '../../client/contract.ts'
import type { Log } from '../../controllers/contract.ts'
import type { StateId } from '../api/ids.ts'
import type { ControlPlane, ControlPlaneSpec, Engines, PodChoice, StartSpec } from './engine.ts'
import type { StoredStates } from './stored-states.ts'

/** `restart`: the control plane will start again soon, so it keeps its pod. */
export type StopKind = 'restart'

export interface SwitchOptions {
  readonly engines: Engines
  readonly states: StoredStates
  readonly log: Log
  onRenewal(stateId: StateId): void
  onUnload(stateId: StateId): void
  onExit(stateId: StateId): void
}

export class EngineSwitch {
  readonly #options: SwitchOptions
  readonly #planes = new Map<StateId, ControlPlane>()
  /** Starts and disposals in progress. They never reject. */
  readonly #pending = new Map<StateId, Promise<unknown>>()
  readonly #closing = new AbortController()
  readonly listStoredIds: StoredStates['listStoredIds'] = () => this.#options.states.listStoredIds()
  readonly prewarm: StoredStates['prewarm'] = (id) => this.#options.states.prewarm(id)
  readonly backup: StoredStates['backup'] = (...all) => this.#options.states.backup(...all)
  readonly scanBackup: StoredStates['scanBackup'] = (...all) => this.#options.states.scanBackup(...all)
  readonly readIdentity: StoredStates['readIdentity'] = (...all) => this.#options.states.readIdentity(...all)

  constructor(options: SwitchOptions) {
    this.#options = options
  }

  async start(host: Client): Promise<void> {
    await Promise.all(Object.values(this.#options.engines).map((engine) => engine.open(host)))
  }

  async prepare(spec: ControlPlaneSpec): Promise<(PodChoice & { readonly isPacked: boolean }) | undefined> {
    const current = this.#planes.get(spec.stateId)
    const choice = await this.#options.engines.dedicated.place(spec, current)
    return choice && { ...choice, isPacked: current?.beforeUse !== undefined }
  }

  async ensure(spec: StartSpec): Promise<ControlPlane> {
    await this.#pending.get(spec.stateId)
    if (await this.configure(spec)) return this.#planes.get(spec.stateId)!
    return this.#track(spec.stateId, this.#start(spec))
  }

  /** Returns false if the control plane has stopped instead. */
  async configure(spec: ControlPlaneSpec): Promise<boolean> {
    const plane = this.#planes.get(spec.stateId)
    if ((await plane?.configure(spec)) === 'applied') return true
    await this.#dispose(spec.stateId)
    if (plane?.pod !== undefined && spec.engine === 'packed') await this.#options.engines.dedicated.vacate(spec.stateId)
    return false
  }

  async stop(stateId: StateId, kind?: StopKind): Promise<void> {
    await this.#pending.get(stateId)
    await this.#dispose(stateId)
    await this.#options.states.release(stateId)
    if (kind !== 'restart') await this.#options.engines.dedicated.vacate(stateId)
  }

  async handOver(stateId: StateId): Promise<void> {
    await this.#pending.get(stateId)
    await (this.#planes.get(stateId)?.handOver() ?? this.#options.states.release(stateId))
    void this.#dispose(stateId)
  }

  async remove(stateId: StateId): Promise<void> {
    await this.stop(stateId)
    await this.#options.states.drop(stateId)
  }

  async close(): Promise<void> {
    this.#closing.abort(new Error('the manager is stopping'))
    await Promise.all([...Object.values(this.#options.engines).map((one) => one.close()), ...this.#pending.values()])
    await Promise.all(Array.from(this.#planes.keys(), (stateId) => this.#dispose(stateId)))
  }

  async #start(spec: StartSpec): Promise<ControlPlane> {
    const { stateId } = spec
    const plane = await this.#options.engines[spec.engine].start(spec, this.#closing.signal)
    this.#planes.set(stateId, plane)
    plane.onRenewal(() => this.#options.onRenewal(stateId))
    plane.onUnload?.(() => this.#options.onUnload(stateId))
    void plane.exited.then((reason) => {
      this.#options.log.warn(`a ${spec.engine} control plane exited`, { uid: stateId, reason })
      this.#options.onExit(stateId)
      return this.#dispose(stateId)
    })
    return plane
  }

  async #dispose(stateId: StateId): Promise<void> {
    const plane = this.#planes.get(stateId)
    if (plane === undefined) return
    this.#planes.delete(stateId)
    await this.#track(stateId, Promise.resolve(plane[Symbol.asyncDispose]())).catch((error: unknown) =>
      this.#options.log.warn('cannot stop a control plane', { uid: stateId, error: String(error) }),
    )
  }

  #track<T>(stateId: StateId, work: Promise<T>): Promise<T> {
    const end = (): boolean => this.#pending.get(stateId) === settled && this.#pending.delete(stateId)
    const settled = work.then(end, end)
    this.#pending.set(stateId, settled)
    return work
  }
}
