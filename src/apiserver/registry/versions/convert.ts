/**
 * Converts objects between API versions. All objects under one prefix are stored in one version, and the other versions
 * are views of it.
 *
 * A custom resource is processed in the version of the request: admission, validation, generation and field management
 * see the object as the client sent it. A write converts to the storage version as its last step, and a read converts
 * from it as its first.
 */
import type { Call, ServedResource, StoredObject } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import type { Entry } from '../../../store/contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { apiVersionOf } from '../../../machinery/object.ts'
import { autoscalerV1Of, autoscalerV2Of } from '../../../machinery/kinds/autoscaling/convert.ts'
import type { LiveCatalog } from '../catalog.ts'
import { waitWithoutSeat } from '../core.ts'
import { coreEventOf, newEventOf } from './convert-events.ts'
import { waitForConversion, customView, storedForm, getCachedCustomView } from './custom-views.ts'
import { deriveEntry } from './derived-entry.ts'
import { orderFields } from '../stored.ts'

type Conversion = (object: KubeObject) => KubeObject

const conversions: ReadonlyMap<string, Conversion> = new Map([
  ['v1 events.k8s.io/v1 Event', newEventOf],
  ['events.k8s.io/v1 v1 Event', coreEventOf],
  ['autoscaling/v2 autoscaling/v1 HorizontalPodAutoscaler', autoscalerV1Of],
  ['autoscaling/v1 autoscaling/v2 HorizontalPodAutoscaler', autoscalerV2Of],
])

const versions = new WeakMap<ServedResource, string>()

/** `v1`, `apps/v1` of a served resource; computed once. */
export function versionOf(served: ServedResource): string {
  let version = versions.get(served)
  if (version === undefined) versions.set(served, (version = apiVersionOf(served.info)))
  return version
}

/** The object in another version of its kind. A new object unless it is in that version already. */
export function convert(object: KubeObject, to: string): KubeObject {
  const from = object.apiVersion ?? to
  if (from === to) return object
  const kind = object.kind ?? ''
  const conversion = conversions.get(`${from} ${to} ${kind}`)
  return orderFields(conversion === undefined ? object : conversion(object), kind, to)
}

const heads = new WeakMap<ServedResource, Buffer>()

/** The prefix of stored bytes that are in this version. */
function headOf(served: ServedResource): Buffer {
  let head = heads.get(served)
  if (head === undefined) {
    const kind = JSON.stringify(served.info.kind)
    const version = JSON.stringify(versionOf(served))
    heads.set(served, (head = Buffer.from(`{"kind":${kind},"apiVersion":${version},`)))
  }
  return head
}

/** Views are kept as long as their entry, so that every watcher gets the same one. */
const views = new WeakMap<Entry, Map<string, Entry>>()

/**
 * Returns the entry in this resource's version, or the entry itself if it is stored in that version. With a conversion
 * webhook, the caller must await `waitForConversion` (custom-views.ts) first.
 */
export function viewEntry(entry: Entry, served: ServedResource): Entry {
  return served.custom === undefined ? versionEntry(entry, served) : customView(entry, served, served.custom)
}

/** Like {@link viewEntry}, but returns the stored form if a webhook conversion is missing. */
export function getCachedView(entry: Entry, served: ServedResource): Entry {
  return served.custom === undefined ? versionEntry(entry, served) : getCachedCustomView(entry, served, served.custom)
}

/** As {@link viewEntry}, waiting for a webhook where one converts. @throws StatusError 500 (rejects) */
export function inServedVersion(entry: Entry, served: ServedResource): Entry | Promise<Entry> {
  const entries = [entry] as const
  const wait = waitForConversion(entries, served, entries)
  return wait === undefined ? viewEntry(entry, served) : wait.then(() => viewEntry(entries[0], served))
}

/** As {@link inServedVersion}, for a call that holds a seat. */
export function viewForCall(call: Call, entry: Entry, served: ServedResource): Entry | Promise<Entry> {
  const view = inServedVersion(entry, served)
  return view instanceof Promise ? waitWithoutSeat(call, view) : view
}

/**
 * The resource in whose version a write is processed: the request's version for custom resources, and the storage
 * version for built-in kinds.
 */
export function workingVersion(core: { readonly catalog: LiveCatalog }, served: ServedResource): ServedResource {
  return served.custom === undefined ? core.catalog.storage(served) : served
}

/** Converts a finished object to its storage version. Returns a promise if a webhook converts it. */
export function formOf(object: KubeObject, served: ServedResource): KubeObject | Promise<KubeObject> {
  return served.custom === undefined ? object : storedForm(object, served, served.custom)
}

function versionEntry(entry: Entry, served: ServedResource): Entry {
  const decoded = entry.object as KubeObject | undefined
  if (decoded !== undefined && decoded.apiVersion === versionOf(served) && decoded.kind === served.info.kind)
    return entry
  const head = headOf(served)
  if (entry.bytes.length >= head.length && entry.bytes.compare(head, 0, head.length, 0, head.length) === 0) return entry
  return getConvertedView(entry, served)
}

/** Apart from `versionEntry`, which would otherwise allocate this closure's context on its fast path. */
function getConvertedView(entry: Entry, served: ServedResource): Entry {
  const version = versionOf(served)
  let byVersion = views.get(entry)
  if (byVersion === undefined) views.set(entry, (byVersion = new Map<string, Entry>()))
  let view = byVersion.get(version)
  if (view === undefined) {
    view = deriveEntry(entry, () => orderFields(convert(objectOf(entry), version), served.info.kind, version))
    byVersion.set(version, view)
  }
  return view
}

/** An entry with its object. */
export function toStoredObject(entry: Entry): StoredObject {
  return {
    entry,
    get object() {
      return objectOf(entry)
    },
  }
}
