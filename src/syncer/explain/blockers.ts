/** Describes, for `tenantry explain`, what keeps an object from being synced or becoming ready. */
import type { KubeObject } from '../../machinery/object.ts'
import { isApplied, touchedSince } from '../translate/last-applied.ts'
import { BLOCKING_REASONS } from '../work/warning-events.ts'
import type { TenantUpdate, Descriptor, TenantView } from '../types.ts'
import { identityOf } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { keepHostAdditions } from '../resources/host-additions.ts'
import { tenantHooksOf } from '../lifecycle/tenant-hooks.ts'
import { REPLACING } from '../work/blocker.ts'
import { VOLUME_PROBLEM } from '../lifecycle/pod/volume-users.ts'
import { renameReferences, type ReferredKind } from '../resources/pod/references.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import type { TranslationResult } from '../resources/translation.ts'
import type { Condition, PersistentVolumeClaim, Pod, PodSpec, Service } from '../../machinery/types/generated/kinds.ts'

/** Why an object of each kind may not be synced at all. */
const NOT_SYNCED_REASONS: Partial<Readonly<Record<SyncedKind, string>>> = {
  Service: "the Service is the virtual cluster's own API server, which the manager serves",
  ConfigMap: 'no synced object refers to it, so it stays in the virtual cluster',
  Secret: 'no synced object refers to it, so it stays in the virtual cluster',
  PodDisruptionBudget: 'the PodDisruptionBudget covers no pods yet',
  EndpointSlice: 'the host generates the endpoints of this Service itself',
}

