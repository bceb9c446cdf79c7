/**
 * The port of a cluster that asks for none. It comes back to the one that it had, by which its clients know it. So that is none
 * of those that systems give to connections: any program may get one of them while the cluster is away.
 */

/** Below these, and below node ports. */
const [FIRST, COUNT] = [20_000, 10_000]
const TRIES = 10

/**
 * Those to be tried in turn, before any that the system gives.
 *
 * @param before the one that it had; 0: it is new
 * @param random a number in [0, 1)
 */
export function* portsFor(before: number, random: () => number): Generator<number, void> {
  if (before !== 0) yield before
  for (let i = 0; i < TRIES; i++) yield FIRST + Math.floor(random() * COUNT)
}
