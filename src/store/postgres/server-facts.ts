/** What a new connection finds out about its server. A pooler's startup parameters may be those of an earlier server. */

export interface ServerFacts {
  readonly pid: number
  /** True on a standby, and on a former primary that was fenced with `default_transaction_read_only`. */
  readonly isReadOnly: boolean
  readonly syncs: boolean
  readonly commitsLocally: boolean
  readonly namesStandbys: boolean
  readonly replicates: boolean
}

export const READ_SERVER_FACTS = `
  SELECT pg_backend_pid() AS pid,
    current_setting('transaction_read_only') = 'on' AS "isReadOnly",
    current_setting('fsync') = 'on' AS syncs,
    current_setting('synchronous_commit') = 'local' AS "commitsLocally",
    current_setting('synchronous_standby_names') <> '' AS "namesStandbys"`

/** A statement of its own, because a provider may deny access to the view. */
export const FIND_STANDBY = 'SELECT pid FROM pg_stat_replication LIMIT 1'

/** Describes the settings with which the server can lose acknowledged writes. */
export function listDurabilityWarnings(label: string, facts: ServerFacts): string[] {
  const warnings: string[] = []
  const risk = 'so commits skip the standby and a failover can lose acknowledged writes'
  if (!facts.syncs)
    warnings.push(
      `${label} has fsync off, so a power failure can lose acknowledged writes; turn fsync on, unless the provider makes commits durable by other means`,
    )
  if (facts.commitsLocally && facts.namesStandbys)
    warnings.push(`${label} has synchronous_commit = local, ${risk}; set synchronous_commit = on for Tenantry's role`)
  if (facts.replicates && !facts.namesStandbys)
    warnings.push(`${label} replicates asynchronously, ${risk}; set synchronous_standby_names`)
  return warnings
}
