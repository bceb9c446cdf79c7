/**
 * Tracks what the syncer last wrote to a host object. The host may change any of it: webhooks rewrite images, and
 * controllers manage labels. The syncer rewrites only the parts that the tenant has changed since the last write.
 *
 * The comparison is three-way: the desired object, the host object, and the last-applied hashes in an annotation of the
 * host object. Objects in the legacy format have no such hashes, so any difference in them is written once.
 */
import { hash } from 'node:crypto'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { Descriptor, TenantView, IsPartChanged } from '../types.ts'
import { annotations, DOMAIN, buildIdentityMetadata, labels as labelKeys } from '../identity.ts'
import { limitKeys, type OmittedKeys } from './key-limits.ts'
import { filterAnnotations, buildHostLabels, getPatchedLabels, translateLabelKey } from './metadata.ts'
import { isOwnershipKey, PATCH_RECORD, type PatchedMetadata } from '../policy/host-keys.ts'
import { matches } from '../policy/host-rules.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { checkTranslatedSize } from './budget.ts'

const FORMAT_VERSION = '2'

/** A fingerprint of the body that was written last: see syncer/resources/host-additions.ts. */
export const FIELDS_ANNOTATION = `${DOMAIN}/fields`

/** The number of keys beyond the limits. A further such key thereby changes the host object, which causes a new warning. */
const OMITTED_KEYS_ANNOTATION = `${DOMAIN}/omitted-keys`

/** Whether a host object is in the legacy format. The syncer does not convert such objects. */
export function isLegacyFormat(host: KubeObject): boolean {
  return host.metadata.annotations?.[annotations.form] === undefined
}

/** Hashes by part: `labels/app`, `annotations/note`, `spec/image/web`. */
type PartHashes = Readonly<Record<string, string>>

function parsePartHashes(host: KubeObject): PartHashes | undefined {
  const text = host.metadata.annotations?.[annotations.parts]
  // The annotation may have been edited on the host.
  try {
    const parts = text === undefined ? undefined : (parseJson(text) as unknown)
    return typeof parts === 'object' && parts !== null ? (parts as PartHashes) : undefined
  } catch {
    return undefined
  }
}

const digest = (value: unknown, length: number): string =>
  hash('sha256', JSON.stringify(value) ?? '', 'base64url').slice(0, length)

/** A host object with its metadata, and the tenant's keys that were not synced. */
export interface MetadataResult {
  readonly object: KubeObject
  /** Dropped annotations and labels that a host controller would have acted on. */
  readonly droppedKeys: readonly string[]
  /** Labels and annotations that the host added first, with another value than the tenant's. */
  readonly overruled: readonly string[]
  /** Labels and annotations that exceed the limits. */
  readonly omitted: OmittedKeys
}

/**
 * Adds labels, annotations, the tenant object's identity and the last-applied hashes to a translated object.
 *
 * @param source the tenant's object
 * @param extra additional annotations that the syncer sets
 * @param host the host object, if it exists
 * @throws WorkBudgetError if no host would accept the object
 */
