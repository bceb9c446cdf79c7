/** The manager of a host, seen from the test's process: its methods are forwarded to the clusters' process. */
import { ownFile } from '../machinery/own-file.ts'
import { BlockingChannel, type ChannelAddress } from './blocking-channel.ts'
import { openClient, openForwardedClient } from './client.ts'
import type { ClustersProcess } from './clusters-process.ts'
import type { ControlPlane, Manager, Syncer } from './contract.ts'
import type { LocalSyncer, LocalSyncerOptions } from './local-syncer.ts'
import type { ManagerCall, RunningControlPlane } from './messages.ts'

/** The oldest Node that can load the program's bundles. */
const MIN_SYNCER_NODE_MAJOR = 24

/** Starts the manager if no virtual cluster has started it yet. */
export async function connectManager(running: ClustersProcess, options: LocalSyncerOptions): Promise<Manager> {
  const channel = new BlockingChannel<ManagerCall>(await running.request<ChannelAddress>({ do: 'manager' }))
  const call = <T>(method: ManagerCall['method'], ...args: unknown[]): T => {
    if (running.ended) throw new Error(`cannot call ${method}: the host cluster is closed`)
    // JSON would turn an omitted last argument into null.
    return channel.call({ method, args: args.filter((arg) => arg !== undefined) }) as T
  }
  const request = async (method: ManagerCall['method'], args: unknown[] = [], signal?: AbortSignal): Promise<void> =>
    void (await running.request({ do: 'manage', call: { method, args } }, signal))

  let starting: Promise<LocalSyncer> | undefined
  let local: LocalSyncer | undefined
  const stopLocal = async (): Promise<void> => (await starting?.catch(() => undefined))?.stop()
  running.onEnd(() => {
    void channel.close()
    void stopLocal()
  })

  const syncer: Syncer = {
    start: () => Promise.resolve(),
    async add(tenant) {
      if (running.ended) throw new Error('cannot call syncer.add: the host cluster is closed')
      local = await (starting ??= loadLocalSyncer(options))
      call('syncer.remove', tenant.uid)
      await local.add(tenant)
    },
    stop: () => stopLocal().then(() => request('syncer.stop')),
    scan: () => request('syncer.scan').then(() => local?.scan()),
    purge: (uid, signal) => request('syncer.purge', [uid], signal),
    remove(uid) {
      local?.remove(uid)
      call('syncer.remove', uid)
    },
    setWeight(uid, weight) {
      local?.setWeight(uid, weight)
      call('syncer.setWeight', uid, weight)
    },
    clustersOnHost: () => new Set(call<string[]>('syncer.clustersOnHost')),
    hostPod: (...key) => local?.hostPod(...key) ?? call('syncer.hostPod', ...key),
    hostService: (...key) => local?.hostService(...key) ?? call('syncer.hostService', ...key),
    waiting: (direction, uid) => (local?.waiting(direction, uid) ?? 0) + call<number>('syncer.waiting', direction, uid),
  }
  /** By the number of the admin's connection, which changes when a control plane restarts. */
  const planes = new Map<number, ControlPlane>()
  return {
    syncer,
    start: () => Promise.resolve(),
    stop: () => stopLocal().then(() => request('stop')),
    revisit: (uid) => call('revisit', uid),
    controlPlane(uid) {
      const found = running.ended ? undefined : call<RunningControlPlane | undefined>('controlPlane', uid)
      if (found === undefined) return undefined
      const { endpoint, admin, syncerClient } = found
      if (!planes.has(admin.cluster))
        planes.set(admin.cluster, {
          endpoint,
          kubeconfig: admin.kubeconfig,
          admin: openClient(running, admin),
          client: openForwardedClient(running, syncerClient),
        })
      return planes.get(admin.cluster)
    },
  }
}

async function loadLocalSyncer(options: LocalSyncerOptions): Promise<LocalSyncer> {
  if (parseInt(process.versions.node) < MIN_SYNCER_NODE_MAJOR)
    throw new Error(
      `syncer.add runs a syncer in this process and needs Node 26, but this is Node ${process.versions.node}; upgrade Node, or use createVirtualCluster`,
    )
  const module = (await import(
    ownFile(import.meta.url, 'library/local-syncer').href
  )) as typeof import('./local-syncer.ts')
  return module.startLocalSyncer(options)
}
