/** An installation in virtual time, as its users see it. */
import assert from 'node:assert/strict'
import { timestamp } from '../../../src/machinery/codec/times.ts'
import { TRANSFER_ANNOTATION } from '../../../src/manager/api/virtual-cluster.ts'
import { annotations } from '../../../src/syncer/identity.ts'
import { isRetained } from '../../../src/syncer/resources/storage/host-storage.ts'
import type { Model } from '../model.ts'
import { CLASS_NAME, NAMES, type Fault, type Name, type SimulatedSystem, type Topology, type View } from '../system.ts'
import { listSlices } from './activator.ts'
import { FakePlane, FakeStandby } from './engines.ts'
import { Fleet, toKey } from './fleet.ts'
import { addHostData } from './host-data.ts'
import { CLUSTERS, NAMESPACE } from './host.ts'
import { Invariants, readStateId } from './invariants.ts'
import { Loop } from './loop.ts'
import { World, type Keyspace } from './world.ts'

/** Covers an eviction, a suspicion and the wait for a stuck pod. */
const SETTLE_MS = 90_000
/** Longer than all other steps of a sequence together. */
const IDLE_HOURS = 10
const WAKE_DELAY_MS = 4000
const UPLOAD_MS = 50
const HOUR_MS = 3_600_000

export class Simulation implements SimulatedSystem {
  readonly sleep = { afterIdle: `${IDLE_HOURS}h`, wakeOnTraffic: true, wakeSchedule: '0 0 29 2 *' }
  readonly #loop: Loop
  readonly #world: World
  readonly #fleet: Fleet
  readonly #invariants: Invariants
  readonly #backups = new Map<Name, readonly string[]>()
  /** The last annotations of each host claim and snapshot, by `NAME/KEY`. */
  readonly #hostBackup = new Map<string, object>()
  readonly #lost = new Map<Name, Keyspace>()
  /** The newest revision that a client has seen of each state. */
  readonly #revisions = new Map<string, number>()
  #countdown: { turns: number; readonly name: Name; readonly fault: Fault | undefined } | undefined
  #lastName: Name = 'a'

