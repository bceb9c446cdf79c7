/** What users and administrators do. Each operation changes the model first, and then the system. */
import assert from 'node:assert/strict'
import { KNOWN_VERSIONS } from '../../src/manager/api/kubernetes.ts'
import { settle } from './check.ts'
import { DATA_OPERATIONS, replaceData } from './data-operations.ts'
import { blocked, ClusterModel, isReachable, type Expectation, type Model } from './model.ts'
import { BROKEN_GATE, CLASS_NAME, NAMES, type Fault, type Name, type SimulatedSystem, type System } from './system.ts'

export const TRAITS = ['sleep', 'config', 'class', 'dedicated', 'paused'] as const
export type Trait = (typeof TRAITS)[number]
const DAY_MS = 86_400_000
/** The own API server, and kube-apiserver in its minor version and in the one before. */
const SERVERS = [undefined, ...KNOWN_VERSIONS.slice(-2).toReversed()]

export interface Target<S = System> {
  readonly model: Model
  readonly system: S
  readonly name: Name
  readonly cluster: ClusterModel
  /** For a cluster that the operation creates. */
  readonly traits: readonly Trait[]
}

export interface Operation<S = System> {
  /** @default 1 */
  readonly weight?: number
  /** `absent`: a name without a cluster. @default an existing cluster */
  readonly target?: 'absent' | 'all'
  /** For an operation whose result depends on what the manager has done. Faults still interrupt it. */
  readonly settles?: 'before' | 'around'
  applies?(cluster: ClusterModel, model: Model): boolean
  run(target: Target<S>): Promise<void>
}

async function create(target: Target, more: object = {}, facts: Partial<ClusterModel> = {}): Promise<void> {
  const { model, system, name, traits } = target
  const cluster = new ClusterModel(model)
  cluster.maySleep = traits.includes('sleep')
  cluster.hasClass = traits.includes('class')
  cluster.isPaused = traits.includes('paused')
  if (traits.includes('dedicated')) cluster.engine = 'dedicated'
  if (traits.includes('config')) cluster.config = 'present'
  Object.assign(cluster, facts).update()
  await system.setConfig(name, true)
  // The system waits for the end of a deletion, during which the model must have no cluster of this name.
  await system.create(name, {
    engine: cluster.engine,
    paused: cluster.isPaused,
    ...(cluster.maySleep && { sleep: system.sleep }),
    ...(cluster.hasClass && { className: CLASS_NAME }),
    ...(cluster.config === 'present' && { authenticationFrom: { configMapKeyRef: { name, key: 'config' } } }),
    ...more,
  })
  model.clusters.set(name, cluster)
}

async function remove({ model, system, name }: Target): Promise<void> {
  model.clusters.delete(name)
  await system.setStuck(name, false)
  await system.delete(name)
}

function change({ cluster }: Target, facts: Partial<ClusterModel>): void {
  Object.assign(cluster, facts).update()
}

function edit(target: Target, facts: Partial<ClusterModel>, spec: object): Promise<void> {
  change(target, { ...facts, isEditedInSleep: true })
  return target.system.patch(target.name, { spec })
}

function annotate({ system, name }: Target, key: string, value: string | null): Promise<void> {
  return system.patch(name, { metadata: { annotations: { [`tenantry.dev/${key}`]: value } } })
}

async function request({ model, system, name, cluster }: Target, kind?: 'map' | 'pod'): Promise<void> {
  const key = kind && `${kind}-${model.steps}`
  const mayWake = cluster.asked.has('Asleep')
  if (mayWake) cluster.setAsleep(false, 'activity')
  cluster.update()
  const hasSucceeded = await system.request(name, key)
  if (key !== undefined) cluster.keys.set(key, hasSucceeded)
  if (mayWake && !cluster.mustRespond) cluster.isSleepUncertain = true
  assert.ok(hasSucceeded || !cluster.mustRespond, `a request to ${name} has failed`)
  const mayRespond = cluster.asked.has('Serving') || cluster.asked.has('Asleep')
  assert.ok(mayRespond || !hasSucceeded, `${name} has served a request although it is stopped`)
}

