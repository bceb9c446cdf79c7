/** How one process sees the database: the registry, the keyspaces and the uploaded backups. */
import { join } from 'node:path'
import { createCa } from '../../../src/machinery/pki/certificate.ts'
import { isRestoreTarget } from '../../../src/manager/api/data-history.ts'
import type { StateId } from '../../../src/manager/api/ids.ts'
import { readIncident } from '../../../src/manager/api/lifecycle.ts'
import { TRANSFER_ANNOTATION, type VirtualCluster } from '../../../src/manager/api/virtual-cluster.ts'
import type { EntryListener, RegistryEntries, Update } from '../../../src/manager/state/registry-entries.ts'
import type { StateRegistry } from '../../../src/manager/state/registry.ts'
import { NO_USAGE } from '../../../src/store/usage.ts'
import { giveUpStorage } from './host-data.ts'
import { CLUSTERS } from './host.ts'
import { EPOCH_MS } from './loop.ts'
import type { Process } from './process.ts'

const CA = createCa({ commonName: 'model', now: EPOCH_MS })
const IDENTITY = { ca: CA, admin: CA, server: { ...CA, addresses: ['127.0.0.1'] } }
const EMPTY_BACKUP = join(import.meta.dirname, 'empty.gz')
const HEARTBEAT_MS = 500
const toStateId = (keyspace: string): string => keyspace.split('/')[1]!

/** Like SharedRegistry, the copy lacks other writes, and those without a response, until the next heartbeat or write. */
export function createRegistry(process: Process): RegistryEntries & { refresh(): void } {
  const { registryLog, changes } = process.world
  const entries = new Map<string, string>()
  const listeners: EntryListener[] = []
  let position = 0
  const refresh = (): void => {
    while (position < registryLog.length) {
      const [key, value] = registryLog[position++]!
      if (value === undefined) entries.delete(key)
      else entries.set(key, value)
      for (const listener of listeners) listener(key, value)
    }
  }
  const update = async (compute: Update): Promise<void> => {
    const [first] = compute((key) => entries.get(key))
    if (first === undefined) return
    // The periodic write of the expiry is no write of a reconciliation.
    await process[first[0].includes('uptime') ? 'call' : 'write']('store', () => {
      refresh()
      registryLog.push(...compute((key) => entries.get(key)))
      changes.emit('registry')
    })
    refresh()
  }
  refresh()
  changes.on('registry', () => process.isDead || process.clock.after(HEARTBEAT_MS, refresh))
  return {
    refresh,
    update,
    write: (written) => update(() => written),
    get: (key) => entries.get(key),
    follow(listener) {
      for (const [key, value] of entries) listener(key, value)
      listeners.push(listener)
    },
  }
}

export function createStorage(process: Process) {
  const { world, resources } = process
  const release = (id: string): void => void (resources.has(`plane ${id}`) || resources.delete(`memory ${id}`))
  return {
    listStoredIds: () => process.call('store', () => [...world.keyspaces.keys()] as StateId[]),
    prewarm: () => undefined,
    measure: () => process.call('store', () => NO_USAGE),
    readIdentity: (id: string) => process.call('store', () => world.keyspaces.get(id) && IDENTITY),
    release: (id: string) => process.call('local', () => release(id)),
    drop: (id: string) =>
      process.write('store', () => {
        world.require(world.writers.get(id)?.isDead !== false, `${id} was dropped under its control plane`)
        world.keyspaces.delete(id)
        release(id)
      }),
  }
}

export function createStore(process: Process) {
  const { keyspaces } = process.world
  return {
    /** `requireRoomForCopy` reads the backup between this call and `reserveStart`. */
    measure() {
      process.world.loop.fileReads++
      return NO_USAGE
    },
    describe: (keyspace: string) => process.call('store', () => keyspaces.get(toStateId(keyspace))),
    copy: (from: string, to: string) =>
      process.write('store', () => {
        const source = keyspaces.get(toStateId(from))
        if (keyspaces.has(toStateId(to))) return 'exists'
        if (source === undefined) return 'missing'
        keyspaces.set(toStateId(to), {
          revision: source.revision,
          keys: new Map(source.keys.keys().map((key) => [key, false])),
        })
        return 'copied'
      }),
  }
}

/** @param accepted gets the requests for which the process expects a client */
export function createTransfers(process: Process, states: StateRegistry, accepted: Set<string>) {
  const { world } = process
  const readRequest = ({ metadata }: VirtualCluster) => metadata.annotations?.[TRANSFER_ANNOTATION]
  const forget = (id: string) => process.write('store', () => world.uploads.delete(id))
  const body: object = { metadata: { annotations: { [TRANSFER_ANNOTATION]: null } } }
  const reportRestored = ({ metadata }: Pick<VirtualCluster, 'metadata'>) =>
    process.write('host', () => world.host.patch(CLUSTERS, metadata.name!, body))
  return {
    forget,
    reportRestored,
    cancel: () => undefined,
    disconnect: () => undefined,
    reloadUploads: () => undefined,
    hasClient: () => false,
    unmarkRestored: () => undefined,
    fetchUpload: () => undefined,
    isRestoreInterrupted: () => false,
    listBusyClusters: () => [],
    isTransferring: () => false,
    hasUpload: (id: string) => world.uploads.has(id),
    hasUploadInAnyWorker: (id: string) => world.uploads.has(id),
    isRestoreRequested: (object: VirtualCluster) => readRequest(object) !== undefined,
    awaiting: {
      has: (object: VirtualCluster) => isRestoreTarget(object) || readIncident(object.status) === 'Restoring',
    },
    getPendingRestore: (id: string) =>
      world.uploads.get(id) && {
        file: EMPTY_BACKUP,
        deleteNewerVolumes: world.deletingUploads.has(id),
        done: () => forget(id),
      },
    enforceQuarantine: () => undefined,
    async acceptRequest(object: VirtualCluster) {
      const request = readRequest(object)
      if (request !== undefined && !accepted.has(request)) await process.write('host', () => accepted.add(request))
    },
    /** Replaces the callback of `restoreStopped` too, which needs a file and a store. */
    async consumeUpload({ metadata, status }: VirtualCluster, id: StateId) {
      const seen = Math.max(status?.state?.revision ?? 0, world.findNewestRevision(id))
      world.require(world.writers.get(id)?.isDead !== false, `${id} was restored under its control plane`)
      await process.write('store', () => world.restore(id, seen, false))
      if (world.deletingUploads.has(id)) await giveUpStorage(process, id)
      await states.loadStoredIds()
      await reportRestored({ metadata })
      await forget(id)
    },
  }
}
