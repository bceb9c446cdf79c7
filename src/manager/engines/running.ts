/** The running control planes of an engine. Each is started once and stopped once, however many callers there are. */
import type { ControlPlane, ControlPlaneSpec } from './engine.ts'
import type { StateId } from '../api/ids.ts'

export class RunningPlanes<R extends { readonly plane: ControlPlane }> {
  readonly #start: (spec: ControlPlaneSpec) => Promise<R>
  readonly #stop: (running: R) => Promise<void>
  readonly #running = new Map<StateId, Promise<R>>()

  constructor(start: (spec: ControlPlaneSpec) => Promise<R>, stop: (running: R) => Promise<void>) {
    this.#start = start
    this.#stop = stop
  }

  /** The next call retries a start that failed. */
  async ensure(spec: ControlPlaneSpec): Promise<ControlPlane> {
    let running = this.#running.get(spec.stateId)
    if (running === undefined) {
      running = this.#start(spec)
      this.#running.set(spec.stateId, running)
      running.catch(() => this.#running.delete(spec.stateId))
    }
    return (await running).plane
  }

  async find(stateId: StateId): Promise<R | undefined> {
    return this.#running.get(stateId)
  }

  /** Whether the control plane is running or starting. */
  has(stateId: StateId): boolean {
    return this.#running.has(stateId)
  }

  /** Removes a control plane that has exited by itself. Returns whether it was registered. */
  forget(stateId: StateId): boolean {
    return this.#running.delete(stateId)
  }

  async stop(stateId: StateId): Promise<void> {
    const running = this.#running.get(stateId)
    this.#running.delete(stateId)
    if (running !== undefined) await this.#stop(await running)
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((stateId) => this.stop(stateId)))
  }
}
