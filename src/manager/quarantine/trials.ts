/** Follows the strikes and the suspicions of the virtual clusters that this manager holds. blame.ts explains the bisection. */
import type { ObjectUid, StateId } from '../api/ids.ts'
import { getUid } from '../api/ids.ts'
import { getQuarantineLevel, type QuarantineLevel, type Suspicion } from '../api/quarantine.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { WatchedCluster } from './blame.ts'
import type { Watchdog } from './watchdog.ts'

/** A suspect is observed for this share of the delay, so that one half is cleared before the other starts. */
const OBSERVATION_SHARE = 0.8
/** An older suspicion was reported late, or its cluster was not served. The other suspects have been cleared long ago. */
const MAX_SUSPICION_AGE_MS = 600_000

export interface TrialsOptions {
  /** @default no turns are attributed, but the findings of other processes apply */
  readonly watchdog?: Watchdog | undefined
  /** For how long the delayed half of the suspects waits. */
  readonly delayMs: number
  now(): number
  steady(): number
}

/** The phase of a suspect, and the time until the next one. */
export interface Trial {
  readonly phase: NonNullable<WatchedCluster['trial']>
  readonly remainingMs: number
}

export interface BlamedCluster {
  /** `namespace/name` */
  readonly name: string
  readonly level: QuarantineLevel
  readonly strikes: number
}

export class Trials {
  /** The clusters that have strikes. */
  readonly blamed = new Map<ObjectUid, BlamedCluster>()
  readonly #options: TrialsOptions
  /** When this process first saw each suspicion, on the monotonic clock. */
  readonly #suspects = new Map<ObjectUid, { readonly time: string; readonly since: number }>()

  constructor(options: TrialsOptions) {
    this.#options = options
  }

  /** Returns undefined if the cluster is no suspect, or no longer one. */
  observe(object: VirtualCluster, id: StateId, isPacked: boolean): Trial | undefined {
    const uid = getUid(object)
    const [namespace, name] = [object.metadata.namespace!, object.metadata.name!]
    const status = object.status?.quarantine
    const level = getQuarantineLevel(status)
    const strikes = Object.keys(status?.strikes ?? {}).length
    if (strikes === 0) this.blamed.delete(uid)
    else this.blamed.set(uid, { name: `${namespace}/${name}`, level, strikes })
    // Nothing further can be done about such a cluster, and leaving it out bounds its strikes.
    const isExempt = level === 'stopped'
    const isUnsynced = level === 'unsynced'
    const trial = this.#getTrial(uid, isExempt ? undefined : status?.suspicion)
    this.#options.watchdog?.watch(
      id,
      isExempt ? undefined : { namespace, name, uid, isPacked, isUnsynced, trial: trial?.phase },
    )
    return trial
  }

  /** Attributes the rest of the current callback to the reconciliation of a cluster. Each `await` of I/O ends that. */
  beginStep(id: StateId | undefined): void {
    if (id !== undefined) this.#options.watchdog?.beginStep(id)
  }

  forget(uid: ObjectUid, id: StateId | undefined): void {
    this.blamed.delete(uid)
    this.#suspects.delete(uid)
    if (id !== undefined) this.#options.watchdog?.watch(id, undefined)
  }

  #getTrial(uid: ObjectUid, suspicion: Suspicion | undefined): Trial | undefined {
    const { delayMs, now, steady } = this.#options
    if (suspicion === undefined) return void this.#suspects.delete(uid)
    if (this.#suspects.get(uid)?.time !== suspicion.time) {
      if (now() - Date.parse(suspicion.time) > MAX_SUSPICION_AGE_MS) return undefined
      this.#suspects.set(uid, { time: suspicion.time, since: steady() })
    }
    const startsInMs = this.#suspects.get(uid)!.since + (suspicion.delayed ? delayMs : 0) - steady()
    if (startsInMs > 0) return { phase: 'waiting', remainingMs: startsInMs }
    const remainingMs = startsInMs + OBSERVATION_SHARE * delayMs
    return remainingMs > 0 ? { phase: suspicion.delayed ? 'started-late' : 'started', remainingMs } : undefined
  }
}
