/** Uses of the types of commit e01c31d that only have to compile. Never adapt this file to a change. */
import type * as library from 'tenantry'
import * as inProcess from 'tenantry/in-process'

export const options: library.ForkOptions & inProcess.ForkOptions = {
  name: 'a',
  className: 'team',
  ttl: '7d',
  sleep: { afterIdle: '30m', schedule: '0 20 * * 1-5', timeZone: 'Europe/Berlin' },
  backup: { schedule: '0 3 * * *', storage: { type: 'volume' }, retention: { count: 3, maxAge: '30d' } },
  init: {
    manifests: [{ configMapKeyRef: { name: 'a', key: 'b' } }, { secretKeyRef: { name: 'a', key: 'b' } }],
    charts: [{ name: 'web', chart: 'web', repo: 'https://charts.example', values: 'replicas: 2', wait: true }],
  },
  kubeconfigSecrets: [{ name: 'a', format: 'argocd' }],
  dns: { clusterDomain: 'team.internal' },
  rules: { ingressClasses: ['public'] },
}
export const egress: library.EgressOptions & inProcess.EgressOptions = { allowed: ['127.0.0.0/8'] }
export const envtest: library.CreateClusterOptions = { controllers: 'envtest', egress }
export const location: library.BackupLocation & inProcess.BackupLocation = { from: 'backups', env: {} }
export const team: inProcess.VirtualClusterClass = { metadata: {}, spec: { defaults: { ttl: '1h' } } }

export const getUptime = ({ status }: library.VirtualCluster): { counter: string; seconds: number } | undefined =>
  status?.expiry?.uptime
export const add = (syncer: library.Syncer, tenant: library.Tenant, plane: library.ControlPlane): Promise<void> =>
  syncer.add({ ...tenant, client: plane.client, api: plane.endpoint })

export async function operate(
  host: inProcess.HostCluster,
  selection: inProcess.ClusterSelection,
  access: inProcess.LimitedAccess,
): Promise<inProcess.VirtualCluster[]> {
  const [newest]: inProcess.StoredBackup[] = await inProcess.listBackups({ host, ...location })
  const restore: inProcess.RestoreOptions = { from: newest.location, namespace: 'ci', identity: 'key.txt' }
  const fork = await inProcess.forkVirtualCluster(await inProcess.restoreVirtualCluster({ host, ...restore }), options)
  await inProcess.pauseVirtualCluster(fork)
  await inProcess.backupVirtualCluster(await inProcess.resumeVirtualCluster(fork), newest.time)
  await inProcess.extendVirtualCluster(fork, '1h')
  await inProcess.createLimitedKubeconfig(fork, access)
  await inProcess.rotateCredentials(fork)
  await inProcess.validateVirtualCluster({ host, name: 'a', upgrade: true })
  await inProcess.deleteVirtualClusters(host, selection)
  return inProcess.listVirtualClusters(host, selection)
}