export function findBlockers(inspected: InspectedObject): string[] {
  const { kind, object, host, wanted } = inspected
  const deletion = describeDeletion(object)
  if (!wanted) return [...deletion, NOT_SYNCED_REASONS[kind] ?? 'the object stays in the virtual cluster']
  if (host === undefined) return [...deletion, ...describeAbsence(inspected)]
  const isReplaced = kind !== 'Pod' && host.metadata.deletionTimestamp !== undefined && deletion.length === 0
  if (identityOf(host)?.uid !== object.metadata.uid || isReplaced) return [...deletion, REPLACING.message]
  return [
    ...deletion,
    ...describePendingWrites(inspected, host),
    ...(kind === 'Pod' && (host as Pod).status?.phase === 'Pending' ? describeBlockedVolumes(inspected) : []),
    ...describeStatus({ ...inspected, events: inspected.events.host, cluster: 'the host' }, host),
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

/** Tokens, trust bundles and certificates are not tenant objects, so their events are recorded on the pod. */
function describeBlockedVolumes({ events }: InspectedObject): string[] {
  const latest = events.tenant.findLast(({ message }) => VOLUME_PROBLEM.test(message as string))
  return latest === undefined ? [] : [latest['message'] as string]
}

/** Describes the writes that the syncer has not made yet, in either direction. */
function describePendingWrites(inspected: InspectedObject, host: KubeObject): string[] {
  const { kind, descriptor, object, view, translated } = inspected
  const desired = translated.object
  const out = desired === undefined ? [...translated.warnings] : []
  if (desired !== undefined && !isApplied(desired, host)) {
    const touched = touchedSince(desired, host)
    const change = descriptor.buildPatch(keepHostAdditions(kind, desired, host), host, touched)
    const changes = [
      ...(change === undefined ? [] : [change]),
      ...(descriptor.subresources?.(desired, host, touched) ?? []),
    ]
    const blocker = findLatestBlocker(inspected)
    for (const { body } of changes) out.push(`changes to ${formatPatchedFields(body)} are not synced to the host yet`)
    if (changes.length > 0 && blocker !== undefined) out.push(blocker)
  }
  const update = descriptor.toTenant?.(object, host, view) ?? {}
  if (hasTenantUpdate(update)) out.push("the host's status is not synced to the virtual cluster yet")
  return out
}

const formatPatchedFields = (body: Record<string, unknown>): string =>
  Object.entries(body)
    .flatMap(([part, value]) => (part === 'spec' ? Object.keys(value as object).map((key) => `spec.${key}`) : [part]))
    .join(', ')

const hasTenantUpdate = ({ bind, status, statusPatch, patch }: TenantUpdate): boolean =>
  [bind, status, statusPatch, patch].some((part) => part !== undefined)

interface StatusSource extends Pick<InspectedObject, 'kind' | 'object' | 'locate'> {
  /** Events from the cluster that runs the object, oldest first. */
  readonly events: readonly KubeObject[]
  /** The cluster that runs the object. */
  readonly cluster: 'the host' | 'the virtual cluster'
}

/** Returns the blockers that the running cluster reports in the status of its copy of the object. */
export function describeStatus(source: StatusSource, copy: KubeObject): string[] {
  const { kind, cluster, events } = source
  if (kind === 'Pod') return describePodStatus(source, copy as Pod)
  if (kind === 'PersistentVolumeClaim')
    return (copy as PersistentVolumeClaim).status?.phase === 'Bound'
      ? []
      : [`${cluster} has not bound a volume to the claim yet${formatLatestEvent(events)}`]
  if (kind === 'Service') {
    const { spec, status } = copy as Service
    return spec.type === 'LoadBalancer' && (status?.loadBalancer?.ingress ?? []).length === 0
      ? [`${cluster} has not provisioned a load balancer yet${formatLatestEvent(events)}`]
      : []
  }
  const { conditions } = (copy['status'] ?? {}) as { conditions?: readonly Condition[] }
  return (conditions ?? [])
    .filter((one) => one.status === 'False')
    .map(
      ({ type, reason, message }) =>
        `${cluster} reports ${type}=False: ${[reason, message].filter(Boolean).join(': ')}`,
    )
}

function formatLatestEvent(events: readonly KubeObject[]): string {
  const message = events.at(-1)?.['message'] as string | undefined
  return message === undefined ? '' : `: ${message}`
}

function describePodStatus({ object, locate, cluster }: StatusSource, host: Pod): string[] {
  const {
    phase,
    message,
    reason,
    conditions = [],
    containerStatuses = [],
    initContainerStatuses = [],
  } = host.status ?? {}
  if (phase === 'Succeeded') return []
  if (phase === 'Failed')
    return [`the pod has failed: ${[reason, message].filter(Boolean).join(': ') || 'see its containers'}`]
  const out: string[] = []
  const scheduled = conditions.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False')
    out.push(`${cluster} cannot schedule the pod: ${scheduled.message ?? scheduled.reason}`)
  const waits = [...initContainerStatuses, ...containerStatuses].some(({ state }) => state?.waiting !== undefined)
  if (phase !== 'Running' || waits) out.push(...describeMissingReferences(object as Pod, locate))
  for (const { name, state } of [...initContainerStatuses, ...containerStatuses])
    if (state?.waiting !== undefined)
      out.push(
        `container ${name} is waiting: ${[state.waiting.reason, state.waiting.message].filter(Boolean).join(': ')}`,
      )
  for (const { conditionType } of (object as Pod).spec.readinessGates ?? [])
    if (conditions.find(({ type }) => type === conditionType)?.status !== 'True')
      out.push(`readiness gate ${conditionType} is not True`)
  return out
}

/** Describes the required references of a pod that are missing on the host. */
function describeMissingReferences({ metadata, spec }: Pod, locate: InspectedObject['locate']): string[] {
  const needed = parseJson(
    JSON.stringify(spec, (_, value: { optional?: boolean } | null) => (value?.optional === true ? undefined : value)),
  ) as unknown as PodSpec
  const found = new Map<string, string>()
  renameReferences(needed, (kind: ReferredKind, name) => {
    const where = locate(kind, name)
    const what = `${kind} ${metadata.namespace!}/${name}`
    if (where === 'nowhere') found.set(what, `the pod waits for ${what}, which does not exist`)
    else if (where === 'tenant') found.set(what, `the pod waits for ${what}, which is not on the host yet`)
    return name
  })
  return [...found.values()]
}

/** Locates an object that a pod refers to. */
export type LocateReference = (kind: ReferredKind, name: string) => 'nowhere' | 'tenant' | 'host'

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
  readonly locate: LocateReference
  /** Whether a Service exists in the virtual cluster. @default always true */
  readonly hasService?: (namespace: string, name: string) => boolean
  /** The object's events in each cluster, oldest first. */
  readonly events: { readonly tenant: readonly KubeObject[]; readonly host: readonly KubeObject[] }
}
