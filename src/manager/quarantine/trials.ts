/** Follows the strikes and the suspicions of the virtual clusters that this manager holds. blame.ts explains the bisection. */
import type { ObjectUid, StateId } from '../api/ids.ts'
import { findLatestBlame, getQuarantineLevel, type QuarantineLevel, type Suspicion } from '../api/quarantine.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { WatchedCluster } from './evidence.ts'
import type { Watchdog } from './watchdog.ts'

/** A suspect is observed for this share of the delay, so that one half is cleared before the other starts. */
const OBSERVATION_SHARE = 0.8
/** An older suspicion was reported late, or its cluster was not served. The other suspects have been cleared long ago. */
const MAX_SUSPICION_AGE_MS = 600_000
/** With workers, a suspect stays apart from the other clusters for this long. */
const WORKER_SUSPICION_MS = 3_600_000

export interface TrialsOptions {
  /** @default no turns are attributed, but the findings of other processes apply */
  readonly watchdog?: Watchdog | undefined
  /** For how long the delayed half of the suspects waits. */
  readonly delayMs: number
  /** Whether the process is a worker. Its supervisor separates the suspects, so no start is delayed. */
  readonly isWorker?: boolean | undefined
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
  /** Its latest strike or suspicion. */
  readonly latest: Pick<Suspicion, 'time' | 'worker'>
}

export class Trials {
  /** The clusters that have strikes or a suspicion. */
  readonly blamed = new Map<ObjectUid, BlamedCluster>()
  readonly #options: TrialsOptions

  constructor(options: TrialsOptions) {
    this.#options = options
  }

  follow(uid: ObjectUid, id: StateId): TrialRecord {
    return new TrialRecord(this.#options, this.blamed, uid, id)
  }

  /** Attributes the rest of the current callback to the reconciliation of a cluster. Each `await` of I/O ends that. */
  beginStep(id: StateId | undefined): void {
    if (id !== undefined) this.#options.watchdog?.beginStep(id)
  }
}

/** What this process knows about the strikes and the suspicion of one cluster. */
export class TrialRecord implements Disposable {
  readonly #options: TrialsOptions
  readonly #blamed: Trials['blamed']
  readonly #uid: ObjectUid
  readonly #id: StateId
  /** `since` is when this process first saw the suspicion, on the monotonic clock. */
  #suspicion: { readonly time: string; readonly since: number } | undefined

  constructor(options: TrialsOptions, blamed: Trials['blamed'], uid: ObjectUid, id: StateId) {
    this.#options = options
    this.#blamed = blamed
    this.#uid = uid
    this.#id = id
  }

  /** Returns undefined if the cluster is no suspect, or no longer one. */
  observe(object: VirtualCluster, isPacked: boolean): Trial | undefined {
    const uid = this.#uid
    const [namespace, name] = [object.metadata.namespace!, object.metadata.name!]
    const status = object.status?.quarantine
    const level = getQuarantineLevel(status)
    const strikes = Object.keys(status?.strikes ?? {}).length
    const latest = findLatestBlame(status)
    if (latest === undefined) this.#blamed.delete(uid)
    else this.#blamed.set(uid, { name: `${namespace}/${name}`, level, strikes, latest })
    // Nothing further can be done about such a cluster, and leaving it out bounds its strikes.
    const isExempt = level === 'stopped'
    const isUnsynced = level === 'unsynced'
    const trial = this.#getTrial(isExempt ? undefined : status?.suspicion)
    this.#options.watchdog?.watch(
      this.#id,
      isExempt ? undefined : { namespace, name, uid, isPacked, isUnsynced, trial: trial?.phase },
    )
    return trial
  }

  [Symbol.dispose](): void {
    this.#blamed.delete(this.#uid)
    this.#options.watchdog?.watch(this.#id, undefined)
  }

  #getTrial(suspicion: Suspicion | undefined): Trial | undefined {
    const { delayMs, isWorker, now, steady } = this.#options
    if (suspicion === undefined) return (this.#suspicion = undefined)
    const phase = suspicion.delayed ? 'started-late' : 'started'
    if (isWorker === true) {
      const remainingMs = WORKER_SUSPICION_MS - Math.max(0, now() - Date.parse(suspicion.time))
      return remainingMs > 0 ? { phase, remainingMs } : undefined
    }
    if (this.#suspicion?.time !== suspicion.time) {
      if (now() - Date.parse(suspicion.time) > MAX_SUSPICION_AGE_MS) return undefined
      this.#suspicion = { time: suspicion.time, since: steady() }
    }
    const startsInMs = this.#suspicion.since + (suspicion.delayed ? delayMs : 0) - steady()
    if (startsInMs > 0) return { phase: 'waiting', remainingMs: startsInMs }
    const remainingMs = startsInMs + OBSERVATION_SHARE * delayMs
    return remainingMs > 0 ? { phase, remainingMs } : undefined
  }
}
