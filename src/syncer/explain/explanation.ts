/**
 * Builds the result of `tenantry explain`: how one object is synced to the host and back. It uses the syncer's own
 * translation, so it cannot disagree with what the syncer does.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { Descriptor, TenantView } from '../types.ts'
import { DOMAIN, identityOf } from '../identity.ts'
import { toTenantEvent } from '../translate/event.ts'
import type { OmittedKeys } from '../translate/key-limits.ts'
import { translateLabelKey } from '../translate/metadata.ts'
import { isOwnershipKey } from '../policy/host-keys.ts'
import { traitsOf } from '../resources/traits.ts'
import { matches } from '../policy/host-rules.ts'
import { diffObjects, joinFieldPath, type Difference } from './differences.ts'
import { findBlockers, type InspectedObject } from './blockers.ts'
import { getHostAssignedFields, getChangeReason } from './reasons.ts'
import type { Event } from '../../machinery/types/generated/kinds.ts'
import type { PartialObject } from '../policy/partial-object.ts'
import { applyPatches } from '../resources/translation.ts'
import { patchForTenant, type PatchStep } from '../translate/patches.ts'

export interface Change extends Difference {
  readonly why: string
}

export interface ExplainedEvent {
  readonly where: 'host' | 'tenant' | 'both'
  readonly time: string
  readonly count: number
  readonly type: string
  readonly reason: string
  readonly message: string
}

export interface Explanation {
  readonly kind: string
  /** Empty for a cluster-scoped kind. */
  readonly namespace: string
  readonly name: string
  /** The VirtualCluster, as `namespace/name`. */
  readonly cluster: string
  /**
   * The host object; `there` is whether it exists. Omitted if the object runs on the virtual cluster's private nodes.
   */
  readonly host?: { readonly namespace: string; readonly name: string; readonly there: boolean }
  /** What each of the host's patches for the kind does to the object, in the order in which they are applied. */
  readonly patches: readonly PatchStep[]
  /** Changes that the syncer makes to the tenant object, after the patches. */
  readonly changed: readonly Change[]
  /** Changes that the host made to the object that the syncer wrote. */
  readonly otherwise: readonly Difference[]
  /** Fields that the host assigned, with their values in the virtual cluster. */
  readonly given: Readonly<Record<string, unknown>>
  /** Warnings from the translation. */
  readonly told: readonly string[]
  /** What the object is waiting for; empty if nothing blocks it. */
  readonly holds: readonly string[]
  readonly events: readonly ExplainedEvent[]
}

/** Adds `warnings` and `blockers`, the standard names for `told` and `holds` in JSON and YAML output. */
export function addAliases(
  explanation: Explanation,
): Explanation & { readonly warnings: readonly string[]; readonly blockers: readonly string[] } {
  return { ...explanation, warnings: explanation.told, blockers: explanation.holds }
}

export function buildExplanation(known: InspectedObject): Explanation {
  const { kind, descriptor, view, object, wanted, translated, place } = known
  const desired = wanted ? translated.object : undefined
  const host = known.host && (traitsOf(kind).expandCached?.(known.host, desired) ?? known.host)
  const hostAssigned = getHostAssignedFields(descriptor)
  const isHostAssigned = ({ path }: Difference): boolean => hostAssigned.includes(path.replace(/^spec\./, ''))
  const patches: PatchStep[] = []
  const patched = wanted ? applyPatches(view, kind, object, patches).object : object
  const changed = desired === undefined ? [] : diffObjects(getBody(patched), getBody(desired), '')
  const own = host !== undefined && identityOf(host)?.uid === object.metadata.uid
  if (own && descriptor.toTenant !== undefined) patchForTenant(view, descriptor, object, host, patches)
  // A field that the syncer omits and the host defaults to the same value is not a change.
  const differing = own ? new Set(diffObjects(getBody(patched), getBody(host), '').map(({ path }) => path)) : undefined
  return {
    kind: descriptor.kind,
    namespace: object.metadata.namespace ?? '',
    name: object.metadata.name!,
    cluster: `${view.tenant.namespace}/${view.tenant.name}`,
    host: { ...place, there: own },
    patches: patches.map((step) => redactPatchStep(descriptor, step)),
    changed: [
      ...changed
        .filter(({ path, to }) => to !== undefined || differing?.has(path) !== false)
        .map(trimLeadingDot)
        // Host-assigned fields are never sent, so their absence is not a change.
        .filter((one) => !(isHostAssigned(one) && one.to === undefined))
        .map((one) => ({ ...one, why: getChangeReason(descriptor, one.path) })),
      ...(desired === undefined ? [] : diffMetadata(view, descriptor, patched, desired, translated.omitted)),
    ].map((one) => redactSecretData(descriptor, one)),
    otherwise: (desired === undefined || !own ? [] : diffObjects(getBody(desired), getBody(host), ''))
      .map(trimLeadingDot)
      .filter((one) => !isHostAssigned(one) && (one.from !== undefined || REPORTED_ADDITIONS.test(one.path)))
      .map((one) => redactSecretData(descriptor, one)),
    given: Object.fromEntries(
      hostAssigned.flatMap((field) => {
        const value = (object['spec'] as Record<string, unknown> | undefined)?.[field]
        return !own || value === undefined ? [] : [[`spec.${field}`, value] as const]
      }),
    ),
    told: desired === undefined ? [] : translated.warnings,
    holds: findBlockers(known),
    events: mergeEvents(known),
  }
}

