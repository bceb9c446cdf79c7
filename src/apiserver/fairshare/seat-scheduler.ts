/**
 * Deficit round robin over tenants: decides which requests run, wait or are rejected. Pure. Seats are the unit of load,
 * and a running request holds `cost` of them. A single tenant may use all seats. When several tenants wait, each round
 * gives each the same number of seats, regardless of the cost and number of its requests. A few seats are reserved for
 * each tenant, so that long requests of other tenants cannot starve it.
 */

export interface SeatSchedulerOptions {
  /** Seats in use at a time. */
  readonly seats: number
  /** Requests that one tenant may have waiting. */
  readonly queue: number
  /** Requests of all tenants that may wait. */
  readonly total: number
  /** Seats that a tenant is given each round. */
  readonly quantum: number
  /** Seats reserved for each tenant. @default 0 */
  readonly reserve?: number
}

interface Waiting<T> {
  readonly item: T
  readonly cost: number
}

interface Tenant<T> {
  readonly id: string
  readonly queue: Waiting<T>[]
  /** The index of the queue's head. Earlier entries have left the queue. */
  head: number
  deficit: number
  /** Whether the tenant has received its quantum in the current round. */
  served: boolean
}

export class SeatScheduler<T> {
  readonly #options: SeatSchedulerOptions
  /** Only tenants with queued requests. */
  readonly #tenants = new Map<string, Tenant<T>>()
  /** The same tenants in round-robin order. */
  #ring: Tenant<T>[] = []
  /** Seats in use by tenant, of those that have some. */
  readonly #held = new Map<string, number>()
  /** Tenants whose first request may have come to fit their reserved seats since the last dispatch. */
  readonly #freed = new Set<string>()
  #sequence = 0
  #used = 0
  #waiting = 0

  constructor(options: SeatSchedulerOptions) {
    this.#options = options
  }

  /** Seats in use. */
  get used(): number {
    return this.#used
  }

  /** Requests that wait. */
  get waiting(): number {
    return this.#waiting
  }

  /** The seats that a request of this cost takes, capped at the total. */
  seatsOf(cost: number): number {
    return Math.max(1, Math.min(cost, this.#options.seats))
  }

  /** Takes seats immediately if enough are free and no request waits for them, or from the tenant's reserved seats. */
  enter(id: string, seats: number): boolean {
    const free = this.#waiting === 0 && this.#used + seats <= this.#options.seats
    if (!free && (this.#tenants.has(id) || !this.#isReserved(id, seats))) return false
    this.#hold(id, seats)
    return true
  }

  #isReserved(id: string, seats: number): boolean {
    return (this.#held.get(id) ?? 0) + seats <= (this.#options.reserve ?? 0)
  }

  #hold(id: string, seats: number): void {
    this.#used += seats
    this.#held.set(id, (this.#held.get(id) ?? 0) + seats)
  }

  /** Queues a request for {@link next}. Returns false if the queue is full. */
  queue(id: string, cost: number, item: T): boolean {
    const seats = this.seatsOf(cost)
    const tenant = this.#tenants.get(id)
    const mine = tenant === undefined ? 0 : tenant.queue.length - tenant.head
    if (mine >= this.#options.queue || this.#waiting >= this.#options.total) return false
    this.#waiting++
    const waiting = { item, cost: seats }
    if (tenant === undefined) this.#join({ id, queue: [waiting], head: 0, deficit: 0, served: false })
    else tenant.queue.push(waiting)
    return true
  }

  /** Releases seats. */
  release(id: string, seats: number): void {
    this.#used -= seats
    const left = this.#held.get(id)! - seats
    if (left > 0) this.#held.set(id, left)
    else this.#held.delete(id)
    if (this.#tenants.has(id)) this.#freed.add(id)
  }

  /** The next request that fits, with its seats taken; undefined while none does. */
  next(): { id: string; item: T; seats: number } | undefined {
    for (const id of this.#freed) {
      const tenant = this.#tenants.get(id)
      const head = tenant?.queue[tenant.head]
      if (head !== undefined && this.#isReserved(id, head.cost)) return this.#start(tenant!, head)
      this.#freed.delete(id)
    }
    while (this.#ring.length > 0) {
      const tenant = this.#ring[this.#sequence]!
      if (!tenant.served) {
        tenant.served = true
        tenant.deficit += this.#options.quantum
      }
      const head = tenant.queue[tenant.head]!
      if (head.cost > tenant.deficit) {
        this.#pass(tenant)
        continue
      }
      // The current tenant keeps its position until enough seats are free, so that large requests do not starve.
      if (this.#used + head.cost > this.#options.seats) return undefined
      tenant.deficit -= head.cost
      return this.#start(tenant, head)
    }
    return undefined
  }

  #start(tenant: Tenant<T>, { item, cost }: Waiting<T>): { id: string; item: T; seats: number } {
    this.#hold(tenant.id, cost)
    this.#take(tenant)
    return { id: tenant.id, item, seats: cost }
  }

  /** Removes a queued request. Returns whether it was queued. */
  withdraw(id: string, item: T): boolean {
    const tenant = this.#tenants.get(id)
    const at = tenant?.queue.findIndex((waiting, i) => i >= tenant.head && waiting.item === item) ?? -1
    if (tenant === undefined || at < 0) return false
    tenant.queue.splice(at, 1)
    this.#waiting--
    if (tenant.queue.length === tenant.head) this.#leave(tenant)
    // The next request may fit where this one did not.
    else this.#freed.add(id)
    return true
  }

  /** The longest waiting request of each tenant that has one. */
  *heads(): Generator<{ id: string; item: T }> {
    for (const tenant of this.#ring) yield { id: tenant.id, item: tenant.queue[tenant.head]!.item }
  }

  #join(tenant: Tenant<T>): void {
    this.#tenants.set(tenant.id, tenant)
    // Insert last in the round, which is just before the current tenant.
    this.#ring.splice(this.#sequence, 0, tenant)
    if (this.#ring.length > 1) this.#sequence++
  }

  #leave(tenant: Tenant<T>): void {
    this.#tenants.delete(tenant.id)
    const at = this.#ring.indexOf(tenant)
    this.#ring.splice(at, 1)
    if (at < this.#sequence) this.#sequence--
    if (this.#sequence >= this.#ring.length) this.#sequence = 0
  }

  #pass(tenant: Tenant<T>): void {
    tenant.served = false
    this.#sequence = (this.#sequence + 1) % this.#ring.length
  }

  #take(tenant: Tenant<T>): void {
    this.#waiting--
    tenant.head++
    if (tenant.head === tenant.queue.length) {
      this.#leave(tenant)
      return
    }
    // Compact the queue occasionally rather than on every removal.
    if (tenant.head < 64 || tenant.head * 2 < tenant.queue.length) return
    tenant.queue.splice(0, tenant.head)
    tenant.head = 0
  }
}
