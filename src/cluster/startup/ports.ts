/**
 * Chooses the port of a cluster that has none configured. The cluster reuses its previous port, which its clients know.
 * That port must not be an ephemeral one, or any outgoing connection could take it while the cluster is down.
 */

export interface PortRange {
  readonly first: number
  readonly last: number
}

/** Below the node ports and Linux's ephemeral ports, and above them. A manager uses the second range once the first is full. */
export const API_PORT_RANGES = [
  { first: 20_000, last: 29_999 },
  { first: 63_000, last: 65_535 },
] as const satisfies readonly PortRange[]

const MAX_ATTEMPTS = 10

export const countPorts = (...ranges: readonly PortRange[]): number =>
  ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0)

export const hasPort = (ranges: readonly PortRange[], port: number): boolean =>
  ranges.some(({ first, last }) => port >= first && port <= last)

/**
 * Yields each port of a range once. The start and the step are random, so that two processes rarely try the same ports.
 *
 * @param random returns a number in [0, 1)
 */
export function* shufflePorts(range: PortRange, random: () => number): Generator<number, void> {
  const count = countPorts(range)
  const start = Math.floor(random() * count)
  let step = Math.floor(random() * count)
  while (findCommonDivisor(step, count) !== 1) step++
  for (let i = 0; i < count; i++) yield range.first + ((start + i * step) % count)
}

const findCommonDivisor = (a: number, b: number): number => (b === 0 ? a : findCommonDivisor(b, a % b))

/**
 * Yields the ports to try before falling back to an ephemeral one.
 *
 * @param before the previous port, or 0 for a new cluster
 */
export function* candidatePorts(before: number, random: () => number): Generator<number, void> {
  if (before !== 0) yield before
  yield* shufflePorts(API_PORT_RANGES[0], random).take(MAX_ATTEMPTS)
}
