/**
 * Assigns each virtual cluster's DNS server a port from fixed ranges.
 *
 * The EndpointSlices on the host are the record of assignments, because they decide where queries go. A port that another
 * cluster's slice names is never assigned, even if that cluster is paused, has not started yet, or got the port from a version
 * that chose ports at random.
 */
import { hash } from 'node:crypto'
import { countPorts, hasPort, type PortRange } from '../../cluster/startup/ports.ts'

/** Outside the ports of API servers, the node ports and Linux's ephemeral ports. The second range is used once the first is full. */
export const DEFAULT_DNS_PORT_RANGES: readonly PortRange[] = [
  { first: 11_000, last: 19_999 },
  { first: 61_000, last: 62_999 },
]

/** The manager runs without the capability to bind lower ports. */
const LOWEST_PORT = 1024
const HIGHEST_PORT = 65_535

export const formatPortRanges = (ranges: readonly PortRange[]): string =>
  ranges.map(({ first, last }) => `${first}-${last}`).join(' and ')

/** Parses `11000-19999`. Returns undefined unless the text is an ascending range of unprivileged ports. */
export function parsePortRange(text: string): PortRange | undefined {
  const match = /^(\d{1,5})-(\d{1,5})$/.exec(text)
  if (match === null) return undefined
  const [first, last] = [Number(match[1]), Number(match[2])]
  return first >= LOWEST_PORT && first <= last && last <= HIGHEST_PORT ? { first, last } : undefined
}

/** The DNS EndpointSlices on the host. A cluster is identified by the `namespace/name` of its VirtualCluster. */
export interface PublishedPorts {
  portOf(cluster: string): number | undefined
  clustersAt(port: number): readonly string[]
  /** Resolves with false if another replica has given the port away. @default there are no other replicas */
  readonly claim?: ((cluster: string, port: number) => Promise<boolean>) | undefined
}

export class DnsPortsExhaustedError extends Error {}

/** Windows reports its reserved ranges as EACCES. */
const IN_USE_CODES: ReadonlySet<string | undefined> = new Set(['EADDRINUSE', 'EACCES'])

export class DnsPorts {
  readonly #ranges: readonly PortRange[]
  readonly #published: PublishedPorts
  /** Ports that this process has bound or is binding; their slices may not exist yet. */
  readonly #bound = new Set<number>()
  /** Oldest first. Nodes may still forward queries to these ports, so they are reused last. */
  readonly #released = new Set<number>()

  constructor(ranges: readonly PortRange[], published: PublishedPorts) {
    this.#ranges = ranges
    this.#published = published
  }

  /**
   * Calls `listen` with candidate ports until one is free, and returns that port.
   * @throws DnsPortsExhaustedError
   */
  async bind(cluster: string, listen: (port: number) => Promise<unknown>): Promise<number> {
    for (const port of this.#listCandidates(cluster)) {
      if (this.#bound.has(port) || this.#published.clustersAt(port).some((other) => other !== cluster)) continue
      this.#bound.add(port)
      try {
        if ((await this.#published.claim?.(cluster, port)) === false) {
          this.#bound.delete(port)
          continue
        }
        await listen(port)
        this.#released.delete(port)
        return port
      } catch (error) {
        this.#bound.delete(port)
        if (!IN_USE_CODES.has((error as NodeJS.ErrnoException).code)) throw error
      }
    }
    throw new DnsPortsExhaustedError(
      `the DNS server of virtual cluster ${cluster} cannot start: all ports of ${formatPortRanges(this.#ranges)} are in use; ` +
        'the host administrator must widen --dns-port-range of the manager (install option dnsPortRange)',
    )
  }

  release(port: number): void {
    this.#bound.delete(port)
    this.#released.add(port)
  }

  *#listCandidates(cluster: string): Generator<number, void> {
    const previous = this.#published.portOf(cluster)
    if (previous !== undefined && hasPort(this.#ranges, previous)) yield previous
    // Starting at a hash of the name gives a cluster whose slice was deleted its old port in most cases.
    const start = hash('sha256', cluster, 'buffer').readUInt32BE(0)
    for (const range of this.#ranges) {
      const count = countPorts(range)
      for (let offset = 0; offset < count; offset++) {
        const port = range.first + ((start + offset) % count)
        if (!this.#released.has(port)) yield port
      }
    }
    yield* Array.from(this.#released)
  }
}
