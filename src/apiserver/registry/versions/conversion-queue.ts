/** Keeps watch events in order while a conversion webhook converts their objects. */
import type { ServedResource } from '../../contract.ts'
import { errors } from '../../../machinery/status.ts'
import type { Entry } from '../../../store/contract.ts'
import { waitForConversion } from './custom-views.ts'

/** Maximum events and bytes that may wait for a webhook. A watcher that falls further behind must restart. */
const MAX_WAITING = 10_000
const MAX_BYTES = 32 * 1024 * 1024

interface Waiting {
  readonly entries: readonly (Entry | undefined)[]
  deliver(): void
}

const sizeOf = (entries: readonly (Entry | undefined)[]): number =>
  entries.reduce((sum, entry) => sum + (entry?.bytes.length ?? 0), 0)

export class ConversionQueue {
  readonly #resource: ServedResource
  readonly #failed: (error: unknown) => void
  #waiting: Waiting[] = []
  #bytes = 0
  /** Keeps the views of the events that are being converted or delivered. Replacing it releases them. */
  #holder: object = {}
  #state: 'idle' | 'busy' | 'broken' = 'idle'

  /** `failed` is called once; nothing is delivered afterwards. */
  constructor(resource: ServedResource, failed: (error: unknown) => void) {
    this.#resource = resource
    this.#failed = failed
  }

  /** Calls `deliver` once `entries` are converted and all earlier events are delivered, synchronously if possible. */
  add(entries: readonly (Entry | undefined)[], deliver: () => void): void {
    if (this.#state === 'broken') return
    if (this.#state === 'idle') {
      const wait = waitForConversion(entries, this.#resource, this.#holder)
      if (wait === undefined) {
        deliver()
        this.#holder = {}
        return
      }
      this.#state = 'busy'
      void this.#run(wait, deliver)
      return
    }
    this.#bytes += sizeOf(entries)
    if (this.#waiting.length >= MAX_WAITING || this.#bytes > MAX_BYTES) {
      this.#break(errors.expired('too many events are waiting for the conversion webhook'))
      return
    }
    this.#waiting.push({ entries, deliver })
  }

  async #run(wait: Promise<void>, deliver: () => void): Promise<void> {
    try {
      await wait
      this.#deliver(deliver)
      while (this.#waiting.length > 0) {
        const batch = this.#waiting
        this.#waiting = []
        this.#bytes = 0
        this.#holder = {}
        const more = waitForConversion(
          batch.flatMap(({ entries }) => entries),
          this.#resource,
          this.#holder,
        )
        if (more !== undefined) await more
        for (const one of batch) this.#deliver(one.deliver)
      }
      if (this.#state === 'busy') this.#state = 'idle'
    } catch (error) {
      this.#break(error)
    } finally {
      this.#holder = {}
    }
  }

  #deliver(deliver: () => void): void {
    if (this.#state !== 'broken') deliver()
  }

  #break(error: unknown): void {
    if (this.#state === 'broken') return
    this.#state = 'broken'
    this.#waiting = []
    this.#failed(error)
  }
}
