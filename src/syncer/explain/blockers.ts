/** Describes, for `tenantry explain`, what keeps an object from being synced or becoming ready. */
import type { KubeObject } from '../../machinery/object.ts'
import { diffMetadata, isApplied, omitSpecHashes, touchedSince } from '../translate/last-applied.ts'
import { BLOCKING_REASONS } from '../work/warning-events.ts'
import type { TenantUpdate, Descriptor, TenantView } from '../types.ts'
import { identityOf } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { keepHostAdditions } from '../resources/host-additions.ts'
import { tenantHooksOf } from '../lifecycle/tenant-hooks.ts'
import { REPLACING } from '../work/blocker.ts'
import type { TranslationResult } from '../resources/translation.ts'
import type { Condition } from '../../machinery/types/generated/kinds.ts'
import type { StatusSource } from '../policy/kind-explanation.ts'

export function findBlockers(inspected: InspectedObject): string[] {
  const { descriptor, object, host, wanted, locate, events } = inspected
  const deletion = describeDeletion(object)
  if (!wanted) return [...deletion, descriptor.explanation?.unwantedReason ?? 'the object stays in the virtual cluster']
  if (host === undefined) return [...deletion, ...describeAbsence(inspected)]
  const isReplaced =
    descriptor.followsHostDeletion !== true && host.metadata.deletionTimestamp !== undefined && deletion.length === 0
  if (identityOf(host)?.uid !== object.metadata.uid || isReplaced) return [...deletion, REPLACING.message]
  return [
    ...deletion,
    ...describePendingWrites(inspected, host),
    ...describeStatus(
      descriptor,
      { object, locate, events: events.host, syncerEvents: events.tenant, cluster: 'the host' },
      host,
    ),
  ]
}

export function describeDeletion({ metadata }: KubeObject): string[] {
  const { deletionTimestamp, finalizers = [] } = metadata
  if (deletionTimestamp === undefined) return []
  return [`the object is being deleted${finalizers.length === 0 ? '' : `, and waits for ${finalizers.join(', ')}`}`]
}

/** Returns why the object is not on the host, in the words of the syncer's event. */
function describeAbsence(inspected: InspectedObject): string[] {
  const { kind, object, view, missing, translated, hasService = () => true } = inspected
  if (translated.object === undefined) {
    if (translated.warnings.length > 0) return [...translated.warnings]
    return [
      tenantHooksOf(kind).findDependency?.(view, object, hasService)?.message ??
        'the object stays in the virtual cluster',
    ]
  }
  if (missing !== undefined) return [missing]
  return [findLatestBlocker(inspected) ?? 'the manager has not synced the object to the host yet']
}

/** Only the syncer knows of rejections, errors and queues, and its latest event has the current one. */
function findLatestBlocker({ events }: InspectedObject): string | undefined {
  const latest = events.tenant
    .filter(({ reason }) => BLOCKING_REASONS.has(reason as string))
    .toSorted((a, b) => Number(a.metadata.resourceVersion ?? 0) - Number(b.metadata.resourceVersion ?? 0))
    .at(-1)
  if (latest === undefined) return undefined
  return `${latest['reason'] === 'SyncError' ? 'the host rejects the object: ' : ''}${latest['message']}`
}

/** Describes the writes that the syncer has not made yet, in either direction. */
function describePendingWrites(inspected: InspectedObject, host: KubeObject): string[] {
  const { kind, descriptor, object, view, translated } = inspected
  const desired = translated.object
  const out = desired === undefined ? [...translated.warnings] : []
  if (desired !== undefined && !isApplied(desired, host)) {
    const touched = touchedSince(desired, host)
    const change = descriptor.buildPatch(keepHostAdditions(kind, desired, host), host, touched)
    const metadata = omitSpecHashes(diffMetadata(desired, host), desired, host)
    const changes = [
      ...(metadata === undefined ? [] : [{ body: { metadata } }]),
      ...(change === undefined ? [] : [change]),
      ...(descriptor.subresources?.(desired, host, touched) ?? []),
    ]
    const blocker = findLatestBlocker(inspected)
    for (const { body } of changes) out.push(`changes to ${formatPatchedFields(body)} are not synced to the host yet`)
    if (changes.length > 0 && blocker !== undefined) out.push(blocker)
  }
  const update = descriptor.toTenant?.(object, host, view) ?? {}
  if (update.warning !== undefined) out.push(update.warning)
  if (update.overBudget !== undefined) out.push(update.overBudget)
  if (hasTenantUpdate(update)) out.push("the host's status is not synced to the virtual cluster yet")
  return out
}

const formatPatchedFields = (body: Record<string, unknown>): string =>
  Object.entries(body)
    .flatMap(([part, value]) => (part === 'spec' ? Object.keys(value as object).map((key) => `spec.${key}`) : [part]))
    .join(', ')

const hasTenantUpdate = ({ bind, status, statusPatch, patch }: TenantUpdate): boolean =>
  [bind, status, statusPatch, patch].some((part) => part !== undefined)

/** Returns the blockers that the running cluster reports in the status of its copy of the object. */
export function describeStatus({ explanation }: Descriptor, source: StatusSource, copy: KubeObject): string[] {
  if (explanation?.describeStatus !== undefined) return explanation.describeStatus(source, copy)
  const { cluster } = source
  const { conditions } = (copy['status'] ?? {}) as { conditions?: readonly Condition[] }
  return (conditions ?? [])
    .filter((one) => one.status === 'False')
    .map(
      ({ type, reason, message }) =>
        `${cluster} reports ${type}=False: ${[reason, message].filter(Boolean).join(': ')}`,
    )
}

/** The state of one object in both clusters. */
export interface InspectedObject {
  readonly kind: SyncedKind
  readonly descriptor: Descriptor
  readonly view: TenantView
  /** The tenant object. */
  readonly object: KubeObject
  /** Whether the object should be synced to the host at all. */
  readonly wanted: boolean
  readonly translated: TranslationResult
  /** The namespace and name that the host object has, or would have. */
  readonly place: { readonly namespace: string; readonly name: string }
  readonly host: KubeObject | undefined
  /** Why the host does not serve this kind, if it does not. */
  readonly missing: string | undefined
  /** Locates the objects that a pod refers to. */
  readonly locate: StatusSource['locate']
  /** Whether a Service exists in the virtual cluster. @default always true */
  readonly hasService?: (namespace: string, name: string) => boolean
  /** The object's events in each cluster, oldest first. */
  readonly events: { readonly tenant: readonly KubeObject[]; readonly host: readonly KubeObject[] }
}
