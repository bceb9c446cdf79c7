/**
 * Bounds the large request bodies that a process works on at a time. A write holds several copies of its body until it is
 * committed, and the seats of the fair share alone would admit hundreds of megabytes.
 *
 * Each cluster may always work on one body, so no tenant waits for another. A body waits after it has been read: unread
 * bodies would use up the flow-control window that the other requests of an HTTP/2 connection need.
 */
import { errors } from '../../machinery/status.ts'
import { memoryPressure, type MemoryPressure } from '../../store/pressure.ts'

/** Bodies that all clusters together work on, beyond the first of each. */
const SHARED_BYTES = 8 << 20
/** While memory is short, a cluster that holds more than this in bodies gets 429 for the next one. */
const MAX_HELD_BYTES = 32 << 20

interface Tenant {
  /** Number of bodies being processed. */
  active: number
  /** Bytes of the active and the waiting bodies. */
  heldBytes: number
  readonly waiting: { readonly bytes: number; start(): void }[]
}

export class LargeBodies {
  readonly #pressure: Pick<MemoryPressure, 'isHigh' | 'allocated'>
  /** Only clusters that hold a body. */
  readonly #tenants = new Map<string, Tenant>()
  #activeBytes = 0

  constructor(pressure: Pick<MemoryPressure, 'isHigh' | 'allocated'>) {
    this.#pressure = pressure
  }

  /**
   * Resolves when the body may be decoded, with the function to call once when its request completes.
   * @throws StatusError 429
   */
  async admit(cluster: string, bytes: number): Promise<() => void> {
    this.#pressure.allocated(bytes)
    const tenant = this.#tenants.get(cluster) ?? { active: 0, heldBytes: 0, waiting: [] }
    if (tenant.heldBytes > MAX_HELD_BYTES && this.#pressure.isHigh)
      throw errors.tooManyRequests(
        'the server is short of memory and this cluster has many large requests in flight; send fewer at a time',
        1,
      )
    this.#tenants.set(cluster, tenant)
    tenant.heldBytes += bytes
    await new Promise<void>((start) => {
      tenant.waiting.push({ bytes, start })
      this.#startWaiting(tenant)
    })
    return () => {
      tenant.active--
      tenant.heldBytes -= bytes
      this.#activeBytes -= bytes
      this.#startWaiting(tenant)
      if (tenant.active === 0) this.#tenants.delete(cluster)
    }
  }

  /** A cluster with waiting bodies always has an active one, whose end comes back here. */
  #startWaiting(tenant: Tenant): void {
    for (let next; (next = tenant.waiting[0]) !== undefined;) {
      if (tenant.active > 0 && (this.#activeBytes + next.bytes > SHARED_BYTES || this.#pressure.isHigh)) return
      tenant.waiting.shift()
      tenant.active++
      this.#activeBytes += next.bytes
      next.start()
    }
  }
}

export const largeBodies: LargeBodies = new LargeBodies(memoryPressure)
