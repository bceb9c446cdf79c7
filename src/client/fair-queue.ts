/** The fair work queue: deficit round robin over flows, with one heap and one timer for all delayed keys. */
import { computeBackoffMs } from '../machinery/backoff.ts'
import { systemClock, type Clock } from './clock.ts'
import type { FairQueue, Taken } from './queue.ts'
import { DeficitRoundRobin, type RoundsFlow, type RoundsKey } from './round-robin.ts'

export interface FairQueueOptions {
  /** @default the system clock */
  readonly clock?: Clock
  /** Milliseconds before the first retry of a key. @default 5 */
  readonly baseDelay?: number
  /** The maximum back-off of a key in milliseconds. The retry budget can delay it further. @default 30000 */
  readonly maxDelay?: number
  /** The retries per second of one flow. Further retries are delayed. @default 50 */
  readonly retryRate?: number
  /** The number of retries of a flow that are allowed before the rate applies. @default 100 */
  readonly retryBurst?: number
  /** The number of keys of one flow that are processed concurrently. @default no limit */
  readonly flowConcurrency?: number
}

interface Key<K> extends RoundsKey<Key<K>> {
  readonly flow: Flow<K>
  readonly name: string
  item: K
  state: 'idle' | 'delayed' | 'waiting'
  /** Whether the key was queued with low priority, by `addOld`. */
  old: boolean
  isFirst: boolean
  working: boolean
  failures: number
  /** When the key became or becomes due. */
  due: number
  /** The key's index in the heap, or -1. */
  heapIndex: number
  /** Tie-breaker among equal due times. */
  order: number
}

interface Flow<K> extends RoundsFlow<Key<K>> {
  readonly keys: Map<string, Key<K>>
  /** The number of waiting and delayed keys. */
  pending: number
  /** The number of waiting keys. */
  due: number
  tokens: number
  refilled: number
}

interface Waiter<K> {
  deliver(taken: Taken<K> | undefined): void
}

/** Weights are clamped to this interval. The lower bound keeps `take` O(1). */
const MIN_WEIGHT = 0.1
const MAX_WEIGHT = 1000
/** While both kinds are waiting, one in this many keys that are handed out is an old one. */
const OLD_KEY_INTERVAL = 8
/** The longest delay that `setTimeout` accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1

/** Creates a fair queue. `queue.ts` lists its guarantees. */
export function createFairQueue<K>(options: FairQueueOptions = {}): FairQueue<K> {
  return new DeficitQueue(options)
}

class DeficitQueue<K> implements FairQueue<K> {
  readonly #clock: Clock
  readonly #now: () => number
  readonly #baseDelay: number
  readonly #maxDelay: number
  readonly #retryRate: number
  readonly #retryBurst: number
  readonly #flows = new Map<string, Flow<K>>()
  readonly #weights = new Map<string, number>()
  readonly #new: DeficitRoundRobin<Key<K>>
  readonly #old: DeficitRoundRobin<Key<K>>
  /** The number of keys that were handed out. */
  #handed = 0
  readonly #heap: Key<K>[] = []
  /** The promises of `settled`, by flow. */
  readonly #settling = new Map<string, PromiseWithResolvers<void>>()
  #waiters = new Set<Waiter<K>>()
  #cancelTimer: (() => void) | undefined
  #timerDue = Infinity
  #order = 0
  #waiting = 0
  #closed = false

  constructor(options: FairQueueOptions) {
    this.#clock = options.clock ?? systemClock
    this.#now = () => this.#clock.steady()
    this.#baseDelay = options.baseDelay ?? 5
    this.#maxDelay = options.maxDelay ?? 30_000
    this.#retryRate = options.retryRate ?? 50
    this.#retryBurst = options.retryBurst ?? 100
    const maxConcurrency = options.flowConcurrency ?? Infinity
    const weightOf = (flow: string): number => this.#weights.get(flow) ?? 1
    this.#new = new DeficitRoundRobin(0, maxConcurrency, weightOf)
    // Old keys get half of a flow's concurrency, which leaves capacity for new ones.
    this.#old = new DeficitRoundRobin(1, Math.max(1, Math.floor(maxConcurrency / 2)), weightOf)
  }