function strike(quarantine: ClusterModel['quarantine'], works: readonly string[]): Operation {
  return {
    applies: (cluster) => cluster.quarantine === 'none' && cluster.port !== undefined,
    run(target) {
      const { isAsleep, sleepChange } = target.cluster
      // The strike may overtake a sleep that is due, and then holds it back.
      const isSleepOverdue = quarantine === 'unsynced' && isAsleep && sleepChange === 'activity'
      change(target, { quarantine, isSleepOverdue })
      const time = new Date(target.system.now()).toISOString()
      const strikes = Object.fromEntries(works.map((work, i) => [`s${i}`, { time, cause: 'Crash', work }]))
      return target.system.patch(target.name, { status: { quarantine: { strikes } } }, 'status')
    },
  }
}

/** Checks the state that `cause` leads to, which the caller then ends. */
async function visit<T>(target: Target, override: Expectation, cause: () => Promise<T>): Promise<T> {
  change(target, { override })
  const result = await cause()
  await settle(target.model, target.system)
  change(target, { override: undefined })
  return result
}

function leaveIdle(cluster: ClusterModel): void {
  if (cluster.reached?.state !== 'Serving') return
  if (cluster.quarantine === 'unsynced') cluster.isSleepOverdue = cluster.maySleep
  else if (cluster.maySleep) cluster.setAsleep(true, 'activity')
  else cluster.isIdle = true
  cluster.update()
}

const wakesOnTraffic = (cluster: ClusterModel): boolean =>
  cluster.maySleep && !cluster.ignoresTraffic && cluster.isValid && cluster.quarantine !== 'unsynced'

/** Leaves the cluster awake with a pod, unless it is stopped for another reason than sleep. */
async function startApplication(target: Target): Promise<boolean> {
  if (!isReachable(target.cluster.reached!) || target.cluster.hasStuckPods) return false
  await request(target, 'pod')
  await settle(target.model, target.system)
  return target.cluster.reached!.state === 'Serving' && target.cluster.keys.get(`pod-${target.model.steps}`) === true
}

const findSource = ({ clusters }: Model): Name | undefined =>
  NAMES.find((name) => clusters.get(name)?.hasData === true && clusters.get(name)!.quarantine === 'none')
const isHealthy = (cluster: ClusterModel): boolean => cluster.isValid && cluster.quarantine === 'none'
const isPlain = (cluster: ClusterModel): boolean =>
  isHealthy(cluster) && cluster.hasData && !cluster.isPaused && !cluster.maySleep

const mayMove = (cluster: ClusterModel): boolean => isHealthy(cluster) && cluster.hasData && !cluster.isPaused

/** Chooses one of the other API servers. Only a downgrade gets the decision that it needs. */
function move(target: Target, isBroken: boolean): Promise<void> {
  const { model, system, name, cluster } = target
  const others = SERVERS.filter((one) => one !== cluster.server && (!isBroken || one !== undefined))
  const version = others[model.steps % others.length]
  const annotations = { 'tenantry.dev/accept-version': version === SERVERS[2] ? version : null }
  const kubernetes = version === undefined ? null : { version, featureGates: { [BROKEN_GATE]: isBroken || null } }
  const next =
    cluster.move !== undefined && cluster.move.to === version ? cluster.move : { to: version, mayRollBack: false }
  change(target, { hasBrokenServer: isBroken, isEditedInSleep: true, move: isBroken ? undefined : next })
  return system.patch(name, { metadata: { annotations }, spec: { kubernetes } })
}

