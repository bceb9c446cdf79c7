/**
 * Returns a clock with sub-millisecond resolution, so that events within one millisecond are ordered. It follows jumps
 * of the wall clock, such as after a suspend or a clock adjustment.
 * @param now returns whole milliseconds since the epoch
 * @param steady returns fractional milliseconds of a monotonic clock
 */
export function createHighResolutionClock(
  now: () => number,
  steady: () => number = () => performance.now(),
): () => number {
  let origin = Number.NaN
  return () => {
    const [whole, passed] = [Math.floor(now()), steady()]
    const fine = origin + passed
    if (fine >= whole && fine < whole + 1) return fine
    origin = whole - passed
    return whole
  }
}
