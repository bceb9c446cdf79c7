/**
 * Serves custom resources in each version of their CRD. As upstream, a read applies the current schema: defaulting in
 * the stored version, then conversion, then pruning in the requested version.
 *
 * All watchers share one view of an entry. With a conversion webhook, the caller must await {@link waitForConversion} first
 * (`webhook-views.ts` bounds the results). Without one, reads stay synchronous.
 *
 * Webhooks convert batches of 500 objects or 1 MiB. A watch preserves event order with its own queue
 * (`conversion-queue.ts`) and ends with an ERROR event if the webhook fails. CRD deletion and the garbage collector use
 * the storage version, so neither needs the webhook.
 */
import type { ConversionInput, CustomResource, ServedResource } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { apiVersionOf } from '../../../machinery/object.ts'
import { errors, StatusError } from '../../../machinery/status.ts'
import type { Entry } from '../../../store/contract.ts'
import { keepDecoded } from '../../../store/decoded.ts'
import { memoryPressure } from '../../../store/pressure.ts'
import { copyJson } from '../json.ts'
import { orderFields } from '../stored.ts'
import { deriveEntry, encodeContent } from './derived-entry.ts'
import { addWebhookView, findWebhookView, holdWebhookView } from './webhook-views.ts'
import { MAX_DECODED_BYTES, measureJson } from '../../../machinery/codec/decoded-size.ts'

/** Views that need no webhook, and entries with the defaults of their own version. Both can be computed again. */
let views = new WeakMap<CustomResource, WeakMap<Entry, Entry>>()
let shapes = new WeakMap<CustomResource, WeakMap<Entry, Entry>>()
memoryPressure.onShortage(() => ([views, shapes] = [new WeakMap(), new WeakMap()]))

/** While memory is short, a request that has converted more than this gets 429. */
const MAX_CONVERTED_BYTES = 4 << 20

function viewsOf(custom: CustomResource): WeakMap<Entry, Entry> {
  let known = views.get(custom)
  if (known === undefined) views.set(custom, (known = new WeakMap<Entry, Entry>()))
  return known
}

/** A view that needs a webhook was read before its conversion was awaited. This is a bug, never an API error. */
class NotConvertedError extends Error {
  constructor(entry: Entry) {
    super(`${entry.key} at ${entry.revision} has not been converted`)
    this.name = 'NotConvertedError'
  }
}

const QUOTE = 0x22
const SLASH = 0x2f
const API_VERSION_START = Buffer.from('"apiVersion":"')

/** The version in `"apiVersion":"group/version"` of stored bytes. */
function storedVersion(entry: Entry): string {
  const { bytes } = entry
  const start = bytes.indexOf(API_VERSION_START) + API_VERSION_START.length
  const slash = bytes.indexOf(SLASH, start)
  return bytes.toString('latin1', slash + 1, bytes.indexOf(QUOTE, start))
}

/** Returns the entry in this version, or the entry itself if nothing differs. Await webhook conversions first. */
export function customView(entry: Entry, served: ServedResource, custom: CustomResource): Entry {
  const version = storedVersion(entry)
  if (version === served.info.version && !custom.mayDiffer(entry)) return entry
  if (version !== served.info.version && custom.conversion !== undefined) {
    const result = findWebhookView(custom, entry)
    if (result === undefined) throw new NotConvertedError(entry)
    return result
  }
  const known = viewsOf(custom)
  let view = known.get(entry)
  if (view === undefined) {
    const source = shaped(entry, custom.family.get(version))
    view = version === served.info.version ? source : renamed(source, served, custom, custom.family.get(version))
    known.set(entry, view)
  }
  return view
}

/** Like {@link customView}, but returns the stored form if a webhook conversion is missing. For metadata readers. */
export function getCachedCustomView(entry: Entry, served: ServedResource, custom: CustomResource): Entry {
  return needsWebhook(entry, served, custom)
    ? (findWebhookView(custom, entry) ?? entry)
    : customView(entry, served, custom)
}

/** Returns the entry as a read in its stored version returns it, which needs no webhook. */
export function viewStoredVersion(entry: Entry, custom: CustomResource): Entry {
  return shaped(entry, custom.family.get(storedVersion(entry)))
}

