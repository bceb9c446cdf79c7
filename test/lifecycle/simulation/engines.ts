/** Control planes and standbys without sockets. A start prepares the keyspace like cluster/prepare-keyspace.ts. */
import { checkObservedRevision } from '../../../src/cluster/storage/revision-check.ts'
import type { Activity, ControlPlaneSpec, StartSpec } from '../../../src/manager/engines/engine.ts'
import type { Load } from '../../../src/manager/lifecycle/auto-engine.ts'
import type { StandbySettings } from '../../../src/manager/ports/standby.ts'
import { RecoveryRequiredError } from '../../../src/manager/state/recovery.ts'
import type { Owner } from '../../../src/syncer/host/control-plane-services.ts'
import { BROKEN_GATE, toVolumeName, type Name } from '../system.ts'
import type { Process } from './process.ts'
import type { Keyspace } from './world.ts'

const POD_START_MS = 200

export class FakePlane {
  readonly kubeconfig = ''
  readonly client = this
  readonly connections = { drain: () => this.#process.call('local', () => undefined) }
  readonly endpoint: StandbySettings['endpoint']
  readonly pod: string | undefined
  readonly credentialsVersion: string | undefined
  readonly keyspace: Keyspace
  readonly #exit = Promise.withResolvers<string>()
  readonly exited = this.#exit.promise
  readonly #process: Process
  spec: ControlPlaneSpec
  isRunning = true
  #requests = 0
  #usedAt: number

  constructor(process: Process, spec: StartSpec) {
    this.#process = process
    this.spec = spec
    this.pod = spec.pod
    this.credentialsVersion = spec.credentialsVersion
    this.endpoint = { host: '127.0.0.1', port: spec.proxy.port }
    this.keyspace = process.world.keyspaces.get(spec.stateId)!
    this.#usedAt = process.clock.steady()
    process.world.writers.set(spec.stateId, process)
    process.resources.add(`plane ${spec.stateId}`).add(`memory ${spec.stateId}`)
  }

  /** Serves a user's request. */
  serve(key: string | undefined, isDeletion = false): void {
    this.#requests++
    this.#usedAt = this.#process.clock.steady()
    if (key === undefined) return
    if (isDeletion) {
      this.keyspace.keys.delete(key)
      this.keyspace.volumes?.delete(toVolumeName(key))
    } else this.keyspace.keys.set(key, false)
    this.keyspace.revision++
    this.#process.world.changes.emit('pods', this.spec.stateId)
  }

  crash(): void {
    this.#end()
    void this.#process.call('local', () => this.#exit.resolve('injected'))
  }

  configure(spec: ControlPlaneSpec): Promise<string> {
    return this.#process.call('local', () => {
      if ((['engine', 'pod', 'credentialsVersion'] as const).some((key) => spec[key] !== this.spec[key]))
        return 'restart'
      this.spec = spec
      return 'applied'
    })
  }

  activity(): Promise<Activity> {
    return this.#process.call('local', () => {
      if (!this.isRunning) return { idleMs: 0, requests: 0, revision: 0, workDelayMs: 0 }
      const { keys, revision } = this.keyspace
      const workDelayMs = keys.keys().some((key) => key.startsWith('pod-')) ? 0 : Infinity
      return { idleMs: this.#process.clock.steady() - this.#usedAt, requests: this.#requests, revision, workDelayMs }
    })
  }

  async sampleLoad(): Promise<Load> {
    return { busyShare: this.#process.world.busyShares.get(this.spec.name) ?? 0, storedBytes: 0 }
  }

  onRenewal(): void {}

  describeStore(): object {
    return { findings: [] }
  }

  revision(): number {
    return this.keyspace.revision
  }

  handOver(): Promise<void> {
    return this.#process.call('local', () => this.#end())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { resources } = this.#process
    await this.handOver()
    resources.delete(`plane ${this.spec.stateId}`)
    if (this.spec.engine === 'dedicated') resources.delete(`memory ${this.spec.stateId}`)
  }

  #end(): void {
    if (this.isRunning) this.#process.world.writers.delete(this.spec.stateId)
    this.isRunning = false
  }
}

