/** The metrics of a replica. They are read at each scrape. */
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import type { Replica } from './replica.ts'

export function registerReplicaMetrics(registry: Registry, getReplica: () => Replica): void {
  const gauge = (name: string, help: string, read: (replica: Replica) => number | boolean): void =>
    void registry.gauge({ name, help: `${help} Only with PostgreSQL.` }, () => Number(read(getReplica())))
  gauge('tenantry_replicas', 'Replicas that share the database.', ({ membership }) => membership.view.members.size)
  gauge('tenantry_replica_shards', 'Shards, out of 64, that this replica holds and has loaded.', ({ shards }) =>
    shards.countLoaded(),
  )
  gauge(
    'tenantry_replica_reaches_database',
    "1 if this replica's latest heartbeat in the database succeeded.",
    ({ membership }) => membership.reachesDatabase,
  )
  gauge(
    'tenantry_replica_reaches_host',
    "1 if this replica's latest renewal of the Lease succeeded.",
    ({ membership }) => membership.reachesHost,
  )
  gauge(
    'tenantry_replica_forwarded_connections',
    'Open connections that this replica forwards to another.',
    ({ router }) => router.forwardedConnections,
  )
  gauge(
    'tenantry_replica_blocked_ports',
    'API server ports on which this replica cannot listen.',
    ({ router }) => router.blockedPorts,
  )
}

export function registerShardLabelMetric(registry: Registry, getSyncer: () => Syncer): void {
  registry.counter(
    {
      name: 'tenantry_replica_shard_label_failures_total',
      help: 'Failed attempts to add the shard label to a host object, which all replicas and workers then cache. Only with PostgreSQL or workers.',
    },
    () => getSyncer().shardLabelFailures,
  )
}