  add(flow: string, name: string, item: K, isFirst = false): void {
    if (this.#closed) return
    const key = this.#key(flow, name, item)
    if (key.state === 'waiting') return this.#promote(key)
    if (key.state === 'delayed') this.#removeDelayed(key)
    this.#wait(key, false, isFirst)
    this.#serve()
  }

  addFirst(flow: string, name: string, item: K): void {
    this.add(flow, name, item, true)
  }

  addOld(flow: string, name: string, item: K): void {
    if (this.#closed) return
    const key = this.#key(flow, name, item)
    if (key.state === 'waiting') return
    if (key.state === 'delayed') this.#removeDelayed(key)
    this.#wait(key, true)
    this.#serve()
  }

  addAfter(flow: string, name: string, item: K, delay: number): void {
    if (delay <= 0) return this.add(flow, name, item)
    if (this.#closed) return
    const key = this.#key(flow, name, item)
    const due = this.#now() + delay
    if (key.state === 'waiting' || (key.state === 'delayed' && key.due <= due)) return
    if (key.state === 'delayed') this.#removeDelayed(key)
    enter(key, 'delayed')
    key.due = due
    key.order = this.#order++
    this.#push(key)
    this.#arm()
  }

  retry(flow: string, name: string, item: K): number {
    if (this.#closed) return 0
    const key = this.#key(flow, name, item)
    const backOff = computeBackoffMs(key.failures, this.#baseDelay, this.#maxDelay)
    key.failures++
    this.addAfter(flow, name, item, Math.max(backOff, this.#reserve(key.flow)))
    return key.failures
  }

  forget(flow: string, name: string): void {
    const key = this.#flows.get(flow)?.keys.get(name)
    if (key === undefined) return
    key.failures = 0
    this.#prune(key)
  }

  take(signal?: AbortSignal): Promise<Taken<K> | undefined> {
    if (this.#closed || signal?.aborted === true) return Promise.resolve(undefined)
    const taken = this.#next()
    if (taken !== undefined) return Promise.resolve(taken)
    return new Promise((resolve) => {
      const abort = (): void => waiter.deliver(undefined)
      const waiter: Waiter<K> = {
        deliver: (given) => {
          this.#waiters.delete(waiter)
          signal?.removeEventListener('abort', abort)
          resolve(given)
        },
      }
      this.#waiters.add(waiter)
      signal?.addEventListener('abort', abort, { once: true })
    })
  }

  setWeight(flow: string, weight: number): void {
    if (!(weight > 0)) throw new RangeError(`the weight of a flow must be above 0, not ${weight}`)
    this.#weights.set(flow, Math.min(Math.max(weight, MIN_WEIGHT), MAX_WEIGHT))
  }

  removeFlow(name: string): void {
    this.#weights.delete(name)
    const flow = this.#flows.get(name)
    if (flow === undefined) return
    for (const key of flow.keys.values()) {
      if (key.state === 'delayed') this.#removeDelayed(key)
      if (key.state === 'waiting') this.#waiting--
      if (key.rank !== undefined) this.#roundsOf(key).leave(key)
      enter(key, 'idle')
      key.failures = 0
      if (!key.working) flow.keys.delete(key.name)
    }
    // Active keys are kept, so that the same key in a new flow with this name waits for them.
    this.#arm()
    if (flow.keys.size === 0) this.#flows.delete(name)
    this.#settle(name)
  }

  settled(name: string): Promise<void> {
    if (this.#isSettled(name)) return Promise.resolve()
    let settling = this.#settling.get(name)
    if (settling === undefined) this.#settling.set(name, (settling = Promise.withResolvers()))
    return settling.promise
  }

  getDelayMs(name: string, counts?: (item: K) => boolean): number {
    if (!this.#isSettled(name)) return 0
    let due = Infinity
    for (const key of this.#flows.get(name)?.keys.values() ?? [])
      if (key.state === 'delayed' && counts?.(key.item) !== false) due = Math.min(due, key.due)
    return Math.max(0, due - this.#now())
  }

  length(name?: string): number {
    if (name === undefined) return this.#waiting + this.#heap.length
    return this.#flows.get(name)?.pending ?? 0
  }

  countDue(name?: string): number {
    if (name === undefined) return this.#waiting
    return this.#flows.get(name)?.due ?? 0
  }

  close(): void {
    this.#closed = true
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
    this.#flows.clear()
    this.#new.clear()
    this.#old.clear()
    this.#heap.length = 0
    this.#waiting = 0
    for (const waiter of this.#waiters) waiter.deliver(undefined)
    for (const name of this.#settling.keys()) this.#settle(name)
  }

  #key(flowName: string, name: string, item: K): Key<K> {
    let flow = this.#flows.get(flowName)
    if (flow === undefined) {
      flow = {
        name: flowName,
        keys: new Map(),
        pending: 0,
        due: 0,
        lines: [],
        working: 0,
        tokens: this.#retryBurst,
        refilled: this.#now(),
      }
      this.#flows.set(flowName, flow)
    }
    let key = flow.keys.get(name)
    if (key === undefined) {
      key = {
        flow,
        name,
        item,
        state: 'idle',
        old: false,
        isFirst: false,
        rank: undefined,
        working: false,
        failures: 0,
        due: 0,
        heapIndex: -1,
        order: 0,
      }
      flow.keys.set(name, key)
    } else {
      key.item = item
    }
    return key
  }

  #roundsOf(key: Key<K>): DeficitRoundRobin<Key<K>> {
    return key.old ? this.#old : this.#new
  }

  /** Makes a key due now. If a worker has it, it is not handed out before `done`. */
  #wait(key: Key<K>, old: boolean, isFirst = false): void {
    enter(key, 'waiting')
    key.old = old
    key.isFirst = isFirst
    key.due = this.#now()
    this.#waiting++
    if (!key.working) this.#roundsOf(key).enter(key)
  }

  /** Promotes an old key to normal priority. */
  #promote(key: Key<K>): void {
    if (!key.old) return
    if (key.rank !== undefined) this.#old.leave(key)
    key.old = false
    key.due = this.#now()
    if (!key.working) this.#new.enter(key)
  }

  #serve(): void {
    for (const waiter of this.#waiters) {
      const taken = this.#next()
      if (taken === undefined) return
      waiter.deliver(taken)
    }
  }

  #next(): Taken<K> | undefined {
    const [first, second] =
      this.#handed % OLD_KEY_INTERVAL === OLD_KEY_INTERVAL - 1 ? [this.#old, this.#new] : [this.#new, this.#old]
    const key = first.next() ?? second.next()
    if (key === undefined) return undefined
    this.#handed++
    return this.#handOut(key)
  }

  #handOut(key: Key<K>): Taken<K> {
    enter(key, 'idle')
    key.working = true
    this.#waiting--
    let open = true
    return {
      flow: key.flow.name,
      key: key.name,
      item: key.item,
      old: key.old,
      waited: Math.max(0, this.#now() - key.due),
      done: () => {
        if (!open) return
        open = false
        this.#finish(key)
      },
    }
  }

  #finish(key: Key<K>): void {
    key.working = false
    key.flow.working--
    if (this.#closed) return
    if (key.state === 'waiting') this.#roundsOf(key).enter(key)
    this.#new.activate(key.flow)
    this.#old.activate(key.flow)
    this.#prune(key)
    this.#settle(key.flow.name)
    this.#serve()
  }

  #isSettled(name: string): boolean {
    const flow = this.#flows.get(name)
    return flow === undefined || (flow.working === 0 && !this.#new.has(flow) && !this.#old.has(flow))
  }

  #settle(name: string): void {
    const settling = this.#settling.size === 0 ? undefined : this.#settling.get(name)
    if (settling === undefined || !this.#isSettled(name)) return
    this.#settling.delete(name)
    settling.resolve()
  }

  /** Deletes an idle key without failures, and its flow if that becomes empty. */
  #prune(key: Key<K>): void {
    if (key.state !== 'idle' || key.working || key.failures > 0) return
    key.flow.keys.delete(key.name)
    if (key.flow.keys.size === 0 && this.#flows.get(key.flow.name) === key.flow) this.#flows.delete(key.flow.name)
  }

  /** Takes a token from the flow's retry budget, and returns the milliseconds until that token is available. */
  #reserve(flow: Flow<K>): number {
    const now = this.#now()
    flow.tokens = Math.min(this.#retryBurst, flow.tokens + ((now - flow.refilled) / 1000) * this.#retryRate)
    flow.refilled = now
    flow.tokens--
    return flow.tokens >= 0 ? 0 : (-flow.tokens / this.#retryRate) * 1000
  }

  #arm(): void {
    const due = this.#heap[0]?.due ?? Infinity
    if (due === this.#timerDue) return
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
    this.#timerDue = due
    if (due === Infinity) return
    const delay = Math.min(Math.max(0, Math.ceil(due - this.#now())), MAX_TIMER_MS)
    this.#cancelTimer = this.#clock.after(delay, () => {
      this.#cancelTimer = undefined
      this.#timerDue = Infinity
      const now = this.#now()
      for (let first = this.#heap[0]; first !== undefined && first.due <= now; first = this.#heap[0]) {
        this.#removeDelayed(first)
        this.#wait(first, false)
      }
      this.#arm()
      this.#serve()
    })
  }

  #removeDelayed(key: Key<K>): void {
    const heap = this.#heap
    const { heapIndex: place } = key
    const last = heap.pop()!
    key.heapIndex = -1
    enter(key, 'idle')
    if (last === key) return
    heap[place] = last
    last.heapIndex = place
    this.#up(place)
    this.#down(last.heapIndex)
  }

  #push(key: Key<K>): void {
    key.heapIndex = this.#heap.length
    this.#heap.push(key)
    this.#up(key.heapIndex)
  }

  #up(from: number): void {
    const heap = this.#heap
    const key = heap[from]!
    let place = from
    while (place > 0) {
      const parent = (place - 1) >> 1
      if (!before(key, heap[parent]!)) break
      this.#set(place, heap[parent]!)
      place = parent
    }
    this.#set(place, key)
  }

  #down(from: number): void {
    const heap = this.#heap
    const key = heap[from]!
    let place = from
    for (;;) {
      let child = 2 * place + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++
      if (!before(heap[child]!, key)) break
      this.#set(place, heap[child]!)
      place = child
    }
    this.#set(place, key)
  }

  #set(place: number, key: Key<K>): void {
    this.#heap[place] = key
    key.heapIndex = place
  }
}

function enter<K>(key: Key<K>, state: Key<K>['state']): void {
  if (key.state === 'idle') key.flow.pending++
  if (key.state === 'waiting') key.flow.due--
  key.state = state
  if (state === 'waiting') key.flow.due++
  if (state === 'idle') key.flow.pending--
}

function before<K>(a: Key<K>, b: Key<K>): boolean {
  return a.due < b.due || (a.due === b.due && a.order < b.order)
}