export class FakeStandby {
  readonly kubeconfig = ''
  readonly identity: StandbySettings['identity']
  readonly endpoint: StandbySettings['endpoint']
  readonly wake: () => void
  readonly close: () => Promise<void>

  constructor({ resources }: Process, { name, identity, endpoint }: StandbySettings, wake: () => void) {
    this.identity = identity
    this.endpoint = endpoint
    this.wake = wake
    resources.add(`standby ${name}`)
    this.close = async () => void resources.delete(`standby ${name}`)
  }

  configure(): void {}

  handOver(): Promise<void> {
    return this.close()
  }
}

export function createEngines(process: Process, enqueue: (owner: Owner) => void) {
  const { world, clock } = process
  const pods = world.controlPlanePods

  async function start(spec: StartSpec, signal: AbortSignal): Promise<FakePlane> {
    const { stateId: id, name, seen, incoming } = spec
    const cluster = world.model.clusters.get(name as Name)
    world.require(cluster?.wasAlwaysPaused !== true, `${name} starts although it is paused`)
    world.require(cluster?.wasAlwaysQuarantined !== true || spec.engine !== 'packed', `${name} is packed in quarantine`)
    world.require(world.writers.get(id)?.isDead !== false, `${name} has two control planes`)
    if (process.memoryFullUntil > clock.steady()) {
      clock.after(process.memoryFullUntil - clock.steady(), () => enqueue(spec))
      throw new RecoveryRequiredError('InsufficientMemory', 'injected: the memory is full')
    }
    if (incoming !== undefined) {
      await process.write('store', () => world.restore(id, seen?.revision ?? 0, incoming.running))
      await incoming.done?.()
    }
    await process.write('store', () => {
      const keyspace = world.keyspaces.get(id) ?? { revision: 1, keys: new Map<string, boolean>() }
      world.keyspaces.set(id, keyspace)
      const range = { revision: keyspace.revision, advance: (revision) => (keyspace.revision = revision) }
      if (seen !== undefined) checkObservedRevision(range, seen)
      keyspace.revision++
      if (spec.pausedAt !== undefined) for (const key of keyspace.keys.keys()) keyspace.keys.set(key, false)
    })
    signal.throwIfAborted()
    if (spec.kubernetes?.featureGates?.[BROKEN_GATE] === true) throw new Error('injected: kube-apiserver has exited')
    world.require(world.writers.get(id)?.isDead !== false, `${name} has two control planes`)
    // The next reconciliation deletes the pod that this one replaces.
    if (pods.get(id)?.size === 2) enqueue(spec)
    return new FakePlane(process, spec)
  }

  async function vacate(id: string): Promise<undefined> {
    if (pods.has(id)) await process.write('host', () => pods.delete(id))
  }

  async function place(spec: ControlPlaneSpec, current: FakePlane | undefined): Promise<object | undefined> {
    const id = spec.stateId
    if (spec.engine === 'packed') return current?.pod === undefined ? vacate(id) : undefined
    const [wanted, serving] = [JSON.stringify(spec.kubernetes ?? {}), current?.pod]
    const kept = new Map([...(pods.get(id) ?? [])].filter(([pod]) => pod === wanted || pod === serving))
    const readyAt = kept.get(wanted) ?? clock.steady() + POD_START_MS
    if (!kept.has(wanted) || kept.size < pods.get(id)!.size)
      await process.write('host', () => pods.set(id, kept.set(wanted, readyAt)))
    if (readyAt <= clock.steady()) return { pod: wanted, condition: ['ControlPlanePod', 'True', 'Running', id] }
    clock.after(POD_START_MS, () => enqueue(spec))
    return { pod: serving, condition: ['ControlPlanePod', 'False', 'Starting', id] }
  }

  return {
    packed: { traits: { unloadsInPlace: true }, start, vacate: () => undefined },
    dedicated: { traits: { unloadsInPlace: false, leadMs: 5000 }, start, vacate, place },
  }
}
