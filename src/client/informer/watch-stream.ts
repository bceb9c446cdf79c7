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
  #rest: Buffer = Buffer.alloc(0)

  /** @throws RangeError when a frame is too long */
  push(chunk: Uint8Array): Buffer[] {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
    const all = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes])
    const out: Buffer[] = []
    let at = 0
    while (all.length - at >= LENGTH_PREFIX_BYTES) {
      const length = all.readUInt32BE(at)
      if (length > MAX_EVENT_BYTES) throw new RangeError(`a watch event is longer than ${MAX_EVENT_BYTES} bytes`)
      if (all.length - at < LENGTH_PREFIX_BYTES + length) break
      at += LENGTH_PREFIX_BYTES + length
      out.push(all.subarray(at - length, at))
    }
    this.#rest = all.subarray(at)
    return out
  }
}
