/** Uses of the types of commit c46d4b5 that only have to compile. Never adapt this file to a change. */
import type * as library from 'tenantry'
import * as inProcess from 'tenantry/in-process'

export const options: library.ForkOptions & inProcess.ForkOptions = {
  name: 'a',
  engine: 'auto',
  kubernetes: { version: 'v1.34', featureGates: { ImageVolume: true } },
  deletionProtection: true,
  sleep: {
    wakeSchedule: '0 8 * * 1-5',
    wakeOnTraffic: true,
    ignoreUserAgents: ['monitor/*'],
    ignoreClients: { users: ['robot'], userAgents: ['argocd*'] },
  },
  kubeconfigSecrets: [{ name: 'a', clusterRole: 'view', serviceAccount: 'default/ci' }],
  expose: { ingress: { host: 'a.example', tlsSecret: 'tls' }, proxy: { host: 'a.example', port: 443, caBundle: '' } },
}
export const settings: library.CreateClusterOptions & inProcess.CreateClusterOptions = {
  existing: { kubeconfig: 'config', context: 'staging' },
  kubernetesDir: 'programs',
  onWarning: (message: string) => void message,
}
export const restore: library.RestoreOptions & inProcess.RestoreOptions = { from: 'a.backup', acceptVersion: 'v1.34' }

export const summarize = ({ status }: library.VirtualCluster): (string | number | undefined)[] => [
  status?.unsyncedObjects,
  status?.heldBackObjects,
  status?.dataVersion,
  status?.kubernetes?.version,
  status?.engine?.name,
  status?.nextWake?.time,
  status?.deletionBlocked?.reason,
  status?.localEndpoint,
]

export async function operate(
  host: inProcess.HostCluster,
  user: inProcess.User,
  extension: inProcess.ExtendOptions,
): Promise<inProcess.AddedUser> {
  const cluster = await inProcess.createVirtualCluster({ host, name: 'a', initFrom: ['manifests', 'chart.tgz'] })
  await inProcess.extendVirtualCluster(cluster, '1h', extension)
  return cluster.addUser(user)
}
