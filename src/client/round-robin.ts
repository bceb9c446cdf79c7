/** Deficit round robin over the flows that have ready keys. */

/** The ready keys of a flow, in FIFO order. */
interface FlowQueue<K> {
  keys: K[]
  /** The index of the first element of `keys` that was not consumed. */
  head: number
  /** The number of ready keys. `keys` may also hold keys that were removed. */
  size: number
  deficit: number
  /** Whether the flow is in the ring. */
  active: boolean
}

export interface RoundsFlow<K> {
  readonly name: string
  /** The number of keys that are being processed. */
  working: number
  /** Indexed by the scheduler's rank. */
  readonly lines: (FlowQueue<K> | undefined)[]
}

export interface RoundsKey<K> {
  readonly flow: RoundsFlow<K>
  /** The rank of the scheduler in which the key is ready, or undefined. */
  rank: number | undefined
  /** Whether the key enters at the head of its flow. */
  readonly isFirst: boolean
}

export class DeficitRoundRobin<K extends RoundsKey<K>> {
  readonly #rank: number
  /** The number of keys of one flow that may be processed concurrently. */
  readonly #maxConcurrency: number
  readonly #weightOf: (flow: string) => number
  /** The flows with ready keys, in the order in which they are served, starting at `#head`. */
  #ring: RoundsFlow<K>[] = []
  #head = 0

  constructor(rank: number, maxConcurrency: number, weightOf: (flow: string) => number) {
    this.#rank = rank
    this.#maxConcurrency = maxConcurrency
    this.#weightOf = weightOf
  }

  enter(key: K): void {
    const line = (key.flow.lines[this.#rank] ??= { keys: [], head: 0, size: 0, deficit: 0, active: false })
    key.rank = this.#rank
    if (key.isFirst) line.keys.splice(line.head, 0, key)
    else line.keys.push(key)
    line.size++
    this.activate(key.flow)
  }

  /** Removes a key that was not handed out. */
  leave(key: K): void {
    key.rank = undefined
    key.flow.lines[this.#rank]!.size--
  }

  has(flow: RoundsFlow<K>): boolean {
    return (flow.lines[this.#rank]?.size ?? 0) > 0
  }

  /** Puts a flow into the ring if it has ready keys and is below its concurrency limit. */
  activate(flow: RoundsFlow<K>): void {
    const line = flow.lines[this.#rank]
    if (line === undefined || line.active || line.size === 0 || flow.working >= this.#maxConcurrency) return
    line.active = true
    this.#ring.push(flow)
  }

  /** Returns the next key and counts it as being processed. */
  next(): K | undefined {
    while (this.#head < this.#ring.length) {
      const flow = this.#ring[this.#head]!
      const line = flow.lines[this.#rank]!
      if (line.size === 0 || flow.working >= this.#maxConcurrency) {
        this.#advance()
        line.active = false
        line.deficit = 0
        continue
      }
      if (line.deficit < 1) {
        line.deficit += this.#weightOf(flow.name)
        if (line.deficit < 1) {
          this.#advance()
          this.#ring.push(flow)
          continue
        }
      }
      line.deficit--
      const key = this.#shift(line)
      if (line.deficit < 1) {
        this.#advance()
        line.active = false
      }
      flow.working++
      this.activate(flow)
      if (!line.active) line.deficit = 0
      return key
    }
    return undefined
  }

  clear(): void {
    this.#ring = []
    this.#head = 0
  }

  #shift(line: FlowQueue<K>): K {
    let key = line.keys[line.head++]!
    while (key.rank !== this.#rank) key = line.keys[line.head++]!
    key.rank = undefined
    line.size--
    if (line.size === 0) {
      line.keys.length = 0
      line.head = 0
    } else if (line.head > 1024 && line.head * 2 > line.keys.length) {
      line.keys.splice(0, line.head)
      line.head = 0
    }
    return key
  }

  #advance(): void {
    this.#head++
    if (this.#head === this.#ring.length) {
      this.#ring.length = 0
      this.#head = 0
    } else if (this.#head > 1024 && this.#head * 2 > this.#ring.length) {
      this.#ring.splice(0, this.#head)
      this.#head = 0
    }
  }
}
