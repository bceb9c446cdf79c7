/**
 * Deletes virtual clusters whose `spec.ttl` has passed, and keeps `status.expiry`. One replica runs it. It has one timer for
 * all virtual clusters, and none while no cluster has a time to live.
 */
import type { Clock } from '../../../client/clock.ts'
import type { Client, Informer, InformerEvent } from '../../../client/contract.ts'
import { createEventRecorder, type EventRecorder } from '../../../client/events.ts'
import { resources } from '../../../client/resources.ts'
import type { Log } from '../../../controllers/contract.ts'
import { humanDuration } from '../../../machinery/duration.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { isReason } from '../../../machinery/status.ts'
import { readIncident } from '../../api/lifecycle.ts'
import { parseTtl, type ExpiryStatus } from '../../api/ttl.ts'
import { MANAGER_ANNOTATION, type VirtualCluster } from '../../api/virtual-cluster.ts'
import { keyOf } from '../../state/registry.ts'
import type { ClassCatalog } from '../classes/catalog.ts'
import { isProtected } from '../deletion/protection.ts'
import { CLOCK_TOLERANCE_MS, decide, isUpToDate, type ClockReading, type Countdown } from './countdown.ts'
import type { HostHistory } from './host-history.ts'
import type { UptimeCounter } from './uptime.ts'
import { patchStatus } from '../../api/status-fields.ts'

/** The longest delay until the controller detects a jump of the wall clock, or a change in what postpones an expiry. */
const SCAN_INTERVAL_MS = 10_000
const RETRY_DELAY_MS = 5000

export interface ExpiryControllerOptions {
  readonly host: Client
  readonly virtualClusters: Informer<VirtualCluster>
  /** The value of MANAGER_ANNOTATION on the virtual clusters of this manager. */
  readonly identity: string
  readonly uptime: UptimeCounter
  readonly classes: Pick<ClassCatalog, 'informer'>
  /** Undefined if the host cannot be restored without the manager's store. */
  readonly history?: HostHistory | undefined
  readonly clock: Clock
  readonly log: Log
}

interface Entry {
  object: VirtualCluster
  countdown: Countdown | undefined
  /** When the entry needs attention, on the monotonic clock. */
  next: number
}

export class ExpiryController {
  readonly #options: ExpiryControllerOptions
  readonly #recorder: EventRecorder
  /** By uid. */
  readonly #entries = new Map<string, Entry>()
  /** The entries that need attention before the next scan. A pass between two scans reads only these. */
  readonly #upcoming = new Set<Entry>()
  /** When all entries are read again, on the monotonic clock. */
  #nextScan = -Infinity
  readonly #stopping = new AbortController()
  /** The wall clock minus the monotonic clock, which changes when the wall clock is set. */
  #offset = 0
  #cancelTimer: (() => void) | undefined
  #unsubscribe: (() => void) | undefined
  #working: Promise<void> | undefined