  constructor(model: Model, schedule: number, topology: Topology = 'replicas') {
    this.#loop = new Loop(schedule, () => {
      if (this.#countdown !== undefined && this.#countdown.turns-- === 0) this.#injectFault()
      this.#fleet.balance()
      this.#invariants.checkTurn()
    })
    this.#world = new World(this.#loop, model)
    this.#fleet = new Fleet(this.#world, topology)
    this.#invariants = new Invariants(this.#world, this.#fleet)
    this.#fleet.balance()
    void this.setClass({ storeLimit: model.storeLimit })
  }

  now(): number {
    return this.#loop.now()
  }

  async create(name: Name, spec: object): Promise<void> {
    if (this.#world.host.findCluster(name) !== undefined) await this.waitForDeletion(name)
    const defaults = { placement: 'namespaces', nodes: 'shared', weight: 1 }
    this.#world.host.create(CLUSTERS, { metadata: { name }, spec: { ...defaults, ...spec } })
  }

  async patch(name: Name, body: object): Promise<void> {
    this.#world.host.patch(CLUSTERS, name, body)
  }

  async delete(name: Name): Promise<void> {
    this.#world.host.delete(CLUSTERS, name)
  }

  async waitForDeletion(name: Name): Promise<void> {
    assert.ok(await this.#loop.run(HOUR_MS, () => !this.#world.host.findCluster(name)), `${name} is never deleted`)
  }

  async setClass(defaults: object): Promise<void> {
    const generation = this.#world.class.metadata.generation + 1
    this.#world.class = { metadata: { name: CLASS_NAME, uid: 'class', generation }, spec: { defaults } }
    this.#world.changes.emit('class')
  }

  async setConfig(name: Name, exists: boolean): Promise<void> {
    this.#world.configs[exists ? 'add' : 'delete'](name)
    this.#world.changes.emit('config')
  }

  /** Like a client, it connects again after the end of a process. */
  async request(name: Name, key?: string, isDeletion = false): Promise<boolean> {
    const woken = new Set<FakeStandby>()
    let isServed = false
    const hasEnded = await this.#loop.run(SETTLE_MS, () => {
      const holder = this.#fleet.findHolder(name)
      if (holder === undefined || holder.process.frozenUntil > this.#loop.elapsedMs) return false
      const route = holder.shards.workload.route(toKey(name))
      const plane: unknown = route.to === 'local' && route.plane
      if (plane instanceof FakeStandby && !woken.has(plane) && woken.add(plane)) plane.wake()
      if (!(plane instanceof FakePlane && plane.isRunning)) return route.to === 'nowhere'
      plane.serve(key, isDeletion)
      const [id, { revision }] = [plane.spec.stateId, plane.keyspace]
      assert.ok(revision >= (this.#revisions.get(id) ?? 0), `the revision of ${name} has decreased`)
      this.#revisions.set(id, revision)
      return (isServed = true)
    })
    assert.ok(hasEnded, `a request to ${name} gets neither a response nor an error`)
    return isServed
  }

  /** It uses the activator whenever a slice names that, and connects again after a failure. */
  async visit(name: Name): Promise<boolean> {
    const id = readStateId(this.#world, name)
    const hasPod = (): boolean => this.#world.listPods(id).some(({ endsAt }) => endsAt === undefined)
    return this.#loop.run(SETTLE_MS, () => {
      const [slice] = listSlices(this.#world, toKey(name))
      const atAddress = this.#fleet.replicas.filter(({ activator }) => activator.address === slice?.address)
      const replica = atAddress.find(({ activator }) => activator.listening.has(slice!.port))
      if (replica === undefined || replica.process.frozenUntil > this.#loop.elapsedMs) return !slice && hasPod()
      const held = replica.activator.listening.get(slice!.port)
      held?.recordRequest('browser')
      return held?.getMode() === 'awake' && held.listBackends().length > 0
    })
  }

  async idleWithTraffic(name: Name): Promise<void> {
    for (let half = 0; half < 2; half++) {
      this.#loop.elapsedMs += 0.6 * IDLE_HOURS * HOUR_MS
      await this.#loop.run(SETTLE_MS)
      assert.ok(await this.visit(name), `a visit to ${name} has failed`)
      await this.#loop.run(SETTLE_MS)
      assert.deepEqual(listSlices(this.#world, toKey(name)), [], `the activator stays beside the pods of ${name}`)
    }
  }

  async setLoad(name: Name, busyShare: number): Promise<void> {
    this.#world.busyShares.set(name, busyShare)
    await this.#loop.run(SETTLE_MS)
    this.#loop.elapsedMs += 35 * 60_000
  }

  inject(fault: Fault, name: Name): void {
    this.#fleet.inject(fault, name)
  }

  async setStuck(name: Name, isStuck: boolean): Promise<void> {
    for (const pod of this.#world.hostPods) if (pod.cluster === name) this.#world.reap(Object.assign(pod, { isStuck }))
  }

  async backUp(name: Name): Promise<void> {
    this.#backups.set(name, this.#view(name).keys!)
  }

  deleteData(name: Name, key: string): Promise<boolean> {
    return this.request(name, key, true)
  }

  async putBack(name: Name, key: string): Promise<boolean> {
    if (this.#view(name).hostData.some((one) => one.key === key)) return false
    const id = readStateId(this.#world, name)
    addHostData(this.#world, id, name, key, this.#hostBackup.get(`${name}/${key}`))
    this.#world.changes.emit('pods', id)
    return true
  }

  async restore(name: Name, deletesNewerVolumes = false): Promise<void> {
    const { host, uploads, deletingUploads } = this.#world
    const isRequested = (): boolean => TRANSFER_ANNOTATION in host.findCluster(name)!.metadata.annotations!
    const request = `restore:${this.now()}`
    await this.patch(name, { metadata: { annotations: { [TRANSFER_ANNOTATION]: request } } })
    const isAccepted = (): boolean => this.#fleet.findHolder(name)?.acceptedTransfers.has(request) === true
    assert.ok(await this.#loop.run(SETTLE_MS, isAccepted), `no manager accepts the backup of ${name}`)
    const receiver = this.#fleet.findHolder(name)
    await this.#loop.run(UPLOAD_MS)
    // The upload has failed, and the user runs the command again.
    if (this.#fleet.findHolder(name) !== receiver) return this.restore(name, deletesNewerVolumes)
    deletingUploads[deletesNewerVolumes ? 'add' : 'delete'](readStateId(this.#world, name))
    uploads.set(readStateId(this.#world, name), this.#backups.get(name)!)
    this.#enqueue(name)
    assert.ok(await this.#loop.run(SETTLE_MS, () => !isRequested()), `the restore of ${name} never ends`)
    assert.deepEqual(this.#view(name).keys, this.#backups.get(name), `the restore of ${name} is reported too early`)
  }

  async setLost(name: Name, isLost: boolean): Promise<void> {
    const { keyspaces } = this.#world
    const id = readStateId(this.#world, name)
    this.#fleet.killAll()
    if (!isLost) return void keyspaces.set(id, this.#lost.get(name)!)
    this.#lost.set(name, keyspaces.get(id)!)
    keyspaces.delete(id)
    this.#revisions.delete(id)
  }

  async outdate(name: Name): Promise<void> {
    await this.setLost(name, true)
    this.#world.keyspaces.set(readStateId(this.#world, name), { revision: 1, keys: new Map() })
  }

  async orphan(name: Name): Promise<string> {
    const { host, services, controlPlanePods, hostPods } = this.#world
    const [id, { spec }] = [readStateId(this.#world, name), host.findCluster(name)!]
    this.#fleet.killAll()
    host.objects.delete(`${CLUSTERS}/${name}`)
    host.objects.delete(`secrets/${name}-kubeconfig`)
    services.delete(name)
    controlPlanePods.delete(id)
    this.#world.exposed.delete(id)
    for (const pod of this.#world.listPods(id)) hostPods.delete(pod)
    await this.create(name, spec)
    return id
  }

  async setReplicas(count: number): Promise<void> {
    this.#fleet.size = count
  }

  async restart(): Promise<void> {
    this.#fleet.killAll()
  }

  async idle(): Promise<void> {
    this.#loop.elapsedMs += IDLE_HOURS * HOUR_MS
  }

  async reachWakeTime(name: Name): Promise<void> {
    assert.ok(this.#world.host.findCluster(name)!.status!.nextWake, `${name} has no time to wake`)
    await this.patch(name, { status: { nextWake: { time: timestamp(this.now() + WAKE_DELAY_MS) } } })
    await this.#loop.run(WAKE_DELAY_MS / 2)
    // Only the manager writes this field, so its change starts no reconciliation. The cache must have it by the next one.
    const stalledMs = (this.#fleet.findHolder(name)?.process.stalled.watch ?? 0) - this.#loop.elapsedMs
    if (stalledMs > 0) await this.#loop.run(stalledMs + WAKE_DELAY_MS / 2)
    if (this.#fleet.findHolder(name) !== undefined) this.#enqueue(name)
  }

  async shiftClock(byMs: number): Promise<void> {
    this.#world.clockShiftMs = byMs
    await this.#loop.run(SETTLE_MS / 6)
    this.#world.clockShiftMs = 0
  }

  async interrupt(operation: () => Promise<void>, name: Name, turns: number, fault: Fault | undefined): Promise<void> {
    this.#countdown = { turns, name, fault }
    this.#lastName = name
    await operation()
    await this.#waitForFault()
    this.#injectFault()
  }

  async settle(check: (name: Name, view: View) => void): Promise<void> {
    // Some operations settle between their steps. Their fault must leave the manager the whole time to recover.
    if (this.#countdown !== undefined) await this.#waitForFault()
    const countdown = this.#countdown
    this.#countdown = undefined
    await this.#settleUndisturbed(check)
    this.#countdown = countdown
  }

  async #waitForFault(): Promise<void> {
    await this.#loop.run(1000, () => this.#countdown === undefined)
  }

  async #settleUndisturbed(check: (name: Name, view: View) => void): Promise<void> {
    await this.#loop.run(SETTLE_MS)
    for (const name of NAMES) check(name, this.#view(name))
    this.#invariants.checkSettled()
    this.#fleet.tidy()
    const name = this.#lastName
    // A reconciliation loads an unloaded cluster.
    if (this.#fleet.findRuntime(name)?.state === 'Unloaded') return
    const { process } = this.#fleet.findHolder(name)!
    const { writes } = process
    this.#enqueue(name)
    await this.#loop.run(0)
    assert.equal(process.writes, writes, `a further reconciliation of ${name} writes`)
  }

  #enqueue(name: Name): void {
    this.#fleet.findHolder(name)!.context.enqueue({ namespace: NAMESPACE, name })
  }

  #injectFault(): void {
    if (this.#countdown?.fault !== undefined) this.#fleet.inject(this.#countdown.fault, this.#countdown.name)
    this.#countdown = undefined
  }

  #view(name: Name): View {
    const { host, keyspaces, hostPods } = this.#world
    const pods = [...hostPods].filter(({ cluster }) => cluster === name)
    const data = [...this.#world.hostData.values()].filter(
      ({ metadata }) => metadata.annotations![annotations.cluster] === `tenantry/${name}`,
    )
    for (const { metadata } of data) this.#hostBackup.set(`${name}/${metadata.name}`, metadata.annotations!)
    return {
      object: host.findCluster(name),
      hostData: data.map((one) => ({ key: one.metadata.name!, isRetained: isRetained(one) })),
      keys: [...(keyspaces.get(readStateId(this.#world, name))?.keys.keys() ?? [])],
      hostPods: pods.map((pod) => ({ name: pod.name, isTerminating: pod.endsAt !== undefined })),
      running: this.#fleet.findPlane(name)?.spec,
    }
  }
}
