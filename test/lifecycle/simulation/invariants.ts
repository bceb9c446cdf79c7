/** The invariants that need a view into the processes. The fakes check those that a single call can break. */
import assert from 'node:assert/strict'
import { toStateId } from '../../../src/manager/api/ids.ts'
import { STATE_ANNOTATION } from '../../../src/manager/api/virtual-cluster.ts'
import { ExposureMonitor } from '../../../src/manager/networking/exposure-monitor.ts'
import type { Running } from '../../../src/manager/runtime/cluster-runtime.ts'
import { cover } from '../commands.ts'
import type { ClusterModel } from '../model.ts'
import type { Name } from '../system.ts'
import { checkPortOwners, checkSlices } from './activator.ts'
import { toKey, type Fleet } from './fleet.ts'
import type { World } from './world.ts'

// The runtime constructs its monitor itself, and without `spec.expose` no fake sees its end.
const disposedMonitors = new WeakSet<ExposureMonitor>()
const disposeMonitor = ExposureMonitor.prototype[Symbol.dispose]
ExposureMonitor.prototype[Symbol.dispose] = function (this: ExposureMonitor): void {
  disposedMonitors.add(this)
  disposeMonitor.call(this)
}

export const readStateId = ({ host }: World, name: Name): string =>
  host.findCluster(name)?.metadata.annotations?.[STATE_ANNOTATION] ?? ''

export class Invariants {
  readonly #world: World
  readonly #fleet: Fleet
  /** The scopes that have been open since the last check, each with its process. */
  readonly #scopes = new Map<Running, { readonly isDead: boolean }>()
  /** The clusters that were unloaded at the last check. */
  readonly #unloaded = new Set<Name>()

  constructor(world: World, fleet: Fleet) {
    this.#world = world
    this.#fleet = fleet
  }

  checkTurn(): void {
    const { model, violation } = this.#world
    if (violation !== undefined) assert.fail(violation)
    checkPortOwners(this.#world, this.#fleet.replicas)
    for (const { context, process } of this.#fleet.replicas)
      for (const { state, running } of context.runtimes.list()) {
        cover(state)
        if (running !== undefined) this.#scopes.set(running, process)
      }
    for (const [name, cluster] of model.clusters) {
      const state = this.#fleet.findRuntime(name)?.state
      // A connection would load an unloaded cluster.
      if (state === undefined || state === 'Unloaded') continue
      if (this.#fleet.findHolder(name)!.shards.workload.route(toKey(name)).to === 'nowhere' && cluster.mustRespond)
        assert.fail(`the port of ${name} refuses connections in the state ${state}`)
    }
  }

  checkSettled(): void {
    const { clusters } = this.#world.model
    for (const [name, cluster] of clusters) this.#checkRuntime(name, cluster)
    for (const replica of this.#fleet.replicas) {
      const held = [...clusters].filter(
        ([name, { reached }]) => this.#fleet.findHolder(name) === replica && reached!.state !== 'Foreign',
      )
      const [actual, expected] = [[...replica.process.resources], held.flatMap((one) => this.#listResources(...one))]
      assert.deepEqual(actual.sort(), expected.sort())
      assert.equal(replica.context.runtimes.list().length, held.length, 'a replica has kept a runtime')
    }
    for (const [{ scope, exposure }, { isDead }] of this.#scopes)
      assert.ok(isDead || scope.disposed === disposedMonitors.has(exposure), 'an exposure check has outlived its scope')
    this.#scopes.clear()
    if (clusters.size === 0) this.#checkEmpty()
  }

  #checkRuntime(name: Name, cluster: ClusterModel): void {
    const { state, settings } = cluster.reached!
    const runtime = this.#fleet.findRuntime(name)
    if (state === 'Foreign') return cover(state)
    assert.ok(runtime, `${name} has no runtime`)
    const id = readStateId(this.#world, name)
    const hasPods = this.#world.keyspaces
      .get(id)
      ?.keys.keys()
      .some((key) => key.startsWith('pod-'))
    const isDedicated = this.#world.controlPlanePods.has(id)
    const mayUnload = state === 'Serving' && isDedicated && !hasPods && !cluster.maySleep
    // An unloaded cluster is loaded once a day, to renew its certificates.
    const mustUnload = !this.#unloaded.delete(name) && cluster.isIdle
    if (runtime.state === 'Unloaded') this.#unloaded.add(name)
    const expected = mayUnload && (mustUnload || runtime.state === 'Unloaded') ? 'Unloaded' : state
    assert.equal(runtime.state, expected, `${name} is ${runtime.state} instead of ${expected}`)
    if (expected !== 'Unloaded') {
      assert.equal(isDedicated, settings?.engine === 'dedicated', `the control plane pod of ${name} is wrong`)
      assert.equal(runtime.route().to, state === 'Serving' || state === 'Asleep' ? 'local' : 'nowhere')
    }
    checkSlices(this.#world, this.#fleet.findHolder(name)!.activator, runtime, cluster)
    if (cluster.port === undefined || cluster.override !== undefined) return
    assert.equal(runtime.hasCurrentData, cluster.hasData, `scheduled backups misjudge the data of ${name}`)
    const dataId = this.#fleet.findHolder(name)!.context.states.getDataId(toStateId(id))
    if (cluster.discards > 0)
      assert.notEqual(dataId, id, `new backups of ${name} would displace those of its lost data`)
  }

  #listResources(name: Name, cluster: ClusterModel): string[] {
    const { id, state } = this.#fleet.findRuntime(name)!
    const isServing = state === 'Serving'
    // Validation may stop at an invalid field before it reads the ConfigMap.
    const isWatchOptional = state !== 'Serving' && state !== 'Asleep' && (cluster.hasInvalidField || cluster.override)
    const isWatched = !isWatchOptional || this.#fleet.findHolder(name)!.process.resources.has(`watch ${name}`)
    return [
      ...(isServing ? [`plane ${id}`, `memory ${id}`, `dns ${id}`] : []),
      ...(isServing && cluster.quarantine !== 'unsynced' ? [`sync ${id}`] : []),
      ...this.#fleet.findHolder(name)!.activator.listExpectedResources(this.#fleet.findRuntime(name)!),
      ...(state === 'Asleep' ? [`standby ${name}`] : []),
      ...(cluster.quarantine === 'stopped' ? [] : [`trial ${id}`]),
      ...(cluster.config !== 'unused' && cluster.isSpecRead && isWatched ? [`watch ${name}`] : []),
    ]
  }

  #checkEmpty(): void {
    const { host, keyspaces, uploads, controlPlanePods, services, registryLog } = this.#world
    const entries = [...new Map(registryLog)].filter(([key, value]) => value && !/deleted|uptime/.test(key))
    const stores = { host: host.objects, keyspaces, uploads, controlPlanePods, services, registry: new Map(entries) }
    const left = Object.entries(stores).flatMap(([store, map]) => [...map.keys()].map((key) => `${store} ${key}`))
    assert.equal(left.join(), '', `the deletions have left ${left.join()}`)
  }
}
