/** One step of a VirtualCluster's life. */
import { equalJson } from '../../machinery/equality.ts'
import type { Client } from '../../client/contract.ts'
import { withServer } from '../../cluster/pki/kubeconfig.ts'
import type { Use } from '../../cluster/contract.ts'
import { OutdatedError } from '../../cluster/storage/revision-check.ts'
import { KUBERNETES_VERSION } from '../../cluster/version.ts'
import { isReason } from '../../machinery/status.ts'
import { placement } from '../../syncer/translate/placement.ts'
import { chosenRules } from '../../syncer/policy/host-rules.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import type { Walls } from '../../syncer/policy/isolation.ts'
import { accessOf } from './authentication-audit.ts'
import { reportExceededQuota } from './quota-change.ts'
import type { Claims } from '../leader-election/ownership.ts'
import { confinement } from '../isolation/namespace-scope.ts'
import type { ControlPlane, ControlPlaneSpec, Engine } from '../engines/engine.ts'
import { choices, decisionOf, demandState, isLost, Undecided } from '../state/recovery.ts'
import { addressOf } from '../networking/address.ts'
import { expose, ExposeError, type Exposure } from '../networking/exposure.ts'
import { ExposureMonitor, type ExposureMonitorOptions } from '../networking/exposure-monitor.ts'
import { FrontTaken, type Front, type Fronts } from '../networking/host-services.ts'
import type { Names } from '../networking/dns-servers.ts'
import type { Identified } from '../state/identify.ts'
import { IsolationError, wallsOf, type IsolationDefaults } from '../isolation/profiles.ts'
import { deleteKubeconfig, writeKubeconfig } from './kubeconfig-secret.ts'
import { type Notes, Overtaken, type Finding } from './status-writer.ts'
import { areAllStuck, describePausing, getPauseStart, getPollDelayMs, PAUSED, SYNC_PAUSED } from './pause.ts'
import { ReferenceError, type References } from './config-references.ts'
import type { Transfers } from '../backup/transfers.ts'
import { keyOf, type States, type Tombstone } from '../state/registry.ts'
import { Unacceptable } from '../api/errors.ts'
import {
  DOOR,
  FINALIZER,
  LOST_STATE,
  MANAGER,
  MAX_NAME,
  STATE,
  TRANSFER,
  type VirtualCluster,
  type VirtualClusterSpec,
} from '../api/virtual-cluster.ts'

export interface ReconcilerOptions extends Pick<ExposureMonitorOptions, 'clock' | 'reach'> {
  readonly host: Client
  readonly engines: Readonly<Record<VirtualClusterSpec['engine'], Engine>>
  readonly syncer: Syncer
  readonly references: References
  readonly fronts: Fronts
  readonly isolation?: IsolationDefaults
  readonly names: Names
  readonly states: States
  readonly claims: Claims
  readonly notes: Notes
  readonly transfers: Transfers
  /** Whether states end with this process. */
  readonly volatile: boolean
  now(): number
  /** Ends waiting for the host. */
  readonly signal: AbortSignal
  /** Reconciles the VirtualCluster again after a delay. */
  requeue(object: VirtualCluster, delayMs: number): void
  /** Writes an event on the VirtualCluster. */
  event(object: VirtualCluster, type: 'Normal' | 'Warning', reason: string, message: string): void
}

type EngineName = VirtualClusterSpec['engine']
interface Running {
  readonly plane: ControlPlane
  readonly fixed: string
  weight: number
  /** Authentication and audit, as text. */
  configured: string
  /** Its walls, as text. */
  readonly behind: string
}

export class Reconciler {
  readonly #options: ReconcilerOptions
  readonly #notes: Notes
  readonly #exposures: ExposureMonitor
  /** What runs here by the ids of states, with the immutable part of the spec it was started with. */
  readonly #running = new Map<string, Running>()
  /** Ids of states by `namespace/name`, with the uid of the VirtualCluster that was seen last. */
  readonly #seen = new Map<string, { readonly id: string; readonly uid: string; readonly engine: EngineName }>()
  /** Ids of states by uid of the VirtualCluster. */
  readonly #ids = new Map<string, string>()
  /** What the host's operator has chosen, the same for all. */
  readonly #rules: ReturnType<typeof chosenRules>

