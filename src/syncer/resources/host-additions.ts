/**
 * Keeps what admission webhooks and controllers of the host have added to the body of an object. Each host object carries a
 * fingerprint of the body that the syncer wrote, and descriptors compare the host object with the merged body.
 */
import { parseJson } from '../../machinery/codec/json.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { FIELDS_ANNOTATION, isApplied } from '../translate/last-applied.ts'
import type { SyncedKind } from './registry.ts'
import { traitsOf } from './traits.ts'
import { mergeThreeWay, takeFingerprint } from '../translate/merge/three-way.ts'
import { runTranslation } from '../translate/budget.ts'
import { isContainer } from '../../machinery/json-value.ts'

type Body = Record<string, unknown>

/** All annotations of an object share 256 KiB. The fingerprint of a larger body describes fewer levels. */
const MAX_FINGERPRINT_CHARS = 48 * 1024
/** The shortest fingerprint of a value is `""` or `[]`. */
const MIN_VALUE_CHARS = 2
const DEPTHS = [16, 6, 4, 3, 2, 1]
const NON_BODY_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata', 'status'])

/** Adds the fingerprint annotation to a translated object. */
export function recordFields(kind: SyncedKind, desired: KubeObject): void {
  if (traitsOf(kind).patchesSingleFields !== true)
    desired.metadata.annotations![FIELDS_ANNOTATION] = formatRecord(kind, bodyOf(kind, desired))
}

/** Returns the desired object with the additions of the host. @throws WorkBudgetError */
export function keepHostAdditions(kind: SyncedKind, desired: KubeObject, host: KubeObject): KubeObject {
  const { patchesSingleFields, tracksValues = false, independentMaps = [], allocatedFields } = traitsOf(kind)
  if (patchesSingleFields === true) return desired
  const stored = parseRecord(host)
  // An object of an earlier release has no fingerprint. While it is unchanged, the desired body is the one written last.
  const record = stored ?? (isApplied(desired, host) ? parseRecord(desired) : undefined)
  if (record === undefined) return desired
  const [depth, last] = record
  const [wanted, actual] = [bodyOf(kind, desired), bodyOf(kind, host)]
  for (const field of independentMaps) if (field in actual) wanted[field] ??= {}
  const merged = runTranslation(() => mergeThreeWay(last, wanted, actual, { depth, tracksValues }))
  const body = merged.value as Body
  const annotations = { ...desired.metadata.annotations, [FIELDS_ANNOTATION]: formatRecord(kind, merged.owned) }
  // An upgrade writes no object for the sake of the fingerprint alone, unless there are additions to protect.
  if (stored === undefined && equalJson(body, wanted)) Reflect.deleteProperty(annotations, FIELDS_ANNOTATION)
  allocatedFields?.restore(body, desired)
  return { ...desired, ...body, metadata: { ...desired.metadata, annotations } }
}

function formatRecord(kind: SyncedKind, body: unknown): string {
  const { tracksValues = false } = traitsOf(kind)
  for (const depth of DEPTHS) {
    // Hashing every value of a large body at every depth would take seconds.
    if (subtractValues(body, depth, MAX_FINGERPRINT_CHARS / MIN_VALUE_CHARS) < 0) continue
    const text = JSON.stringify([depth, takeFingerprint(body, { depth, tracksValues })])
    if (text.length <= MAX_FINGERPRINT_CHARS) return text
  }
  return '[0,""]'
}

/** Subtracts the values that a fingerprint of this depth describes from `count`, and stops below zero. */
function subtractValues(value: unknown, depth: number, count: number): number {
  if (value === undefined) return count
  let left = count - 1
  if (depth > 0 && isContainer(value))
    for (const inner of Object.values(value)) if ((left = subtractValues(inner, depth - 1, left)) < 0) break
  return left
}

/** The annotation is on the host object, where another writer may have changed it. */
function parseRecord({ metadata }: KubeObject): readonly [depth: number, fingerprint: unknown] | undefined {
  const text = metadata.annotations?.[FIELDS_ANNOTATION]
  if (text === undefined) return undefined
  try {
    const [depth, fingerprint] = parseJson(text) as unknown as [number, unknown]
    return DEPTHS.includes(depth) && fingerprint !== undefined ? [depth, fingerprint] : undefined
  } catch {
    return undefined
  }
}

/** Returns the part of an object that is merged. */
function bodyOf(kind: SyncedKind, object: KubeObject): Body {
  return (
    traitsOf(kind).allocatedFields?.omit(object) ??
    Object.fromEntries(Object.entries(object).filter(([key]) => !NON_BODY_FIELDS.has(key)))
  )
}
