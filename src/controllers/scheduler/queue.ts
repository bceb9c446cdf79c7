/** The scheduling queue: pods that are ready to be scheduled, and unschedulable pods that wait for a cluster change. */
import { computeBackoffMs } from '../../machinery/backoff.ts'
import { parseTime } from '../meta.ts'
import type { Pod } from '../objects.ts'

/** Milliseconds of backoff before an unschedulable pod is retried after a cluster change. */
const FIRST_RETRY = 100
const LAST_RETRY = 10_000

export interface QueuedPod {
  readonly pod: Pod
  attempts: number
  /** The earliest retry, in milliseconds of the monotonic clock. */
  notBefore: number
}

/** Counts a failed attempt, and returns the backoff in milliseconds. */
export function recordFailedAttempt(waiting: QueuedPod): number {
  waiting.attempts++
  return computeBackoffMs(waiting.attempts - 1, FIRST_RETRY, LAST_RETRY)
}

/** Invariant: a pod is queued at most once, by its uid. */
export class SchedulingQueue {
  readonly #ready = new Map<string, QueuedPod>()
  readonly #unfit = new Map<string, QueuedPod>()
  /** Whether a cluster change may have made unschedulable pods schedulable. */
  #changed = false

  /** Whether any pod waits for a cluster change. */
  get waitsForChange(): boolean {
    return this.#unfit.size > 0
  }

  get(uid: string): QueuedPod | undefined {
    return this.#unfit.get(uid) ?? this.#ready.get(uid)
  }

  list(): QueuedPod[] {
    return [...this.#unfit.values(), ...this.#ready.values()]
  }

  /** Returns a pod if it may be scheduled now. */
  ready(uid: string): QueuedPod | undefined {
    return this.#ready.get(uid)
  }

  /** Adds a pod that is new or whose requirements changed. It need not wait for a cluster change. */
  enter(pod: Pod): void {
    const uid = pod.metadata.uid!
    const attempts = this.get(uid)?.attempts ?? 0
    this.#unfit.delete(uid)
    this.#ready.set(uid, { pod, attempts, notBefore: 0 })
  }

  /** Updates a waiting pod whose requirements are unchanged. It keeps its position. */
  renew(pod: Pod): void {
    const uid = pod.metadata.uid!
    const part = this.#unfit.has(uid) ? this.#unfit : this.#ready
    part.set(uid, { ...part.get(uid)!, pod })
  }

  leave(uid: string): void {
    this.#ready.delete(uid)
    this.#unfit.delete(uid)
  }

  /** Marks a dequeued pod as unschedulable. @param holdMs adds to its backoff */
  park(waiting: QueuedPod, now: number, holdMs = 0): void {
    waiting.notBefore = now + recordFailedAttempt(waiting) + holdMs
    this.#unfit.set(waiting.pod.metadata.uid!, waiting)
  }

  /** Records a cluster change that may make pods schedulable. */
  change(): void {
    this.#changed = true
  }

  /**
   * After a cluster change, makes unschedulable pods ready once their backoff has expired. Returns the milliseconds
   * until more become ready.
   */
  bringBack(now: number): number | undefined {
    if (!this.#changed) return undefined
    let next = Infinity
    for (const [uid, waiting] of this.#unfit) {
      if (waiting.notBefore > now) {
        next = Math.min(next, waiting.notBefore)
        continue
      }
      this.#unfit.delete(uid)
      this.#ready.set(uid, waiting)
    }
    this.#changed = next !== Infinity
    return this.#changed ? next - now : undefined
  }

  /** The pods that are ready to schedule: higher priority first, then older. */
  inOrder(): QueuedPod[] {
    const all = [...this.#ready.values()]
    const priority = ({ pod }: QueuedPod): number => pod.spec.priority ?? 0
    if (all.some((one) => priority(one) !== priority(all[0]!))) {
      const age = ({ pod }: QueuedPod): number => parseTime(pod.metadata.creationTimestamp)
      all.sort((a, b) => priority(b) - priority(a) || age(a) - age(b))
    }
    return all
  }
}
