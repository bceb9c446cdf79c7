/** Maintains metadata.managedFields on writes. */
import type { Call, CustomResource, Seat, ServedResource, Target } from '../../contract.ts'
import type { ManagedFieldsEntry, Managers, Schema, Tracking, Typed, Versions } from '../../../machinery/apply/index.ts'
import {
  DEDUCED,
  TypedError,
  builtinSchema,
  createdManagers,
  customSchema,
  encodeManagers,
  managersFor,
  rememberText,
  updateManagers,
} from '../../../machinery/apply/index.ts'
import { type Emptied, normalize, resetsManagers, withEmptied } from '../../../machinery/codec/normalize.ts'
import type { KubeObject, ObjectMeta } from '../../../machinery/object.ts'
import { parseApiVersion } from '../../../machinery/object.ts'
import type { SchemaProps, Steps } from '../../../machinery/schema/index.ts'
import { StatusError } from '../../../machinery/status.ts'
import { typeTable } from '../../../machinery/types/index.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { convert, versionOf } from '../versions/convert.ts'
import { convertObject } from '../versions/custom-views.ts'
import { parseLarge, toJobTarget, stringifyLarge } from '../../large/offload.ts'
import { runOnWorker } from '../../large/thread.ts'
import type { Versioned } from '../core.ts'
import { equalInSteps } from '../json.ts'
import { trackedFilter } from './tracked-fields.ts'
import { timestamp } from '../../../machinery/codec/times.ts'

/** The schema that server-side apply uses for a resource. */
export function schemaOf({ custom, info }: ServedResource): Schema {
  if (custom !== undefined) return getCustomSchema(custom)
  return info.type === undefined ? DEDUCED : builtinSchema(info.type)
}

const getCustomSchema = ({ schema }: CustomResource): Schema =>
  schema === undefined ? DEDUCED : customSchema(schema as SchemaProps)

/** An object in the version of a resource. */
export function typedOf(resource: ServedResource, object: KubeObject): Typed {
  return { object, schema: schemaOf(resource), apiVersion: versionOf(resource) }
}

const empties = new WeakMap<ServedResource, KubeObject>()

/** The empty object of a kind, as Go serializes it. The result is shared and must not be mutated. */
export function emptyOf(resource: ServedResource): KubeObject {
  let empty = empties.get(resource)
  if (empty === undefined) {
    const head = { kind: resource.info.kind, apiVersion: versionOf(resource) }
    const { type } = resource.info
    const object =
      type === undefined || resource.custom !== undefined ? head : normalize(head, typeTable.type(type)).object
    empties.set(resource, (empty = object as unknown as KubeObject))
  }
  return empty
}

/** An object that a webhook must convert before the work can continue. */
class UnconvertedError extends Error {
  readonly object: KubeObject
  readonly apiVersion: string
  readonly key: string

  constructor(object: KubeObject, apiVersion: string, key: string) {
    super(`not yet in ${apiVersion}`)
    this.object = object
    this.apiVersion = apiVersion
    this.key = key
  }
}

/** Maximum conversion webhook calls for the managers of one write: each version, for a few states of the object. */
const MAX_CONVERSIONS = 64

/**
 * Runs `work`, which may need objects in other versions of their kind. With a conversion webhook, `work` is
 * rerun after each missing conversion, so it must be pure. Only then is the result a promise.
 * @throws StatusError 500 when the webhook fails
 */
export function inVersions<T>(
  core: Versioned,
  resource: ServedResource,
  work: (versions: Versions) => T,
): T | Promise<T> {
  const { info, custom } = resource
  const findSchema = (apiVersion: string): Schema | undefined => {
    const gv = parseApiVersion(apiVersion)
    if (gv === undefined) return undefined
    // The managers of a version that is no longer served keep their fields until the CRD drops the version.
    const version = gv.group === info.group ? custom?.family.get(gv.version) : undefined
    if (version !== undefined) return getCustomSchema(version)
    const served = core.catalog.find(gv.group, gv.version, info.resource)
    return served === undefined ? undefined : schemaOf(served)
  }
  if (custom?.conversion === undefined) {
    return work({
      convert({ object }, apiVersion) {
        const schema = findSchema(apiVersion)
        return schema === undefined ? undefined : { object: convert(object, apiVersion), schema, apiVersion }
      },
    })
  }
  const converted = new Map<string, KubeObject>()
  const versions: Versions = {
    convert({ object }, apiVersion) {
      const schema = findSchema(apiVersion)
      if (schema === undefined) return undefined
      // An empty object is not converted, because a webhook expects complete objects.
      const bare = Object.keys(object).every((name) => name === 'apiVersion' || name === 'kind')
      if (bare || object.apiVersion === apiVersion) return { object: convert(object, apiVersion), schema, apiVersion }
      const key = `${apiVersion} ${JSON.stringify(object)}`
      const known = converted.get(key)
      if (known === undefined) throw new UnconvertedError(object, apiVersion, key)
      return { object: known, schema, apiVersion }
    },
  }
  const attempt = (left: number): T | Promise<T> => {
    try {
      return work(versions)
    } catch (error) {
      if (!(error instanceof UnconvertedError) || left === 0) throw error
      return convertObject(error.object, custom, error.apiVersion).then((object) => {
        custom.family.get(parseApiVersion(error.apiVersion)?.version ?? '')?.prune(object)
        converted.set(error.key, object)
        return attempt(left - 1)
      })
    }
  }
  return attempt(MAX_CONVERSIONS)
}