/** Prunes and defaults an entry with the current schema of its stored version. */
function shaped(entry: Entry, custom: CustomResource | undefined): Entry {
  if (custom === undefined || !custom.mayDiffer(entry)) return entry
  let known = shapes.get(custom)
  if (known === undefined) shapes.set(custom, (known = new WeakMap<Entry, Entry>()))
  let out = known.get(entry)
  if (out === undefined) {
    const compute = (): KubeObject => decodeWithDefaults(entry, custom)
    const content = encodeContent(compute())
    out = content.bytes.equals(entry.bytes) ? entry : deriveEntry(entry, compute, content)
    known.set(entry, out)
  }
  return out
}

/** An object to which a newer schema adds too many defaults is read as it is stored, so that it can be listed and deleted. */
function decodeWithDefaults(entry: Entry, custom: CustomResource): KubeObject {
  const decode = (): KubeObject => parseJson(entry.bytes.toString()) as KubeObject
  try {
    return finished(decode(), custom)
  } catch (error) {
    if (!(error instanceof StatusError)) throw error
    return decode()
  }
}

/** Changes the apiVersion and prunes the fields that the target version's schema does not define. */
function renamed(
  source: Entry,
  served: ServedResource,
  custom: CustomResource,
  from: CustomResource | undefined,
): Entry {
  const { info } = served
  const alike = from === undefined || custom.sameSchema(from)
  return deriveEntry(source, () => {
    const before = alike ? objectOf(source) : (parseJson(source.bytes.toString()) as KubeObject)
    const object = orderFields(before, info.kind, apiVersionOf(info))
    if (!alike) custom.prune(object)
    return object
  })
}

const needsWebhook = (entry: Entry, served: ServedResource, custom: CustomResource): boolean =>
  custom.conversion !== undefined && storedVersion(entry) !== served.info.version

/** A call to a webhook, and the holders of the requests that wait for it. */
interface Batch {
  readonly done: Promise<number>
  readonly holders: Set<object>
}

/** Conversions in flight. Concurrent requests for the same entry share one call. */
const inFlight = new WeakMap<CustomResource, WeakMap<Entry, Batch>>()

/** Maximum objects and bytes per webhook call, which bounds the parsing work in one tick. */
const PIECE = 500
const PIECE_BYTES = 1024 * 1024
/** The response for several dense objects must stay within the bound on any input. */
const PIECE_DECODED_BYTES = MAX_DECODED_BYTES / 2

/**
 * Resolves when all entries have a view in this version. Returns undefined if they already do, which is always the case
 * without a webhook.
 * @param holder the views stay available for as long as the caller refers to this object
 * @throws StatusError 429, or 500 when the webhook fails (rejects)
 */
export function waitForConversion(
  entries: readonly (Entry | undefined)[],
  served: ServedResource,
  holder: object,
): Promise<void> | undefined {
  const { custom } = served
  if (custom?.conversion === undefined) return undefined
  const missing: Entry[] = []
  for (const entry of entries)
    if (entry !== undefined && needsWebhook(entry, served, custom) && !holdIfKnown(entry, custom, holder))
      missing.push(entry)
  return missing.length === 0 ? undefined : convertAll(missing, served, custom, holder)
}

function holdIfKnown(entry: Entry, custom: CustomResource, holder: object): boolean {
  const view = findWebhookView(custom, entry)
  if (view !== undefined) holdWebhookView(holder, view)
  return view !== undefined
}

