/** Gathers the pieces of a large response into fixed-size chunks, which are reused after they are sent. */

/** Chunk size in bytes: the amount that one write passes to TLS. */
export const CHUNK = 64 * 1024
/** Maximum number of free chunks kept for later responses. */
const KEPT = 64

/** Pool of free chunks. Allocating 64 KiB per write would cause needless garbage collection and page zeroing. */
const free: Buffer[] = []

export interface Chunk {
  readonly bytes: Buffer
  /** Returns the chunk to the pool. Call it once the bytes are no longer read; omitting the call only costs memory. */
  readonly done?: () => void
}

const NONE: readonly Chunk[] = []

/** Parts of a piece, none larger than a chunk. */
export function* cut(piece: Buffer): Generator<Chunk> {
  for (let at = 0; at < piece.length; at += CHUNK) yield { bytes: piece.subarray(at, at + CHUNK) }
}

export class Chunks {
  #chunk: Buffer | undefined
  #size = 0

  /** Adds a piece and returns the chunks that are ready to send. A piece larger than a chunk is sliced, not copied. */
  add(piece: Buffer): readonly Chunk[] {
    const { length } = piece
    if (this.#size + length <= CHUNK) {
      this.#copy(piece)
      return NONE
    }
    const ready = this.rest()
    if (length > CHUNK) return [...ready, ...cut(piece)]
    this.#copy(piece)
    return ready
  }

  /** Returns the last, partly filled chunk, if any. */
  rest(): readonly Chunk[] {
    const chunk = this.#chunk
    if (chunk === undefined) return NONE
    const bytes = chunk.subarray(0, this.#size)
    this.#chunk = undefined
    this.#size = 0
    return [{ bytes, done: () => void (free.length < KEPT && free.push(chunk)) }]
  }

  #copy(piece: Buffer): void {
    const chunk = (this.#chunk ??= free.pop() ?? Buffer.allocUnsafeSlow(CHUNK))
    chunk.set(piece, this.#size)
    this.#size += piece.length
  }
}