export const COMMON_OPERATIONS = {
  create: { weight: 12, target: 'absent', run: (target) => create(target) },
  createWithoutClass: {
    weight: 2,
    target: 'absent',
    async run(target) {
      await create(target, { className: 'missing' }, { hasInvalidField: true, override: blocked('Failed/Invalid') })
      await settle(target.model, target.system)
      const facts = { override: undefined, hasInvalidField: false, hasClass: true }
      await edit({ ...target, cluster: target.model.clusters.get(target.name)! }, facts, { className: CLASS_NAME })
    },
  },
  fork: {
    weight: 8,
    target: 'absent',
    settles: 'around',
    applies: (_, model) => findSource(model) !== undefined,
    run(target) {
      const name = findSource(target.model)!
      return create(target, { from: { name } }, { keys: new Map(target.model.clusters.get(name)!.keys) })
    },
  },
  delete: { run: remove },
  recreate: { run: (target) => remove(target).then(() => create(target)) },
  pause: { weight: 3, applies: (one) => !one.isPaused, run: (it) => edit(it, { isPaused: true }, { paused: true }) },
  resume: { weight: 12, applies: (one) => one.isPaused, run: (it) => edit(it, { isPaused: false }, { paused: false }) },
  request: { weight: 2, run: (target) => request(target) },
  write: { weight: 3, run: (target) => request(target, 'map') },
  addPod: { weight: 5, run: (target) => request(target, 'pod') },
  toggleStuckPods: {
    run: ({ system, name, cluster }) => system.setStuck(name, (cluster.hasStuckPods = !cluster.hasStuckPods)),
  },
  changeEngine: {
    weight: 2,
    run(target) {
      const engine = target.cluster.engine === 'packed' ? 'dedicated' : 'packed'
      return edit(target, { engine }, { engine })
    },
  },
  joinClass: { applies: (one) => !one.hasClass, run: (it) => edit(it, { hasClass: true }, { className: CLASS_NAME }) },
  changeClass: {
    target: 'all',
    settles: 'before',
    run({ model, system }) {
      model.storeLimit = `${100 + model.steps}Mi`
      for (const cluster of model.clusters.values()) cluster.update()
      return system.setClass({ storeLimit: model.storeLimit })
    },
  },
  rotate: {
    run(target) {
      const credentialsVersion = `v${target.model.steps}`
      return edit(target, { credentialsVersion }, { credentialsVersion })
    },
  },
  invalidate: {
    weight: 2,
    applies: (cluster) => !cluster.hasInvalidField,
    run: (target) => edit(target, { hasInvalidField: true }, { sleep: { timeZone: 'Europe/Atlantis' } }),
  },
  correct: {
    weight: 6,
    applies: (cluster) => cluster.hasInvalidField,
    run: (target) => edit(target, { hasInvalidField: false }, { sleep: { timeZone: null } }),
  },
  deleteConfig: {
    weight: 2,
    applies: (cluster) => cluster.config === 'present',
    run(target) {
      change(target, { config: 'missing' })
      return target.system.setConfig(target.name, false)
    },
  },
  recreateConfig: {
    weight: 6,
    settles: 'before',
    applies: (cluster) => cluster.config === 'missing',
    run(target) {
      // An edit that overtook the start of the sleep wakes nothing.
      target.cluster.isSleepUncertain ||= target.cluster.isAsleep && target.cluster.isEditedInSleep
      change(target, { config: 'present' })
      return target.system.setConfig(target.name, true)
    },
  },
  strike: strike('isolated', ['ControlPlane', 'ControlPlane']),
  strikeSync: strike('unsynced', ['Sync', 'Sync']),
  strikeReconcile: strike('stopped', ['Reconcile', 'Reconcile', 'Reconcile']),
  liftQuarantine: {
    weight: 10,
    applies: (cluster) => cluster.quarantine !== 'none',
    run(target) {
      change(target, { quarantine: 'none' })
      return target.system.patch(target.name, { status: { quarantine: null } }, 'status')
    },
  },
  idle: {
    weight: 4,
    target: 'all',
    settles: 'before',
    run({ model, system }) {
      for (const cluster of model.clusters.values()) leaveIdle(cluster)
      return system.idle()
    },
  },
  wakeOnSchedule: {
    weight: 8,
    settles: 'around',
    applies: (cluster) => cluster.isAsleep,
    async run({ system, name, cluster }) {
      if (cluster.reached?.state !== 'Asleep') return
      // The time is stored like an edit, so no fault may lose the wake.
      cluster.setAsleep(false, 'edit')
      cluster.update()
      await system.reachWakeTime(name)
    },
  },
  backUp: {
    weight: 3,
    settles: 'before',
    applies: (cluster) => cluster.hasData && cluster.quarantine !== 'stopped',
    run({ system, name, cluster }) {
      cluster.backup = new Map(cluster.keys)
      return system.backUp(name)
    },
  },
  restore: {
    weight: 6,
    settles: 'around',
    applies: (cluster) => cluster.backup !== undefined && isHealthy(cluster),
    run(target) {
      target.cluster.setAsleep(false, 'activity')
      replaceData(target.cluster, target.cluster.backup!)
      change(target, { keys: new Map(target.cluster.backup), incident: undefined, discards: 0 })
      return target.system.restore(target.name)
    },
  },
  loseState: {
    settles: 'before',
    applies: (cluster) => cluster.hasData,
    run(target) {
      change(target, { incident: 'StateLost' })
      return target.system.setLost(target.name, true)
    },
  },
  returnState: {
    weight: 5,
    settles: 'before',
    applies: (cluster) => cluster.incident !== undefined,
    run(target) {
      change(target, { incident: undefined })
      return target.system.setLost(target.name, false)
    },
  },
  discard: {
    weight: 10,
    settles: 'around',
    applies: (cluster) => cluster.incident !== undefined && isHealthy(cluster) && !cluster.isPaused,
    run(target) {
      target.cluster.setAsleep(false, 'activity')
      replaceData(target.cluster, new Map())
      change(target, { incident: undefined, keys: new Map(), discards: target.cluster.discards + 1 })
      return annotate(target, 'lost-state', 'discard')
    },
  },
  discardTooEarly: { applies: (one) => one.hasData, run: (target) => annotate(target, 'lost-state', 'discard') },
  addReplica: {
    weight: 2,
    target: 'all',
    applies: (_, model) => model.replicas === 1,
    run: ({ model, system }) => system.setReplicas((model.replicas = 2)),
  },
  removeReplica: {
    target: 'all',
    applies: (_, model) => model.replicas === 2,
    run: ({ model, system }) => system.setReplicas((model.replicas = 1)),
  },
  restart: { target: 'all', run: ({ system }) => system.restart() },
} satisfies Record<string, Operation>

