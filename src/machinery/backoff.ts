/** Returns the delay of an exponential back-off, which doubles with each of the earlier `retries`. */
export function computeBackoffMs(retries: number, firstMs: number, maxMs = Infinity): number {
  // The exponent is bounded, because zero times Infinity is NaN.
  return Math.min(firstMs * 2 ** Math.min(retries, 40), maxMs)
}
