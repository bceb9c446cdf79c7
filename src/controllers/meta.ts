/** Names, keys, times and owners of objects. */
import type { KubeObject, OwnerReference } from '../machinery/object.ts'
import { chargeWork, type Cost } from '../machinery/work-budget.ts'

const COMPARISONS: Cost = { cause: 'comparing objects', fix: 'make its template smaller, or keep fewer revisions' }

/** `namespace/name`; a cluster-scoped object's key is `/name`. */
export function keyOf(object: KubeObject): string {
  return `${object.metadata.namespace ?? ''}/${object.metadata.name!}`
}

/** The reverse of {@link keyOf}. */
export function splitKey(key: string): { namespace: string; name: string } {
  const at = key.indexOf('/')
  return { namespace: key.slice(0, at), name: key.slice(at + 1) }
}

/** RFC 3339 with microseconds, as metav1.MicroTime is written. */
export function microTimestamp(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 23)}000Z`
}

/** Milliseconds since the epoch; 0 for an absent or invalid time. */
export function parseTime(text: string | null | undefined): number {
  if (text === undefined || text === null) return 0
  const time = Date.parse(text)
  return Number.isNaN(time) ? 0 : time
}

/** The owner reference with `controller: true`. */
export function controllerOf(object: KubeObject): OwnerReference | undefined {
  return object.metadata.ownerReferences?.find((reference) => reference.controller === true)
}

/** The owner reference that a controller sets on the objects that it creates. */
export function controllerReference(apiVersion: string, kind: string, owner: KubeObject): OwnerReference {
  return {
    apiVersion,
    kind,
    name: owner.metadata.name!,
    uid: owner.metadata.uid!,
    controller: true,
    blockOwnerDeletion: true,
  }
}

/** An annotation; absent when the object has none of this name. */
export function annotation(object: KubeObject, name: string): string | undefined {
  const { annotations } = object.metadata
  return annotations !== undefined && Object.hasOwn(annotations, name) ? annotations[name] : undefined
}

/** A label; absent when the object has none of this name. */
export function label(object: KubeObject, name: string): string | undefined {
  const { labels } = object.metadata
  return labels !== undefined && Object.hasOwn(labels, name) ? labels[name] : undefined
}

/**
 * Whether two JSON values are semantically equal: key order is ignored, and absent, null and an empty list are the
 * same. This differs from `equalJson`, because a controller computes empty lists that a stored object omits.
 */
export function sameValue(a: unknown, b: unknown): boolean {
  comparedMembers = 0
  const isSame = compare(a, b)
  chargeWork(1 + 3 * comparedMembers, COMPARISONS)
  return isSame
}

/** The work of the comparison that is running. */
let comparedMembers = 0

function compare(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (isNothing(a) && isNothing(b)) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false
    comparedMembers += a.length
    return a.every((item, i) => compare(item, b[i]))
  }
  const left = a as Record<string, unknown>
  const right = b as Record<string, unknown>
  const leftKeys = Object.keys(left)
  comparedMembers += leftKeys.length
  for (const key of leftKeys) {
    if (!compare(left[key], Object.hasOwn(right, key) ? right[key] : undefined)) return false
  }
  const rightKeys = Object.keys(right)
  comparedMembers += rightKeys.length
  for (const key of rightKeys) if (!Object.hasOwn(left, key) && !isNothing(right[key])) return false
  return true
}

function isNothing(value: unknown): boolean {
  return value === undefined || value === null || (Array.isArray(value) && value.length === 0)
}

export function sameLabels(slice: KubeObject, planned: KubeObject): boolean {
  return sameValue(slice.metadata.labels, planned.metadata.labels)
}
