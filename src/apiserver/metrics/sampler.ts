/**
 * Samples timings. Reading the clock costs more than many of the timed operations, so one in sixteen is measured and
 * the others repeat the last measurement ({@link Distribution.repeat}).
 */
export class Sampler {
  #count = 0

  /** Whether to measure this run, which is true for every sixteenth. */
  isDue(): boolean {
    return (++this.#count & 15) === 0
  }
}
