/** Computes how a change of an object moves fields between managers. */
import { compare } from './compare.ts'
import type { Difference } from './compare.ts'
import type { Conflict } from './conflict.ts'
import { ApplyConflictError } from './conflict.ts'
import type { FieldFilter } from './filter.ts'
import type { Manager, Managers } from './managed.ts'
import { reconcile } from './reconcile.ts'
import type { Typed, Versions } from './versions.ts'

/** Fields that an endpoint does not track, by API version. */
export type Ignored = (apiVersion: string) => FieldFilter | undefined

/** The difference between two objects in one version, excluding untracked fields. */
export function compareTracked(old: Typed, now: Typed, ignored: Ignored): Difference {
  const difference = compare(old.object, now.object, now.schema)
  const filter = ignored(now.apiVersion)
  if (filter === undefined) return difference
  const { added, modified, removed } = difference
  return { added: filter(added), modified: filter(modified), removed: filter(removed) }
}

/** Fits every manager's fields to the current schemas. Managers of removed versions are dropped. */
export function reconcileManagers(managers: Managers, live: Typed, versions: Versions): Managers {
  let out: Map<string, Manager> | undefined
  for (const [id, manager] of managers) {
    const typed = manager.apiVersion === live.apiVersion ? live : versions.convert(live, manager.apiVersion)
    // Entries of removed versions are dropped.
    const fields = typed === undefined ? undefined : reconcile(manager.fields, typed.schema)
    if (fields === manager.fields) continue
    out ??= new Map(managers)
    if (fields === undefined) out.delete(id)
    else out.set(id, { ...manager, fields })
  }
  return out ?? managers
}

/**
 * Removes the changed fields (removed, modified or added) from all managers except `self`.
 * @throws ApplyConflictError without force, when another manager owns a changed field
 */
export function removeOwnership(
  managers: Managers,
  self: string,
  old: Typed,
  now: Typed,
  versions: Versions,
  ignored: Ignored,
  force: boolean,
): { readonly managers: Managers; readonly difference: Difference } {
  const difference = compareTracked(old, now, ignored)
  const byVersion = new Map<string, Difference | undefined>([[now.apiVersion, difference]])
  const conflicts: Conflict[] = []
  let out: Map<string, Manager> | undefined
  for (const [id, manager] of managers) {
    let { fields } = manager
    if (id !== self) {
      if (!byVersion.has(manager.apiVersion)) {
        byVersion.set(manager.apiVersion, inVersion(old, now, manager.apiVersion, versions, ignored))
      }
      const change = byVersion.get(manager.apiVersion)
      if (change === undefined) {
        ;(out ??= new Map(managers)).delete(id)
        continue
      }
      const touched = fields.intersection(change.modified.union(change.added))
      if (!touched.isEmpty) {
        conflicts.push({ id, manager, fields: touched })
        fields = fields.difference(touched)
      }
      fields = fields.difference(change.removed)
    }
    if (fields.isEmpty) (out ??= new Map(managers)).delete(id)
    else if (fields !== manager.fields) (out ??= new Map(managers)).set(id, { ...manager, fields })
  }
  if (!force && conflicts.length > 0) throw new ApplyConflictError(conflicts)
  return { managers: out ?? managers, difference }
}

function inVersion(
  old: Typed,
  now: Typed,
  apiVersion: string,
  versions: Versions,
  ignored: Ignored,
): Difference | undefined {
  const before = versions.convert(old, apiVersion)
  const after = versions.convert(now, apiVersion)
  return before === undefined || after === undefined ? undefined : compareTracked(before, after, ignored)
}
