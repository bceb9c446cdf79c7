/** Reconcile step: registers the cluster with the syncer and with DNS, and records it as running. */
import { setTimeout as delay } from 'node:timers/promises'
import type { StartKind } from '../../../cluster/contract.ts'
import { placement } from '../../../syncer/translate/placement.ts'
import { isSyncStopped } from '../../api/quarantine.ts'
import { listClusterDomains } from '../../networking/dns-settings.ts'
import { getClaimSnapshots } from '../../fork/volumes.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import type { RunningCluster } from '../tracker.ts'
import type { ConfiguredControlPlane } from './control-plane.ts'
import { reportAddressChanges, type ApiAddresses } from './expose.ts'
import { listVolumes } from './fork.ts'
import { fingerprintImmutableFields, type ResolvedSettings } from './validate.ts'

/** How long the request that loads a cluster waits for the host's changes, which the tenant's webhooks can delay. */
const CATCH_UP_TIMEOUT_MS = 250

export async function ensureSync(
  context: ReconcileContext,
  current: Reconciliation,
  { isolation, rules, withdrawnRules, dns: { settings, status: domains } }: ResolvedSettings,
  { service }: ApiAddresses,
  { plane, controlPlaneFingerprint }: ConfiguredControlPlane,
): Promise<void> {
  const { syncer, dns, tracker } = context
  const { object, owner, running } = current
  const { id } = current.state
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
  const dnsMoved = reportAddressChanges(context, current)
  const isStopped = isSyncStopped(context.statusWriter.getLatest(object).status?.quarantine)
  const syncFingerprint = JSON.stringify([isolation, rules === syncer.rules || rules, isStopped, domains])

  if (running?.syncFingerprint === syncFingerprint && !dnsMoved) {
    if (running.weight !== weight) syncer.setWeight(id, weight)
    running.weight = weight
    return
  }

  const immutableFingerprint = fingerprintImmutableFields(object.spec)
  const entry: RunningCluster = { plane, immutableFingerprint, controlPlaneFingerprint, syncFingerprint, weight }
  const startSyncing = async (use: StartKind): Promise<void> => {
    // A deferred start is obsolete once its entry has been replaced or removed.
    if (use !== 'now' && tracker.running.get(id) !== entry) return
    const volumes = listVolumes(context, object)
    await syncer.add(
      {
        uid: id,
        ...tenant,
        client: plane.client,
        nodeView,
        weight: entry.weight,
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
    if (use === 'first') await syncer.waitForMirroredObjects(id)
    if (use === 'loaded')
      await Promise.race([syncer.waitForMirroredObjects(id), delay(CATCH_UP_TIMEOUT_MS, undefined, { ref: false })])
  }
  // An unused cluster has nothing to sync, so a packed control plane defers the start until its first request.
  if (isStopped) {
    syncer.remove(id)
    dns.publish(dnsCluster)
    await syncer.withdrawEndpoints(id)
  } else if (nodes !== 'own') await (plane.beforeUse?.(startSyncing) ?? startSyncing('now'))
  tracker.running.set(id, entry)
}
