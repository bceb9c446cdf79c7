/** Finds out whether the host rejects the status of a virtual cluster, which only an event can say. */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import type { ManagedFieldsEntry } from '../machinery/apply/managed.ts'
import type { ObjectMeta } from '../machinery/object.ts'
import type { Event } from '../machinery/types/generated/kinds.ts'
import { parseIsStatusRejection } from '../manager/api/earlier-messages.ts'
import { REJECTED_STATUS_ACTION } from '../manager/api/reasons.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'

/** An unreachable host delays the result of a command by no more than this. */
export const LOOKUP_TIMEOUT_MS = 2000

/** Returns the manager's report. Returns undefined if the host has stored a status since, or the user may not list events. */
export async function findStatusRejection(host: Client, { metadata }: VirtualCluster): Promise<string | undefined> {
  const fieldSelector = `involvedObject.uid=${metadata.uid!},reason=Failed`
  const query = { namespace: metadata.namespace!, fieldSelector, signal: AbortSignal.timeout(LOOKUP_TIMEOUT_MS) }
  const { items } = await host.list<Event>(resources.events, query).catch(() => ({ items: [] }))
  const storedAt = getWriteTime(metadata, 'status')
  // The manager repeats a lasting rejection, so one in the second of the last write is reported again later.
  return items.findLast((event) => isRejection(event) && getWriteTime(event.metadata) > storedAt)?.message
}

const isRejection = ({ action, message }: Event): boolean =>
  action === REJECTED_STATUS_ACTION || parseIsStatusRejection(message)

/** Returns milliseconds since the epoch by the host's clock, from which the manager's may differ, or 0 without a write. */
function getWriteTime({ managedFields = [] }: ObjectMeta, subresource?: string): number {
  const writes = (managedFields as readonly ManagedFieldsEntry[]).filter((entry) => entry.subresource === subresource)
  return Math.max(0, ...writes.map(({ time }) => Date.parse(time ?? '') || 0))
}
