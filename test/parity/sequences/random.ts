/** The choices of a scenario. Both servers get the same choices from the same key. */
import { createSequence } from '../../support/seed.ts'
import { hash } from '../case.ts'

export class Random {
  /** Returns a whole number from 0 to below `end`. */
  readonly below: (end: number) => number

  constructor(key: string) {
    this.below = createSequence(hash(key))
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!
  }

  isOneIn(count: number): boolean {
    return this.below(count) === 0
  }

  shuffle<T>(items: readonly T[]): T[] {
    const left = [...items]
    return items.map(() => left.splice(this.below(left.length), 1)[0]!)
  }
}
