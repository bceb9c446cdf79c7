/**
 * Spreads the reading of existing objects over several event-loop ticks. An informer whose cache holds encoded objects decodes
 * all of them for each new index and handler, which takes many seconds in all for a large cluster.
 */
import { setImmediate as nextTick } from 'node:timers/promises'

/** Reads the next few objects. Returns true if none is left, also when it is called again. */
export type ReplayStep = () => boolean

/** The waiting steps of the `Replays` that is collecting. */
let collected: ReplayStep[] | undefined

function runCollecting<T>(steps: ReplayStep[] | undefined, work: () => T): T {
  const before = collected
  collected = steps
  try {
    return work()
  } finally {
    collected = before
  }
}

/** Runs a replay to its end, unless the caller is inside `Replays.collect`. */
export function startReplay(step: ReplayStep): void {
  const steps = collected
  if (steps === undefined) while (!step());
  else if (steps.length > 0 || !runCollecting(undefined, step)) steps.push(step)
}

/** Replays run in the order of their start, so a handler can use the indexes that were added before it. */
export class Replays {
  readonly #steps: ReplayStep[] = []

  get isDone(): boolean {
    return this.#steps.length === 0
  }

  /**
   * Runs synchronous work that adds indexes and handlers. Until `isDone`, those handlers may have seen only some of the objects,
   * so nothing may act on the absence of an object in their state.
   */
  collect<T>(work: () => T): T {
    return runCollecting(this.#steps, work)
  }

  /** Calls `run` after the replays that have started so far, which may be at once. */
  afterAll(run: () => void): void {
    if (this.isDone) return run()
    this.#steps.push(() => {
      run()
      return true
    })
  }

  runStep(): void {
    if (this.#steps[0]?.() === true) this.#steps.shift()
  }

  /** Runs one step in each tick. @param mayContinue is called right before each step */
  async finish(mayContinue: () => boolean): Promise<void> {
    while (!this.isDone) {
      await nextTick()
      if (!mayContinue()) return
      this.runStep()
    }
  }
}
