/** Splits the body of a watch into events: JSON lines or protobuf frames. */

const NEWLINE = 0x0a
/** The maximum size of an event, which exceeds what any API server stores. */
const MAX_EVENT_BYTES = 64 * 1024 * 1024

/** A line may span many chunks, and a chunk may hold many lines. */
export class LineSplitter {
  #parts: Uint8Array[] = []
  #length = 0

  /**
   * Returns the non-empty lines that the chunk completes.
   *
   * @throws RangeError if a line is too long
   */
  push(chunk: Uint8Array): string[] {
    const out: string[] = []
    let from = 0
    for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, from)) {
      this.#keep(chunk.subarray(from, at))
      const line = this.end()
      if (line !== '') out.push(line)
      from = at + 1
    }
    if (from < chunk.length) this.#keep(chunk.subarray(from))
    return out
  }

  /** Returns and clears the text after the last newline. */
  end(): string {
    const [first] = this.#parts
    const whole = this.#parts.length === 1 ? first! : Buffer.concat(this.#parts, this.#length)
    this.#parts = []
    this.#length = 0
    return Buffer.from(whole.buffer, whole.byteOffset, whole.byteLength).toString('utf8')
  }

  #keep(part: Uint8Array): void {
    this.#length += part.length
    if (this.#length > MAX_EVENT_BYTES) throw new RangeError(`a watch event is longer than ${MAX_EVENT_BYTES} bytes`)
    this.#parts.push(part)
  }
}

/** The size of a frame's length prefix. */
const LENGTH_PREFIX_BYTES = 4

/** Splits a stream into length-prefixed frames. */
export class FrameSplitter {
  #parts: Buffer[] = []
  /** What the next frame, or its prefix, still lacks. Joining the parts for each chunk would take quadratic time. */
  #missingBytes = LENGTH_PREFIX_BYTES

  /** @throws RangeError when a frame is too long */
  push(chunk: Uint8Array): Buffer[] {
    this.#parts.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length))
    this.#missingBytes -= chunk.length
    if (this.#missingBytes > 0) return []
    const all = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts)
    const out: Buffer[] = []
    for (let at = 0; ;) {
      const length = all.length - at < LENGTH_PREFIX_BYTES ? 0 : all.readUInt32BE(at)
      if (length > MAX_EVENT_BYTES) throw new RangeError(`a watch event is longer than ${MAX_EVENT_BYTES} bytes`)
      const end = at + LENGTH_PREFIX_BYTES + length
      if (end > all.length) {
        this.#parts = at === all.length ? [] : [all.subarray(at)]
        this.#missingBytes = end - all.length
        return out
      }
      out.push(all.subarray(end - length, end))
      at = end
    }
  }
}