  constructor(options: ReconcilerOptions) {
    this.#options = options
    this.#notes = options.notes
    this.#exposures = new ExposureMonitor(options)
    this.#rules = chosenRules(options.syncer.rules)
  }

  /** Answers false when it is another manager's: it has to be looked at again some time. */
  async reconcile(object: VirtualCluster): Promise<boolean> {
    const { deletionTimestamp, finalizers } = object.metadata
    if (deletionTimestamp !== undefined && !finalizers?.includes(FINALIZER)) return true
    if ((await this.#options.claims.whose(object)) === 'other') {
      await this.release(object.metadata.namespace!, object.metadata.name!)
      return false
    }
    if (deletionTimestamp === undefined) return this.#keep(object)
    await this.#delete(object)
    return true
  }

  async #keep(object: VirtualCluster): Promise<boolean> {
    let current = object
    try {
      const state = this.#options.states.identify(object)
      this.#see(object, state.id)
      // Its state may be with a manager that comes back.
      current = await this.#notes.mark(object, state.id, !isLost(object, state) || decisionOf(object) !== undefined)
      await this.#options.transfers.admit(current, state)
      if (object.spec.paused === true) await this.#pause(current, state.id)
      else if (await this.#completePause(current, state.id)) {
        await this.#restoring(current, state)
        await this.#run(current, state)
      }
      return true
    } catch (error) {
      // Somebody else has written it: looked at again as it is.
      if (isReason(error, 'Conflict') || error instanceof Overtaken) throw error
      const message = error instanceof Error ? error.message : String(error)
      if (error instanceof Undecided) {
        if (object.status?.conditions?.find((c) => c.type === 'Ready')?.message !== message)
          this.#options.event(object, 'Warning', error.reason, message)
        await this.#notes.status(current, 'Waiting', {}, [['Ready', 'False', error.reason, message]])
        // The manager that has its state may come back, and go again.
        return current.metadata.annotations?.[MANAGER] === this.#options.claims.own
      }
      this.#options.event(object, 'Warning', 'Failed', message)
      await this.#notes.status(current, 'Failed', {}, [
        ['Ready', 'False', error instanceof Unacceptable ? 'Invalid' : 'Error', message],
      ])
      if (!(error instanceof Unacceptable)) throw error
      return true
    }
  }

  /** Says that it comes back from a backup, if that is so. */
  async #restoring(object: VirtualCluster, { id }: Identified): Promise<void> {
    // A failure says more, until it is over.
    if (this.#options.transfers.incoming(id) === undefined || object.status?.phase === 'Failed') return
    await this.#notes.status(object, 'Pending', {}, [['Ready', 'False', 'Restoring', 'its state is made of a backup']])
  }

  /** Remembers which state it is; another object under the name goes on with what the one before had. */
  #see(object: VirtualCluster, id: string): void {
    const uid = object.metadata.uid!
    const before = this.#seen.get(keyOf(object))
    if (before !== undefined && before.uid !== uid) this.#forget(before.uid)
    this.#seen.set(keyOf(object), { id, uid, engine: object.spec.engine })
    this.#ids.set(uid, id)
  }

  #forget(uid: string): void {
    this.#options.references.forget(uid)
    this.#ids.delete(uid)
  }

  /** The id of the state that a VirtualCluster was found to have. */
  stateOf(uid: string): string | undefined {
    return this.#ids.get(uid)
  }

  /** By uid of the VirtualCluster. */
  controlPlane(uid: string): ControlPlane | undefined {
    return this.#running.get(this.#ids.get(uid) ?? uid)?.plane
  }

  /** Whether a text is the kubeconfig of a virtual cluster, as far as that is known yet. */
  isKubeconfig({ metadata, status }: VirtualCluster, text: string | undefined): boolean {
    const plane = this.controlPlane(metadata.uid!)
    return (
      plane === undefined || status?.endpoint === undefined || withServer(plane.kubeconfig, status.endpoint) === text
    )
  }

  /** What runs, by the ids of states. */
  get running(): ReadonlyMap<string, { readonly plane: ControlPlane }> {
    return this.#running
  }

  /** A control plane ended by itself: it is started anew at the next step. */
  lost(id: string): void {
    this.#options.syncer.remove(id)
    void this.#options.names.close(id)
    this.#exposures.forget(id)
    this.#running.delete(id)
  }

  /**
   * Lets go of a virtual cluster without deleting anything: another manager's now, or its object is gone although our
   * finalizer was on it. Answers the id of its state if it was here.
   */
  async release(namespace: string, name: string): Promise<string | undefined> {
    const known = this.#seen.get(`${namespace}/${name}`)
    if (known === undefined) return undefined
    this.#seen.delete(`${namespace}/${name}`)
    this.#forget(known.uid)
    this.lost(known.id)
    await this.#options.engines[known.engine].stop(known.id)
    return known.id
  }

  async #run(object: VirtualCluster, state: Identified): Promise<void> {
    const { name, namespace } = object.metadata
    const uid = state.id
    const { engine, nodeView, weight } = object.spec
    const { nodes = 'shared' } = object.spec
    const [own, mixed] = [nodes === 'own', nodes === 'mixed']
    const confined = confinement(this.#options.host)
    const fixed = JSON.stringify([engine, object.spec.placement, nodeView, nodes])
    let running = this.#running.get(uid)
    this.#demandPossible(object, uid, fixed, confined?.where)
    const arrival = this.#options.transfers.incoming(uid)
    const incoming = arrival && { ...arrival, running: running !== undefined }
    if (running !== undefined && incoming !== undefined) {
      this.lost(uid)
      await this.#options.engines[engine].stop(uid)
      running = undefined
    }
    if (running === undefined) this.#demandState(object, state)
    const text = await this.#authenticationText(object)
    const walls = this.#wallsOf(object)
    if (running === undefined && incoming === undefined && state.state === 'new' && !own)
      this.#options.engines[engine].expect?.(uid)
    const { fronts, names } = this.#options
    const owner = { namespace: namespace!, name: name! }
    const front = await fronts.ensure(owner, 'api').catch((error: unknown) => {
      throw error instanceof FrontTaken ? new Unacceptable(error.message) : error
    })
    // The control plane and the sync session read their addresses when they start.
    if (this.#reportMoves(object, owner) && running !== undefined) {
      this.lost(uid)
      await this.#options.engines[engine].stop(uid)
      running = undefined
    }
    const exposure = await this.#expose(object, front)
    const spec = {
      uid,
      ...owner,
      names: [
        ...front.names,
        ...front.addresses,
        ...fronts.endpoints,
        ...(exposure?.names ?? []),
        ...this.#exposures.listAddresses(uid),
      ],
      serviceIp: front.addresses[0],
      storeLimit: object.spec.storeLimit,
      ...((own || mixed) && { ownNodes: addressOf(exposure?.endpoint), mixed }),
      pods: {
        walls,
        rules: this.#options.syncer.rules,
        ...(walls.quota !== undefined && { overheads: this.#options.syncer.overheads }),
      },
      ...accessOf(object.spec, text),
    }
    const configured = JSON.stringify([
      object.spec.authentication,
      text,
      object.spec.audit,
      spec.names,
      spec.pods,
      spec.ownNodes,
      spec.storeLimit,
    ])
    if (running !== undefined && running.configured !== configured) {
      if (await this.#options.engines[engine].configure(spec)) running.configured = configured
      else {
        this.lost(uid)
        running = undefined
      }
    }
    const plane = running?.plane ?? (await this.#start(object, state, { ...spec, ...(incoming && { incoming }) }))
    const inside = fronts.reachable
      ? `https://${front.names[0]!}:443`
      : `https://${plane.endpoint.host}:${plane.endpoint.port}`
    const endpoint = exposure?.endpoint ?? inside
    const kubeconfig = withServer(plane.kubeconfig, endpoint)
    const handedOut = Promise.all([
      writeKubeconfig(this.#options.host, object, kubeconfig, this.#options.now()),
      fronts.lead(owner, front, 'api', { https: plane.endpoint.port }),
      exposure?.service &&
        fronts.lead(owner, { ...front, name: exposure.service }, 'api', { https: plane.endpoint.port }),
      plane.kept,
    ])
    // It begins meanwhile; a failure is looked at below.
    handedOut.catch(() => undefined)
    const place = placement({ mode: object.spec.placement, uid, ...owner })
    const named = { uid, ...owner, placement: place, mixed, newClient: plane.newClient }
    // Pods that run already have its address.
    if (names.has(named)) await names.ensure(named)
    const dnsMoved = this.#reportMoves(object, owner)
    const anew = running === undefined
    // The quota is for its API server alone. The syncer checks existing objects against the limits.
    const behind = JSON.stringify({ ...walls, quota: walls.quota !== undefined })
    if (running?.behind !== behind || dnsMoved) {
      const synced = { plane, fixed, weight, configured, behind }
      // As long as nobody uses it, there is nothing to sync.
      const sync = async (use: Use) => {
        if (use !== 'now' && this.#running.get(uid) !== synced) return
        await this.#options.syncer.add(
          {
            uid,
            ...owner,
            client: plane.client,
            placement: place,
            nodeView,
            mixed,
            weight: synced.weight,
            api: { host: front.addresses[0], port: 443 },
            walls,
            names: () => names.serve(named),
            searchDomains: names.searchDomains,
          },
          use === 'first',
        )
        names.publish(named)
        if (use === 'first') await this.#options.syncer.shown(uid)
      }
      if (!own) await (plane.beforeUse?.(sync) ?? sync('now'))
      running = synced
      this.#running.set(uid, running)
    }
    if (running.weight !== weight) {
      this.#options.syncer.setWeight(uid, weight)
      running.weight = weight
    }
    const [secret] = await handedOut.catch((error: unknown) => {
      // The next step is its first one again.
      if (anew) this.#running.delete(uid)
      throw error
    })
    const { status } = this.#notes.latest(object)
    const first = status?.phase !== 'Running'
    if (!first && !own && walls.quota !== undefined && !equalJson(status.isolation?.quota, walls.quota))
      reportExceededQuota(plane.client, walls.quota, this.#options.now()).then(
        (message) => message !== undefined && this.#options.event(object, 'Warning', 'QuotaExceeded', message),
        // The control plane has stopped meanwhile.
        () => undefined,
      )
    const seen = { revision: await plane.revision(), ...(this.#options.volatile && { volatile: true }) }
    const before = status?.state
    const same = before !== undefined && before.volatile === seen.volatile
    const rules = this.#rules
    const inForce = { ...(!own && { isolation: walls }), ...(Object.keys(rules).length > 0 && { rules }) }
    const { store, findings } = plane.describeStore()
    const known = {
      store,
      ...inForce,
      endpoint,
      version: KUBERNETES_VERSION,
      kubeconfigSecret: secret.name,
      state: same ? before : seen,
    }
    // Together with the status: the VirtualCluster names its state already.
    const recorded = anew
      ? this.#options.states.record(object, uid).then(() => this.#notes.settle(object, this.#decided(object)))
      : undefined
    const told = this.#notes.status(object, 'Running', known, [
      ['Ready', 'True', 'Serving', `the API server answers at ${endpoint}`],
      own
        ? ['Synced', 'True', 'OwnNodes', 'its pods run on nodes of its own, which join with "tenantry node-token"']
        : ['Synced', 'True', 'Syncing', 'pods are carried to the host cluster'],
      ...findings,
      ...this.#exposures.observe(uid, this.#notes.latest(object), exposure, plane),
      ...(secret.copiesEnd === undefined ? [] : [renewal(secret.name, secret.copiesEnd)]),
      ...(confined === undefined ? [] : [['Limited', 'True', 'NamedNamespaces', confined.means] as const]),
    ])
    await Promise.all([recorded, told])
    if (first) this.#options.event(object, 'Normal', 'Running', `the API server answers at ${endpoint}`)
  }

  /** Records an event for each host Service that was recreated at another address. Returns whether there was one. */
  #reportMoves(object: VirtualCluster, owner: { readonly namespace: string; readonly name: string }): boolean {
    const moves = this.#options.fronts.takeMoves(owner)
    for (const message of moves) this.#options.event(object, 'Warning', 'AddressChanged', message)
    return moves.length > 0
  }

  /** @throws Unacceptable for what no virtual cluster can be, or this one not any more */
  #demandPossible(object: VirtualCluster, id: string, fixed: string, confinedTo: string | undefined): void {
    const { spec, metadata } = object
    const name = metadata.name!
    if (name.length > MAX_NAME)
      throw new Unacceptable(`the name has ${name.length} characters, at most ${MAX_NAME} are possible`)
    if (confinedTo !== undefined && spec.placement !== 'single')
      throw new Unacceptable(
        `placement ${spec.placement} makes namespaces on the host, and ${confinedTo}; create the virtual cluster anew with placement single`,
      )
    if (spec.nodes === 'own' && spec.isolation !== undefined)
      throw new Unacceptable(
        'spec.isolation is about pods on the host, and this virtual cluster has nodes of its own: remove it',
      )
    const running = this.#running.get(id)
    if (running !== undefined && running.fixed !== fixed) {
      throw new Unacceptable(
        'engine, placement, nodeView and nodes cannot be changed; put the old values back, or delete and create the virtual cluster',
      )
    }
    const made = this.#options.states.madeWith(object, id)
    for (const field of ['engine', 'placement'] as const) {
      if (made[field] !== undefined && made[field] !== spec[field])
        throw new Unacceptable(`${field} was ${made[field]} and cannot be changed; put it back`)
    }
  }

  /** Stops the pods, then the control plane. See pause.ts. */
  async #pause(object: VirtualCluster, id: string): Promise<void> {
    if (this.#options.volatile)
      throw new Unacceptable(
        'spec.paused: the manager runs with --store memory, so a pause would lose all data; set spec.paused to false',
      )
    const running = this.#running.get(id)
    // The new entry cancels the syncer's deferred start, and makes #run add the cluster to the syncer again.
    if (running !== undefined) this.#running.set(id, { ...running, behind: '' })
    this.#options.syncer.remove(id)
    if (getPauseStart(this.#notes.latest(object)) === undefined)
      await this.#notes.status(object, 'Pausing', {}, [describePausing([], this.#options.now()), SYNC_PAUSED])
    if (!(await this.#drain(object, id))) return
    if (this.#notes.latest(object).status?.phase !== 'Paused')
      this.#options.event(object, 'Normal', 'Paused', 'the virtual cluster was paused')
    await this.#notes.status(object, 'Paused', {}, [PAUSED, SYNC_PAUSED])
  }

  /** A resume first completes a pause that is in progress. Returns whether the cluster may start. */
  async #completePause(object: VirtualCluster, id: string): Promise<boolean> {
    const latest = this.#notes.latest(object)
    return getPauseStart(latest) === undefined || latest.status?.phase === 'Paused' || this.#drain(object, id)
  }

  /** Deletes the running host pods, and stops the control plane once they are gone. Returns false while pods remain. */
  async #drain(object: VirtualCluster, id: string): Promise<boolean> {
    const { engines, syncer } = this.#options
    const pods = await syncer.withdraw(id)
    const now = this.#options.now()
    if (areAllStuck(pods, now)) {
      this.lost(id)
      await engines[object.spec.engine].stop(id)
    }
    if (pods.length === 0) return true
    await this.#notes.status(object, 'Pausing', {}, [describePausing(pods, now), SYNC_PAUSED])
    this.#options.requeue(object, getPollDelayMs(now - (getPauseStart(this.#notes.latest(object)) ?? now)))
    return false
  }

  /** @throws Undecided */
  #demandState(object: VirtualCluster, state: Identified): void {
    if (state.state !== 'kept' && this.#options.transfers.awaited(object) && decisionOf(object) === undefined)
      throw new Undecided('Restoring', `it waits for its state from a backup. If none comes, restore it again, or annotate it with ${LOST_STATE}=discard to begin without one.`) // prettier-ignore
    demandState(object, state)
  }

  /** Annotations that say what has been done with it. */
  #decided(object: VirtualCluster): readonly string[] {
    return [LOST_STATE, ...(this.#options.transfers.awaited(object) ? [TRANSFER, DOOR] : [])]
  }

  /** Starts a control plane with the state that is its own, not with one that is new or older where there was more. */
  async #start(object: VirtualCluster, { id, state }: Identified, spec: ControlPlaneSpec) {
    const { engines, syncer } = this.#options
    const revision = Math.max(object.status?.state?.revision ?? 0, syncer.newestOnHost(id))
    // What is kept in memory alone ends with each process: that is no loss of a state that should be there.
    const expected =
      spec.incoming !== undefined || this.#options.volatile || state === 'lost' || decisionOf(object) !== undefined
    const older = expected ? 'accept' : 'refuse'
    const pausedAt = object.spec.nodes === 'own' ? undefined : getPauseStart(this.#notes.latest(object))
    try {
      const seen = revision > 0 && { seen: { revision, older } as const }
      return await engines[object.spec.engine].ensure({ ...spec, ...seen, ...(pausedAt !== undefined && { pausedAt }) })
    } catch (error) {
      if (!(error instanceof OutdatedError)) throw error
      throw new Undecided('StateOutdated', `${error.message}. Nothing was changed on the host. ${choices}`)
    }
  }

  /** @throws Unacceptable */
  #wallsOf({ spec, metadata: { namespace = '', name = '' } }: VirtualCluster): Walls {
    try {
      return wallsOf(spec.isolation, { namespace, name }, this.#options.isolation)
    } catch (error) {
      throw error instanceof IsolationError ? new Unacceptable(error.message) : error
    }
  }

  /** What cannot be had is told, and keeps nothing else from running. */
  async #expose(object: VirtualCluster, front: Front): Promise<Exposure | undefined> {
    const { namespace, name, uid } = object.metadata as { namespace: string; name: string; uid: string }
    try {
      return await expose(this.#options.host, { namespace, name, uid }, front, object.spec.expose)
    } catch (error) {
      if (!(error instanceof ExposeError)) throw error
      this.#options.event(object, 'Warning', 'NotExposed', error.message)
      return { names: object.spec.expose?.names ?? [], message: error.message, reason: 'Refused' }
    }
  }

  /** What stands where the spec says; undefined when it says so nowhere. @throws Unacceptable */
  async #authenticationText({ spec, metadata }: VirtualCluster): Promise<string | undefined> {
    const { references } = this.#options
    if (spec.authenticationFrom === undefined) {
      references.forget(metadata.uid!)
      return undefined
    }
    if (spec.authentication !== undefined)
      throw new Unacceptable('spec.authentication and spec.authenticationFrom exclude each other')
    try {
      return await references.read(metadata.uid!, metadata.namespace!, spec.authenticationFrom)
    } catch (error) {
      if (error instanceof ReferenceError) throw new Unacceptable(`spec.authenticationFrom: ${error.message}`)
      throw error
    }
  }

  async #delete(object: VirtualCluster): Promise<void> {
    const { id } = this.#options.states.identify(object)
    await this.#notes.mark(object, object.metadata.annotations?.[STATE] ?? id, true)
    await this.#notes.status(object, 'Terminating', {}, [
      ['Ready', 'False', 'Terminating', 'its objects are being removed from the host cluster'],
    ])
    const engine = this.#options.states.madeWith(object, id).engine ?? object.spec.engine
    this.#forget(object.metadata.uid!)
    await this.bury({ id, engine, of: keyOf(object) })
    await this.#options.fronts.remove({ namespace: object.metadata.namespace!, name: object.metadata.name! })
    await deleteKubeconfig(this.#options.host, object)
    await this.#notes.letGo(object)
    this.#seen.delete(keyOf(object))
  }

  /** Deletes a state with all that it has on the host; what is cut short goes on when the manager starts again. */
  async bury(tombstone: Tombstone): Promise<void> {
    const { states, syncer, names, engines, transfers, signal } = this.#options
    const { id, engine } = tombstone
    await states.condemn(tombstone)
    syncer.remove(id)
    await syncer.purge(id, signal)
    await names.close(id)
    this.#exposures.forget(id)
    await engines[engine].remove(id)
    // Somebody may have used it for the first time meanwhile.
    syncer.remove(id)
    await transfers.forget(id)
    this.#running.delete(id)
    await states.buried(id)
  }
}

function renewal(secret: string, end: string): Finding {
  const message = `certificates were renewed: copies of the kubeconfig from before end at ${end}; take them from the Secret ${secret} again`
  return ['Renewed', 'True', 'CopiesEnd', message]
}
