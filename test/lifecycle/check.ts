/** Compares what a user can see of a settled installation with the model. */
import assert from 'node:assert/strict'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import type { ClusterModel, Expectation, Model } from './model.ts'
import type { Name, System, View } from './system.ts'

const findCondition = ({ status }: VirtualCluster, wanted: string) =>
  status?.conditions?.find(({ type }) => type === wanted)
const readPort = ({ status }: VirtualCluster): string | undefined => URL.parse(status?.endpoint ?? '')?.port

export async function settle(model: Model, system: System): Promise<void> {
  const ports = new Map<ClusterModel, string | undefined>()
  await system.settle((name, view) => {
    const cluster = model.clusters.get(name)
    if (cluster === undefined)
      return assert.deepEqual(
        [view.object, view.hostPods, view.hostData],
        [undefined, [], []],
        `${name} is not deleted`,
      )
    assert.ok(view.object, `${name} has disappeared`)
    followMove(cluster, view.object)
    cluster.reached = findExpectation(name, cluster, view)
    ports.set(cluster, readPort(view.object))
    if (cluster.override !== undefined) return
    checkData(name, cluster, view)
    checkHostData(name, cluster, view)
    checkStatus(name, cluster, view.object)
    checkServer(name, cluster, view)
  })
  for (const [cluster, port] of ports) {
    cluster.port ??= port
    cluster.confirm(cluster.reached!)
  }
  model.isSettled = true
}

function followMove(cluster: ClusterModel, { status }: VirtualCluster): void {
  const { move } = cluster
  if (move === undefined || (move.mayRollBack && status?.kubernetes?.version !== move.to)) return
  cluster.server = move.to
  cluster.move = undefined
}

function findExpectation(name: Name, cluster: ClusterModel, { object, running }: View): Expectation {
  const ready = findCondition(object!, 'Ready')
  const status = `${object!.status?.phase}/${ready?.reason}`
  const isSynced = findCondition(object!, 'Synced')?.status === 'True'
  const allowed = cluster.listExpectations()
  const found = allowed.find(({ state, settings, status: wanted }) => {
    if (wanted !== status) return false
    if (running !== undefined) return settings?.engine === running.engine && settings.storeLimit === running.storeLimit
    return status !== 'Failed/Invalid' || isSynced === (state === 'Serving') || allowed.length === 1
  })
  if (found !== undefined) return found
  const actual = `${status} (${ready?.message}) with ${running?.engine} and ${running?.storeLimit}`
  return assert.fail(`${name} is ${actual}, but the model allows ${JSON.stringify(allowed)}`)
}

function checkStatus(name: Name, cluster: ClusterModel, object: VirtualCluster): void {
  const isServing = cluster.reached!.state === 'Serving'
  const status = object.status!
  const facts = {
    observedGeneration: [status.observedGeneration, object.metadata.generation],
    port: [readPort(object), cluster.port ?? readPort(object)],
    credentialsVersion: isServing ? [status.credentialsVersion, cluster.credentialsVersion] : [],
    Ready: [findCondition(object, 'Ready')?.status === 'True', isServing && cluster.isValid],
    Synced: [findCondition(object, 'Synced')?.status === 'True', isServing && cluster.quarantine !== 'unsynced'],
    Quarantined: [findCondition(object, 'Quarantined')?.status === 'True', cluster.quarantine !== 'none'],
    SpecValid: cluster.isSpecRead ? [findCondition(object, 'SpecValid')?.status !== 'False', cluster.isValid] : [],
    'lost-state': [object.metadata.annotations?.['tenantry.dev/lost-state'], undefined],
  }
  for (const [fact, [actual, expected]] of Object.entries(facts))
    if (actual !== expected) assert.fail(`${fact} of ${name} is ${actual} instead of ${expected}`)
}

function checkServer(name: Name, cluster: ClusterModel, { object, running }: View): void {
  assert.equal(object!.status!.kubernetes?.version, cluster.server, `the status of ${name} has another API server`)
  if (running !== undefined)
    assert.equal(running.kubernetes?.version, cluster.server, `${name} runs another API server`)
  if (cluster.reached!.state !== 'Serving' || !cluster.isValid) return
  const expected = cluster.hasBrokenServer || cluster.move !== undefined ? 'RolledBack' : cluster.server && 'Applied'
  assert.equal(findCondition(object!, 'VersionApplied')?.reason, expected, `VersionApplied of ${name} is wrong`)
}

function checkData(name: Name, cluster: ClusterModel, { keys, hostPods }: View): void {
  const { state } = cluster.reached!
  const running = hostPods.filter(({ isTerminating }) => !isTerminating).map((pod) => pod.name)
  if (cluster.isPaused || state === 'Asleep') assert.deepEqual(running, [], `${name} is stopped and has host pods`)
  if (keys === undefined || cluster.incident !== undefined) return
  for (const [key, isAcknowledged] of cluster.keys)
    assert.ok(!isAcknowledged || keys.includes(key), `${name} has lost ${key}`)
  for (const key of keys) assert.ok(cluster.keys.has(key), `${name} has ${key}, which belongs to other data`)
  if (state !== 'Serving' || cluster.quarantine === 'unsynced') return
  const isStuck = (key: string): boolean =>
    cluster.hasStuckPods && hostPods.some((pod) => pod.name === key && pod.isTerminating)
  const wanted = keys.filter((key) => key.startsWith('pod-') && !isStuck(key))
  assert.deepEqual(running.toSorted(), wanted.toSorted(), `the host pods of ${name} differ from its Pods`)
}

function checkHostData(name: Name, cluster: ClusterModel, { hostData }: View): void {
  const onHost = new Set(hostData.map(({ key }) => key))
  const lost = [...cluster.stored.difference(onHost)]
  assert.deepEqual(lost, [], `the host has lost data of ${name} that nobody has deleted: ${lost.join()}`)
  cluster.released = new Set(hostData.filter(({ isRetained }) => isRetained).map(({ key }) => key))
  if (cluster.reached!.state !== 'Serving' || cluster.quarantine === 'unsynced') return
  const left = [...cluster.deleted.intersection(onHost)]
  assert.deepEqual(left, [], `the host has kept deleted data of ${name}: ${left.join()}`)
}
