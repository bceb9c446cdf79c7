/** Managed fields for create, update and patch: the manager that changes a field becomes its owner. */
import { fieldSetOf } from './fieldset/fieldset.ts'
import type { FieldSet } from './fieldset/fieldset.ts'
import type { Manager, ManagerName, Managers } from './managed.ts'
import { compareTimes, managerId } from './managed.ts'
import { compareText } from './go-format.ts'
import type { Ignored } from './ownership.ts'
import { reconcileManagers, removeOwnership } from './ownership.ts'
import { detectValueOnlyUpdate } from './value-only-update.ts'
import type { Typed, Versions } from './versions.ts'

/** Metadata fields that the server maintains and that have no manager. */
const STRIPPED_METADATA: ReadonlySet<string> = new Set([
  'name',
  'namespace',
  'creationTimestamp',
  'selfLink',
  'uid',
  'clusterName',
  'generation',
  'managedFields',
  'resourceVersion',
])
const STRIPPED: FieldSet = fieldSetOf(
  ['apiVersion'],
  ['kind'],
  ['metadata'],
  ...[...STRIPPED_METADATA].map((name) => ['metadata', name]),
)

export function stripServerFields(fields: FieldSet): FieldSet {
  return fields.difference(STRIPPED)
}

export interface Tracking {
  /** The field manager of the write. An empty name becomes `unknown`. */
  readonly manager: string
  /** @default '' */
  readonly subresource?: string
  readonly versions: Versions
  /** The fields that a write through this endpoint cannot change. */
  readonly ignored: Ignored
  /** The current timestamp; undefined for writes whose time is not recorded. */
  readonly now: string | undefined
}

/** Maximum number of separate Update managers per object. */
export const MAX_UPDATERS = 10
const ANCIENT = 'ancient-changes'

/** The manager that a write is attributed to. */
export function nameOf(tracking: Tracking, operation: 'Apply' | 'Update', apiVersion: string): ManagerName {
  const { manager, subresource = '' } = tracking
  return { manager: manager === '' ? 'unknown' : manager, operation, apiVersion, subresource }
}

/**
 * Computes the managers after a write that changed `old` to `now`. For a create, `old` is the empty object of the kind.
 * Returns the same managers if no tracked field changed.
 * @throws TypedError when an object does not fit its schema
 */
export function updateManagers(managers: Managers, old: Typed, now: Typed, tracking: Tracking): Managers {
  const { versions, ignored } = tracking
  const before = reconcileManagers(managers, old, versions)
  const kept = steady(before, old, now, tracking)
  if (kept !== undefined) return kept
  const { managers: left, difference } = removeOwnership(before, '', old, now, versions, ignored, true)
  let fields = difference.modified.union(difference.added)
  const filter = ignored(now.apiVersion)
  if (filter !== undefined) fields = filter(fields)
  fields = stripServerFields(fields)
  if (fields.isEmpty) return left
  const name = nameOf(tracking, 'Update', now.apiVersion)
  const id = managerId(name)
  const previous = left.get(id)
  const out = new Map(left)
  out.set(id, { ...name, fields: previous === undefined ? fields : fields.union(previous.fields), time: tracking.now })
  return capped(out)
}

/** The result if only values changed that the writer alone already owns; otherwise undefined. */
function steady(managers: Managers, old: Typed, now: Typed, tracking: Tracking): Managers | undefined {
  const id = managerId(nameOf(tracking, 'Update', now.apiVersion))
  const self = managers.get(id)
  if (self === undefined || old.apiVersion !== now.apiVersion) return undefined
  const others: FieldSet[] = []
  for (const manager of managers.values()) {
    if (manager.apiVersion !== now.apiVersion) return undefined
    if (manager !== self) others.push(manager.fields)
  }
  const change = detectValueOnlyUpdate(old.object, now.object, now.schema, self.fields, others, STRIPPED_METADATA)
  if (change === undefined) return undefined
  if (change === 'same' || self.time === tracking.now) return managers
  return new Map(managers).set(id, { ...self, time: tracking.now })
}

/** Keeps the newest Update managers, and merges the older ones of each version into one. */
function capped(managers: Map<string, Manager>): Managers {
  const updaters: [string, Manager][] = []
  for (const entry of managers) if (entry[1].operation === 'Update') updaters.push(entry)
  if (updaters.length <= MAX_UPDATERS) return managers
  updaters.sort((a, b) => compareTimes(a[1], b[1]) || compareText(a[0], b[0]))
  const first = new Map<string, string>()
  let count = updaters.length
  for (const [id, manager] of updaters) {
    if (count <= MAX_UPDATERS) break
    const { apiVersion } = manager
    const name: ManagerName = { manager: ANCIENT, operation: 'Update', apiVersion, subresource: '' }
    const bucketId = managerId(name)
    const oldest = first.get(apiVersion)
    if (oldest === undefined) {
      first.set(apiVersion, id)
      continue
    }
    let bucket = managers.get(bucketId)
    if (bucket === undefined) {
      bucket = managers.get(oldest)!
      managers.delete(oldest)
    }
    managers.delete(id)
    managers.set(bucketId, { ...name, fields: manager.fields.union(bucket.fields), time: manager.time })
    count--
  }
  return managers
}
