/** Field set filters: fields that a write through an endpoint cannot change are not tracked for that endpoint. */
import type { FieldSet } from './fieldset/fieldset.ts'

export type FieldFilter = (set: FieldSet) => FieldSet

/** Removes these fields and their descendants. */
export function excludeFields(excluded: FieldSet): FieldFilter {
  return (set) => set.recursiveDifference(excluded)
}
