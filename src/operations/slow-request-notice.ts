/** A wire that prints a notice when the server is slow to respond, and another when it has responded. */
import type { Call, Wire } from '../client/transport.ts'

/** Milliseconds after which the notice is printed. */
const NOTICE_DELAY_MS = 3000

export class SlowRequestWire implements Wire {
  readonly #wire: Wire
  readonly #print: (line: string) => void
  readonly #delayMs: number
  /** One pair of notices covers all requests. */
  #lastNotice: 'none' | 'waiting' | 'responded' = 'none'

  constructor(wire: Wire, print: (line: string) => void, delayMs = NOTICE_DELAY_MS) {
    this.#wire = wire
    this.#print = print
    this.#delayMs = delayMs
  }

  get server(): string {
    return this.#wire.server
  }

  call(call: Call): Promise<string> {
    return this.#noticeIfSlow(this.#wire.call(call))
  }

  open(call: Call): Promise<AsyncIterable<Uint8Array>> {
    return this.#noticeIfSlow(this.#wire.open(call))
  }

  close(): Promise<void> {
    return this.#wire.close()
  }

  async #noticeIfSlow<T>(response: Promise<T>): Promise<T> {
    const timer = setTimeout(() => {
      if (this.#lastNotice !== 'none') return
      this.#lastNotice = 'waiting'
      this.#print(`waiting for ${this.server} to respond …`)
    }, this.#delayMs)
    try {
      const result = await response
      if (this.#lastNotice === 'waiting') {
        this.#lastNotice = 'responded'
        this.#print(`${this.server} has responded`)
      }
      return result
    } finally {
      clearTimeout(timer)
    }
  }
}
