/**
 * Objects that a request of the tenant is changing on the host before it is stored: meanwhile neither way of the syncer
 * touches them, because one side is ahead of the other.
 *
 * Invariants: a key stands here from before the first write on the host until both caches show what the request made, or
 * until it was waited for them for `LINGER`, with `LOOKS` at them; nothing is kept for keys without a request.
 */

interface Hold {
  /** Requests under way. */
  open: number
  /** Whether the caches still show what was before. */
  behind: () => boolean
  /** When it is no longer waited for the caches, in milliseconds since the epoch. */
  until: number
  /** How often they have been looked at since the last request ended. */
  looks: number
}

/** Milliseconds that caches may take: what they never show was gone before they could. */
const LINGER = 5000
/** A process that stood still for so long has not read yet what came meanwhile. */
const LOOKS = 20
/** Milliseconds between looks at caches that are behind. */
const PAUSE = 50

const NEVER = (): boolean => false

export class Holds {
  readonly #holds = new Map<string, Hold>()
  readonly #steady: () => number

  constructor(steady: () => number) {
    this.#steady = steady
  }

  /** A request begins. */
  open(key: string): void {
    const hold = this.#holds.get(key)
    if (hold === undefined) this.#holds.set(key, { open: 1, behind: NEVER, until: 0, looks: 0 })
    else hold.open++
  }

  /** It ended. */
  close(key: string, behind: () => boolean = NEVER): void {
    const hold = this.#holds.get(key)!
    hold.open--
    hold.behind = behind
    hold.until = this.#steady() + LINGER
    hold.looks = 0
  }

  /** Requests under way for a key. */
  requests(key: string): number {
    return this.#holds.get(key)?.open ?? 0
  }

  /** Milliseconds after which to look again; Infinity: the end of a request brings it back; 0: nothing holds it. */
  pause(key: string): number {
    const hold = this.#holds.get(key)
    if (hold === undefined) return 0
    if (hold.open > 0) return Infinity
    const waits = hold.until > this.#steady() || hold.looks < LOOKS
    hold.looks++
    if (waits && hold.behind()) return PAUSE
    this.#holds.delete(key)
    return 0
  }
}
