/** Resolves `spec.dns` for a reconciliation, and describes the outcome as the condition DnsApplied. */
import type { IsolationPolicy } from '../../../syncer/policy/isolation.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import { checkDnsServer } from '../../networking/dns-server-policy.ts'
import { DEFAULT_DNS, resolveDns, type ResolvedDns } from '../../networking/dns-settings.ts'
import type { ReconcileContext } from '../context.ts'

/** @throws InvalidSpecError */
export function resolveClusterDns(
  { dns, syncer, statusWriter, egress = {} }: ReconcileContext,
  object: VirtualCluster,
  { networkPolicy }: IsolationPolicy,
): ResolvedDns {
  const { spec } = object
  const previous = statusWriter.getLatest(object).status?.dns
  if (spec.dns === undefined && previous === undefined) return DEFAULT_DNS
  // On the tenant's own nodes, the tenant's CoreDNS sends the queries.
  if (spec.nodes === 'own') return resolveDns(spec.dns, previous)
  return resolveDns(spec.dns, previous, (server) =>
    checkDnsServer(server, { egress, host: syncer.hostAddresses, isolation: networkPolicy, ...dns.ownServers }),
  )
}

/** Only a cluster with `spec.dns` has the condition. */
export function describeDns(
  { services }: ReconcileContext,
  { spec }: VirtualCluster,
  { denied }: ResolvedDns,
): ConditionUpdate[] {
  if (spec.dns === undefined) return []
  const ownNodes = '"tenantry node-token" writes spec.dns into the CoreDNS add-on of own nodes; run it after a change'
  if (spec.nodes === 'own') return [['DnsApplied', 'True', 'OwnNodes', ownNodes]]
  if (denied.length > 0) return [['DnsApplied', 'False', 'ServerDenied', denied.join('; ')]]
  if (!services.reachable) {
    const message =
      "pods cannot reach this manager, so they use the host's DNS and spec.dns has no effect on them; use an installation, or start the manager with --advertise-address"
    return [['DnsApplied', 'False', 'NotServed', message]]
  }
  const applied = 'spec.dns is in effect'
  return [['DnsApplied', 'True', 'Applied', spec.nodes === 'mixed' ? `${applied} on host nodes. ${ownNodes}` : applied]]
}
