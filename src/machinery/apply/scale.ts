/** Converts managed fields between a Scale and its parent, which has the replicas field under another path. */
import type { PathElement } from './element.ts'
import { fieldElement } from './element.ts'
import { fieldSetOf } from './fieldset/fieldset.ts'
import type { Manager, Managers } from './managed.ts'
import { managerId } from './managed.ts'

const SCALE = 'autoscaling/v1'
const SCALE_REPLICAS: readonly PathElement[] = ['spec', 'replicas'].map(fieldElement)

/**
 * The path of the replicas in a version of the parent; undefined if the version has no scale, null if it does not
 * exist.
 */
export type ReplicasPaths = (apiVersion: string) => readonly string[] | null | undefined

const elements = (path: readonly string[]): readonly PathElement[] => path.map(fieldElement)

/** Converts the parent's managers that own its replicas into managers of a Scale. */
export function scaleManagers(parent: Managers, paths: ReplicasPaths): Managers {
  const out = new Map<string, Manager>()
  for (const manager of parent.values()) {
    const path = paths(manager.apiVersion)
    if (path === undefined || path === null || !manager.fields.has(elements(path))) continue
    const scaled = { ...manager, apiVersion: SCALE, fields: fieldSetOf(SCALE_REPLICAS) }
    out.set(managerId(scaled), scaled)
  }
  return out
}

/** Computes the parent's managers after a write to its Scale. `scale` holds the Scale's resulting managers. */
export function parentManagers(parent: Managers, scale: Managers, apiVersion: string, paths: ReplicasPaths): Managers {
  const out = new Map<string, Manager>()
  const left = new Map(scale)
  for (const [id, manager] of parent) {
    const path = paths(manager.apiVersion)
    if (path === null) continue
    if (path === undefined || !manager.fields.has(elements(path))) {
      out.set(id, manager)
    } else if (left.has(id)) {
      out.set(id, manager)
      left.delete(id)
    } else {
      const fields = manager.fields.difference(fieldSetOf(path))
      if (!fields.isEmpty) out.set(id, { ...manager, fields })
    }
  }
  for (const [id, manager] of left) {
    const path = paths(apiVersion)
    if (!manager.fields.has(SCALE_REPLICAS) || path === undefined || path === null) continue
    const own = { ...manager, apiVersion, fields: fieldSetOf(path) }
    const known = out.get(managerId(own))
    // Upstream keeps no update time here, because a Scale's managers have different IDs than its parent's.
    const time = parent.get(id)?.time
    out.set(
      managerId(own),
      known === undefined ? { ...own, time } : { ...known, fields: known.fields.union(own.fields) },
    )
  }
  return out
}
