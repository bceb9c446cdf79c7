/** Checks whether a manager is running on a host, from the Leases that managers renew. */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { humanDuration } from '../machinery/duration.ts'
import { readCapabilities } from '../manager/api/capabilities.ts'
import { MANAGER_LEASE_NAME, type Lease } from '../manager/leader-election/elector.ts'

/** Milliseconds by which this machine's clock may differ from the managers'. */
const CLOCK_SKEW_MS = 60_000

/**
 * Returns a warning if no manager is running. Returns undefined if one is, or if that is unknown: the user may not list
 * Leases, or the manager is of a version without one.
 * @param now milliseconds since the epoch
 */
export async function checkManagerLease(host: Client, now = Date.now()): Promise<string | undefined> {
  const items = await listLeases(host)
  if (items.length === 0 || items.some((lease) => isLeaseActive(lease, now))) return undefined
  const last = Math.max(...items.map(getRenewTime))
  return `no manager has been running since ${new Date(last).toISOString()} (${humanDuration(now - last)}): the status is stale, and nothing is created or deleted until a manager runs`
}

/** Reports a crash earlier than {@link checkManagerLease}. It allows for no clock skew, so it suits only messages. */
export async function findLeaseExpiry(
  host: Client,
  signal?: AbortSignal,
  now = Date.now(),
): Promise<string | undefined> {
  const items = await listLeases(host, signal)
  const last = Math.max(...items.map(getRenewTime))
  if (!Number.isFinite(last) || items.some((lease) => isLeaseActive(lease, now + CLOCK_SKEW_MS))) return undefined
  return `no manager has renewed its Lease since ${new Date(last).toISOString()}`
}

/** Returns none if the user may not list Leases. */
export async function listActiveLeases(host: Client, now = Date.now()): Promise<Lease[]> {
  return (await listLeases(host)).filter((lease) => isLeaseActive(lease, now))
}

/** Whether the managers are restricted to other namespaces. One that is restarting counts too. False if that is unknown. */
export async function isNamespaceUnserved(host: Client, namespace: string): Promise<boolean> {
  const items = await listLeases(host)
  return items.length > 0 && items.every((lease) => readCapabilities(lease)?.namespaces?.includes(namespace) === false)
}

async function listLeases(host: Client, signal?: AbortSignal): Promise<readonly Lease[]> {
  const query = { fieldSelector: `metadata.name=${MANAGER_LEASE_NAME}`, ...(signal && { signal }) }
  return (await host.list<Lease>(resources.leases, query).catch(() => ({ items: [] }))).items
}

export function isLeaseActive(lease: Lease, now: number): boolean {
  const { holderIdentity, leaseDurationSeconds = 0 } = lease.spec
  return (holderIdentity ?? '') !== '' && now - getRenewTime(lease) < leaseDurationSeconds * 1000 + CLOCK_SKEW_MS
}

const getRenewTime = ({ spec }: Lease): number => Date.parse((spec as { renewTime?: string }).renewTime ?? '')
