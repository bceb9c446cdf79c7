/**
 * Everything that this process holds for one virtual cluster, in three nested scopes:
 *
 *     held: port, standby, activator, references, trial  ⊃  running: control plane, DNS, checks, spec.init  ⊃  syncing
 *
 * Closing a scope closes the inner ones first, and deletes nothing durable. Callbacks only set a fact and request a
 * reconciliation. A runtime owns no timer.
 */
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { ObjectName } from '../../syncer/from-host/named-objects.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import type { ProxySpec } from '../api/expose-proxy.ts'
import type { ObjectUid, StateId } from '../api/ids.ts'
import type { UpstreamServer } from '../api/kubernetes.ts'
import type { ControlPlane, ControlPlaneSpec } from '../engines/engine.ts'
import type { StoredStates } from '../engines/stored-states.ts'
import type { LoadHistory } from '../lifecycle/auto-engine.ts'
import { STATES, type State, type StateTraits } from '../lifecycle/states.ts'
import type { DnsServers } from '../networking/dns-servers.ts'
import { ExposureMonitor, type ExposureMonitorOptions } from '../networking/exposure-monitor.ts'
import type { Route } from '../ports/router.ts'
import type { Standby } from '../ports/standby.ts'
import type { TrialRecord } from '../quarantine/trials.ts'
import type { Coordinator } from '../replicas/coordinator.ts'
import type { ValidSpec } from '../state/valid-specs.ts'
import type { ClusterTraffic } from '../traffic/cluster-traffic.ts'
import type { IdleProcess } from './idle.ts'
import { Initializer, type InitializerOptions } from './initializer.ts'
import { ConfigReferences } from './settings/config-references.ts'
import type { SyncLatency } from './sync-latency.ts'
import { TargetRecord } from './target-record.ts'

export interface RuntimeServices extends InitializerOptions, ExposureMonitorOptions {
  readonly coordinator: Coordinator
  readonly storage: StoredStates
  readonly syncer: Syncer
  readonly dns: DnsServers
  enqueue(owner: Owner, delayMs?: number): void
}

/** A fingerprint is the JSON of settings that were applied, and detects a change to them. */
export interface Running {
  readonly scope: AsyncDisposableStack
  readonly plane: ControlPlane
  readonly engine: ControlPlaneSpec['engine']
  /** Undefined for the own API server. */
  readonly server: UpstreamServer | undefined
  readonly exposure: ExposureMonitor
  readonly immutableFingerprint: string
  fingerprint: string
  /** Whether clients get to the control plane. Their first request must find the sync prepared. */
  isOpen: boolean
  /** Whether its pods were taken off the host. Only a start makes them pending again. */
  hasLostPods: boolean
  syncing: Syncing | undefined
  /** Only with `spec.engine: auto`. */
  load?: LoadHistory
  /** Compares the usage with a changed quota, once the dormant control plane is used. */
  reportQuota?: (() => void) | undefined
  /** The deletion of the Helm Job during a quarantine. It never rejects. */
  helmJobDeletion?: Promise<void> | undefined
  /** When a deletion that has failed is repeated, on the steady clock. */
  helmJobRetryAt?: number | undefined
}

export interface Syncing {
  readonly scope: DisposableStack
  readonly latency: SyncLatency
  /** Undefined until the cluster has been added to the syncer. */
  fingerprint: string | undefined
  weight: number
  /** The number that the condition ClaimsLost reports. Undefined if the condition is from an earlier start. */
  lostClaims?: number | undefined
}

/** The delay before a control plane that has exited is restarted. */
export const RESTART_DELAY_MS = 1000

export class ClusterRuntime {
  readonly id: StateId
  readonly uid: ObjectUid
  readonly owner: Owner
  /** `namespace/name` */
  readonly key: string
  readonly trial: TrialRecord
  readonly target = new TargetRecord()
  state: State = 'Starting'
  running: Running | undefined
  standby: Standby | undefined
  traffic: ClusterTraffic | undefined
  /** When the last application request has arrived, on the steady clock. It still counts after `traffic` has closed. */
  trafficAt: number | undefined
  idleProcess: IdleProcess | undefined

  /** The proxy for which the kubeconfig Secret was last written. */
  proxy: ProxySpec | undefined
  /** The fingerprint of the token grants whose roles and accounts were looked up. */
  checkedGrants: string | undefined
  /** The host objects on whose existence the condition RulesApplied depends. */
  namedObjects: readonly ObjectName[] = []
  /** Whether a step waits for a dormant control plane to start. */
  reconcilesOnUse = false

