/** The events that the syncer records on tenant objects. */
import { createHash } from 'node:crypto'
import type { KubeObject } from '../../machinery/object.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import type { Session } from '../tenant/session.ts'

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
} as const

export type EventReason = keyof typeof SYNCER_EVENT_REASONS

/** Records an event on a tenant object. */
export type RecordWarning = (session: Session, object: KubeObject, reason: EventReason, message: string) => void

/** Reasons that keep an object or a change off the host. The object's top-level owner gets these events too. */
export const BLOCKING_REASONS: ReadonlySet<string> = new Set<EventReason>(['NotSynced', 'SyncDelayed', 'SyncError'])

/** The `source.component` of the syncer's events. */
export const EVENT_SOURCE = 'tenantry-syncer'

/**
 * Builds an event on an object. Its name is a hash of the problem, so reporting a problem twice gives one event.
 *
 * @param now milliseconds since the epoch
 * @param problem identifies the problem when its message varies
 */
export function buildWarningEvent(
  object: KubeObject,
  reason: EventReason,
  message: string,
  now: number,
  problem: string = message,
): KubeObject {
  const { name, namespace, uid } = object.metadata
  const hash = createHash('sha256').update(`${uid!}/${reason}/${problem}`).digest('hex').slice(0, 16)
  const time = timestamp(now)
  return {
    apiVersion: 'v1',
    kind: 'Event',
    // Events about cluster-scoped objects go to the default namespace.
    metadata: { name: `${name!.slice(0, 200).replace(/[-.]+$/, '')}.${hash}`, namespace: namespace ?? 'default' },
    involvedObject: {
      apiVersion: object.apiVersion ?? 'v1',
      kind: object.kind!,
      name: name!,
      ...(namespace !== undefined && { namespace }),
      uid: uid!,
    },
    type: reason === 'ChangedByHost' ? 'Normal' : 'Warning',
    reason,
    message,
    count: 1,
    firstTimestamp: time,
    lastTimestamp: time,
    source: { component: EVENT_SOURCE },
    reportingComponent: EVENT_SOURCE,
  }
}
