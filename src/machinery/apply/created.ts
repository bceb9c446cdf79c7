/** Computes the managed fields of a new object. Most new objects resemble earlier ones, so results are cached. */
import type { KubeObject } from '../object.ts'
import type { FieldSet } from './fieldset/fieldset.ts'
import type { FieldFilter } from './filter.ts'
import type { ManagedFieldsEntry, ManagerName } from './managed.ts'
import { encodeManagers, managerId, NO_MANAGERS } from './managed.ts'
import { compareTracked } from './ownership.ts'
import type { Schema } from './schema.ts'
import type { Shape } from './shape.ts'
import { hasShape, shapeOf } from './shape.ts'
import type { Tracking } from './update.ts'
import { nameOf, stripServerFields } from './update.ts'
import type { Typed } from './versions.ts'

/** The fields of new objects, and the manager list that was last built from them. */
interface Own {
  readonly fields: FieldSet
  last: { readonly name: ManagerName; readonly time: string | undefined; readonly list: Managed } | undefined
}

interface Known extends Own {
  readonly shape: Shape
  readonly filter: FieldFilter | undefined
  /** The same with one owner, by its uid. */
  readonly owned: Map<string, Own>
}

type Managed = readonly ManagedFieldsEntry[] | undefined

/** Keyed by schema, most recently used first. */
const known = new WeakMap<Schema, Known[]>()
const MAX_KNOWN = 8
const MAX_OWNERS = 128

/**
 * Computes metadata.managedFields for a create. `empty` is the empty object of the kind.
 * @throws TypedError when the object does not fit its schema
 */
export function createdManagers(empty: Typed, now: Typed, tracking: Tracking): Managed {
  const owner = soleOwner(now.object)
  const bare = owner === undefined ? now : { ...now, object: withoutOwners(now.object) }
  const found = knownOf(bare, tracking.ignored(now.apiVersion)) ?? remember(empty, bare, tracking)
  if (found === undefined) return listOf(fieldsOf(empty, now, tracking), now, tracking)
  if (owner === undefined) return remembered(found, now, tracking)
  let own = found.owned.get(owner)
  if (own === undefined) {
    const { ownerReferences } = now.object.metadata
    const alone = { ...now, object: { metadata: { ownerReferences: ownerReferences! } } }
    own = { fields: found.fields.union(fieldsOf(empty, alone, tracking)), last: undefined }
    if (found.owned.size >= MAX_OWNERS) found.owned.clear()
    found.owned.set(owner, own)
  }
  return remembered(own, now, tracking)
}

/** The uid of an object's only owner. Objects of one template differ in it, and it is part of field paths. */
function soleOwner({ metadata }: KubeObject): string | undefined {
  const { ownerReferences: owners } = metadata
  return owners?.length === 1 ? owners[0]!.uid : undefined
}

function withoutOwners(object: KubeObject): KubeObject {
  const { ownerReferences: _apart, ...metadata } = object.metadata
  return { ...object, metadata }
}

function remember(empty: Typed, now: Typed, tracking: Tracking): Known | undefined {
  const shape = shapeOf(empty.object, now.object, now.schema)
  if (shape === undefined) return undefined
  const filter = tracking.ignored(now.apiVersion)
  const entry: Known = { shape, filter, fields: fieldsOf(empty, now, tracking), last: undefined, owned: new Map() }
  const list = known.get(now.schema)
  if (list === undefined) known.set(now.schema, [entry])
  else {
    list.unshift(entry)
    if (list.length > MAX_KNOWN) list.pop()
  }
  return entry
}

function knownOf({ object, schema }: Typed, filter: FieldFilter | undefined): Known | undefined {
  const list = known.get(schema)
  if (list === undefined) return undefined
  for (let i = 0; i < list.length; i++) {
    const one = list[i]!
    if (one.filter !== filter || !hasShape(one.shape, object)) continue
    if (i > 0) {
      list.splice(i, 1)
      list.unshift(one)
    }
    return one
  }
  return undefined
}

function fieldsOf(empty: Typed, now: Typed, tracking: Tracking): FieldSet {
  const { modified, added } = compareTracked(empty, now, tracking.ignored)
  const filter = tracking.ignored(now.apiVersion)
  const fields = modified.union(added)
  return stripServerFields(filter === undefined ? fields : filter(fields))
}

function remembered(one: Own, now: Typed, tracking: Tracking): Managed {
  const name = nameOf(tracking, 'Update', now.apiVersion)
  const { last } = one
  if (
    last !== undefined &&
    last.time === tracking.now &&
    last.name.manager === name.manager &&
    last.name.apiVersion === name.apiVersion &&
    last.name.subresource === name.subresource
  ) {
    return last.list
  }
  const list = listOf(one.fields, now, tracking)
  one.last = { name, time: tracking.now, list }
  return list
}

function listOf(fields: FieldSet, now: Typed, tracking: Tracking): Managed {
  if (fields.isEmpty) return encodeManagers(NO_MANAGERS)
  const name = nameOf(tracking, 'Update', now.apiVersion)
  return encodeManagers(new Map([[managerId(name), { ...name, fields, time: tracking.now }]]))
}
