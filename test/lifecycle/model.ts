/**
 * What the users have asked for, and what the manual promises them in return. It imports nothing from the manager.
 * Operations may overtake the manager, so the model keeps every result that their order allows until a check sees one.
 */
import type { Name } from './system.ts'

interface Settings {
  readonly engine: string
  /** Only the class sets it. */
  readonly storeLimit: string | undefined
}

export interface Expectation {
  readonly state: 'Serving' | 'Asleep' | 'Paused' | 'Blocked' | 'Foreign'
  /** The phase and the reason of the condition Ready. */
  readonly status: string
  readonly settings?: Settings
}

export const blocked = (status: string): Expectation => ({ state: 'Blocked', status })
export const isReachable = ({ state }: Expectation): boolean => state === 'Serving' || state === 'Asleep'

export class ClusterModel {
  engine = 'packed'
  /** The version of the kube-apiserver that must serve. @default the own API server */
  server: string | undefined
  /** A move that no check has seen finished. A fault may roll it back, and the next manager then tries again. */
  move: { readonly to: string | undefined; mayRollBack: boolean } | undefined
  /** Whether `spec.kubernetes` names another server, which does not start. */
  hasBrokenServer = false
  isPaused = false
  maySleep = false
  /** Only the simulation sets `spec.sleep.wakeOnTraffic`. */
  ignoresTraffic = false
  hasClass = false
  hasInvalidField = false
  config: 'unused' | 'present' | 'missing' = 'unused'
  credentialsVersion: string | undefined
  quarantine: 'none' | 'isolated' | 'unsynced' | 'stopped' = 'none'
  incident: 'StateLost' | 'StateOutdated' | undefined
  hasStuckPods = false
  /** Whether the write of each key was acknowledged. Any other key must be absent. */
  keys = new Map<string, boolean>()
  backup: ReadonlyMap<string, boolean> | undefined
  discards = 0
  /** The keys of the claims and snapshots whose data the host must have, and of those whose data a user has deleted. */
  readonly stored = new Set<string>()
  readonly deleted = new Set<string>()
  /** The keys that have lost their claim or snapshot at some time, and those that the last check has found without one. */
  readonly everRetained = new Set<string>()
  released = new Set<string>()
  /** Known once the cluster has run. */
  port: string | undefined
  /** Replaces all other expectations during an operation. */
  override: Expectation | undefined

  isAsleep = false
  isEditedInSleep = false
  /** What has changed `isAsleep` since the last check. Only an edit is stored before the manager acts on it. */
  sleepChange: 'edit' | 'activity' | undefined
  isSleepUncertain = false
  /** Whether a quarantine has held back a sleep that was due. */
  isSleepOverdue = false
  /** Whether nothing has happened since a long idle time. */
  isIdle = false

  /** What the last check has found. */
  reached: Expectation | undefined
  /** The states that were asked for at the last check or since. */
  asked = new Set<Expectation['state']>(['Blocked'])
  wasAlwaysQuarantined = false
  wasAlwaysPaused = false
  mayDrain = false

  readonly #model: Model
  /** The valid settings that the manager may have seen last. */
  #lastValid: (Settings | undefined)[] = [undefined]

  constructor(model: Model) {
    this.#model = model
  }

  get isValid(): boolean {
    return !this.hasInvalidField && this.config !== 'missing'
  }

  get hasData(): boolean {
    return this.port !== undefined && this.incident === undefined
  }

  /** The spec may be what has ended a manager, so these clusters are stopped without a look at it. */
  get isSpecRead(): boolean {
    return this.quarantine !== 'stopped' && !(this.isPaused && this.quarantine !== 'none')
  }

  get mustRespond(): boolean {
    return this.asked.values().every((state) => state === 'Serving' || state === 'Asleep')
  }

  get #settings(): Settings {
    return { engine: this.engine, storeLimit: this.hasClass ? this.#model.storeLimit : undefined }
  }

  listExpectations(): Expectation[] {
    if (this.override !== undefined) return [this.override]
    if (this.quarantine === 'stopped' && !this.isPaused) return [blocked('Waiting/Quarantined')]
    if (this.incident !== undefined) return [blocked(`Waiting/${this.incident}`)]
    if (this.isPaused) return [{ state: 'Paused', status: 'Paused/Paused' }]
    return (this.isValid ? [this.#settings] : this.#lastValid).flatMap((valid): Expectation[] => {
      const { storeLimit } = this.#model
      if (valid === undefined || (valid.storeLimit ?? storeLimit) !== storeLimit) return [blocked('Failed/Invalid')]
      const settings =
        this.quarantine === 'none' && this.server === undefined ? valid : { ...valid, engine: 'dedicated' }
      const awake = { state: 'Serving', status: this.isValid ? 'Running/Serving' : 'Failed/Invalid', settings } as const
      const asleep = { state: 'Asleep', status: 'Sleeping/Sleeping' } as const
      return this.isSleepUncertain ? [awake, asleep] : [this.isAsleep ? asleep : awake]
    })
  }

  setAsleep(isAsleep: boolean, cause: 'edit' | 'activity'): void {
    if (isAsleep === this.isAsleep) return
    this.isAsleep = isAsleep
    if (isAsleep) this.isEditedInSleep = false
    this.sleepChange = cause
  }

  /** Draws the consequences of a change. Must be called before the manager can see the change. */
  update(): void {
    if (this.isValid) this.#lastValid.push(this.#settings)
    if (this.isPaused || (this.isEditedInSleep && this.isValid && this.isSpecRead)) this.setAsleep(false, 'edit')
    if (this.isSleepOverdue && this.quarantine !== 'unsynced') this.isSleepUncertain = true
    for (const { state } of this.listExpectations()) this.asked.add(state)
    this.wasAlwaysQuarantined &&= this.quarantine !== 'none'
    this.wasAlwaysPaused &&= this.isPaused
    this.mayDrain ||= this.isPaused || this.isAsleep || this.isSleepUncertain
  }

  /** Forgets the results that have not come about. */
  confirm(reached: Expectation): void {
    const isApplied = isReachable(reached) || (reached.state === 'Paused' && this.hasData && this.isSpecRead)
    if (isApplied && this.isValid) this.#lastValid = [this.#settings]
    if (isReachable(reached) || this.isPaused) {
      this.isAsleep = reached.state === 'Asleep'
      if (this.isValid) this.isEditedInSleep = false
      this.isSleepUncertain = false
    }
    this.isSleepOverdue &&= this.quarantine === 'unsynced'
    this.sleepChange = undefined
    this.reached = reached
    this.asked = new Set([reached.state])
    this.wasAlwaysQuarantined = this.quarantine !== 'none'
    this.wasAlwaysPaused = this.isPaused
    this.mayDrain &&= reached.state !== 'Serving'
  }
}

export class Model {
  readonly clusters = new Map<Name, ClusterModel>()
  /** The default of the class. */
  storeLimit = '100Mi'
  replicas: 1 | 2 = 2
  isSettled = true
  /** Numbers the keys and versions. */
  steps = 0

  noteFault(): void {
    for (const cluster of this.clusters.values()) {
      cluster.isIdle = false
      if (cluster.move !== undefined) cluster.move.mayRollBack = true
      // Only a process knows of requests and of the idle time.
      if (cluster.sleepChange === 'activity') cluster.isSleepUncertain = true
    }
  }
}