  /** See `Observed`. */
  isWakeRequested = false
  wakeCause: string | undefined
  isDrained = false
  /** Whether the last drain has left host pods that do not terminate. */
  hasStuckPods = false
  /** The message of the last event about unknown fields of the audit policy. */
  auditWarning: string | undefined
  /** A user's request after this time, on the steady clock, cancels the sleep that is beginning. */
  quietSince: number | undefined
  /** Whether the store has the cluster's whole and current data. */
  hasCurrentData = false
  /** Whether a restore or a loss has replaced the data, and the status does not show that yet. */
  isDataReplaced = false
  /** Whether the host may have a newer status than this process knows, as after a write without a response. */
  isStatusUncertain = false
  /** The last valid spec, until its commit has succeeded. */
  unsavedSpec: ValidSpec | undefined
  /** Whether a reconciliation of this runtime has succeeded. */
  isReconciled = false

  readonly #services: RuntimeServices
  readonly #held = new AsyncDisposableStack()
  #port: StateTraits['port'] = 'wait'
  #references: ConfigReferences | undefined
  #initializer: Initializer | undefined
  /** The standby that is relaying its last requests. */
  #relaying: Standby | undefined
  #stopped: Promise<void> | undefined

  constructor(services: RuntimeServices, id: StateId, uid: ObjectUid, owner: Owner) {
    this.#services = services
    this.id = id
    this.uid = uid
    this.owner = owner
    this.key = `${owner.namespace}/${owner.name}`
    services.syncer.unfence(id)
    this.trial = this.#held.use(services.trials.follow(uid, id))
    this.#held.defer(() => services.storage.release(id))
    this.#held.defer(() => this.stop())
    this.#held.defer(() => {
      this.stopReading()
      this.closeTraffic()
      this.enter('Foreign', 'refuse')
    })
  }

  /** The control plane that serves the cluster's clients. */
  get plane(): ControlPlane | undefined {
    return this.running?.isOpen === true ? this.running.plane : undefined
  }

  get isClosed(): boolean {
    return this.#held.disposed
  }

  /** Whether requests that have woken the cluster, or `spec.init`, are in progress. */
  get isBusy(): boolean {
    return this.#relaying !== undefined || this.#initializer?.isBusy === true
  }

  /** Whether a packed control plane serves in place of the dedicated one that `spec.engine: auto` has chosen. */
  get awaitsDedicated(): boolean {
    const { autoChoice, engineFailure } = this.target
    return this.running?.engine === 'packed' && (autoChoice?.name === 'dedicated' || engineFailure !== undefined)
  }

  /** Watches what `spec.authenticationFrom` refers to. */
  get references(): ConfigReferences {
    this.checkHeld()
    const { referenced } = this.#services
    return (this.#references ??= new ConfigReferences(referenced, 'spec.authenticationFrom', () => this.enqueue()))
  }

  get initializer(): Initializer {
    this.checkHeld()
    return (this.#initializer ??= new Initializer(this.#services, this.id, () => this.enqueue(0)))
  }

  /** Another manager may take the cluster during a reconciliation, which must then acquire nothing more. */
  checkHeld(): void {
    if (this.isClosed) throw new Error(`this manager no longer holds the virtual cluster ${this.key}`)
  }

  enqueue(delayMs?: number): void {
    this.#services.enqueue(this.owner, delayMs)
  }

  /** Requests a reconciliation if the rules name a host object that was created or deleted. */
  noticeHostObject({ kind, namespace, name }: ObjectName): void {
    if (this.namedObjects.some((one) => one.kind === kind && one.namespace === namespace && one.name === name))
      this.enqueue()
  }

  /** Gives up what the state has no use for, except the control plane. */
  enter(state: State, port: StateTraits['port'] = STATES[state].port): void {
    this.state = state
    this.#port = port
    if (STATES[state].syncer === 'off') {
      this.running?.syncing?.scope.dispose()
      this.stopInit()
    }
    if (state !== 'Serving' && state !== 'Unloaded') this.stopWatchingIdleness()
    if (port !== 'refuse') return
    const cause =
      state === 'Foreign' ? undefined : 'the virtual cluster cannot wake up; see the status of its VirtualCluster'
    for (const standby of [this.standby, this.#relaying]) void standby?.close(cause)
    this.standby = undefined
    if (this.plane === undefined || this.isClosed) this.#services.coordinator.ports.refuse(this.key)
  }

  /** Returns where a new connection goes. */
  route(): Route {
    const plane = this.plane ?? this.standby
    if (plane !== undefined) return { to: 'local', plane }
    this.load()
    return { to: this.#port === 'refuse' ? 'nowhere' : 'wait' }
  }

  /** Starts an Unloaded cluster. Anybody can connect, so only the first call requests a reconciliation. */
  load(): void {
    if (this.state !== 'Unloaded') return
    this.enter('Starting')
    this.enqueue()
  }

  /** Keeps the first cause for the event. The caller requests a reconciliation, unless one is running. */
  requestWake(cause: string): void {
    if (!this.isWakeRequested) this.wakeCause = cause
    this.isWakeRequested = true
  }

  /** Responds to the requests that wait in the standby. A later request may request the wake again. */
  failWake(cause: string): void {
    if (this.standby === undefined) return
    this.standby.fail(`the virtual cluster cannot wake up: ${cause}`)
    this.isWakeRequested = false
  }

  /** Opens the scope `running`, after the previous one has closed. A failure leaves nothing behind. */
  async start(
    startPlane: () => Promise<ControlPlane>,
    applied: Pick<Running, 'engine' | 'server' | 'fingerprint' | 'immutableFingerprint'>,
  ): Promise<Running> {
    const { dns } = this.#services
    await this.stop()
    this.checkHeld()
    await using scope = new AsyncDisposableStack()
    const plane = scope.use(await startPlane())
    this.checkHeld()
    const exposure = scope.use(new ExposureMonitor(this.#services, () => this.enqueue(0)))
    scope.adopt(this.id, dns.close.bind(dns))
    const flags = { isOpen: false, hasLostPods: false, syncing: undefined }
    this.running = { ...applied, ...flags, plane, exposure, scope: scope.move() }
    this.#follow(this.running)
    return this.running
  }

  /** Passes the waiting and all later connections to the control plane. */
  open(running: Running): void {
    const { standby } = this
    if (this.running !== running) throw new Error('the control plane has exited during its start')
    running.isOpen = true
    this.#services.coordinator.ports.router.wake()
    if (standby === undefined) return
    this.standby = undefined
    this.#relaying = standby
    void standby.handOver(running.plane.endpoint).then(() => this.#relaying === standby && (this.#relaying = undefined))
  }

  /** Closes the scope `running`. New connections wait from this tick on. Never rejects. */
  async stop(): Promise<void> {
    const { running } = this
    if (running !== undefined) {
      this.running = undefined
      running.syncing?.scope.dispose()
      this.stopInit()
      this.#stopped = running.scope
        .disposeAsync()
        .catch((error: unknown) =>
          this.#services.log.warn('cannot stop a control plane', { uid: this.id, error: String(error) }),
        )
    }
    await this.#stopped
  }

  stopInit(): void {
    this.#initializer?.stop()
    this.#initializer = undefined
  }

  stopReading(): void {
    this.#references?.close()
    this.#references = undefined
  }

  closeTraffic(): void {
    this.traffic?.[Symbol.dispose]()
    this.traffic = undefined
  }

  stopWatchingIdleness(): void {
    this.idleProcess?.[Symbol.dispose]()
    this.idleProcess = undefined
  }

  /** Lets the running requests finish, and resolves when another replica may take the cluster. */
  async handOver(): Promise<void> {
    // A request that creates a Service needs the syncer.
    await this.plane?.connections.drain()
    this.enter('Leaving')
    await Promise.all([this.#services.syncer.fence(this.id), this.running?.plane.handOver() ?? this.#stopped])
  }

  /** Closes the scope `held`. */
  close(): Promise<void> {
    return this.#held.disposeAsync()
  }

  #follow(running: Running): void {
    const { syncer, dns, log } = this.#services
    const { plane, engine } = running
    plane.onRenewal(() => this.enqueue())
    plane.onUnload?.(() => {
      syncer.remove(this.id)
      dns.suspend(this.id)
    })
    void plane.exited.then((reason) => {
      if (this.running !== running) return
      log.warn(`the ${engine} control plane of virtual cluster ${this.key} exited`, { uid: this.id, reason })
      this.target.recordExit({ engine, reason })
      if (this.state === 'Serving') this.enter('Starting')
      this.enqueue(RESTART_DELAY_MS)
      return this.stop()
    })
  }
}