/** The model expects nothing else of a cluster in another worker. */
function injectIntoWorker(fault: Fault): Operation<SimulatedSystem> {
  return {
    weight: 8,
    async run({ model, system, name }) {
      model.noteFault()
      system.inject(fault, name)
    },
  }
}

export const WORKER_OPERATIONS = {
  moveCluster: injectIntoWorker('moveToNextWorker'),
  loseWorker: injectIntoWorker('killWorker'),
}

export const OPERATIONS = {
  ...COMMON_OPERATIONS,
  ...DATA_OPERATIONS,
  ...WORKER_OPERATIONS,
  suspect: {
    applies: (cluster) => cluster.port !== undefined,
    run({ system, name, cluster }) {
      cluster.asked.add('Blocked')
      const suspicion = { time: new Date(system.now()).toISOString(), delayed: true }
      return system.patch(name, { status: { quarantine: { suspicion } } }, 'status')
    },
  },
  moveServer: { weight: 3, settles: 'around', applies: mayMove, run: (target) => move(target, false) },
  moveToBrokenServer: {
    weight: 2,
    settles: 'before',
    applies: (cluster) => mayMove(cluster) && !cluster.hasBrokenServer,
    run: (target) => move(target, true),
  },
  visit: {
    weight: 10,
    settles: 'before',
    applies: (one) =>
      one.isAsleep &&
      wakesOnTraffic(one) &&
      !one.hasStuckPods &&
      one.keys.entries().some(([key, isWritten]) => isWritten && key.startsWith('pod-')),
    async run({ system, name, cluster }) {
      if (cluster.reached!.state !== 'Asleep') return
      cluster.setAsleep(false, 'activity')
      cluster.update()
      const hasSucceeded = await system.visit(name)
      assert.ok(hasSucceeded || !cluster.mustRespond, `a visit to ${name} has failed`)
    },
  },
  idleWithTraffic: {
    weight: 3,
    settles: 'around',
    applies: wakesOnTraffic,
    async run(target) {
      const { model, system, name, cluster } = target
      if (!(await startApplication(target))) return
      for (const other of model.clusters.values()) if (other !== cluster) leaveIdle(other)
      await system.idleWithTraffic(name)
    },
  },
  toggleWakeOnTraffic: {
    applies: (cluster) => cluster.maySleep,
    run(target) {
      const wakeOnTraffic = target.cluster.ignoresTraffic
      return edit(target, { ignoresTraffic: !wakeOnTraffic }, { sleep: { wakeOnTraffic } })
    },
  },
  outdateState: {
    settles: 'before',
    applies: (cluster) => cluster.hasData,
    run(target) {
      change(target, { incident: 'StateOutdated' })
      return target.system.outdate(target.name)
    },
  },
  orphanAndAdopt: {
    weight: 3,
    settles: 'around',
    applies: (cluster) =>
      isPlain(cluster) &&
      !cluster.hasBrokenServer &&
      cluster.move === undefined &&
      !cluster.keys.keys().some((key) => key.startsWith('pod-')),
    async run(target) {
      const id = await visit(target, blocked('Waiting/StateOrphaned'), () => target.system.orphan(target.name))
      await annotate(target, 'state', id)
    },
  },
  lendToOtherManager: {
    weight: 2,
    settles: 'around',
    applies: isPlain,
    async run(target) {
      await visit(target, { state: 'Foreign', status: 'Running/Serving' }, () => annotate(target, 'manager', 'other'))
      await annotate(target, 'manager', null)
    },
  },
  /** Leaves the cluster quiet and packed with `spec.engine: auto`, for the later operations. */
  followLoad: {
    weight: 3,
    settles: 'around',
    applies: (one) => isPlain(one) && one.server === undefined && !one.hasBrokenServer && one.move === undefined,
    async run(target) {
      const { model, system, name } = target
      await edit(target, { engine: 'dedicated' }, { engine: 'auto' })
      await system.setLoad(name, 1)
      await settle(model, system)
      // This load neither moves a cluster nor returns it, so the next manager must remember the engine.
      await system.restart()
      await system.setLoad(name, 0.1)
      await settle(model, system)
      change(target, { engine: 'packed' })
      await system.setLoad(name, 0)
    },
  },
  /** The time to live outlasts every sequence, and `setClockAhead` passes it. */
  setTtl: { run: (target) => edit(target, {}, { ttl: `${1000 + target.model.steps}h` }) },
  expire: {
    settles: 'before',
    applies: (cluster) => cluster.hasData && !cluster.hasStuckPods,
    async run({ model, system, name }) {
      model.clusters.delete(name)
      await system.patch(name, { spec: { ttl: '1m' } })
      await system.waitForDeletion(name)
    },
  },
  setClockAhead: { target: 'all', run: ({ system }) => system.shiftClock(60 * DAY_MS) },
  setClockBack: { target: 'all', run: ({ system }) => system.shiftClock(-DAY_MS) },
} satisfies Record<string, Operation<SimulatedSystem>>

export type OperationName = keyof typeof OPERATIONS
