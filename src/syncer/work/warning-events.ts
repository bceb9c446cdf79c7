/** The events that the syncer records on tenant objects. */
import { exemptWrites } from '../../client/middleware/acting.ts'
import type { Client } from '../../client/contract.ts'
import { createEventRecorder, type EventText, type RecordOnceOptions } from '../../client/events.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Session } from '../tenant/session.ts'
import { BUDGET_EXCEEDED_REASON } from '../../machinery/work-budget.ts'

/** The event reasons and their meanings. docs/reference/conditions-and-events.md is generated from them. */
export const SYNCER_EVENT_REASONS = {
  ChangedByHost: 'of type Normal: admission or a controller of the host has replaced the values that the message names',
  NotSynced: 'the object is not on the host; the message gives the cause and the fix',
  NotCarried: 'the object is on the host without the part that the message names',
  Outdated:
    'the pod or claim stays, but the host administrator has since tightened the rules or limits, or the pod has an old address of its API server or DNS server',
  QuotaExceeded: 'on the ResourceQuota and the VirtualCluster: the quota was lowered below what is in use',
  SyncDelayed:
    'the object, or its latest change, has waited for the host for more than 3 seconds; the message says for what',
  SyncError: 'the host rejects the object, or a foreign object has its name; the syncer retries',
  VolumeRetained:
    'on a PersistentVolume or VolumeSnapshotContent: the host has data whose claim or snapshot the cluster lacks, after a restore of either',
  [BUDGET_EXCEEDED_REASON]:
    'the translation of the object needs too much work, or its result is too large; the message names the field, and the host object gets no updates. Until that is corrected, a NetworkPolicy allows no traffic, and a Service, EndpointSlice, Ingress, Gateway or route is removed from the host',
  WriteRejected:
    'a webhook, a policy or a quota of the virtual cluster rejects a write of the syncer, such as a status; the syncer retries',
} as const

export type EventReason = keyof typeof SYNCER_EVENT_REASONS

export interface SyncerEvent extends Pick<EventText, 'message' | 'action'> {
  readonly reason: EventReason
}

/** Records an event on a tenant object. */
export type RecordWarning = (session: Session, object: KubeObject, reason: EventReason, message: string) => void

/** Reasons that keep an object or a change off the host. The object's top-level owner gets these events too. */
export const BLOCKING_REASONS: ReadonlySet<string> = new Set<EventReason>([
  'NotSynced',
  'SyncDelayed',
  'SyncError',
  BUDGET_EXCEEDED_REASON,
])

/** Records an event of the syncer in a virtual cluster: see `EventRecorder.recordOnce`. @param now milliseconds since the epoch */
export function recordSyncerEvent(
  client: Client,
  object: KubeObject,
  { reason, message, action, ...options }: SyncerEvent & RecordOnceOptions,
  now: number,
): Promise<void> {
  const regarding = { apiVersion: object.apiVersion ?? 'v1', kind: object.kind! }
  const recorder = createEventRecorder(exemptWrites(client), {
    component: 'tenantry-syncer',
    regarding,
    now: () => now,
  })
  return recorder.recordOnce(
    object,
    { type: reason === 'ChangedByHost' ? 'Normal' : 'Warning', reason, message, action },
    options,
  )
}
