/**
 * Bounds the memory that the connections and long-running requests of all clusters hold in one process. Pure.
 *
 * Each cluster has a guaranteed amount and takes more from a shared pool. A cluster may hold only a multiple of what is
 * left in the pool, so a cluster that takes all it can leaves room for the next one.
 */

/** The estimated memory of an idle TLS connection. Most of it is outside the JavaScript heap. */
export const CONNECTION_BYTES = 64 << 10
/** The estimated memory of an idle watch, without its request headers. */
export const LONG_RUNNING_BYTES = 12 << 10
/** A cluster holds this much without the pool, until all clusters together hold twice the size of the pool. */
export const GUARANTEED_BYTES = 4 << 20
/** Every cluster may hold this much, whatever the others hold. */
export const MIN_GUARANTEED_BYTES = 1 << 20
/** A cluster may take this multiple of the pool's free memory: four fifths of an empty pool. */
const MAX_MULTIPLE_OF_FREE = 4

const beyondGuarantee = (bytes: number): number => Math.max(0, bytes - GUARANTEED_BYTES)

export class ClientMemory {
  readonly #readPoolBytes: () => number
  /** Only clusters that hold memory. */
  readonly #heldBytes = new Map<string, number>()
  #pooledBytes = 0
  #totalBytes = 0

  constructor(readPoolBytes: () => number) {
    this.#readPoolBytes = readPoolBytes
  }

  /** Counts `bytes` for a cluster and returns true, or returns false if the cluster must not hold them. */
  take(cluster: string, bytes: number): boolean {
    const heldBytes = this.#heldBytes.get(cluster) ?? 0
    const wantedBytes = beyondGuarantee(heldBytes + bytes)
    const pooledBytes = this.#pooledBytes + wantedBytes - beyondGuarantee(heldBytes)
    if (heldBytes + bytes > MIN_GUARANTEED_BYTES) {
      const poolBytes = this.#readPoolBytes()
      if (this.#totalBytes + bytes > 2 * poolBytes) return false
      if (wantedBytes > 0 && wantedBytes > MAX_MULTIPLE_OF_FREE * (poolBytes - pooledBytes)) return false
    }
    this.#totalBytes += bytes
    this.#pooledBytes = pooledBytes
    this.#heldBytes.set(cluster, heldBytes + bytes)
    return true
  }

  release(cluster: string, bytes: number): void {
    const heldBytes = this.#heldBytes.get(cluster)!
    this.#pooledBytes -= beyondGuarantee(heldBytes) - beyondGuarantee(heldBytes - bytes)
    this.#totalBytes -= bytes
    if (heldBytes === bytes) this.#heldBytes.delete(cluster)
    else this.#heldBytes.set(cluster, heldBytes - bytes)
  }
}
