/** Decides which changes of tenant objects need a sync to the host. */
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { traitsOf } from '../resources/traits.ts'

/** Whether two states of an object differ in metadata and status only. */
export function hasSameBody(old: KubeObject, now: KubeObject): boolean {
  return Object.keys({ ...old, ...now }).every(
    (part) => part === 'metadata' || part === 'status' || equalJson(old[part], now[part]),
  )
}

/** Whether a change needs a sync. Changes of only status, managed fields or resourceVersion usually do not. */
export function needsSync(kind: SyncedKind, old: KubeObject, now: KubeObject): boolean {
  if (old.metadata.uid !== now.metadata.uid || old.metadata.deletionTimestamp !== now.metadata.deletionTimestamp)
    return true
  if (old.metadata.deletionGracePeriodSeconds !== now.metadata.deletionGracePeriodSeconds) return true
  if (
    !equalJson(old.metadata.labels, now.metadata.labels) ||
    !equalJson(old.metadata.annotations, now.metadata.annotations)
  )
    return true
  return traitsOf(kind).hasRelevantChange?.(old, now) ?? !hasSameBody(old, now)
}
