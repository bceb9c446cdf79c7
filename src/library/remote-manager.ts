/** The manager of a host, seen from the test's process: every method is forwarded to the clusters' process. */
import { BlockingChannel, type ChannelAddress } from './blocking-channel.ts'
import type { ClustersProcess } from './clusters-process.ts'
import type { Client, ControlPlane, Manager, Syncer } from './contract.ts'
import type { ManagerCall, RunningControlPlane, Started } from './messages.ts'

/** Starts the manager if no virtual cluster has started it yet. */
export async function connectManager(
  running: ClustersProcess,
  openClient: (started: Started) => Client,
): Promise<Manager> {
  const channel = new BlockingChannel<ManagerCall>(await running.request<ChannelAddress>({ do: 'manager' }))
  let isOpen = true
  running.onEnd(() => {
    isOpen = false
    void channel.close()
  })
  const call = <T>(method: ManagerCall['method'], ...args: unknown[]): T => {
    if (!isOpen) throw new Error(`cannot call ${method}: the host cluster is closed`)
    // JSON would turn an omitted last argument into null.
    return channel.call({ method, args: args.filter((arg) => arg !== undefined) }) as T
  }
  const ask = async (method: ManagerCall['method'], args: unknown[] = [], signal?: AbortSignal): Promise<void> =>
    void (await running.request({ do: 'manage', call: { method, args } }, signal))

  const syncer: Syncer = {
    start: () => Promise.resolve(),
    add: () => Promise.reject(new Error('syncer.add needs clusters in this process: import "tenantry/in-process"')),
    stop: () => ask('syncer.stop'),
    scan: () => ask('syncer.scan'),
    purge: (uid, signal) => ask('syncer.purge', [uid], signal),
    remove: (uid) => call('syncer.remove', uid),
    setWeight: (uid, weight) => call('syncer.setWeight', uid, weight),
    clustersOnHost: () => new Set(call<string[]>('syncer.clustersOnHost')),
    hostPod: (uid, namespace, name) => call('syncer.hostPod', uid, namespace, name),
    hostService: (uid, namespace, name) => call('syncer.hostService', uid, namespace, name),
    waiting: (direction, uid) => call('syncer.waiting', direction, uid),
  }
  /** By the number of the admin's connection, which changes when a control plane restarts. */
  const planes = new Map<number, ControlPlane>()
  return {
    syncer,
    start: () => Promise.resolve(),
    stop: () => ask('stop'),
    revisit: (uid) => call('revisit', uid),
    controlPlane(uid) {
      const found = isOpen ? call<RunningControlPlane | undefined>('controlPlane', uid) : undefined
      if (found === undefined) return undefined
      const { endpoint, admin, asSyncer } = found
      if (!planes.has(admin.cluster)) {
        const { kubeconfig } = admin
        planes.set(admin.cluster, { endpoint, kubeconfig, admin: openClient(admin), client: openClient(asSyncer) })
      }
      return planes.get(admin.cluster)
    },
  }
}
