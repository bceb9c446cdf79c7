/** Syncs Pods. Like the real syncer, it deletes a bound Pod of the tenant whose host pod is gone or terminating. */
import { pause } from '../../../src/client/clock.ts'
import { defaultRules } from '../../../src/syncer/policy/host-rules.ts'
import type { Name } from '../system.ts'
import type { FakePlane } from './engines.ts'
import { createDataSync, giveUpStorage } from './host-data.ts'
import type { Process } from './process.ts'

const PURGE_POLL_MS = 500

export function createSyncer(process: Process) {
  const { world, resources } = process
  const sessions = new Map<string, FakePlane>()
  const dataSyncs = new Map<string, () => void>()
  const fenced = new Set<string>()

  function sync(id: string): void {
    const plane = sessions.get(id)
    if (plane?.isRunning !== true || fenced.has(id)) return
    dataSyncs.get(id)!()
    const { keys, revision } = plane.keyspace
    const pods = world.listPods(id)
    for (const pod of pods) if (!keys.has(pod.name)) world.terminate(pod)
    for (const [name, isBound] of keys) {
      if (!name.startsWith('pod-')) continue
      const pod = pods.find((one) => one.name === name)
      if (isBound && (pod === undefined || pod.endsAt !== undefined)) keys.delete(name)
      else if (pod?.endsAt === undefined) {
        if (pod === undefined) {
          world.hostPods.add({ id, cluster: plane.spec.name as Name, name, revision, isStuck: false })
          world.exposed.add(id)
          world.changes.emit('endpoints', id)
        }
        keys.set(name, true)
      }
    }
  }

  function withdraw(id: string): object[] {
    world.require(world.syncers.get(id)?.isDead !== false, `the pods of ${id} are deleted while it is synced`)
    if (fenced.has(id)) throw new Error(`${id} is fenced`)
    return world.listPods(id).map((pod) => {
      const mayDelete = pod.endsAt !== undefined || world.model.clusters.get(pod.cluster)?.mayDrain !== false
      world.require(mayDelete, `a host pod of ${pod.cluster} is deleted without a pause, a sleep or a deletion`)
      const deletionTimestamp = pod.endsAt && new Date(pod.endsAt).toISOString()
      world.terminate(pod)
      return { metadata: { namespace: 'default', name: pod.name, deletionTimestamp } }
    })
  }

  const newestOnHost = (id: string) => world.findNewestRevision(id)
  world.changes.on('pods', (id) => sessions.has(id) && void process.call('local', () => sync(id)))
  return {
    rules: defaultRules,
    overheads: {},
    isIdle: () => true,
    countLostClaims: () => undefined,
    watchFor: () => undefined,
    withdrawEndpoints: () => undefined,
    holdShards: () => undefined,
    holdCluster: () => undefined,
    watchAllPods: () => undefined,
    giveUpStorage: (id: string) => giveUpStorage(process, id),
    newestOnHost,
    readNewestOnHost: newestOnHost,
    listHostPods: (id: string) => world.listPods(id).map(({ name }) => ({ metadata: { namespace: 'default', name } })),
    fence: (id: string) => fenced.add(id),
    unfence: (id: string) => fenced.delete(id),
    withdraw: (id: string) => process.call('host', () => withdraw(id)),
    add({ uid: id, client }: { uid: string; client: FakePlane }) {
      world.require(sessions.has(id) || world.syncers.get(id)?.isDead !== false, `${id} has two syncers`)
      sessions.set(id, client)
      const isSynced = (): boolean => dataSyncs.get(id) === syncData && client.isRunning && !fenced.has(id)
      const syncData = createDataSync(process, client, isSynced)
      dataSyncs.set(id, syncData)
      world.syncers.set(id, process)
      resources.add(`sync ${id}`)
      return process.call('local', () => sync(id))
    },
    remove(id: string) {
      if (sessions.delete(id)) world.syncers.delete(id)
      dataSyncs.delete(id)
      resources.delete(`sync ${id}`)
    },
    async purge(id: string, signal: AbortSignal) {
      while ((await process.write('host', () => withdraw(id))).length > 0)
        await pause(process.clock, PURGE_POLL_MS, signal)
      world.exposed.delete(id)
      for (const { metadata } of world.listHostData(id)) world.hostData.delete(metadata.uid!)
    },
  }
}