async function convertAll(
  missing: readonly Entry[],
  served: ServedResource,
  custom: CustomResource,
  holder: object,
): Promise<void> {
  let going = inFlight.get(custom)
  if (going === undefined) inFlight.set(custom, (going = new WeakMap<Entry, Batch>()))
  const waits = new Set<Promise<unknown>>()
  let piece: Entry[] = []
  let bytes = 0
  let decodedBytes = 0
  let convertedBytes = 0
  const send = async (): Promise<void> => {
    if (piece.length === 0) return
    if (convertedBytes > MAX_CONVERTED_BYTES && memoryPressure.isHigh)
      throw errors.tooManyRequests(
        `the server is short of memory for converting ${served.info.resource} to ${served.info.version}; list them in pages or request the storage version ${custom.storageVersion}`,
        5,
      )
    const own = piece
    piece = []
    bytes = decodedBytes = 0
    const holders = new Set([holder])
    const done = convertPiece(own, served, custom, holders).finally(() => {
      for (const entry of own) going.delete(entry)
    })
    const batch = { done, holders }
    for (const entry of own) going.set(entry, batch)
    convertedBytes += await done
  }
  for (const entry of missing) {
    const size = measureJson(entry.bytes)
    if (decodedBytes + size > PIECE_DECODED_BYTES) await send()
    if (holdIfKnown(entry, custom, holder)) continue
    const other = going.get(entry)
    if (other !== undefined) {
      other.holders.add(holder)
      waits.add(other.done)
      continue
    }
    piece.push(entry)
    decodedBytes += size
    bytes += entry.bytes.length
    if (piece.length >= PIECE || bytes >= PIECE_BYTES) await send()
  }
  await send()
  await Promise.all(waits)
}

/** Returns the size of the results in bytes. */
async function convertPiece(
  entries: readonly Entry[],
  served: ServedResource,
  custom: CustomResource,
  holders: ReadonlySet<object>,
): Promise<number> {
  const sources = entries.map((entry) => shaped(entry, custom.family.get(storedVersion(entry))))
  const inputs = sources.map((source): ConversionInput => ({ bytes: source.bytes, object: objectOf(source) }))
  const { info } = served
  const objects = await custom.conversion!.convert(inputs, apiVersionOf(info))
  let bytes = 0
  for (const [i, entry] of entries.entries()) {
    // Two requests may have converted the same entry. The first result stays, because holders refer to it.
    let view = findWebhookView(custom, entry)
    if (view === undefined) {
      const object = orderFields(objects[i]!, info.kind, apiVersionOf(info))
      custom.prune(object)
      view = { ...entry, ...encodeContent(object) }
      keepDecoded(view)
      addWebhookView(custom, entry, view)
    }
    for (const holder of holders) holdWebhookView(holder, view)
    bytes += view.bytes.length
  }
  return bytes
}

/**
 * Converts a finished object to its CRD's storage version, asynchronously if a webhook converts. Returns the object
 * itself if it is already in that version. Otherwise the result may share its metadata.
 */
export function storedForm(
  object: KubeObject,
  served: ServedResource,
  custom: CustomResource,
): KubeObject | Promise<KubeObject> {
  const { info } = served
  const { storageVersion, conversion } = custom
  if (storageVersion === info.version) return object
  const storage = custom.family.get(storageVersion)
  const apiVersion = apiVersionOf({ group: info.group, version: storageVersion })
  // A new object is stored without the default of its status, which each read adds.
  const omitsStatus = (object.metadata.resourceVersion ?? '') === '' && !Object.hasOwn(object, 'status')
  const complete = (form: KubeObject): KubeObject => {
    finished(form, storage)
    if (omitsStatus) delete form['status']
    return form
  }
  if (conversion !== undefined) return convertObject(object, custom, apiVersion).then(complete)
  const alike = storage === undefined || custom.sameSchema(storage)
  if (alike) return orderFields(object, info.kind, apiVersion)
  return complete(orderFields(copyJson(object), info.kind, apiVersion))
}

/** Prunes and defaults an object in the storage version, so that the stored form is the one that readers see. */
function finished(form: KubeObject, storage: CustomResource | undefined): KubeObject {
  storage?.prune(form)
  storage?.defaults(form)
  return form
}

/** Converts one object to another version by webhook. Returns a new object. */
export async function convertObject(
  object: KubeObject,
  custom: CustomResource,
  apiVersion: string,
): Promise<KubeObject> {
  const bytes = Buffer.from(JSON.stringify(object), 'utf8')
  const [out] = await custom.conversion!.convert([{ bytes, object }], apiVersion)
  return orderFields(out!, object.kind ?? '', apiVersion)
}
