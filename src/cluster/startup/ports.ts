/**
 * Chooses the port of a cluster that has none configured. The cluster reuses its previous port, which its clients know.
 * That port must not be an ephemeral one, or any outgoing connection could take it while the cluster is down.
 */

/** Below the ephemeral ports and the node ports. */
const [FIRST, COUNT] = [20_000, 10_000]
const MAX_ATTEMPTS = 10

/**
 * Yields the ports to try before falling back to an ephemeral one.
 *
 * @param before the previous port, or 0 for a new cluster
 * @param random returns a number in [0, 1)
 */
export function* candidatePorts(
  before: number,
  random: () => number,
  attempts = MAX_ATTEMPTS,
): Generator<number, void> {
  if (before !== 0) yield before
  for (let i = 0; i < attempts; i++) yield FIRST + Math.floor(random() * COUNT)
}

export const isCandidatePort = (port: number): boolean => port >= FIRST && port < FIRST + COUNT