/** The manager and time under which a call's write is recorded. */
export function trackingOf(
  core: Versioned,
  call: Call,
  { resource, subresource = '' }: Target,
  versions: Versions,
): Tracking {
  return {
    manager: call.fieldManager ?? '',
    subresource,
    versions,
    ignored: () => trackedFilter(resource, subresource),
    // Upstream records no time for Scale updates, because their managers belong to another kind.
    now: subresource === 'scale' ? undefined : timestamp(core.now()),
  }
}

/** The metadata.managedFields of the written object and of the stored object. */
export interface Named {
  readonly written: readonly unknown[] | undefined
  readonly stored: readonly unknown[] | undefined
  /** The fields that were empty in the request. */
  readonly emptied?: readonly Emptied[] | undefined
}

/**
 * Computes managedFields after a write other than an apply. `object` is defaulted and in the resource's version, and
 * `old` is undefined for a create. If the object does not fit the schema, the stored managers are kept.
 * If a conversion webhook fails, the write succeeds without being recorded.
 */
export function trackWrite(
  core: Versioned,
  call: Call,
  target: Target,
  object: KubeObject,
  old: KubeObject | undefined,
  named: Named,
): readonly unknown[] | undefined | Promise<readonly unknown[] | undefined> {
  const { resource, subresource = '' } = target
  // A conversion webhook must be called from this thread.
  if (call.many === true && resource.custom?.conversion === undefined)
    return trackMany(core, call, target, object, old, named)
  const { stored } = named
  const sent = resetsManagers(named.emptied) ? [] : named.written
  // Most clients send back the managedFields that they read.
  const written = equalJson(sent, stored) ? undefined : sent
  const managers = managersFor(stored, written, subresource)
  // An object that was stored without managed fields stays so until the first apply.
  if (managers.size === 0 && old !== undefined) return undefined
  const now = typedOf(resource, withEmptied(object, named.emptied, 'written'))
  const tracked = inVersions(core, resource, (versions) => {
    try {
      const tracking = trackingOf(core, call, target, versions)
      if (old === undefined && managers.size === 0)
        return createdManagers(typedOf(resource, emptyOf(resource)), now, tracking)
      const before = typedOf(resource, old ?? emptyOf(resource))
      const after = updateManagers(managers, before, now, tracking)
      return after === managers && written === undefined ? stored : encodeManagers(after)
    } catch (error) {
      if (error instanceof TypedError) return stored
      throw error
    }
  })
  if (!(tracked instanceof Promise)) return tracked
  return tracked.catch((error: unknown) => {
    if (!(error instanceof StatusError)) throw error
    // Upstream also discards managers that the client has set. An import sets them before any webhook runs.
    return written === undefined ? stored : managedList(managers, stored)
  })
}

/** As {@link trackWrite}, on the helper thread. */
async function trackMany(
  core: Versioned,
  call: Call,
  target: Target,
  object: KubeObject,
  old: KubeObject | undefined,
  { written, stored, emptied }: Named,
): Promise<readonly unknown[] | undefined> {
  const text = (value: unknown): string | undefined | Promise<string> =>
    value === undefined ? value : stringifyLarge(value, call.seat)
  const before = await text(stored)
  const list = await runOnWorker(call.seat, 'track', {
    place: toJobTarget(target),
    manager: call.fieldManager ?? '',
    now: core.now(),
    text: await stringifyLarge(object, call.seat),
    old: await text(old),
    written: await text(written),
    stored: before,
    emptied,
  })
  return list === undefined ? undefined : list === before ? stored : managersOfText(list, call.seat)
}

/** A list that the worker thread built. */
export async function managersOfText(text: string, seat: Seat | undefined): Promise<readonly unknown[]> {
  const list = await parseLarge<unknown[]>(text, seat)
  rememberText(list, text)
  return list
}

/** The managedFields to write. Returns the stored list if it is equal. */
export function managedList(
  managers: Managers,
  stored: readonly unknown[] | undefined,
): readonly unknown[] | undefined {
  const list = encodeManagers(managers)
  return equalJson(list, stored) ? stored : list
}

/** Sets managedFields in metadata. */
export function setManagers(meta: ObjectMeta, list: readonly unknown[] | undefined): void {
  if (list === undefined) delete meta.managedFields
  else meta.managedFields = list as unknown[]
}

/** Whether two managedFields lists are equal apart from their timestamps. */
export function* sameManagers(a: readonly unknown[] | undefined, b: readonly unknown[] | undefined): Steps<boolean> {
  if (a === b) return true
  if (a === undefined || b === undefined || a.length !== b.length) return false
  // A new timestamp can change an entry's position.
  const rest = new Set(b as readonly ManagedFieldsEntry[])
  for (const entry of a as readonly ManagedFieldsEntry[]) {
    let same: ManagedFieldsEntry | undefined
    for (const other of rest) {
      if (!(yield* sameEntry(entry, other))) continue
      same = other
      break
    }
    if (same === undefined) return false
    rest.delete(same)
  }
  return true
}

function* sameEntry(a: ManagedFieldsEntry, b: ManagedFieldsEntry): Steps<boolean> {
  return (
    a.manager === b.manager &&
    a.operation === b.operation &&
    a.apiVersion === b.apiVersion &&
    a.subresource === b.subresource &&
    (yield* equalInSteps({ fields: a.fieldsV1 }, { fields: b.fieldsV1 }))
  )
}
