/** What a runtime remembers about its control planes from one reconciliation to the next. See lifecycle/target.ts. */
import type { EngineChoice, EngineName } from '../api/auto-engine.ts'
import { PACKED } from '../lifecycle/auto-engine.ts'
import { dropOutdatedFailures, type Failure, type WantedTarget } from '../lifecycle/target.ts'

interface Exit {
  readonly engine: EngineName
  readonly reason: string
}

const isEngineFailure = ({ fallback }: Failure): boolean => fallback === 'packed-engine'

export class TargetRecord {
  #failures: readonly Failure[] = []
  #autoChoice: EngineChoice | undefined
  /** The target of a move that has the event EngineChanging, until a control plane has started. */
  #announcedEngine: EngineName | undefined
  /** The last exit of a control plane that the manager has not stopped, until it has an event. */
  #exit: Exit | undefined

  /** The failures for which a fallback serves. */
  get failures(): readonly Failure[] {
    return this.#failures
  }

  /** Why `spec.engine: auto` has not got a dedicated control plane. */
  get engineFailure(): Failure | undefined {
    return this.#failures.find(isEngineFailure)
  }

  /** Present while `spec.engine: auto` decides. During the wait for a pod, it differs from the running engine. */
  get autoChoice(): EngineChoice | undefined {
    return this.#autoChoice
  }

  /** @param choice undefined if `spec.engine: auto` does not decide */
  followAutoChoice(choice: EngineChoice | undefined): void {
    this.#autoChoice = choice
    if (choice === undefined) this.forgetEngineFailure()
  }

  rememberFailures(answered: readonly Failure[] = []): void {
    this.#failures = [...this.#failures, ...answered]
    if (answered.some(isEngineFailure)) this.#autoChoice = PACKED
  }

  /** @param now on the steady clock */
  forgetOutdatedFailures(wanted: WantedTarget, now: number): void {
    this.#failures = dropOutdatedFailures(wanted, this.#failures, now)
  }

  forgetEngineFailure(): void {
    this.#failures = this.#failures.filter((failure) => !isEngineFailure(failure))
  }

  announceMove(engine: EngineName): void {
    this.#announcedEngine = engine
  }

  /** Returns whether the start of this engine completes an announced move. */
  finishMove(engine: EngineName): boolean {
    const isAnnounced = this.#announcedEngine === engine
    this.#announcedEngine = undefined
    return isAnnounced
  }

  recordExit(exit: Exit): void {
    this.#exit = exit
  }

  takeExit(): Exit | undefined {
    const exit = this.#exit
    this.#exit = undefined
    return exit
  }
}
