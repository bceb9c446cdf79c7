/** A wire that prints a notice when the server is slow to respond. */
import type { Call, Wire } from '../client/transport.ts'

/** Milliseconds after which the notice is printed. */
const LONG = 3000

export class ToldWire implements Wire {
  readonly #wire: Wire
  readonly #say: (line: string) => void
  readonly #long: number
  #told = false

  constructor(wire: Wire, say: (line: string) => void, long = LONG) {
    this.#wire = wire
    this.#say = say
    this.#long = long
  }

  get server(): string {
    return this.#wire.server
  }

  call(call: Call): Promise<string> {
    return this.#tell(this.#wire.call(call))
  }

  open(call: Call): Promise<AsyncIterable<Uint8Array>> {
    return this.#tell(this.#wire.open(call))
  }

  close(): Promise<void> {
    return this.#wire.close()
  }

  async #tell<T>(answer: Promise<T>): Promise<T> {
    const timer = setTimeout(() => {
      // One notice covers all requests.
      if (!this.#told) this.#say(`waiting for ${this.server} to respond …`)
      this.#told = true
    }, this.#long)
    try {
      return await answer
    } finally {
      clearTimeout(timer)
    }
  }
}