export function applyMetadata(
  descriptor: Pick<Descriptor, 'hostLabels' | 'hostAnnotations' | 'parts'>,
  desired: KubeObject,
  source: KubeObject,
  view: TenantView,
  extra: StringMap = {},
  host?: KubeObject,
): MetadataResult {
  checkTranslatedSize({ ...desired, metadata: { annotations: extra } })
  const { tenant } = view
  const own = buildIdentityMetadata(source, tenant)
  const filtered = filterAnnotations(view, descriptor.hostAnnotations === 'translated' ? { metadata: {} } : source)
  const isLegacy = host !== undefined && isLegacyFormat(host)
  const { labels: labelsOnHost = {}, annotations: annotationsOnHost = {} } = host?.metadata ?? {}
  const patched = (source.metadata as PatchedMetadata)[PATCH_RECORD]
  const ownLabels = limitKeys(
    // Labels that this kind never carries do not count.
    descriptor.hostLabels === 'grouping' ? buildHostLabels(view, descriptor, source) : (source.metadata.labels ?? {}),
    (key) =>
      patched?.labels.has(key) === true ||
      (host !== undefined && Object.hasOwn(labelsOnHost, translateLabelKey(view, key))),
  )
  const ownAnnotations = limitKeys(
    filtered.annotations,
    (key) => patched?.annotations.has(key) === true || Object.hasOwn(annotationsOnHost, key),
  )
  const omittedCount = ownLabels.omitted.length + ownAnnotations.omitted.length
  const carried = omittedCount === 0 ? source : { metadata: { ...source.metadata, labels: ownLabels.kept } }
  const labels: StringMap = {
    ...buildHostLabels(view, descriptor, carried, host),
    ...getPatchedLabels(source.metadata),
    ...(isLegacy && getLegacyKeys(descriptor, source.metadata.labels, host, annotations.managedLabels)),
  }
  for (const key of Object.keys(desired.metadata.labels ?? {})) delete labels[key]
  const hostAnnotations: StringMap = {
    ...ownAnnotations.kept,
    ...(omittedCount > 0 && { [OMITTED_KEYS_ANNOTATION]: String(omittedCount) }),
    ...(isLegacy && getLegacyKeys(descriptor, source.metadata.annotations, host, annotations.managedAnnotations)),
    ...extra,
  }
  const parts: Record<string, string> = {}
  const last = host && parsePartHashes(host)
  const overruled: string[] = []
  for (const section of ['labels', 'annotations'] as const) {
    const [wanted, actual] = section === 'labels' ? [labels, labelsOnHost] : [hostAnnotations, annotationsOnHost]
    for (const key of Object.keys(wanted)) {
      const part = `${section}/${key}`
      // A key that the host added stays the host's: the tenant can neither replace it nor adopt and then remove it.
      if (last === undefined || last[part] !== undefined || !Object.hasOwn(actual, key))
        parts[part] = digest(wanted[key], 8)
      else if (wanted[key] !== actual[key]) {
        if (section === 'labels' || !Object.hasOwn(extra, key)) overruled.push(key)
        wanted[key] = actual[key]!
      }
    }
  }
  const body = descriptor.parts?.(desired, source)
  for (const key of Object.keys(body ?? {})) parts[`spec/${key}`] = digest(body![key], 8)
  const { metadata: _, ...whole } = desired
  const applied = digest([labels, hostAnnotations, own, body ?? whole], 22)
  const object: KubeObject = {
    ...desired,
    metadata: {
      name: desired.metadata.name!,
      ...(desired.metadata.namespace !== undefined && { namespace: desired.metadata.namespace }),
      labels: {
        ...labels,
        ...desired.metadata.labels,
        ...tenant.placement.labels(source.metadata.namespace ?? ''),
        ...own.labels,
      },
      annotations: {
        ...hostAnnotations,
        ...own.annotations,
        ...(!isLegacy && { [annotations.form]: FORMAT_VERSION }),
        [annotations.applied]: applied,
        [annotations.parts]: JSON.stringify(parts),
      },
    },
  }
  const reservedLabels = Object.keys(source.metadata.labels ?? {}).filter(
    (key) => matches(view.rules.reservedLabels, key) && desired.metadata.labels?.[key] === undefined,
  )
  const omitted = { labels: ownLabels.omitted, annotations: ownAnnotations.omitted }
  return { object, droppedKeys: isLegacy ? [] : [...filtered.missed, ...reservedLabels], overruled, omitted }
}

/** Returns the tenant's keys that a host object in the legacy format has untranslated. Host tools may rely on them. */
function getLegacyKeys(
  { hostLabels }: Pick<Descriptor, 'hostLabels'>,
  own: StringMap | undefined,
  host: KubeObject,
  list: string,
): StringMap {
  const out = Object.create(null) as StringMap
  for (const key of host.metadata.annotations?.[list]?.split(',') ?? [])
    if (own !== undefined && Object.hasOwn(own, key) && (hostLabels === 'original' || !isOwnershipKey(key)))
      out[key] = own[key]!
  // The label decides which replica sees the object.
  delete out[labelKeys.shard]
  return out
}

/** Returns a function that reports whether the tenant has changed a part of the spec since it was last written. */
export function touchedSince(desired: KubeObject, host: KubeObject): IsPartChanged {
  const [now, last] = [parsePartHashes(desired)!, parsePartHashes(host) ?? {}]
  return (part) => {
    const before = last[`spec/${part}`]
    return before === undefined ? undefined : before !== now[`spec/${part}`]
  }
}

