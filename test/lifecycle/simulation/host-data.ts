/**
 * Syncs claims and snapshots. The real `release` and `UseMarks` decide what is deleted. A claim in use has no volume here,
 * like one that is pending, so nothing but its mark protects its data.
 */
import { errors } from '../../../src/machinery/status.ts'
import { annotations, buildIdentityMetadata, identityOf } from '../../../src/syncer/identity.ts'
import { release } from '../../../src/syncer/lifecycle/storage/release.ts'
import { markExpendable, UseMarks } from '../../../src/syncer/lifecycle/storage/use-marks.ts'
import { isRetained } from '../../../src/syncer/resources/storage/host-storage.ts'
import { isDataKey, toKind, type Name } from '../system.ts'
import type { FakePlane } from './engines.ts'
import type { Process } from './process.ts'
import type { World } from './world.ts'

const RETRY_MS = 1000

/** Creates the host object of a claim or snapshot, or a copy of an earlier one. Its name is the key. */
export function addHostData(world: World, id: string, name: Name, key: string, saved: object = {}) {
  const owner = { metadata: { namespace: 'default', name: key, uid: key } }
  const identity = buildIdentityMetadata(owner, { uid: id, namespace: 'tenantry', name })
  const uid = `host-${world.createdHostData++}`
  const metadata = { ...identity, annotations: { ...identity.annotations, ...saved }, name: key, uid }
  const object = { kind: toKind(key), metadata, spec: { resources: { requests: { storage: '1Gi' } } } }
  world.hostData.set(uid, object)
  return object
}

function createHost(process: Process) {
  const { world } = process
  return {
    resource: (kind) => kind,
    listLive: (kind, id) => process.call('host', () => world.listHostData(id).filter((one) => one.kind === kind)),
    delete: (_, { metadata }) => process.write('host', () => void world.hostData.delete(metadata.uid)),
    patch: (_, { metadata: { uid } }, _type, body) =>
      process.write('host', () => {
        const object = world.hostData.get(uid)
        if (object === undefined) return
        const merged = Object.entries({ ...object.metadata.annotations, ...body.metadata.annotations })
        const kept = Object.fromEntries(merged.filter(([, value]) => value !== null))
        world.hostData.set(uid, { ...object, metadata: { ...object.metadata, annotations: kept } })
      }),
  }
}

export const giveUpStorage = (process: Process, id: string): Promise<void> => markExpendable(createHost(process), id)

/** Returns the function that syncs all claims and snapshots of a control plane, for as long as `isSynced` holds. */
export function createDataSync(process: Process, plane: FakePlane, isSynced: () => boolean): () => void {
  const { world } = process
  const { keyspace, spec } = plane
  const volumes = (keyspace.volumes ??= new Map())
  const host = createHost(process)
  const marks = new UseMarks(host)
  const request = (effect) =>
    process.call('local', () => (isSynced() ? effect() : Promise.reject(new Error('the control plane has stopped'))))
  const getVolume = (_, name) => request(() => volumes.get(name) ?? Promise.reject(errors.notFound({}, name)))
  const session = {
    get stopped() {
      return !isSynced()
    },
    get: (_kind, _namespace, key) =>
      keyspace.keys.has(key) ? { metadata: { uid: key, resourceVersion: String(keyspace.revision) } } : undefined,
    volume: (name) => volumes.get(name),
    class: () => undefined,
    storage: { listByVolume: () => [] },
    tenant: {
      client: {
        list: () => request(() => ({ metadata: { resourceVersion: String(keyspace.revision) } })),
        create: (_, volume) => request(() => volumes.set(volume.metadata.name, volume)),
        get: getVolume,
        patch: getVolume,
      },
    },
  }

  async function syncObject(object): Promise<void> {
    const { kind, metadata } = object
    if (!keyspace.keys.has(metadata.name)) return release({ host, marks, recordWarning() {} }, session, kind, object)
    if (isRetained(object)) {
      const bound = { ...(await marks.build(session, object)), [annotations.name]: metadata.name }
      return host.patch(kind, object, 'merge', { metadata: { annotations: bound } })
    }
    if (marks.isMarked(session, object)) return
    marks.note(session, object)
    await marks.write(session, kind, object)
  }

  async function syncAll(): Promise<void> {
    for (const key of keyspace.keys.keys().filter(isDataKey).toArray()) {
      if (world.listHostData(spec.stateId).some((one) => identityOf(one)!.uid === key) || !isSynced()) continue
      const synced = { [annotations.revision]: String(keyspace.revision) }
      await process.write('host', () => addHostData(world, spec.stateId, spec.name as Name, key, synced))
    }
    for (const object of world.listHostData(spec.stateId)) if (isSynced()) await syncObject(object)
  }

  let previous = Promise.resolve()
  return function sync(): void {
    previous = previous.then(syncAll).catch((error) => {
      world.require(/injected|has stopped/.test(error.message), `the sync of claims has failed: ${error.stack}`)
      if (isSynced()) process.clock.after(RETRY_MS, sync)
    })
  }
}