/** The additions by the host that are worth reporting. */
const REPORTED_ADDITIONS = /^spec\.(containers|initContainers|volumes)\[[^\]]*\]$/

const trimLeadingDot = <T extends Difference>(one: T): T => ({ ...one, path: one.path.replace(/^\./, '') })

/** Returns an object without its type, metadata and status. */
function getBody(object: KubeObject): Record<string, unknown> {
  return Object.fromEntries(Object.entries(object).filter(([part]) => !NON_BODY_FIELDS.has(part)))
}

const NON_BODY_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata', 'status'])

/** Redacts the values of a Secret's data. Only the keys are shown. */
function redactSecretData<T extends Difference>({ explanation }: Descriptor, one: T): T {
  if (explanation?.secretField === undefined || !one.path.startsWith(explanation.secretField)) return one
  const { from: _, to: __, ...rest } = one
  return rest as T
}

function redactPatchStep(descriptor: Descriptor, step: PatchStep): PatchStep {
  return { ...step, changes: step.changes.map((one) => redactSecretData(descriptor, one)) }
}

const SHARED_NAMESPACE_REASON =
  'labels are renamed in a shared host namespace, so that no foreign selector matches the object'
const RESERVED_LABEL_REASON = 'controllers on the host act on this label (rule reservedLabels)'
const OWNERSHIP_LABEL_REASON = 'GitOps tools on the host would adopt and prune an object with this label'
const DROPPED_LABEL_REASON = 'controllers on the host select objects of this kind by label'
const ADDED_LABEL_REASON = 'tools on the host group objects by this label'
const DROPPED_ANNOTATION_REASON = 'the host administrator does not allow this annotation (rule annotations)'

/** Returns the changes to labels and annotations, except for the syncer's own and for omitted ones, which share a warning. */
function diffMetadata(
  view: TenantView,
  { explanation }: Descriptor,
  object: KubeObject,
  desired: KubeObject,
  omitted: OmittedKeys | undefined,
): Change[] {
  const out: Change[] = []
  const [omittedLabels, omittedAnnotations] = [new Set(omitted?.labels), new Set(omitted?.annotations)]
  const labels = desired.metadata.labels ?? {}
  const known = new Set<string>()
  for (const [key, value] of Object.entries(object.metadata.labels ?? {})) {
    if (omittedLabels.has(key)) continue
    const hostKey = [key, translateLabelKey(view, key)].find((one) => labels[one] === value)
    // A label that a patch names is on the host under both keys.
    if (hostKey !== undefined) known.add(hostKey).add(translateLabelKey(view, key))
    if (hostKey === key) continue
    const path = joinFieldPath('metadata.labels', key)
    const renamed = isOwnershipKey(key) ? OWNERSHIP_LABEL_REASON : SHARED_NAMESPACE_REASON
    const why = matches(view.rules.reservedLabels, key)
      ? RESERVED_LABEL_REASON
      : hostKey === undefined
        ? DROPPED_LABEL_REASON
        : renamed
    out.push({ path, from: value, ...(hostKey !== undefined && { to: `${hostKey}=${value}` }), why })
  }
  for (const [key, value] of Object.entries(labels))
    if (!known.has(key) && !isSyncerLabel(key))
      out.push({ path: joinFieldPath('metadata.labels', key), to: value, why: ADDED_LABEL_REASON })
  for (const [key, value] of Object.entries(object.metadata.annotations ?? {}))
    if (desired.metadata.annotations?.[key] !== value && key !== LAST_APPLIED && !omittedAnnotations.has(key))
      out.push({
        path: joinFieldPath('metadata.annotations', key),
        from: value,
        why: explanation?.droppedAnnotationReason ?? DROPPED_ANNOTATION_REASON,
      })
  return out
}

/** Only kubectl reads this annotation, so dropping it is not reported. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'

const isSyncerLabel = (key: string): boolean => key.startsWith(`${DOMAIN}/`) || key.startsWith('vcluster.loft.sh/')

function mergeEvents({ view, object, host, events }: InspectedObject): ExplainedEvent[] {
  const copies = new Set<string>()
  const ofHost = events.host.map((event) => {
    const copy = host && toTenantEvent(event, host, object, view.tenant).metadata.name!
    const both = copy !== undefined && events.tenant.some(({ metadata }) => metadata.name === copy)
    if (both) copies.add(copy)
    return toExplainedEvent(event, both ? 'both' : 'host')
  })
  const ofTenant = events.tenant
    .filter(({ metadata }) => !copies.has(metadata.name!))
    .map((one) => toExplainedEvent(one, 'tenant'))
  return [...ofHost, ...ofTenant].toSorted((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0))
}

export function toExplainedEvent(event: PartialObject<Event>, where: ExplainedEvent['where']): ExplainedEvent {
  return {
    where,
    time: getEventTime(event),
    count: event.series?.count ?? event.count ?? 1,
    type: event.type ?? 'Normal',
    reason: event.reason ?? '',
    message: event.message ?? '',
  }
}

/** Returns when an event was last observed. */
export function getEventTime(event: PartialObject<Event>): string {
  const times = [event.series?.lastObservedTime, event.lastTimestamp, event.eventTime, event.firstTimestamp]
  return times.find(Boolean) ?? event.metadata.creationTimestamp ?? ''
}
