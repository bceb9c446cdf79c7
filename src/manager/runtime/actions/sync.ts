/** Opens the scope `syncing`: registers a running cluster with the syncer and with DNS. */
import { setTimeout as delay } from 'node:timers/promises'
import type { StartKind } from '../../../cluster/contract.ts'
import { placement } from '../../../syncer/translate/placement.ts'
import { isSyncStopped } from '../../api/quarantine.ts'
import { getClaimSnapshots } from '../../fork/volumes.ts'
import { listClusterDomains } from '../../networking/dns-settings.ts'
import type { ClusterRuntime, Running, Syncing } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'
import { SyncLatency } from '../sync-latency.ts'
import { reportAddressChanges, type ApiAddresses } from './expose.ts'
import { listVolumes } from './fork.ts'
import { extendIsolation } from './traffic.ts'

/** How long the request that loads a cluster waits for the host's changes, which the tenant's webhooks can delay. */
const CATCH_UP_TIMEOUT_MS = 250

export async function ensureSync(
  context: ReconcileContext,
  current: Reconciliation,
  { isolation: configured, rules, withdrawnRules, dns: { settings, status: domains } }: ResolvedSettings,
  { service }: ApiAddresses,
  running: Running,
): Promise<void> {
  const { syncer, dns } = context
  const { object, owner, runtime } = current
  const { id } = runtime
  const { plane } = running
  const { nodes, nodeView, weight } = object.spec
  const tenant = {
    ...owner,
    placement: placement({ mode: object.spec.placement, uid: id, ...owner }),
    mixed: nodes === 'mixed',
  }
  const dnsCluster = { stateId: id, ...tenant, newClient: plane.newClient, getSharedClient: () => plane.client }
  dns.configure(dnsCluster, settings)
  // Running pods already have the DNS server's address, so the server cannot wait for the cluster's first use.
  if (dns.has(dnsCluster)) await dns.ensure(dnsCluster)
  // The control plane has exited meanwhile.
  if (running.scope.disposed) return dns.close(id)
  const dnsMoved = reportAddressChanges(context, current)
  const isStopped = isSyncStopped(object.status?.quarantine)
  const isolation = extendIsolation(context, runtime, configured)
  const fingerprint = JSON.stringify([isolation, rules === syncer.rules || rules, isStopped, domains])
  const syncing = running.syncing ?? openScope(context, runtime, running, weight)
  if (syncing.weight !== weight) syncer.setWeight(id, (syncing.weight = weight))
  if (syncing.fingerprint === fingerprint && !dnsMoved) return

  const startSyncing = async (use: StartKind): Promise<void> => {
    // A deferred start is obsolete once its scope has closed.
    if (syncing.scope.disposed) return
    if (runtime.reconcilesOnUse) runtime.enqueue()
    const volumes = listVolumes(context, object)
    await syncer.add(
      {
        uid: id,
        ...tenant,
        client: plane.client,
        nodeView,
        weight: syncing.weight,
        api: { host: service.addresses[0], port: 443 },
        isolation,
        serviceCidr: object.spec.serviceCIDR,
        rules,
        withdrawnRules,
        ...(volumes.length > 0 && { claimSnapshots: getClaimSnapshots(id, volumes) }),
        startDns: () => dns.serve(dnsCluster),
        searchDomains: dns.searchDomains,
        ...(domains !== undefined && { clusterDomains: listClusterDomains(domains) }),
      },
      use === 'first',
    )
    dns.publish(dnsCluster)
    running.reportQuota?.()
    if (use === 'first') await syncer.waitForMirroredObjects(id)
    if (use === 'loaded')
      await Promise.race([syncer.waitForMirroredObjects(id), delay(CATCH_UP_TIMEOUT_MS, undefined, { ref: false })])
  }
  syncing.fingerprint = undefined
  if (isStopped) {
    syncer.remove(id)
    dns.publish(dnsCluster)
    await syncer.withdrawEndpoints(id)
  } else if (nodes !== 'own') {
    // An unused cluster has nothing to sync, so a packed control plane defers the start until its first request.
    await (plane.beforeUse?.(startSyncing) ?? startSyncing('now'))
  }
  syncing.fingerprint = fingerprint
}

function openScope({ syncer }: ReconcileContext, runtime: ClusterRuntime, running: Running, weight: number): Syncing {
  const scope = new DisposableStack()
  scope.defer(() => {
    running.syncing = undefined
    syncer.remove(runtime.id)
  })
  runtime.isDrained = false
  return (running.syncing = { scope, weight, fingerprint: undefined, latency: new SyncLatency() })
}