  constructor(options: ExpiryControllerOptions) {
    this.#options = options
    this.#recorder = createEventRecorder(options.host, {
      component: 'tenantry-manager',
      now: () => options.clock.now(),
    })
  }

  start(): void {
    this.#unsubscribe = this.#options.virtualClusters.onEvent((event) => this.#observe(event))
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#unsubscribe?.()
    this.#cancelTimer?.()
    await this.#working
    this.#options.uptime.stop()
  }

  #observe({ type, object }: InformerEvent<VirtualCluster>): void {
    const { metadata, spec, status } = object
    const uid = metadata.uid!
    const isTracked =
      type !== 'delete' &&
      // The first status must be the reconciler's, because only a VirtualCluster without a phase gets the default class.
      status?.phase !== undefined &&
      (status.expiry !== undefined || parseTtl(spec.ttl) !== undefined) &&
      metadata.deletionTimestamp === undefined &&
      metadata.annotations?.[MANAGER_ANNOTATION] === this.#options.identity
    const entry = this.#entries.get(uid) ?? { object, countdown: undefined, next: 0 }
    if (!isTracked) {
      this.#entries.delete(uid)
      this.#upcoming.delete(entry)
      return
    }
    this.#entries.set(uid, entry)
    entry.object = object
    const { countdown } = entry
    if (
      countdown !== undefined &&
      isUpToDate(countdown, object, this.#explainHold(object)) &&
      equalJson(countdown.status, status.expiry)
    )
      return
    entry.next = -Infinity
    this.#upcoming.add(entry)
    this.#schedule(0)
  }

  #schedule(delayMs: number): void {
    if (this.#working !== undefined || this.#stopping.signal.aborted) return
    this.#cancelTimer?.()
    this.#cancelTimer = this.#options.clock.after(delayMs, () => {
      this.#working = this.#processDue().then(() => {
        this.#working = undefined
        if (this.#entries.size === 0) return
        const next = this.#upcoming.values().reduce((soonest, entry) => Math.min(soonest, entry.next), this.#nextScan)
        this.#schedule(Math.max(0, Math.ceil(next - this.#options.clock.steady())))
      })
    })
  }

  /** Never rejects. */
  async #processDue(): Promise<void> {
    const { clock, log, uptime } = this.#options
    if (this.#entries.size > 0)
      await uptime
        .advance()
        .catch((error: unknown) => log.warn('cannot store the running time for spec.ttl', { error: String(error) }))
    const steady = clock.steady()
    const offset = clock.now() - steady
    const hasJumped = Math.abs(offset - this.#offset) > CLOCK_TOLERANCE_MS
    if (hasJumped) this.#offset = offset
    if (hasJumped || steady >= this.#nextScan) this.#scan(steady, hasJumped)
    const due = [...this.#upcoming].filter(({ next }) => next <= steady)
    for (const entry of due) {
      const { object } = entry
      if (this.#stopping.signal.aborted) return
      if (!this.#entries.has(object.metadata.uid!)) continue
      // A change that arrives in the meantime lowers the value again.
      entry.next = Infinity
      const next = await this.#process(entry, object).catch((error: unknown) => {
        if (isReason(error, 'Conflict') || isReason(error, 'NotFound')) return clock.steady() + RETRY_DELAY_MS / 5
        if (this.#stopping.signal.aborted) return Infinity
        const message = `cannot apply spec.ttl, will retry: ${error instanceof Error ? error.message : String(error)}`
        log.warn(`virtual cluster ${keyOf(object)}: ${message}`)
        this.#recorder.record(object, { type: 'Warning', reason: 'ExpiryDelayed', message })
        return clock.steady() + RETRY_DELAY_MS
      })
      entry.next = Math.min(entry.next, next)
      if (entry.next >= this.#nextScan) this.#upcoming.delete(entry)
    }
  }

  #scan(steady: number, hasJumped: boolean): void {
    this.#nextScan = steady + SCAN_INTERVAL_MS
    for (const entry of this.#entries.values()) {
      const { countdown, object } = entry
      // A class or a restore can change the hold without a change of the object.
      if (hasJumped || (countdown !== undefined && !isUpToDate(countdown, object, this.#explainHold(object))))
        entry.next = -Infinity
      if (entry.next < this.#nextScan) this.#upcoming.add(entry)
    }
  }

  /** Returns when the entry needs attention again. */
  async #process(entry: Entry, object: VirtualCluster): Promise<number> {
    if (parseTtl(object.spec.ttl) === undefined) {
      entry.countdown = undefined
      await this.#writeStatus(object, undefined)
      return Infinity
    }
    const { name = '', namespace = '', uid = '', resourceVersion = '' } = object.metadata
    await this.#options.history?.verify()
    const clocks = await this.#readClocks(namespace)
    const { countdown, action, next } = decide(object, entry.countdown, clocks, this.#explainHold(object))
    const { time, suspended, ttl } = countdown.status
    const isNewlySuspended = suspended !== undefined && suspended !== entry.countdown?.status.suspended
    entry.countdown = countdown
    if (isNewlySuspended)
      this.#recorder.record(object, { type: 'Warning', reason: 'ExpiryDelayed', message: suspended })
    if (action === 'warn') {
      const left = humanDuration(next - clocks.steady)
      const message = `the virtual cluster and its data will be deleted in ${left}, because spec.ttl (${ttl}) ends at ${time}; to keep it, run "tenantry extend ${name} 24h -n ${namespace}"`
      this.#recorder.record(object, { type: 'Warning', reason: 'Expiring', message })
    }
    if (action !== 'delete') return this.#writeStatus(object, countdown.status).then(() => next)
    // With the resource version, an extension that the cache has not seen yet prevents the deletion.
    const query = { namespace, preconditions: { uid, resourceVersion }, signal: this.#stopping.signal }
    await this.#options.host.delete(resources.virtualclusters, name, query)
    const message = `the virtual cluster is being deleted, because spec.ttl (${ttl}) ended at ${time}`
    this.#recorder.record(object, { type: 'Normal', reason: 'Expired', message })
    this.#options.log.info(`${keyOf(object)}: ${message}`)
    return Infinity
  }

  #explainHold(object: VirtualCluster): string | undefined {
    const { classes, history } = this.#options
    const { name = '', namespace = '' } = object.metadata
    if (isProtected(object, classes))
      return 'the virtual cluster has deletionProtection; to let it expire, set spec.deletionProtection to false'
    // A manager with the wrong store would delete the host's volumes, and leave the data behind.
    const incident = readIncident(object.status)
    if (incident === 'StateLost' || incident === 'StateOutdated')
      return 'the stored data is lost or outdated, so nothing is deleted until that is resolved; see the condition Ready'
    if (history?.isDoubtful(object) !== true) return undefined
    return `the host was restored, and spec.ttl may have been removed or extended after its snapshot; to let the virtual cluster expire, change spec.ttl or run "tenantry extend ${name} 1h -n ${namespace}"`
  }

  /** The API server stamps an object with its own time even in a dry run. */
  async #readClocks(namespace: string): Promise<ClockReading> {
    const { host, clock } = this.#options
    const uptime = await this.#options.uptime.advance()
    const metadata = { generateName: 'tenantry-clock-', namespace }
    const event = { apiVersion: 'v1', kind: 'Event', metadata, involvedObject: { namespace } }
    const stamped = await host.create(resources.events, event, {
      namespace,
      dryRun: true,
      signal: this.#stopping.signal,
    })
    const time = Date.parse(stamped.metadata.creationTimestamp ?? '')
    if (Number.isNaN(time)) throw new Error("the host's API server did not report its time")
    return { host: time, local: clock.now(), steady: clock.steady(), uptime }
  }

  async #writeStatus({ metadata, status }: VirtualCluster, wanted: ExpiryStatus | undefined): Promise<void> {
    if (equalJson(status?.expiry, wanted)) return
    const expiry = wanted === undefined ? null : { keepUntil: null, suspended: null, ...wanted }
    await patchStatus(this.#options.host, 'expiry', metadata, { expiry }, { signal: this.#stopping.signal })
  }
}