/** Returns a function that reports whether a part of the spec had a value when the host object was last written. */
export function readLastApplied(host: KubeObject): (part: string, value: unknown) => boolean {
  const parts = parsePartHashes(host)
  return (part, value) => parts?.[`spec/${part}`] === digest(value, 8)
}

/** Whether the tenant's object is unchanged since the host object was last written. */
export function isApplied(desired: KubeObject, host: KubeObject): boolean {
  return desired.metadata.annotations![annotations.applied] === host.metadata.annotations?.[annotations.applied]
}

/**
 * Returns the metadata part of a merge patch: the tenant's changes, and corrections to the syncer's own keys. Returns
 * undefined if there is nothing to write.
 *
 * @param written whether other parts of the object are written anyway
 */
export function diffMetadata(
  desired: KubeObject,
  host: KubeObject,
  written = false,
): Record<string, unknown> | undefined {
  const last = parsePartHashes(host)
  const change = {
    labels: diffKeys('labels', desired, host, last),
    annotations: diffKeys('annotations', desired, host, last),
  }
  const hostAnnotations = desired.metadata.annotations!
  const differs = (key: string): boolean =>
    hostAnnotations[key] !== undefined && host.metadata.annotations?.[key] !== hostAnnotations[key]
  const other = Object.keys(change.labels).length + Object.keys(change.annotations).length > 0
  // An object without last-applied hashes is not written only to add them.
  if (!other && !written && (last === undefined || !(differs(annotations.parts) || differs(FIELDS_ANNOTATION))))
    return undefined
  for (const key of LAST_APPLIED_ANNOTATIONS) if (differs(key)) change.annotations[key] = hostAnnotations[key]!
  return change
}

/** The annotations that record the last write. */
const LAST_APPLIED_ANNOTATIONS: readonly string[] = [annotations.applied, annotations.parts, FIELDS_ANNOTATION]

/** Adapts a metadata patch for a write that omits the spec, so that only labels and annotations count as applied. */
export function omitSpecHashes(
  change: Record<string, unknown> | undefined,
  desired: KubeObject,
  host: KubeObject,
): Record<string, unknown> | undefined {
  if (change === undefined) return undefined
  const { labels, annotations: all } = change as { labels: object; annotations: Record<string, unknown> }
  const rest = Object.fromEntries(Object.entries(all).filter(([key]) => !LAST_APPLIED_ANNOTATIONS.includes(key)))
  if (Object.keys(labels).length + Object.keys(rest).length === 0) return undefined
  const last = parsePartHashes(host)
  if (last !== undefined) {
    const metadata = Object.entries(parsePartHashes(desired)!).filter(([part]) => !part.startsWith('spec/'))
    const spec = Object.entries(last).filter(([part]) => part.startsWith('spec/'))
    rest[annotations.parts] = JSON.stringify(Object.fromEntries([...metadata, ...spec]))
  }
  return { labels, annotations: rest }
}

function diffKeys(
  section: 'labels' | 'annotations',
  desired: KubeObject,
  host: KubeObject,
  last: PartHashes | undefined,
): Record<string, string | null> {
  const want = desired.metadata[section]!
  const have = host.metadata[section] ?? {}
  const now = parsePartHashes(desired)!
  const out = Object.create(null) as Record<string, string | null>
  for (const key of Object.keys(want)) {
    if (LAST_APPLIED_ANNOTATIONS.includes(key) || (Object.hasOwn(have, key) && have[key] === want[key])) continue
    const part = `${section}/${key}`
    // The tenant has not changed this key since the last write, so the host's change stays.
    if (now[part] !== undefined && last?.[part] === now[part]) continue
    out[key] = want[key]!
  }
  const gone = (key: string): boolean => Object.hasOwn(have, key) && !Object.hasOwn(want, key)
  if (last !== undefined) {
    for (const part of Object.keys(last)) {
      const key = part.startsWith(`${section}/`) ? part.slice(section.length + 1) : undefined
      if (key !== undefined && gone(key) && digest(have[key], 8) === last[part]) out[key] = null
    }
  } else {
    const list = section === 'labels' ? annotations.managedLabels : annotations.managedAnnotations
    for (const key of host.metadata.annotations?.[list]?.split(',') ?? []) if (gone(key)) out[key] = null
  }
  if (section === 'annotations' && gone(annotations.owner)) out[annotations.owner] = null
  return out
}
